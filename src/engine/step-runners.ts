/** Says which function runs each kind of step. */

import type { StepOutcome } from '../context/context.ts';
import type { MoveContext } from '../move/context.ts';
import { deleteOldCopies } from '../move/recovery/old-copies.ts';
import { putBack } from '../move/recovery/secure.ts';
import { moveSlots } from '../move/run.ts';
import type { Step } from '../plan/plan.ts';
import type { StepOf } from '../plan/steps/kinds.ts';
import { activateMasters } from '../steps/activate-masters.ts';
import { adopt } from '../steps/adopt.ts';
import { assignSlots } from '../steps/assign-slots.ts';
import { cancelMigration } from '../steps/cancel-migration.ts';
import { announceSlots } from '../steps/claims/announce.ts';
import { dropClaim, takeSlots } from '../steps/claims/run.ts';
import { copyFunctions, copyLibraries } from '../steps/copy-functions.ts';
import { failover } from '../steps/failover/run.ts';
import { takeOver } from '../steps/failover/take-over.ts';
import { forget } from '../steps/forget.ts';
import { gatherKeys } from '../steps/gather-keys.ts';
import { importKeys } from '../steps/import-keys/run.ts';
import { join } from '../steps/join.ts';
import { meet } from '../steps/meet/run.ts';
import { waitJoined } from '../steps/meet/wait-joined.ts';
import { closeOnReplica, closeSlots, openSlotsBetween } from '../steps/open-slots.ts';
import { readdress } from '../steps/readdress.ts';
import { reconnect } from '../steps/reconnect.ts';
import { release } from '../steps/release.ts';
import { replicaFailover } from '../steps/replica-failover.ts';
import { replicaMigration } from '../steps/replica-migration.ts';
import { replicate } from '../steps/replicate.ts';
import { reset } from '../steps/reset.ts';
import { failBack } from '../steps/restart/roles.ts';
import { restart } from '../steps/restart/run.ts';
import { loadFunctions } from '../steps/restore-files/load-functions.ts';
import { restoreFiles } from '../steps/restore-files/run.ts';
import { rollBack } from '../steps/roll-back.ts';
import { sentinelFailover } from '../steps/sentinel-failover/run.ts';
import { setConfigEpoch } from '../steps/set-config-epoch.ts';
import { setNodeTimeout } from '../steps/set-node-timeout.ts';
import { waitReplicaSync } from '../steps/wait-replica-sync.ts';
import { waitAgreement } from '../steps/waits/wait-agreement.ts';
import { waitServing } from '../steps/waits/wait-serving.ts';
import { wipe } from '../steps/wipe.ts';
import { handingOver, promoting } from './failovers/replaced-masters.ts';

/** A runner returns the rest of its step after an interruption. */
type Runner<S> = (step: S, context: MoveContext) => Promise<StepOutcome | S>;

const runners: { readonly [Kind in Step['kind']]: Runner<StepOf<Kind>> } = {
  'move-slots': moveSlots,
  'gather-keys': gatherKeys,
  'roll-back': rollBack,
  'put-back': putBack,
  'delete-old-copies': deleteOldCopies,
  'assign-slots': assignSlots,
  'activate-masters': activateMasters,
  'set-config-epoch': setConfigEpoch,
  adopt,
  meet,
  'wait-joined': waitJoined,
  replicate,
  'wait-agreement': waitAgreement,
  'wait-serving': waitServing,
  'cancel-migration': cancelMigration,
  'copy-functions': copyFunctions,
  'copy-libraries': copyLibraries,
  failover: (step, context) => promoting(step, context, () => failover(step, context)),
  'take-over': (step, context) =>
    handingOver(step, context, (beforePromotion) => takeOver(step, context, beforePromotion)),
  'sentinel-failover': sentinelFailover,
  forget,
  join,
  'replica-failover': replicaFailover,
  'replica-migration': replicaMigration,
  readdress,
  reconnect,
  release,
  reset,
  wipe,
  restart,
  'fail-back': failBack,
  'set-node-timeout': setNodeTimeout,
  'wait-replica-sync': waitReplicaSync,
  'open-slots': openSlotsBetween,
  'close-slots': closeSlots,
  'close-on-replica': closeOnReplica,
  'take-slots': takeSlots,
  'drop-claim': dropClaim,
  'announce-slots': announceSlots,
  'load-functions': loadFunctions,
  'restore-files': restoreFiles,
  'import-keys': importKeys,
  // Loaded on demand, since every other plan would pay for them at its start.
  'set-config': async (step, context) =>
    (await import('../steps/setup/set-config.ts')).setConfig(step, context),
  'copy-users': async (step, context) =>
    (await import('../steps/setup/copy-users.ts')).copyUsers(step, context),
  'copy-setup': async (step, context) =>
    (await import('../steps/setup/copy-setup.ts')).copySetup(step, context),
  'sync-keys': async (step, context) => (await import('../steps/sync-keys.ts')).syncKeys(step, context),
  'delete-keys': async (step, context) => (await import('../steps/delete-keys.ts')).deleteKeys(step, context),
  'keep-rules': async (step, context) => (await import('../steps/keep-rules.ts')).keepRules(step, context),
};

export function runStep(step: Step, context: MoveContext): Promise<StepOutcome | Step> {
  // The table pairs each kind with its runner; TypeScript cannot follow that through a union.
  return (runners[step.kind] as Runner<Step>)(step, context);
}
