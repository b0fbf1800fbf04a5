/**
 * Waits until a cluster, or a group of Sentinels, is ready, so that scripts need not guess how long that takes. Changes
 * nothing. Each round queries every node once, with increasing pauses.
 */

import { reasonToWait } from '../../client/command.ts';
import type { ClientOptions } from '../../client/options.ts';
import type { ClientPool } from '../../client/pool.ts';
import { explainTrouble } from '../../cluster/findings/diagnosis.ts';
import { findProblems } from '../../cluster/findings/health.ts';
import {
  type Condition,
  type Goals,
  goalsOf,
  missingFor,
  summarizeMissing,
  unlistedReplicas,
} from '../../cluster/model/readiness.ts';
import type { Topology } from '../../cluster/model/topology.ts';
import { type Context, notReady, stillWaiting } from '../../context/context.ts';
import type { OperationOptions, SeededOptions } from '../../context/options.ts';
import { advice, adviceKey, type Hint, withFlag } from '../../core/advice.ts';
import { Interrupted } from '../../core/errors.ts';
import { growing, poll } from '../../core/poll.ts';
import { distinctTexts, say, type Text } from '../../core/text.ts';
import { DataWait } from '../../data-wait/wait.ts';
import { type Worker, workersIn } from '../../data-wait/workers.ts';
import { withContext } from '../../engine/with-context.ts';
import { finishedWithoutMoves, type TribEvent } from '../../events/events.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { type GroupGoals, groupGoalsOf, missingInGroup } from '../../sentinel/readiness.ts';
import { withSettings } from '../../survey/explain-node.ts';
import { withListedReplicas } from '../../survey/listed-replicas.ts';
import { surveyGroup } from '../../survey/sentinels.ts';
import { type SurveyOptions, survey, unlessSentinel } from '../../survey/survey.ts';

export const waitDefaults = { for: ['ok'], timeoutMs: 60_000 } as const;

export interface WaitOptions extends SeededOptions {
  /** Wait until all these conditions hold at the same time: "ok", "converged", "replicas" or "listed". */
  readonly for: readonly Condition[];
  /** How long to wait before a TribError ("timeout") is thrown. */
  readonly timeoutMs: number;
}

/** Reply timeout of a node, so that one that hangs does not use up the whole time. */
const replyTimeoutMs = 2000;

interface Round {
  readonly missing: readonly Text[];
  readonly topology?: Topology | undefined;
  /** The survey has failed. */
  readonly isUnreached?: true | undefined;
}

/**
 * Ends with a "finished" event. Throws a TribError: "timeout" with the unmet conditions, others at once. Also waits
 * for unreachable nodes.
 */
export function wait(options: WaitOptions): AsyncGenerator<TribEvent, void> {
  return withContext({ ...options, client: singleAttempt(options.client) }, async function* (context) {
    await untilReady(context, options);
    yield finishedWithoutMoves('wait', true, context.elapsedMs());
  });
}

/** Each round tries a node once. */
export function singleAttempt(client: OperationOptions['client']): Partial<ClientOptions> {
  return { ...client, waiting: undefined, retryTimeoutMs: 0, connectTimeoutMs: replyTimeoutMs };
}

/** Like `wait`, without its "finished" event. Returns the cluster as it was when it was ready; undefined for a group. */
export async function untilReady(
  context: Context,
  options: Pick<WaitOptions, 'seeds' | 'for' | 'timeoutMs'> & { readonly survey?: SurveyOptions },
): Promise<Topology | undefined> {
  const { pool, clock, signal } = context;
  const goals = new Map<string, number>();
  // It only follows the copies, to say if one starts again and again.
  let workers: Worker[] = [];
  const copies = new DataWait(context, { timeoutMs: options.timeoutMs, from: 'start' }, () => workers);
  const { topology, missing, isUnreached } = await poll(() => findMissing(pool, options, goals), {
    clock,
    signal,
    timeoutMs: options.timeoutMs,
    pauseMs: growing(20, 500, 1.5),
    until: ({ missing }) => missing.length === 0,
    onWait: async ({ missing, topology }) => {
      stillWaiting(context, missing[0] as Text, missing.length);
      workers = topology && options.for.includes('replicas') ? workersIn(topology) : [];
      await copies.isOverdue();
    },
  });
  if (missing.length === 0) return topology;
  if (signal.aborted) throw new Interrupted();
  const hasUnlinked = topology?.nodes.some(({ view }) => view?.masterLinkUp === false);
  const known = topology && hasUnlinked ? await withSettings(pool, topology) : topology;
  throw copies.explain(
    notReady(
      `The cluster is not ready after ${options.timeoutMs} ms:`,
      topology === undefined ? distinctTexts(missing) : summarizeMissing(options.for, topology, goals),
      adviceAfter({ topology: known, missing, isUnreached }, options),
    ),
  );
}

function adviceAfter(
  { topology, missing, isUnreached }: Round,
  { seeds, for: wanted }: Pick<WaitOptions, 'seeds' | 'for'>,
): Hint {
  const ways = topology === undefined ? [] : explainTrouble(topology, findProblems(topology));
  if (ways.some(({ isState }) => !isState)) return ways;
  if (ways.length === 0 && topology && wanted.includes('listed') && lacksOnlyListing(topology, missing))
    return withFlag(
      say`A replica is listed once it has received data, and an idle master sends its first ping after about 10 s. To wait longer, raise --timeout.`,
      '--timeout',
    );
  const aim = isUnreached
    ? 'Make sure that a node runs at this address, then check the cluster'
    : 'See why, and what to do';
  return say`${aim}: ${advice`trib check ${seeds.map(formatAddress).join(',')}`}`;
}

/**
 * Returns true if the only problem is that CLUSTER SLOTS lacks some replicas. That case needs its own hint,
 * because `trib check` does not report it.
 */
function lacksOnlyListing(topology: Topology, missing: readonly Text[]): boolean {
  const unlisted = missingFor('listed', topology).map(adviceKey);
  return unlistedReplicas(topology).length > 0 && missing.every((text) => unlisted.includes(adviceKey(text)));
}

/** Adds to `goals`. */
async function findMissing(
  pool: ClientPool,
  { seeds, for: wanted, survey: more }: Parameters<typeof untilReady>[1],
  goals: Map<string, number>,
): Promise<Round> {
  // Keep the first offset of each master as the goal: under writes a replica never reaches the latest one.
  const addGoals = (offsets: Goals | GroupGoals): void => {
    for (const [master, offset] of offsets) if (!goals.has(master)) goals.set(master, offset);
  };
  try {
    const surveyed = await unlessSentinel(
      survey(pool, seeds, { ...more, timeoutMs: replyTimeoutMs, anyCluster: true }),
    );
    if (surveyed === undefined) {
      const group = await surveyGroup(pool, seeds, replyTimeoutMs);
      addGoals(groupGoalsOf(group));
      return {
        missing: wanted.flatMap((condition) => missingInGroup(condition, group, goals)),
      };
    }
    const topology = wanted.includes('listed')
      ? await withListedReplicas(pool, surveyed, replyTimeoutMs)
      : surveyed;
    addGoals(goalsOf(topology));
    return { missing: wanted.flatMap((condition) => missingFor(condition, topology, goals)), topology };
  } catch (error) {
    return { missing: [reasonToWait(error)], isUnreached: true };
  }
}
