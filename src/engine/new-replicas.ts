/** Waits, before the preflight is judged, for replicas that are about to be in sync, as right after `add-node`. */

import { ifFailed } from '../client/command.ts';
import { infoWithoutWaiting } from '../client/info-without-waiting.ts';
import { type ReplicaQuota, replicaQuota, syncingReplicas } from '../cluster/checks/refused-writes.ts';
import { connectMs } from '../cluster/model/readiness.ts';
import {
  type ClusterNode,
  nameOfNode,
  namesOf,
  replicasOf,
  type Topology,
} from '../cluster/model/topology.ts';
import { isLocked } from '../cluster/settings/write-lock.ts';
import type { Context } from '../context/context.ts';
import { advice } from '../core/advice.ts';
import { filterAsync } from '../core/collections.ts';
import { Interrupted, TribError } from '../core/errors.ts';
import { say, type Text } from '../core/text.ts';
import { describeRepeatedCopy } from '../data-wait/repeated-copy.ts';
import { DataWait, joinLimit } from '../data-wait/wait.ts';
import type { Worker } from '../data-wait/workers.ts';
import { note, warning } from '../events/events.ts';
import { operationTraits } from '../plan/operation-traits.ts';
import { type Facts, isWritten, serversOf } from '../preflight/facts.ts';
import { mention } from '../protocol/text/addresses.ts';
import { type InfoFields, infoNumber } from '../protocol/text/info.ts';
import { presenceOf } from '../survey/presence.ts';

/** A master begins a snapshot after repl-diskless-sync-delay, 5 s by default. */
const firstCopyMs = 10_000;
const pauseMs = 100;

/** INFO replication of a master and of the replicas that the plan leaves it. */
interface Shard {
  readonly master: InfoFields;
  readonly replicas: readonly InfoFields[];
}

/**
 * Returns the topology with the links that have come up, or undefined if the facts still hold. After a timeout the
 * preflight names what is missing. Throws a TribError if the plan would then take the last complete replica from a master.
 */
export async function untilReplicasSync(facts: Facts, context: Context): Promise<Topology | undefined> {
  const { topology } = facts;
  const { pool, clock, signal, emit } = context;
  const startMs = clock.monotonicMs();
  const linked = new Set<string>();
  let hasWaited = false;
  let workers: Worker[] = [];
  const wait = new DataWait(context, joinLimit(context), () => workers);
  for (const { master, replicas } of shardsBehind(facts)) {
    const name = nameOfNode(master);
    const example = say`a replica of ${mention(name)} is not in sync yet`;
    workers = replicas.map((node) => ({ node, master }));
    let infos: InfoFields[] = [];
    let [sinceMs, waitMs] = [startMs, 0];
    const whyNot = async (): Promise<Text | undefined> => {
      const [info = new Map(), ...others] = await Promise.all(
        [
          pool.at(master).info('replication', {}),
          ...replicas.map((node) => infoWithoutWaiting(pool.at(node), 'replication')),
        ].map((asking) => asking.catch(ifFailed(new Map()))),
      );
      // A replica that is silent while it deletes its old keys is still where it was last seen.
      const silent = replicas.filter((_, index) => others[index]?.size === 0 && infos.length > 0);
      if ((await filterAsync(silent, (node) => wait.isAlive(node))).length === 0) infos = others;
      waitMs = timeoutFor(master, { master: info, replicas: infos }, facts);
      // A copy that breaks gets the time to connect again.
      if (!Number.isFinite(waitMs)) sinceMs = clock.monotonicMs();
      if (clock.monotonicMs() - sinceMs >= waitMs) return undefined;
      if (!hasWaited) emit(note(say`Waiting: ${example}.`));
      hasWaited = true;
      return wait.show(example);
    };
    if ((await wait.poll(whyNot, () => pauseMs)) !== undefined && signal.aborted) throw new Interrupted();
    for (const [index, { id }] of replicas.entries()) if (isLinked(infos[index])) linked.add(id);
    if (waitMs === 0) continue;
    if (!infos.some(isLinked)) await refuseLastReplica(master, replicas, wait, facts, context);
    const copy = wait.repeatedCopy && describeRepeatedCopy(wait.repeatedCopy);
    const cause = copy
      ? say`${copy.text} ${copy.hint}`
      : say`To find the cause: ${advice`trib check ${name}`}`;
    emit(warning(say`A replica of ${mention(name)} did not get in sync. ${cause}`));
  }
  if (!hasWaited && linked.size === 0) return undefined;
  const nodes = topology.nodes.map((node) =>
    linked.has(node.id) && node.view !== undefined
      ? { ...node, view: { ...node.view, masterLinkUp: true } }
      : node,
  );
  return { ...topology, nodes };
}

