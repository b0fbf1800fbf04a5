/** Pauses the writes of a master in short spans, so that a crash of trib does not leave it paused. */
import { ifFailed } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import type { Timer } from '../../core/clock.ts';
import type { Access } from '../../runtime/context.ts';
import { nameOf } from '../../sentinel/group.ts';

/** Sentinels send PUBLISH to the master, which waits like a write, so after a long pause they take it for down. */
const spanMs = 3000;
const renewEveryMs = 1000;
const longestMs = 15_000;

export class WritePause {
  readonly #client: NodeClient;
  readonly #access: Access;
  /** Monotonic time until which no write has passed or will. */
  #untilMs = Number.POSITIVE_INFINITY;
  #renewal: Timer | undefined;
  #renewing: Promise<unknown> = Promise.resolve();

  constructor(client: NodeClient, access: Access) {
    this.#client = client;
    this.#access = access;
  }

  /** True if it has had no gap so far. */
  get holds(): boolean {
    return this.#access.clock.monotonicMs() < this.#untilMs;
  }

  /** Throws a TribError. */
  async begin(): Promise<void> {
    const sentMs = this.#access.clock.monotonicMs();
    await this.#client.demand(['CLIENT', 'PAUSE', spanMs, 'WRITE'], { repeatable: true });
    if (this.holds) this.#untilMs = sentMs + spanMs;
  }

  /** For the time after the failover was ordered, when the master is to be replaced anyway. */
  prolong(): void {
    const { clock } = this.#access;
    const startMs = clock.monotonicMs();
    this.#renewal = clock.every(renewEveryMs, () => {
      if (clock.monotonicMs() - startMs < longestMs) this.#renewing = this.begin().catch(ifFailed(null));
    });
  }

  async end(): Promise<void> {
    this.#renewal?.cancel();
    await this.#renewing;
    if ((await this.#client.call(['CLIENT', 'UNPAUSE'], { repeatable: true }).catch(ifFailed(null))) !== null)
      return;
    const message = `${nameOf(this.#client)} did not accept CLIENT UNPAUSE, so its writes may wait for up to ${spanMs / 1000} s.`;
    this.#access.emit({ type: 'note', severity: 'note', message });
  }
}
