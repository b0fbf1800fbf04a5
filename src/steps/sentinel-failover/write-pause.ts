/** Pauses the writes of a master in short spans, so that a crash of trib does not leave it paused. */

import { ifFailed } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import type { Context } from '../../context/context.ts';
import type { Timer } from '../../core/clock.ts';
import { say } from '../../core/text.ts';
import { note } from '../../events/events.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { nameOf } from '../../sentinel/group.ts';

/** Sentinels send PUBLISH to the master, which waits like a write, so after a long pause they take it for down. */
const spanMs = 3000;
const renewEveryMs = 1000;
/** Time for the operator to end a failover that trib could not. */
export const lastSpanMs = 300_000;

export class WritePause {
  readonly #client: NodeClient;
  readonly #context: Context;
  /** Monotonic time until which no write has passed or will. */
  #untilMs = Number.POSITIVE_INFINITY;
  #isLeft = false;
  #renewal: Timer | undefined;
  #renewing: Promise<unknown> = Promise.resolve();

  constructor(client: NodeClient, context: Context) {
    this.#client = client;
    this.#context = context;
  }

  /** True if it has had no gap so far. */
  get holds(): boolean {
    return this.#context.clock.monotonicMs() < this.#untilMs;
  }

  /** Throws a TribError. */
  async begin(): Promise<void> {
    const sentMs = this.#context.clock.monotonicMs();
    await this.#client.callOrFail(['CLIENT', 'PAUSE', spanMs, 'WRITE'], { repeatable: true });
    if (this.holds) this.#untilMs = sentMs + spanMs;
  }

  /** For as long as a failover can promote a replica: it would lack every later write. */
  prolong(): void {
    this.#renewal = this.#context.clock.every(renewEveryMs, () => {
      this.#renewing = this.begin().catch(ifFailed(null));
    });
  }

  /** Lets the pause outlast trib by `lastSpanMs`. False if the master does not accept that. */
  async leave(): Promise<boolean> {
    const pausing = this.#client.callOrFail(['CLIENT', 'PAUSE', lastSpanMs, 'WRITE'], { repeatable: true });
    this.#isLeft = await pausing.then(() => true, ifFailed(false));
    return this.#isLeft;
  }

  async end(): Promise<void> {
    this.#renewal?.cancel();
    await this.#renewing;
    if (this.#isLeft) return;
    if ((await this.#client.call(['CLIENT', 'UNPAUSE'], { repeatable: true }).catch(ifFailed(null))) !== null)
      return;
    const message = say`${mention(nameOf(this.#client))} did not accept CLIENT UNPAUSE, so its writes may wait for up to ${spanMs / 1000} s.`;
    this.#context.emit(note(message));
  }
}
