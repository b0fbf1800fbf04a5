/**
 * Chooses the timeout of MIGRATE. A source waits for a target that hangs once for each queued command, and serves neither
 * clients nor the cluster bus meanwhile. If that took the node timeout, the source would count as failed too, and the
 * remaining masters might be too few to replace the target. So the queued commands share a part of the node timeout.
 */

import { Semaphore } from '../../core/semaphore.ts';
import { defaultMoveOptions, type MoveOptions } from '../../plan/plan.ts';

const shareOfNodeTimeout = 1 / 2;
/** The source must answer a PING within the node timeout. */
const margin = { share: 1 / 10, leastMs: 500 };
/** Idle masters get a queue of commands, each with at least this timeout. */
const shortestMs = 300;
const maxInRequest = 6;
const maxRequests = 2;
/** With a timeout that the operator has chosen, each command of a request gets at least the default node timeout. */
const shortestFixedMs = 15_000;

/** For a source in the cluster. */
export interface ClusterTiming {
  readonly nodeTimeoutMs: number;
  /** The source begins to time a silent target only after its MIGRATE, and a late election could cost keys. */
  readonly isElectionUrgent?: boolean | undefined;
}

/** The longest delay of an urgent election. A shorter timeout would also end at the stalls of a busy machine. */
const urgent = { share: 1 / 5, leastMs: 2000 };

export class MigrateTimeouts {
  /** How many commands one request may have. */
  readonly maxCommands: number;
  readonly #limitMs: number;
  /** The operator has given the limit, so it also holds for large keys. */
  readonly #isChosen: boolean;
  /** Undefined if the timeout is fixed. */
  readonly #budgetMs: number | undefined;
  /**
   * For the first try beside clients. After a timeout both masters can have the keys, and one that a client deletes then returns.
   * So it outlasts almost any stall that the cluster tolerates.
   */
  readonly patientMs: number;
  readonly #maxQueued: number;
  readonly #queue: Semaphore;

  constructor({ timeoutMs, isTimeoutFixed }: MoveOptions, timing: ClusterTiming | undefined) {
    this.#isChosen = isTimeoutFixed === true || timeoutMs !== defaultMoveOptions.timeoutMs;
    const isFixed = this.#isChosen || timing === undefined;
    const { nodeTimeoutMs = 0, isElectionUrgent = false } = timing ?? {};
    const mostMs = isElectionUrgent ? Math.max(urgent.leastMs, nodeTimeoutMs * urgent.share) : nodeTimeoutMs;
    this.#limitMs = timeoutMs;
    this.#budgetMs = isFixed ? undefined : Math.min(mostMs, nodeTimeoutMs * shareOfNodeTimeout);
    this.patientMs = isFixed
      ? timeoutMs
      : Math.min(timeoutMs, mostMs, nodeTimeoutMs - Math.max(margin.leastMs, nodeTimeoutMs * margin.share));
    this.#maxQueued = Math.max(
      1,
      Math.min(maxInRequest * maxRequests, Math.floor((this.#budgetMs ?? 0) / shortestMs)),
    );
    this.maxCommands = Math.floor(isFixed ? timeoutMs / shortestFixedMs : this.#maxQueued / maxRequests);
    this.#queue = new Semaphore(this.#maxQueued);
  }

  /**
   * Waits until the commands of a request may be queued, and returns the timeout for each. Dispose of the result after their
   * replies. `isAlone`: the request shares its time with no other. `neededMs`: the least timeout, as for a large key.
   */
  async take(
    commands: number,
    isAlone: boolean,
    neededMs: number,
  ): Promise<Disposable & { timeoutMs: number }> {
    const budgetMs = this.#budgetMs;
    const limitMs = this.#isChosen ? this.#limitMs : Math.max(this.#limitMs, neededMs);
    if (budgetMs === undefined)
      return {
        ...(await this.#queue.take(isAlone ? this.#maxQueued : 0)),
        timeoutMs: Math.floor(limitMs / commands),
      };
    const places = isAlone || neededMs > budgetMs / this.#maxQueued ? this.#maxQueued : commands;
    const timeoutMs = Math.min(limitMs, Math.max(neededMs, (budgetMs * places) / this.#maxQueued / commands));
    return { ...(await this.#queue.take(places)), timeoutMs: Math.ceil(timeoutMs) };
  }
}
