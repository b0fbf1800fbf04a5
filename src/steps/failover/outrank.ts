/**
 * Keeps a replica that has fallen silent during a planned failover from taking the shard later. It may have won the election without
 * any node having heard of that. It would return with the highest epoch and old data, and undo all writes since.
 */

import { ifFailed, ReplyError } from '../../client/command.ts';
import type { StepContext } from '../../context/context.ts';
import { type TribEvent, warning } from '../../context/events.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { poll } from '../../core/poll.ts';
import { type NodeRef, nameOfRef } from '../../plan/plan.ts';
import type { Failover } from '../../plan/steps/failover.ts';
import { ownLineOf } from '../../survey/cluster-nodes.ts';
import { presenceOf } from '../../survey/presence.ts';
import { answering, askOpinions, linesOf, winnerIn } from './opinions.ts';

/** The master holds its clients back for 5 s, and a node has 2 s to show that it runs. */
const handOverMs = 3000;
/** Redis 6.0 answers no request for those 5 s. A silent node is asked twice. */
const afterPause = { timeoutMs: 3000 };

/** The replica takes itself for the master, so no step may follow it there. */
export class Unheard extends TribError {}

/** Runs `promote`, and raises the epoch of the master if the replica falls silent meanwhile. Throws a TribError. */
export async function withoutUnheardElection(
  step: Failover,
  context: StepContext,
  promote: () => Promise<void>,
): Promise<void> {
  // The other ways are meant to depose the master, and a new cluster has no writes to undo.
  if (step.way !== 'manual' || context.plan.operation === 'create') return promote();
  let isWarned = false;
  const onRefusal = (): void => {
    if (!isWarned) context.emit(adviseBump(step));
    isWarned = true;
  };
  const outrank = () => outrankIfMaster(step, context, onRefusal);
  const outrankIfSilent = async () => (await isSilent(step.replica, context)) && outrank();
  let outranking: Promise<boolean> | undefined;
  const timer = context.clock.after(handOverMs, () => (outranking = outrankIfSilent()));
  try {
    await promote();
    // Until its master has heard of the result, trib may be the only one that has.
    const owner = (await hasSteppedDown(step, context))
      ? 'replica'
      : winnerIn(await askOpinions(step, context.pool));
    if (owner === undefined) throw undecided(step);
    if ((await outranking) || (owner === 'master' && (await outrank()))) await refuseOutranked(step, context);
    else if (isWarned || owner === 'master') throw promotedUnheard(step);
  } catch (error) {
    // It may have fallen silent in a later attempt.
    if (error instanceof TribError && !(error instanceof Unheard)) await outrankIfSilent();
    throw error;
  } finally {
    timer.cancel();
    await outranking;
  }
}

function undecided({ replica, master }: Failover): TribError {
  return new Unheard(
    'failed',
    `${nameOfRef(replica)} has won its election, but too few nodes confirm that, and ${nameOfRef(master)} may still accept writes.`,
    {
      hint: `These are lost once it hears of the election. Stop neither node, and see ${advice`trib check`}.`,
    },
  );
}

function adviseBump({ replica, master }: Failover): TribEvent {
  return warning(
    `${nameOfRef(replica)} may have won its election. Before it returns, run CLUSTER BUMPEPOCH on ${nameOfRef(master)}: otherwise it can take the shard with old data.`,
  );
}

function promotedUnheard({ replica, master }: Failover): TribError {
  return new Unheard(
    'failed',
    `${nameOfRef(replica)} was promoted, but ${nameOfRef(master)} did not hear of that in time. Writes that it has accepted since may be lost.`,
  );
}

/** False if the master does not answer, or still claims its slots after `handOverMs`. */
async function hasSteppedDown({ master }: Failover, { pool, clock }: StepContext): Promise<boolean> {
  const slotsOf = async () => ownLineOf(await linesOf(master, pool))?.slots;
  const slots = await poll(slotsOf, { clock, timeoutMs: handOverMs, until: (ranges) => !ranges?.length });
  return slots?.length === 0;
}

async function isSilent(replica: NodeRef, context: StepContext): Promise<boolean> {
  const pool = context.pool.withoutRetries();
  return (await presenceOf(replica, { pool }, answering).finally(() => pool.close())) !== 'there';
}

/** Raises the epoch of the master if most nodes confirm that it still serves. Returns true if it has. */
async function outrankIfMaster(
  step: Failover,
  context: StepContext,
  onRefusal: () => void,
): Promise<boolean> {
  const pool = context.pool.withoutRetries();
  try {
    const master = pool.at(step.master);
    // BUMPEPOCH must not wait in a queue: the shard may have another master by the time that it runs.
    const answers = (await presenceOf(step.master, { pool }, afterPause)) === 'there';
    // The master may be the one that is cut off. A higher epoch would then win the shard back from a replica that serves.
    if (winnerIn(await askOpinions(step, pool)) !== 'master') return false;
    const [reply] = answers
      ? await master.pipeline([['CLUSTER', 'BUMPEPOCH']], answering).catch(ifFailed([]))
      : [];
    const isRaised = reply !== undefined && !(reply instanceof ReplyError);
    if (!isRaised) onRefusal();
    return isRaised;
  } finally {
    pool.close();
  }
}

/** A replica that was cut off takes itself for the master until it hears of the higher epoch. Throws a TribError. */
async function refuseOutranked(step: Failover, { pool }: StepContext): Promise<void> {
  // A later attempt may have won with a still higher one.
  if (winnerIn(await askOpinions(step, pool)) === 'replica') return;
  throw new Unheard(
    'failed',
    `${nameOfRef(step.replica)} was not promoted, because the other nodes did not hear of it in time.`,
    { hint: `${nameOfRef(step.master)} is still the master. See ${advice`trib check`}.` },
  );
}
