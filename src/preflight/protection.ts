/** Decides which moves of a plan keep copies of their keys on this machine. Pure. */

import { replicasOf } from '../cluster/model/topology.ts';
import { memoryOf } from '../cluster/settings/memory.ts';
import { needsMigrate } from '../plan/plan.ts';
import { hasAppendOnlyFile } from '../protocol/text/info.ts';
import { hasTrait } from '../protocol/text/releases.ts';
import { versionOf } from '../protocol/text/server-replies.ts';
import type { Denial, Facts, Flow, Server } from './facts.ts';

type Scope = Pick<Facts, 'plan' | 'topology' | 'flows'>;

/** The moves that keep copies, unless the user may not read values. */
export function movesToCopy(scope: Scope): Flow[] {
  const { durable, engine } = scope.plan.options;
  if (durable === true) return movesOf(scope);
  return durable === false || engine === 'atomic' ? [] : protectedMoves(scope);
}

/** The moves between masters that are set up to keep their keys. Empty if none of them has a key to move. */
export function protectedMoves(scope: Scope): Flow[] {
  const moves = movesOf(scope).filter((move) => isProtected(move, scope));
  return moves.some(({ keys }) => keys > 0) ? moves : [];
}

/** True if the move uses MIGRATE only because the plan keeps copies. */
export function couldBeAtomic({ step, source, target }: Flow, { plan, copying }: Facts): boolean {
  return (
    copying !== undefined &&
    !needsMigrate(plan.options) &&
    step.kind === 'move-slots' &&
    [source ?? target, target].every(({ info }) => hasTrait(versionOf(info), 'atomic-migration'))
  );
}

/** True if the denial keeps trib from reading the copies, or from comparing them after a failure. */
export function preventsCopies({ onlyFor, why }: Denial): boolean {
  return onlyFor === 'copies' && why !== 'pattern' && why !== 'no reply';
}

function movesOf({ flows }: Scope): Flow[] {
  return flows.filter(({ step }) => step.kind === 'move-slots');
}

function isProtected({ source, target }: Flow, scope: Scope): boolean {
  const survives = (master: Server): boolean =>
    mayPersist(master) || replicasOf(scope.topology, master.id).length > 0 || getsReplica(master, scope);
  if (source === undefined) return survives(target);
  return survives(source) && survives(target) && !(isCache(source) && isCache(target));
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
