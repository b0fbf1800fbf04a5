/**
 * Waits for servers that load their data or run a script. Such a server has not executed the command and soon will, so
 * the client sends it again until the deadline of its operation, or for as long as the load advances.
 */

import { type Clock, delay } from '../core/clock.ts';
import { say, type Text } from '../core/text.ts';
import { type Address, formatAddress, mention } from '../protocol/text/addresses.ts';
import { DataProgress, longAfterMs } from '../protocol/text/data-progress.ts';
import { incomingWork } from '../protocol/text/data-work.ts';
import type { InfoFields } from '../protocol/text/info.ts';
import { type Commands, ifFailed, type Reply, ReplyError } from './command.ts';

export interface WaitingOptions {
  readonly clock: Clock;
  readonly timeoutMs: number;
  /** The timeout counts from the last advance of a load. */
  readonly followsLoads?: boolean;
  readonly signal: AbortSignal;
  /** Called once for each wait that lasts a second. */
  readonly onWait: (node: Address, reason: string) => void;
  /** Called with the state of a load, whenever that has been read. `isMilestone`: it has reached another quarter. */
  readonly onProgress?: (state: Text, isMilestone: boolean) => void;
}

interface Wait {
  readonly sinceMs: number;
  readonly progress: DataProgress;
  lastMs: number;
  lookedMs: number;
  looking?: Promise<void> | undefined;
  isReported: boolean;
}

const reportAfterMs = 1000;
const lookEveryMs = 2000;
const longestPauseMs = 100;
/** A server that was not asked for this long may have served in between. */
const forgetAfterMs = 10_000;

export class Waiting {
  readonly #options: WaitingOptions;
  /** By address. All requests share the time, so a server that stays busy delays an operation only once. */
  readonly #waits = new Map<string, Wait>();
  #pausesOfWrites = 0;
  #advancedMs = Number.NEGATIVE_INFINITY;

  constructor(options: WaitingOptions) {
    this.#options = options;
  }

  /** True if the load of a server that has refused a request has advanced within the timeout. */
  get isLoadAdvancing(): boolean {
    const { clock, timeoutMs } = this.#options;
    return this.#followsLoads && clock.monotonicMs() < this.#advancedMs + timeoutMs;
  }

  /** Runs work during which writes are paused: no load extends a wait meanwhile. */
  withDeadline<Result>(work: () => Promise<Result>): Promise<Result> {
    this.#pausesOfWrites++;
    return work().finally(() => this.#pausesOfWrites--);
  }

  /** Repeats `ask` while `refusalIn` finds a reason in its answer. Returns the last answer. */
  async repeat<Answer>(
    node: Address,
    ask: () => Promise<Answer>,
    refusalIn: (answer: Answer) => ReplyError | undefined,
    limitMs = Number.POSITIVE_INFINITY,
    askInfo?: () => Promise<InfoFields>,
  ): Promise<Answer> {
    const { clock, signal, onWait } = this.#options;
    for (let name: string | undefined; ;) {
      const answer = await ask();
      const refusal = refusalIn(answer);
      if (refusal === undefined) {
        if (name !== undefined) this.#waits.delete(name);
        return answer;
      }
      name = formatAddress(node);
      const nowMs = clock.monotonicMs();
      const wait = this.#waitFor(name, nowMs);
      const waitedMs = nowMs - wait.sinceMs;
      if (refusal.state === 'loading' && limitMs > 0) await this.#look(name, wait, askInfo);
      const isOver = waitedMs >= limitMs || nowMs >= this.#deadlineOf(wait) || signal.aborted;
      // A caller that does not wait at all asks again by itself.
      if (waitedMs >= reportAfterMs && !wait.isReported && (!isOver || limitMs === 0)) {
        wait.isReported = true;
        onWait(node, refusal.state === 'busy' ? 'it is busy with a script' : 'it is loading its data');
      }
      if (isOver) return answer;
      await delay(clock, Math.min(Math.ceil(5 + waitedMs / 4), longestPauseMs));
    }
  }

  #waitFor(name: string, nowMs: number): Wait {
    let wait = this.#waits.get(name);
    if (wait === undefined || nowMs - wait.lastMs > forgetAfterMs)
      wait = {
        sinceMs: nowMs,
        lastMs: nowMs,
        lookedMs: nowMs,
        isReported: false,
        progress: new DataProgress(),
      };
    wait.lastMs = nowMs;
    this.#waits.set(name, wait);
    return wait;
  }

  async #look(name: string, wait: Wait, askInfo?: () => Promise<InfoFields>): Promise<void> {
    if (wait.lastMs - wait.lookedMs >= lookEveryMs) {
      wait.lookedMs = wait.lastMs;
      wait.looking = askInfo?.().then((info) => {
        const before = wait.progress.milestone;
        wait.progress.see(incomingWork(info), wait.lastMs);
        this.#advancedMs = Math.max(this.#advancedMs, wait.progress.advancedMs);
        const { text, milestone } = wait.progress;
        const isMilestone = milestone !== before && wait.lastMs - wait.sinceMs >= longAfterMs;
        if (text !== undefined) this.#options.onProgress?.(say`${mention(name)} ${text}`, isMilestone);
      }, ifFailed(undefined));
    }
    await wait.looking;
  }

  #deadlineOf({ sinceMs, progress }: Wait): number {
    const extendedMs = this.#followsLoads ? progress.advancedMs + progress.allowanceMs : sinceMs;
    return Math.max(sinceMs, extendedMs) + this.#options.timeoutMs;
  }

  get #followsLoads(): boolean {
    return this.#options.followsLoads === true && this.#pausesOfWrites === 0;
  }
}

/** A replica that has lost its master may never get it back, so that is not waited for. */
export function isWaitedFor(reply: unknown): reply is ReplyError {
  return reply instanceof ReplyError && (reply.state === 'loading' || reply.state === 'busy');
}

/** Matches the first three words of a command. */
const changesNothing =
  /^(?:ASKING|DBSIZE|DUMP|EXISTS|INFO|MEMORY|MULTI|OBJECT|PEXPIRETIME|PING|PTTL|SCAN|TIME|TYPE|(?:ACL|CLIENT) LIST|CONFIG GET|CLUSTER (?:INFO|NODES|\w+KEYSINSLOT|GETSLOTMIGRATIONS|MIGRATION STATUS))(?: |$)/;

/**
 * The refusal for which a request is sent again. It is repeated as a whole, and so only if that does not execute a
 * change twice, or after one that was to follow it.
 */
export function reasonToResend(
  commands: Commands,
  replies: readonly Reply[],
  isRepeatable: boolean,
): ReplyError | undefined {
  const refusal = replies.find(isWaitedFor);
  if (refusal === undefined || isRepeatable) return refusal;
  const hadNoEffect = (reply: Reply, index: number): boolean => {
    if (isWaitedFor(reply)) return true;
    if ('bytes' in commands) return false;
    const isQueued = commands[0]?.[0] === 'MULTI' && /^QUEUED$|\bEXECABORT\b/.test(String(reply));
    return isQueued || changesNothing.test(commands[index]?.slice(0, 3).join(' ') ?? '');
  };
  return replies.every(hadNoEffect) ? refusal : undefined;
}
