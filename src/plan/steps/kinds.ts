/** Lists all kinds of steps. */

import { nodeById, type Topology } from '../../cluster/model/topology.ts';
import type { Text } from '../../core/text.ts';
import { activateMastersKind } from './activate-masters.ts';
import { adoptKind } from './adopt.ts';
import { assignSlotsKind } from './assign-slots.ts';
import { cancelMigrationKind } from './cancel-migration.ts';
import { announceSlotsKind, dropClaimKind, takeSlotsKind } from './claims.ts';
import { copyFunctionsKind, copyLibrariesKind } from './copy-functions.ts';
import { copySetupKind } from './copy-setup.ts';
import { copyUsersKind } from './copy-users.ts';
import { deleteKeysKind } from './delete-keys.ts';
import { failoverKind, takeOverKind } from './failover.ts';
import { forgetKind } from './forget.ts';
import { gatherKeysKind } from './gather-keys.ts';
import { importKeysKind } from './import-keys.ts';
import { joinKind } from './join.ts';
import { keepRulesKind } from './keep-rules.ts';
import { meetKind, waitJoinedKind } from './meet.ts';
import { moveSlotsKind } from './move-slots.ts';
import { closeOnReplicaKind, closeSlotsKind, openSlotsKind } from './open-slots.ts';
import { readdressKind } from './readdress.ts';
import { reconnectKind } from './reconnect.ts';
import { deleteOldCopiesKind, putBackKind } from './recovery.ts';
import { releaseKind } from './release.ts';
import { replicaFailoverKind } from './replica-failover.ts';
import { replicaMigrationKind } from './replica-migration.ts';
import { replicateKind } from './replicate.ts';
import { resetKind } from './reset.ts';
import { failBackKind, restartKind } from './restart.ts';
import { loadFunctionsKind, restoreFilesKind } from './restore-files.ts';
import { rollBackKind } from './roll-back.ts';
import { sentinelFailoverKind } from './sentinel-failover.ts';
import { setConfigKind } from './set-config.ts';
import { setConfigEpochKind } from './set-config-epoch.ts';
import { setNodeTimeoutKind } from './set-node-timeout.ts';
import { distinctNodes, type NodeRef, type StepKind } from './step-kind.ts';
import { syncKeysKind } from './sync-keys.ts';
import { waitAgreementKind, waitReplicaSyncKind, waitServingKind } from './waits.ts';
import { wipeKind } from './wipe.ts';

/** By the `kind` of their steps. */
export const stepKinds = {
  'assign-slots': assignSlotsKind,
  'activate-masters': activateMastersKind,
  'set-config-epoch': setConfigEpochKind,
  adopt: adoptKind,
  meet: meetKind,
  'wait-joined': waitJoinedKind,
  replicate: replicateKind,
  'wait-agreement': waitAgreementKind,
  'wait-serving': waitServingKind,
  'move-slots': moveSlotsKind,
  'cancel-migration': cancelMigrationKind,
  'copy-functions': copyFunctionsKind,
  'copy-libraries': copyLibrariesKind,
  failover: failoverKind,
  'take-over': takeOverKind,
  'sentinel-failover': sentinelFailoverKind,
  forget: forgetKind,
  join: joinKind,
  'replica-failover': replicaFailoverKind,
  'replica-migration': replicaMigrationKind,
  readdress: readdressKind,
  reconnect: reconnectKind,
  release: releaseKind,
  reset: resetKind,
  wipe: wipeKind,
  restart: restartKind,
  'fail-back': failBackKind,
  'set-config': setConfigKind,
  'copy-users': copyUsersKind,
  'copy-setup': copySetupKind,
  'set-node-timeout': setNodeTimeoutKind,
  'wait-replica-sync': waitReplicaSyncKind,
  'open-slots': openSlotsKind,
  'close-slots': closeSlotsKind,
  'close-on-replica': closeOnReplicaKind,
  'take-slots': takeSlotsKind,
  'drop-claim': dropClaimKind,
  'announce-slots': announceSlotsKind,
  'gather-keys': gatherKeysKind,
  'roll-back': rollBackKind,
  'put-back': putBackKind,
  'delete-old-copies': deleteOldCopiesKind,
  'load-functions': loadFunctionsKind,
  'restore-files': restoreFilesKind,
  'delete-keys': deleteKeysKind,
  'import-keys': importKeysKind,
  'sync-keys': syncKeysKind,
  'keep-rules': keepRulesKind,
};

type Kinds = typeof stepKinds;

/** A step of any kind. A kind that is listed under another name is left out, so that its use does not compile. */
export type Step = {
  [Kind in keyof Kinds]: Kinds[Kind] extends StepKind<infer S> ? Extract<S, { readonly kind: Kind }> : never;
}[keyof Kinds];

export type StepOf<Kind extends Step['kind']> = Extract<Step, { readonly kind: Kind }>;

export function kindOf<S extends Step>({ kind }: S): StepKind<S> {
  // The table pairs each kind with its definition; TypeScript cannot follow that through a union.
  return stepKinds[kind] as unknown as StepKind<S>;
}

export function stepsOf<Kind extends Step['kind']>(steps: readonly Step[], kind: Kind): StepOf<Kind>[] {
  return steps.filter((step): step is StepOf<Kind> => step.kind === kind);
}

export function describeStep(step: Step): Text {
  return kindOf(step).describe(step);
}

/** Updates a step after failovers; undefined if nothing is left to do. */
export function followStep(step: Step, masterNow: (node: NodeRef) => NodeRef): Step | undefined {
  const kind = kindOf(step);
  return kind.follow === undefined ? step : kind.follow(step, masterNow);
}

/** Nodes that a step names as masters of their shards. */
export function mastersIn(step: Step): NodeRef[] {
  const named = new Map<string, NodeRef>();
  followStep(step, (node) => {
    named.set(node.id, node);
    return node;
  });
  return [...named.values()];
}

/** The servers that the steps use and the topology does not list, such as a node that is to join. */
export function outsidersOf(steps: readonly Step[], topology: Topology): NodeRef[] {
  const all = steps.flatMap((step) => kindOf(step).outsiders?.(step) ?? []);
  return distinctNodes(all).filter(({ id }) => nodeById(topology, id) === undefined);
}
