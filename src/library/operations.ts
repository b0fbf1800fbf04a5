/** The operations as the library offers them. */

import type { SeededOptions } from '../context/options.ts';
import { membersOf } from '../engine/with-context.ts';
import type { TribEvent } from '../events/events.ts';
import { aclDiff as runAclDiff, aclSync as runAclSync } from '../operations/acl/run.ts';
import { type AddNodeOptions, addNode as runAddNode } from '../operations/add-node/run.ts';
import { refuseOtherDatabase } from '../operations/apply/other-database.ts';
import { type ApplyOptions, apply as runApply } from '../operations/apply/run.ts';
import { backup as runBackup } from '../operations/backup/run.ts';
import { call as runCall } from '../operations/call/run.ts';
import { check as runCheck, surveyCluster as runSurveyCluster } from '../operations/check/run.ts';
import { clients as runClients } from '../operations/clients/run.ts';
import { configDiff as runConfigDiff, configSet as runConfigSet } from '../operations/config/run.ts';
import { create as runCreate } from '../operations/create/run.ts';
import { delFailedNodes as runDelFailedNodes } from '../operations/del-node/failed.ts';
import { delNode as runDelNode } from '../operations/del-node/run.ts';
import { deleteKeys as runDeleteKeys } from '../operations/delete-keys/run.ts';
import { drain as runDrain } from '../operations/drain/run.ts';
import { exportLayout as runExportLayout } from '../operations/export/run.ts';
import { failover as runFailover } from '../operations/failover/run.ts';
import { fix as runFix } from '../operations/fix/run.ts';
import type { ImportOptions } from '../operations/import/run.ts';
import { importKeys as runImportKeys } from '../operations/import/run.ts';
import { keys as runKeys } from '../operations/keys/run.ts';
import { locate as runLocate } from '../operations/locate/run.ts';
import { type RebalanceOptions, rebalance as runRebalance } from '../operations/rebalance/run.ts';
import { replaceNode as runReplaceNode } from '../operations/replace-node/run.ts';
import {
  type ReplicateOptions,
  replicate as runReplicate,
  type SpreadReplicasOptions,
} from '../operations/replicate/run.ts';
import { type ReshardOptions, reshard as runReshard } from '../operations/reshard/run.ts';
import { restart as runRestart } from '../operations/restart/run.ts';
import { type RestoreOptions, restore as runRestore } from '../operations/restore/run.ts';
import { scale as runScale, type ScaleOptions } from '../operations/scale/run.ts';
import { setTimeoutOfNodes as runSetTimeoutOfNodes } from '../operations/set-timeout/run.ts';
import { slowlog as runSlowlog } from '../operations/slowlog/run.ts';
import type { SyncOptions } from '../operations/sync/prepare.ts';
import { releaseSource as runReleaseSource, sync as runSync } from '../operations/sync/run.ts';
import { top as runTop } from '../operations/top/run.ts';
import {
  applyLayout as runApplyLayout,
  createFrom as runCreateFrom,
  diff as runDiff,
} from '../operations/topology/run.ts';
import type { VerifyOptions } from '../operations/verify/run.ts';
import { verify as runVerify } from '../operations/verify/run.ts';
import { wait as runWait } from '../operations/wait/run.ts';
import {
  ofBackup,
  ofCall,
  ofCheck,
  ofExport,
  ofKeys,
  ofLocate,
  ofSurvey,
  ofSync,
  ofWait,
  reportIn,
} from './findings.ts';
import type {
  AddNodeFlags,
  CommonFlags,
  CreateFlags,
  DelNodeFlags,
  DrainFlags,
  Duration,
  FailoverFlags,
  FixFlags,
  MeasureFlags,
  Member,
  MoveFlags,
  PlanFlags,
  RateFlags,
  RebalanceFlags,
  ReplaceFlags,
  RestartFlags,
  RestoreFlags,
  RoleFlags,
  ScaleFlags,
  Server,
  Servers,
  SourceFlags,
  SyncFlags,
  Taking,
  VerifyFlags,
  WaitFlags,
} from './flag-types.ts';
import {
  addNodeRequest,
  type GivenAddNode,
  type GivenRebalance,
  type ReshardByCountOptions,
  type ReshardByRangeOptions,
  rebalanceRequest,
  reshardRequest,
} from './requests.ts';

