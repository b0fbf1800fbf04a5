/**
 * Keeps a node that the cluster has marked as failed from holding anything up. Its machine may be gone, so that no request is
 * ever refused. The mark alone is not enough: a node that answers is treated like any other.
 */
import type { Clock, Timer } from '../core/clock.ts';
import { TribError } from '../core/errors.ts';

const graceMs = 1000;
/** A node that was silent is not asked again for this long, unless the cluster takes the mark back. */
const restMs = 5000;

interface Request {
  readonly sentMs: number;
  readonly clock: Clock;
  readonly giveUp: () => void;
  timer?: Timer | undefined;
}

/** Shared by all clients of one address. */
export class Liveness {
  #state: 'unmarked' | 'marked' | 'answers' = 'unmarked';
  #silentAtMs = Number.NEGATIVE_INFINITY;
  #repliedAtMs = Number.NEGATIVE_INFINITY;
  readonly #requests = new Set<Request>();

  /** True if it has not answered since it was marked. */
  get isDown(): boolean {
    return this.#state === 'marked';
  }

  /** True if a request has waited for so long that a mark would end it. */
  get isOverdue(): boolean {
    const [oldest] = this.#requests;
    return oldest !== undefined && oldest.clock.monotonicMs() - oldest.sentMs > graceMs;
  }

  /** Takes what the latest view of the cluster says. */
  mark(hasFailed: boolean): void {
    if (hasFailed === (this.#state !== 'unmarked')) return;
    this.#state = hasFailed ? 'marked' : 'unmarked';
    for (const request of this.#requests) this.#limit(request);
  }

  /** Stops waiting for `work` if the node is marked and silent, and throws `failure`. The work may still take effect. */
  during<Result>(
    work: () => Promise<Result>,
    isRequest: boolean,
    clock: Clock,
    failure: () => TribError,
  ): Promise<Result> {
    const sentMs = clock.monotonicMs();
    if (this.isDown && sentMs - this.#silentAtMs < restMs) return Promise.reject(failure());
    return new Promise((resolve, reject) => {
      const end = (): boolean => {
        request.timer?.cancel();
        return this.#requests.delete(request);
      };
      const onReply = (result: Result): void => {
        if (isRequest)
          [this.#silentAtMs, this.#repliedAtMs] = [Number.NEGATIVE_INFINITY, clock.monotonicMs()];
        if (isRequest && this.isDown) this.#state = 'answers';
        end();
        resolve(result);
      };
      const onFailure = (error: unknown): void => {
        const nowMs = clock.monotonicMs();
        // Valkey blocks a connection while SETSLOT waits for replicas, and answers on all others.
        const isSilent = nowMs - Math.max(sentMs, this.#repliedAtMs) >= graceMs;
        if (end() && error instanceof TribError && isSilent) {
          this.#silentAtMs = nowMs;
          if (this.#state === 'answers') this.#state = 'marked';
        }
        reject(error);
      };
      const request: Request = { sentMs, clock, giveUp: () => this.isDown && onFailure(failure()) };
      this.#requests.add(request);
      this.#limit(request);
      work().then(onReply, onFailure);
    });
  }

  /** Awaits a request that blocks the node. The cluster may mark it meanwhile, which the reply proves wrong. */
  async whileBlocked<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = await work();
    this.#silentAtMs = Number.NEGATIVE_INFINITY;
    if (this.isDown) this.#state = 'answers';
    return result;
  }

  #limit(request: Request): void {
    const { clock, sentMs, giveUp } = request;
    request.timer?.cancel();
    // One millisecond more, since timers can be early.
    const leftMs = Math.max(0, sentMs + graceMs + 1 - clock.monotonicMs());
    request.timer = this.isDown ? clock.after(leftMs, giveUp) : undefined;
  }
}
