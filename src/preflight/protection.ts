/** Decides which moves of a plan keep copies of their keys on this machine. Pure. */

import { mastersOf, replicasOf, type Topology } from '../cluster/model/topology.ts';
import { memoryOf } from '../cluster/settings/memory.ts';
import { openSlotsOf } from '../cluster/slots/replica-slots.ts';
import { operationTraits } from '../plan/operation-traits.ts';
import { isRecoveryStep } from '../plan/steps/recovery.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { hasAppendOnlyFile, infoNumber } from '../protocol/text/info.ts';
import type { Denial, Facts, Flow, Server } from './facts.ts';

type Scope = Pick<Facts, 'plan' | 'topology' | 'flows'>;

/** The moves that keep copies, unless the user may not read values. */
export function movesToCopy(scope: Scope): Flow[] {
  const { durable, engine } = scope.plan.options;
  if (durable === true) return movesOf(scope);
  return durable === false || engine === 'atomic' ? [] : protectedMoves(scope);
}

/** The moves whose sources are set up to keep their keys. Empty if none of them has a key to move. */
export function protectedMoves(scope: Scope): Flow[] {
  const moves = movesOf(scope).filter((move) => isProtected(move, scope));
  return moves.some(({ keys }) => keys > 0) ? moves : [];
}

/** True if the move uses MIGRATE only because the plan keeps copies. */
export function couldBeAtomic({ step }: Flow, { copying, offersAtomic }: Facts): boolean {
  return copying !== undefined && offersAtomic === true && step.kind === 'move-slots';
}

/** True if the denial keeps trib from reading the copies, or from comparing them after a failure. */
export function preventsCopies({ onlyFor, why }: Denial): boolean {
  return onlyFor === 'copies' && why !== 'pattern' && why !== 'no reply';
}

function movesOf({ flows }: Scope): Flow[] {
  return flows.filter(({ step }) => step.kind === 'move-slots');
}

function isProtected({ source, target }: Flow, { topology }: Scope): boolean {
  if (source === undefined || (isCache(source) && isCache(target))) return false;
  return mayPersist(source) || replicasOf(topology, source.id).length > 0;
}

/** True if the master shows that it keeps its keys on a replica or a disk. */
export function showsProtection({ id, info, settings }: Server, topology: Topology): boolean {
  if (replicasOf(topology, id).length > 0 || hasAppendOnlyFile(info)) return true;
  if (settings !== undefined) return Boolean(settings.get('save'));
  // Redis 6 counts no saves, but shows how long the last one took.
  const saves = ['rdb_saves', 'rdb_last_load_keys_loaded'].map((field) => infoNumber(info, field) ?? 0);
  return Math.max(...saves) > 0 || (infoNumber(info, 'rdb_last_bgsave_time_sec') ?? -1) >= 0;
}

/** True if the plan finishes moves that have begun. A refusal would leave their slots open. */
export function isRepair({ plan, topology, flows }: Scope): boolean {
  const open = new SlotSet(mastersOf(topology).flatMap(openSlotsOf));
  return (
    operationTraits[plan.operation].isUrgent ||
    plan.steps.some(isRecoveryStep) ||
    flows.some(({ step }) => step.kind === 'move-slots' && open.within(step.slots).size > 0)
  );
}

/** A master that denies CONFIG GET may have save points. */
function mayPersist({ info, settings }: Server): boolean {
  return hasAppendOnlyFile(info) || settings?.get('save') !== '';
}

/** True if the plan gives the master a replica before the first slot moves. */
export function getsReplica({ id }: Server, { plan: { steps } }: Scope): boolean {
  const firstMove = steps.findIndex(({ kind }) => kind === 'move-slots');
  return steps.slice(0, firstMove).some((step) => step.kind === 'replicate' && step.master.id === id);
}

export function isCache({ info }: Server): boolean {
  const { limitBytes, policy } = memoryOf(info);
  return Number.isFinite(limitBytes) && policy.startsWith('allkeys');
}
