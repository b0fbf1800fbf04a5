/**
 * Waits for servers that load their data or run a script. Such a server has not executed the command and soon will, so
 * the client sends it again until the deadline of its operation.
 */
import { type Clock, delay } from '../core/clock.ts';
import { type Address, formatAddress } from '../protocol/text/addresses.ts';
import { type Commands, type Reply, ReplyError } from './command.ts';

export interface WaitingOptions {
  readonly clock: Clock;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  /** Called once for each wait that lasts a second. */
  readonly onWait: (node: Address, reason: string) => void;
}

const reportAfterMs = 1000;
const longestPauseMs = 100;
/** A server that was not asked for this long may have served in between. */
const forgetAfterMs = 10_000;

export class Waiting {
  readonly #options: WaitingOptions;
  /** By address. All requests share the time, so a server that stays busy delays an operation only once. */
  readonly #waits = new Map<string, { sinceMs: number; lastMs: number; isReported: boolean }>();

  constructor(options: WaitingOptions) {
    this.#options = options;
  }

  /** Repeats `ask` while `refusalIn` finds a reason in its answer. Returns the last answer. */
  async repeat<Answer>(
    node: Address,
    ask: () => Promise<Answer>,
    refusalIn: (answer: Answer) => ReplyError | undefined,
    limitMs = Number.POSITIVE_INFINITY,
  ): Promise<Answer> {
    const { clock, timeoutMs, signal, onWait } = this.#options;
    for (let name: string | undefined; ; ) {
      const answer = await ask();
      const refusal = refusalIn(answer);
      if (refusal === undefined) {
        if (name !== undefined) this.#waits.delete(name);
        return answer;
      }
      name = formatAddress(node);
      const nowMs = clock.monotonicMs();
      let wait = this.#waits.get(name);
      if (wait === undefined || nowMs - wait.lastMs > forgetAfterMs)
        wait = { sinceMs: nowMs, lastMs: nowMs, isReported: false };
      wait.lastMs = nowMs;
      this.#waits.set(name, wait);
      const waitedMs = nowMs - wait.sinceMs;
      const isOver = waitedMs >= Math.min(limitMs, timeoutMs) || signal.aborted;
      // A caller that does not wait at all asks again by itself.
      if (waitedMs >= reportAfterMs && !wait.isReported && (!isOver || limitMs === 0)) {
        wait.isReported = true;
        onWait(node, refusal.state === 'busy' ? 'it is busy with a script' : 'it is loading its data');
      }
      if (isOver) return answer;
      await delay(clock, Math.min(Math.ceil(5 + waitedMs / 4), longestPauseMs));
    }
  }
}

/** A replica that has lost its master may never get it back, so that is not waited for. */
export function isWaitedFor(reply: unknown): reply is ReplyError {
  return reply instanceof ReplyError && (reply.state === 'loading' || reply.state === 'busy');
}

/** Matches the first three words of a command. */
const changesNothing =
  /^(?:ASKING|DBSIZE|DUMP|EXISTS|INFO|MEMORY|MULTI|PEXPIRETIME|PING|PTTL|SCAN|TIME|TYPE|(?:ACL|CLIENT) LIST|CONFIG GET|CLUSTER (?:INFO|NODES|\w+KEYSINSLOT|GETSLOTMIGRATIONS|MIGRATION STATUS))(?: |$)/;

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