/** Throws a TribError if the plan takes a replica that is in sync from a master whose `staying` ones are not. */
async function refuseLastReplica(
  master: ClusterNode,
  staying: readonly ClusterNode[],
  wait: DataWait,
  { topology, outlook, plan }: Facts,
  context: Context,
): Promise<void> {
  if (!outlook.minReplicas.has(master.id) || operationTraits[plan.operation].isUrgent) return;
  const complete = replicasOf(topology, master.id).filter(
    (node) => !staying.includes(node) && node.view?.masterLinkUp,
  );
  if (complete.length === 0) return;
  const name = nameOfNode(master);
  if ((await presenceOf(master, context, { timeoutMs: 1000 })) !== 'there')
    throw new TribError(
      'timeout',
      say`${mention(name)} has stopped answering, and ${namesOf(complete)} may have the only copy of its keys.`,
      {
        hint: say`See ${advice`trib check ${nameOfNode(complete[0] as ClusterNode)}`}`,
      },
    );
  throw wait.explain(
    new TribError(
      'timeout',
      say`${mention(name)} would lose its last complete replica, because ${namesOf(staying)} did not get in sync.`,
      {
        reason: 'replica-not-ready',
        hint: say`Try again when that copy is complete, or remove ${namesOf(staying)} first. To find the cause: ${advice`trib check ${name}`}`,
      },
    ),
  );
}

/** The shards whose replicas matter to the plan, and were not all in sync at the survey. */
function shardsBehind(facts: Facts): { master: ClusterNode; replicas: ClusterNode[] }[] {
  const { topology, flows, outlook } = facts;
  const written = serversOf(flows.filter(isWritten)).map(({ id }) => id);
  const masters = topology.nodes.filter(({ id }) => written.includes(id) || outlook.minReplicas.has(id));
  return masters.flatMap((master) => {
    const stays = (id: string): boolean =>
      outlook.minReplicas.has(master.id)
        ? outlook.roles.get(id)?.masterId === master.id
        : outlook.roles.has(id);
    const replicas = replicasOf(topology, master.id).filter(
      ({ id, view, refusal }) => (view ?? refusal) !== undefined && stays(id),
    );
    const { good, wanted } = quotaOf(master, facts);
    const hasQuota = replicas.length === 0 || good >= wanted;
    return hasQuota && replicas.every(({ view }) => view?.masterLinkUp) ? [] : { master, replicas };
  });
}

/** How long the shard is worth waiting for. */
function timeoutFor(master: ClusterNode, shard: Shard, facts: Facts): number {
  const { plan, flows, outlook } = facts;
  const syncing = syncingReplicas(shard.master);
  const { good, wanted } = quotaOf(master, facts, shard.master);
  if (good < wanted) {
    if (shard.replicas.length < wanted) return 0;
    if (good + syncing >= wanted) return Number.POSITIVE_INFINITY;
    return (infoNumber(shard.master, 'connected_slaves') ?? 0) >= wanted ? firstCopyMs : connectMs;
  }
  const isCopying = syncing > 0 || shard.replicas.some((info) => info.get('master_sync_in_progress') === '1');
  const inSync = shard.replicas.filter(isLinked).length;
  // The replica that leaves may be the only one with the data.
  const mustStay = outlook.minReplicas.get(master.id);
  if (mustStay !== undefined && inSync < Math.min(shard.replicas.length, Math.max(1, mustStay)))
    return isCopying ? Number.POSITIVE_INFINITY : connectMs;
  const getsKeys = flows.some(({ target, keys }) => target.id === master.id && keys > 0);
  const wantsReplica =
    getsKeys && !operationTraits[plan.operation].isUrgent && plan.options.ignoreLaggingReplicas !== true;
  // If CONFIG is denied, min-replicas-to-write may be higher than it seems.
  return wantsReplica && isCopying && (inSync === 0 || wanted > 0) ? firstCopyMs : 0;
}

/** Counts only for a master that the plan writes to. */
function quotaOf({ id }: ClusterNode, { flows }: Facts, info?: InfoFields): ReplicaQuota {
  const server = serversOf(flows.filter(isWritten)).find((other) => other.id === id);
  if (server === undefined || isLocked(server.settings ?? new Map())) return { good: 0, wanted: 0 };
  return replicaQuota(info ?? server.info, server.settings);
}

function isLinked(info: InfoFields | undefined): boolean {
  return info?.get('master_link_status') === 'up';
}
