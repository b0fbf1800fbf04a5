/**
 * Lets simultaneous runs of one command go one after another, so that each plans with the result of the one before.
 *
 * The run whose turn it is has a named connection to a few nodes, which ends with its process. This only orders the
 * runs. What keeps conflicting plans apart is their claim (claim.ts), also where a user may not name connections.
 */

import type { ClientPool } from '../client/pool.ts';
import type { ClusterNode } from '../cluster/topology.ts';
import type { Context } from '../context/context.ts';
import { note, type TribEvent } from '../context/events.ts';
import { Conflict } from '../context/jobs/conflict.ts';
import { delay, type Timer } from '../core/clock.ts';
import { compareTexts } from '../core/compare-texts.ts';
import { Interrupted } from '../core/errors.ts';
import { type Attempt, poll } from '../core/poll.ts';
import type { PlanOperation } from '../plan/plan.ts';
import { type ListedClient, parseClients } from '../protocol/text/client-list.ts';

/** More than one, so that two runs still share a node when one has failed or left. */
const witnessCount = 3;
const renewEveryMs = 500;
/** The connection of a crashed host stays open for minutes. */
const abandonedAfterSeconds = 10;
const pauseMs = 100;
/** The turns of runs that find nothing to do are shorter. */
const reportAfterMs = 1000;
const replyTimeoutMs = 2000;

/**
 * Waits for the other runs of the operation on these nodes, for as long as they are alive. Then runs `attempt`, which
 * must survey the cluster itself; again if it meets another process, up to the join timeout.
 */
export async function* inTurn<Result>(
  operation: PlanOperation,
  nodes: readonly ClusterNode[],
  context: Context,
  attempt: () => AsyncGenerator<TribEvent, Result>,
): AsyncGenerator<TribEvent, Result> {
  if (context.dryRun === true) return yield* attempt();
  const turn = new Turn(operation, nodes, context);
  try {
    await turn.take();
    const deadlineMs = context.clock.monotonicMs() + context.joinTimeoutMs;
    for (let delayMs = pauseMs; ; delayMs = Math.min(2 * delayMs, 5000)) {
      try {
        return yield* attempt();
      } catch (error) {
        if (!(error instanceof Conflict) || context.clock.monotonicMs() > deadlineMs) throw error;
        // A job that stayed announced would keep the others from their attempts.
        context.job.close();
        yield note(`${error.message} Trying again.`);
      }
      await delay(context.clock, delayMs + context.random.below(delayMs));
      if (context.signal.aborted) throw new Interrupted();
    }
  } finally {
    turn.end();
  }
}

class Turn {
  readonly #operation: PlanOperation;
  readonly #witnesses: readonly ClusterNode[];
  readonly #context: Context;
  readonly #pool: ClientPool;
  #renewal: Timer | undefined;

  constructor(operation: PlanOperation, nodes: readonly ClusterNode[], context: Context) {
    this.#operation = operation;
    this.#witnesses = nodes
      .filter(({ view }) => view !== undefined)
      .sort((a, b) => compareTexts(a.id, b.id))
      .slice(0, witnessCount);
    this.#context = context;
    this.#pool = context.pool.withoutRetries();
  }

  /** Each run names itself before its last check, so of two runs at least one sees the other, and steps back. */
  async take(): Promise<void> {
    const { clock, random, jobId, signal, emit } = this.#context;
    const prefix = `trib-turn:${this.#operation}:`;
    const setName = (name: string) => this.#askAll(['CLIENT', 'SETNAME', name]);
    const findOther = async (): Promise<ListedClient | undefined> =>
      (await this.#askAll(['CLIENT', 'LIST']))
        .flatMap(parseClients)
        .filter(({ name }) => name.startsWith(prefix) && name !== prefix + jobId)
        .find(({ idleSeconds }) => idleSeconds < abandonedAfterSeconds);
    let isReported = false;
    const tryTaking = async (attempt: Attempt): Promise<boolean> => {
      const other = await findOther();
      if (other === undefined) {
        await setName(prefix + jobId);
        if ((await findOther()) === undefined) return true;
        await setName('');
      } else if (!isReported && attempt.elapsedMs > reportAfterMs) {
        isReported = true;
        emit(note(`Waiting for another trib process (${this.#operation}, from ${other.address}).`));
      }
      return false;
    };
    if (!(await poll(tryTaking, { clock, signal, pauseMs: () => pauseMs + random.below(pauseMs) })))
      throw new Interrupted();
    this.#renewal = clock.every(renewEveryMs, () => setName(prefix + jobId));
  }

  end(): void {
    this.#renewal?.cancel();
    this.#pool.close();
  }

  /** "" for a node that refuses or does not answer. */
  #askAll(command: readonly string[]): Promise<string[]> {
    return Promise.all(
      this.#witnesses.map((node) =>
        this.#pool
          .at(node)
          .call(command, { timeoutMs: replyTimeoutMs })
          .then(String, () => ''),
      ),
    );
  }
}
