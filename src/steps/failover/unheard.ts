/**
 * Makes sure that the master of a planned failover has heard of its result. It holds its clients back for only 5 s. If the replica
 * is cut off just as it wins, both accept writes then, and those on the master are undone when they meet again. A higher epoch for
 * the master would undo those on the replica instead. trib cannot know which matter, so it only reports this.
 */

import { ifFailed } from '../../client/command.ts';
import type { StepContext } from '../../context/context.ts';
import { advice } from '../../core/advice.ts';
import { type ErrorCode, TribError, type TribErrorOptions } from '../../core/errors.ts';
import { poll } from '../../core/poll.ts';
import { say, type Text } from '../../core/text.ts';
import { nameOfRef } from '../../plan/plan.ts';
import type { Failover } from '../../plan/steps/failover.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { cutOf, hasNothingBeyond } from '../../protocol/text/history.ts';
import { ownLineOf } from '../../protocol/text/nodes.ts';
import { presenceOf } from '../../survey/presence.ts';
import { answering, askOpinions, linesOf } from './opinions.ts';

const pauseMs = 5000;

/** The replica may take itself for the master, so no step may follow it there. */
export class Unheard extends TribError {
  constructor(code: ErrorCode, message: Text, options?: TribErrorOptions) {
    super(code, message, { ...options, reason: 'keys-in-doubt' });
  }
}

/** Runs `promote`, and waits until the master has stepped down. Throws a TribError. */
export async function untilHeard(
  step: Failover,
  context: StepContext,
  promote: () => Promise<void>,
): Promise<void> {
  // The other ways do without the master, and a new cluster has no writes to undo.
  if (step.way !== 'manual' || context.plan.operation === 'create') return promote();
  const { clock } = context;
  const beganMs = clock.monotonicMs();
  await promote().catch(async (error: unknown) => {
    if (!(error instanceof TribError) || !(await isSilent(step, context))) throw error;
    throw new Unheard(error.code, error.text, {
      hint: say`It may have won its election. ${choiceFor(step)}`,
      cause: error,
    });
  });
  const [replica, master] = [mention(step.replica), mention(step.master)];
  if (!(await poll(() => isOver(step, context), { clock, timeoutMs: pauseMs })))
    throw new Unheard(
      'failed',
      say`${replica} has won its election, but ${master} has not heard of that, so both may accept writes.`,
      {
        hint: choiceFor(step),
      },
    );
  if (clock.monotonicMs() - beganMs >= pauseMs && (await hasWrittenSince(step, context)))
    throw new Unheard(
      'failed',
      say`${replica} was promoted, but ${master} has heard of that too late. Writes that it has accepted meanwhile may be lost.`,
    );
}

function choiceFor({ replica, master }: Failover): Text {
  const [promoted, owner] = [mention(replica), nameOfRef(master)];
  return say`When they meet again, ${promoted} takes the shard, which undoes all later writes on ${mention(owner)}. See ${advice`trib check ${owner}`}. If most nodes still follow ${mention(owner)}, CLUSTER BUMPEPOCH there keeps its writes, and undoes those on ${promoted} instead.`;
}

async function isSilent({ replica }: Failover, context: StepContext): Promise<boolean> {
  using pool = context.pool.withoutRetries();
  return (await presenceOf(replica, { pool }, answering)) !== 'there';
}

/** The others decide about a master that does not answer. */
async function isOver(step: Failover, { pool }: StepContext): Promise<boolean> {
  const own = ownLineOf(await linesOf(step.master, pool));
  if (own !== undefined) return own.slots.length === 0;
  const { forReplica, answers } = await askOpinions(step, pool);
  return 2 * forReplica > answers;
}

/** True if the former master has written beyond the point at which the replica took over. False if that cannot be asked. */
export async function hasWrittenSince(
  { replica, master }: Failover,
  { pool }: StepContext,
): Promise<boolean> {
  const [promoted, former] = await Promise.all(
    [replica, master].map((node) => pool.at(node).info('replication', answering).catch(ifFailed(undefined))),
  );
  if (promoted === undefined || former === undefined) return false;
  const cut = cutOf(promoted);
  return cut === undefined ? cutOf(former) !== undefined : !hasNothingBeyond(cut, former);
}