import {
  type Change,
  checked,
  inDatabaseOfUrl,
  type PublicOperation,
  type Seeds,
  type Source,
  taking,
  takingEither,
  toDatabaseOfUrl,
  urlsIn,
  type WithSeeds,
  withRequest,
  withSeeds,
} from './wrappers.ts';

type WithOptionalRequest<Options, Request> = Omit<Options, 'request'> & {
  /** What to do, as an object or as a function that gets the cluster. Default: what the command does. */
  readonly request?: Request | undefined;
};

const addNodeWithDefaults: Source<WithOptionalRequest<AddNodeOptions, GivenAddNode>> = (options) =>
  runAddNode({ ...options, request: (topology) => addNodeRequest(options.request ?? {}, topology) });

const rebalanceWithDefaults: Source<WithOptionalRequest<RebalanceOptions, GivenRebalance>> = (options) =>
  runRebalance({ ...options, request: (topology) => rebalanceRequest(options.request ?? {}, topology) });

interface PlanSeeds {
  /** Further addresses of the nodes, if those in the plan no longer lead to them. */
  readonly seeds?: Seeds | undefined;
}

/** Runs a saved plan from `parsePlan`, or finishes it after an interruption. */
export const apply = checked('apply', (options: Omit<ApplyOptions, 'seeds'> & PlanSeeds) => {
  refuseOtherDatabase(options.plan, urlsIn(options.seeds));
  return withSeeds<ApplyOptions & SeededOptions>(runApply)({
    ...membersOf(options),
    seeds: options.seeds ?? [],
  });
});

interface OneReplica extends PlanFlags {
  /** The replica that gets another master. */
  readonly replica: Member;
  /** Its new master. */
  readonly master: Member;
  /** False or left out: attach `replica` to `master`. */
  readonly spread?: false;
}

const replicateOne = checked('replicate', withSeeds<ReplicateOptions>(runReplicate));
const spreadReplicas = checked('spreadReplicas', withSeeds<SpreadReplicasOptions>(runReplicate));

/** Gives a replica another master. With `spread`, distributes all replicas evenly across the masters. */
export const replicate: PublicOperation<
  Taking<WithSeeds<ReplicateOptions>, OneReplica> | Taking<WithSeeds<SpreadReplicasOptions>, PlanFlags>
> = (options) => (options?.spread === true ? spreadReplicas(options) : replicateOne(options as never));

async function* reshardAsGiven(
  options: ReshardByCountOptions | ReshardByRangeOptions,
): AsyncGenerator<TribEvent, void> {
  const request = reshardRequest(options);
  yield* runReshard({ ...options, request: () => request });
}

type ByCount = Taking<WithSeeds<ReshardByCountOptions>, CommonFlags>;
type ByRange = Taking<WithSeeds<ReshardByRangeOptions>, CommonFlags>;
type ByRequest = Taking<WithSeeds<ReshardOptions>, CommonFlags & MoveFlags>;
type AnyReshard = ByCount | ByRange | ByRequest;
/**
 * Editors show the comments of options only for overloads. The form with a callback comes first, so that the
 * callback gets its type, and last, because `Parameters<typeof reshard>` reads the last overload.
 */
interface Reshard {
  (options: ByRequest): Change;
  (options: ByCount): Change;
  (options: ByRange): Change;
  (options: AnyReshard): Change;
  (options: ByRequest): Change;
}

const reshardByCount = checked('reshardByCount', withSeeds<ReshardByCountOptions>(reshardAsGiven));
const reshardByRange = checked('reshardByRange', withSeeds<ReshardByRangeOptions>(reshardAsGiven));
const reshardByRequest = checked('withRequest', withSeeds(withRequest(runReshard, 'reshard')));

