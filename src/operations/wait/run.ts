/**
 * Waits until a cluster, or a group of Sentinels, is ready, so that scripts need not guess how long that takes. Changes
 * nothing. Each round queries every node once, with increasing pauses.
 */

import { ConnectionLost } from '../../client/command.ts';
import type { ClientOptions } from '../../client/node-client.ts';
import type { ClientPool } from '../../client/pool.ts';
import { type Condition, type Goals, goalsOf, missingFor } from '../../cluster/readiness.ts';
import type { Topology } from '../../cluster/topology.ts';
import { delay } from '../../core/clock.ts';
import { TribError } from '../../core/errors.ts';
import { withContext } from '../../engine/with-context.ts';
import { isLoading } from '../../protocol/text/server-replies.ts';
import type { Context } from '../../runtime/context.ts';
import { finishedWithoutMoves, type TribEvent } from '../../runtime/events.ts';
import type { OperationOptions, SeededOptions } from '../../runtime/options.ts';
import { type GroupGoals, groupGoalsOf, missingInGroup } from '../../sentinel/readiness.ts';
import { surveyGroup } from '../../survey/sentinels.ts';
import { type SurveyOptions, survey, unlessSentinel } from '../../survey/survey.ts';

export interface WaitOptions extends SeededOptions {
  /** All conditions must hold at the same time. */
  readonly for: readonly Condition[];
  readonly timeoutMs: number;
}

const firstPauseMs = 20;
const longestPauseMs = 500;
/** Reply timeout of a node, so that one that hangs does not use up the whole time. */
const patienceMs = 2000;
const maxShown = 10;

interface Missing {
  readonly condition: Condition;
  readonly what: string;
}

/**
 * Ends with a "finished" event. Throws a TribError: "timeout" with the unmet conditions, others at once. Also waits
 * for unreachable nodes.
 */
export function wait(options: WaitOptions): AsyncGenerator<TribEvent, void> {
  return withContext({ ...options, client: impatient(options.client) }, async function* (context) {
    yield* untilReady(context, options);
    yield finishedWithoutMoves('wait', true, context.elapsedMs());
  });
}

/** Each round tries a node once. */
export function impatient(client: OperationOptions['client']): Partial<ClientOptions> {
  return { ...client, patienceMs: 0, connectTimeoutMs: patienceMs };
}

/** Like `wait`, without its "finished" event. Returns the cluster as it was when it was ready; undefined for a group. */
export async function* untilReady(
  { pool, clock }: Pick<Context, 'pool' | 'clock'>,
  options: Pick<WaitOptions, 'seeds' | 'for' | 'timeoutMs'> & { readonly survey?: SurveyOptions },
): AsyncGenerator<TribEvent, Topology | undefined> {
  const startMs = clock.monotonicMs();
  let goals: Goals & GroupGoals = new Map();
  for (let pauseMs = firstPauseMs; ; pauseMs = Math.min(pauseMs * 1.5, longestPauseMs)) {
    const look = await lookAt(pool, options, goals);
    goals = look.goals;
    const elapsedMs = clock.monotonicMs() - startMs;
    const [example] = look.missing;
    if (example === undefined) return look.topology;
    if (elapsedMs >= options.timeoutMs) throw notReady(look.missing, options.timeoutMs);
    yield { type: 'waiting', missing: look.missing.length, example: example.what };
    await delay(clock, Math.max(1, Math.min(pauseMs, options.timeoutMs - elapsedMs)));
  }
}

interface Look {
  readonly missing: readonly Missing[];
  readonly goals: Goals & GroupGoals;
  readonly topology?: Topology;
}

async function lookAt(
  pool: ClientPool,
  { seeds, for: wanted, survey: more }: Parameters<typeof untilReady>[1],
  goals: Goals & GroupGoals,
): Promise<Look> {
  try {
    const topology = await unlessSentinel(
      survey(pool, seeds, { ...more, timeoutMs: patienceMs, anyCluster: true }),
    );
    if (topology === undefined) {
      const group = await surveyGroup(pool, seeds, patienceMs);
      const marks = new Map([...groupGoalsOf(group), ...goals]);
      const missing = wanted.flatMap((condition) =>
        missingInGroup(condition, group, marks).map((what) => ({ condition, what })),
      );
      return { missing, goals: marks };
    }
    // Keep the first offset of each master as the goal: under writes a replica never reaches the latest one.
    const marks = new Map([...goalsOf(topology), ...goals]);
    const missing = wanted.flatMap((condition) =>
      missingFor(condition, topology, marks).map((what) => ({ condition, what })),
    );
    return { missing, goals: marks, topology };
  } catch (error) {
    const isTemporary =
      error instanceof ConnectionLost ||
      (error instanceof TribError && (error.code === 'timeout' || isLoading(error.message)));
    if (!isTemporary) throw error;
    const what = error.message.replace(/\.$/, '');
    return { missing: wanted.map((condition) => ({ condition, what })), goals };
  }
}

function notReady(missing: readonly Missing[], timeoutMs: number): TribError {
  const lines = missing.slice(0, maxShown).map(({ condition, what }) => `${condition}: ${what}`);
  const more = missing.length - lines.length;
  if (more > 0) lines.push(`and ${more} more`);
  return new TribError('timeout', `The cluster is not ready after ${timeoutMs} ms:\n  ${lines.join('\n  ')}`);
}