/**
 * Moves slots and their keys to another master while clients use them. Give `from`, `to` and `slots`; or
 * `range` and `to`; or a `request` function, which takes precedence.
 *
 * @example
 * const { keys } = await reshard({ seeds: '127.0.0.1:7000', from: 'all', to: 7001, slots: 100 });
 */
export const reshard: Reshard = (options: AnyReshard) => {
  if (options?.request !== undefined) return reshardByRequest(options);
  return options?.range === undefined ? reshardByCount(options) : reshardByRange(options);
};

/** Compares the ACL users of all nodes. "finished" is `ok` if every node answers and no user differs. */
export const aclDiff = checked('seeded', withSeeds(runAclDiff), reportIn('users-compared'));
/** Copies the ACL users of the node `from` to the other nodes. */
export const aclSync = taking<PlanFlags & { readonly from: Member }>()(
  checked('aclSync', withSeeds(runAclSync)),
);
/** Adds an empty node to a cluster, by default as a master without slots. */
export const addNode = taking<AddNodeFlags>()(checked('addNode', withSeeds(addNodeWithDefaults)));
/** Changes a cluster to match a parsed topology file, and creates the cluster if there is none. */
export const applyLayout = checked('withLayout', runApplyLayout);
/** Backs up a cluster into the folder `dir`, with one RDB file for each shard. */
export const backup = checked('backup', withSeeds(runBackup), ofBackup);
/** Runs a command on every node, and yields each reply as a "replied" event. */
export const call = taking<RoleFlags & { readonly sentinels?: boolean; readonly timeout?: Duration }>()(
  checked('call', inDatabaseOfUrl(withSeeds(runCall)), ofCall),
);
/** Finds the problems of a cluster and yields them in "checked". "finished" is `ok` if none is an error. */
export const check = taking<Pick<FixFlags, 'searchMultipleOwners'>>()(
  checked('zoned', withSeeds(runCheck), ofCheck),
);
/** Reports which clients use the connections and buffers of the nodes, in a "clients-listed" event. */
export const clients = checked('seeded', withSeeds(runClients), reportIn('clients-listed'));
/** Compares the settings of all nodes. "finished" is `ok` if every node answers and no setting differs. */
export const configDiff = taking<RoleFlags>()(
  checked('configDiff', withSeeds(runConfigDiff), reportIn('settings-compared')),
);
/** Changes a setting on all nodes, and undoes the change if a node refuses it. */
export const configSet = taking<RoleFlags & PlanFlags>()(checked('configSet', withSeeds(runConfigSet)));
/** Creates a cluster from empty nodes. */
export const create = taking<CreateFlags>()(checked('create', runCreate));
/** Creates the cluster that a parsed topology file describes. Does nothing if it exists already. */
export const createFrom = checked('withLayout', runCreateFrom);
/** Removes all dead nodes from a cluster. */
export const delFailedNodes = checked('seeded', withSeeds(runDelFailedNodes));
/** Removes the node that `request` names from a cluster. */
export const delNode = takingEither<DelNodeFlags, MoveFlags>()(
  checked('ofNode', withSeeds(withRequest(runDelNode, 'ofNode'))),
);
/** Deletes the keys that match a pattern, without asking. With `dryRun`, it deletes nothing. */
export const deleteKeys = taking<PlanFlags & RateFlags & { readonly node?: Member }>()(
  checked('deleteKeys', inDatabaseOfUrl(withSeeds(runDeleteKeys))),
);
/** Compares a parsed topology file with the cluster. "finished" is `ok` if nothing differs. */
export const diff = checked('withLayout', runDiff, reportIn('compared'));
/** Moves all slots of the master that `request` names to the other masters. */
export const drain = takingEither<DrainFlags, MoveFlags>()(
  checked('ofNode', withSeeds(withRequest(runDrain, 'ofNode'))),
);
/** Describes a cluster as a topology file does, in an "exported" event. */
export const exportLayout = checked('seeded', withSeeds(runExportLayout), ofExport);
/** Promotes a replica to master, and waits until it has taken over. */
export const failover = takingEither<FailoverFlags, PlanFlags>()(
  checked('failover', withSeeds(withRequest(runFailover, 'failover'))),
);
/** Repairs slots, replaces lost masters by their best copies, and reconnects nodes. */
export const fix = taking<FixFlags>()(checked('fix', withSeeds(runFix)));
/** Moves keys from a server outside the cluster into it. With `copy`, the source keeps them. */
export const importKeys = taking<MoveFlags & SourceFlags<Server>>()(
  checked('importKeys', toDatabaseOfUrl(withSeeds<ImportOptions>(runImportKeys))),
);
/** Lists or counts the keys of a cluster, or finds the biggest and the hottest. */
export const keys = taking<MeasureFlags & { readonly node?: Member }>()(
  checked('keys', inDatabaseOfUrl(withSeeds(runKeys)), ofKeys),
);
/** Yields a "key-located" event for each key, with its slot, master, replicas, type and size. */
export const locate = checked('locate', withSeeds(runLocate), ofLocate);
/** Distributes slots, keys, memory or load evenly across the masters. */
export const rebalance = taking<RebalanceFlags>()(checked('rebalance', withSeeds(rebalanceWithDefaults)));
/** Lets the source of a `sync` accept writes again after a cutover. */
export const releaseSource = taking<SourceFlags<Servers>>()(checked('releaseSource', runReleaseSource));
/** Replaces a node of a cluster with a new, empty node. */
export const replaceNode = takingEither<ReplaceFlags, Omit<ReplaceFlags, 'oldNode' | 'oldId'>>()(
  checked('replaceNode', withSeeds(runReplaceNode)),
);
/** Restarts all nodes with your `restartNode` function, one at a time, while clients use the cluster. */
export const restart = taking<RestartFlags>()(checked('restart', withSeeds(runRestart)));
/** Restores a backup or other RDB files into a cluster of any number of shards. */
export const restore = taking<RestoreFlags>()(
  checked('restore', toDatabaseOfUrl(withSeeds<RestoreOptions>(runRestore))),
);
/** Adds or removes whole shards, and moves their slots. */
export const scale = taking<ScaleFlags>()(checked('scale', withSeeds<ScaleOptions>(runScale)));
/** Sets cluster-node-timeout on every node. */
export const setTimeoutOfNodes = checked('setTimeoutOfNodes', withSeeds(runSetTimeoutOfNodes));
/** Reads the slow commands of all nodes, and yields them in a "slowlog-read" event. */
export const slowlog = taking<{ readonly since?: Duration }>()(
  checked('slowlog', withSeeds(runSlowlog), reportIn('slowlog-read')),
);
/** Reads the nodes, roles and slots of a cluster or a group of Sentinels, without looking for problems. */
export const surveyCluster = checked('zoned', withSeeds(runSurveyCluster), ofSurvey);
/** Copies a live cluster or server to a cluster, and follows its changes. */
export const sync = taking<SyncFlags & SourceFlags<Servers>>()(
  checked('sync', toDatabaseOfUrl(withSeeds<SyncOptions>(runSync)), ofSync),
);
/** Measures which commands take the time of the nodes, and yields a "commands-measured" event. */
export const top = taking<MeasureFlags>()(
  checked('seeded', withSeeds(runTop), reportIn('commands-measured')),
);
/** Compares the data of a cluster with a cluster, server or backup. "finished" is `ok` if nothing differs. */
export const verify = taking<VerifyFlags & SourceFlags<Servers | { readonly dir: string }>>()(
  checked('verify', toDatabaseOfUrl(withSeeds<VerifyOptions>(runVerify)), reportIn('verified')),
);
/** Waits until a cluster meets the conditions in `for`. Throws a TribError ("timeout") if time runs out. */
export const wait = taking<WaitFlags>()(checked('wait', withSeeds(runWait), ofWait));
