/**
 * Closes slots on the source after the target has taken them, beside the following rounds. No request fails meanwhile,
 * and the replicas of the target can take a tenth of a second to learn of a slot.
 */
import type { Closer } from './close.ts';
import type { Moved } from './slot-stream.ts';

const maxWaiting = 128;

export class TakenSlots {
  readonly #closer: Closer;
  readonly #moved: Moved;
  /** Each slot with the number of its moved keys. */
  #waiting = new Map<number, number>();
  readonly #late = new Map<number, number>();
  #closing: Promise<void> | undefined;
  #failure: { readonly error: unknown } | undefined;

  constructor(closer: Closer, moved: Moved) {
    this.#closer = closer;
    this.#moved = moved;
  }

  readonly add: Moved = (slot, keys) => {
    this.#waiting.set(slot, keys);
    if (this.#failure === undefined) this.#closing ??= this.#closeAll();
  };

  /** Throws like `untilClosed`. */
  async untilRoom(): Promise<void> {
    if (this.#waiting.size >= maxWaiting || this.#failure !== undefined) await this.untilClosed();
  }

  /** Returns the slots in which the source has received keys again. Throws a TribError. */
  async untilClosed(): Promise<ReadonlyMap<number, number>> {
    await this.#closing;
    if (this.#failure !== undefined) throw this.#failure.error;
    return this.#late;
  }

  async #closeAll(): Promise<void> {
    try {
      // Lets the other slots of the round come too.
      await Promise.resolve();
      while (this.#waiting.size > 0) {
        const batch = this.#waiting;
        this.#waiting = new Map();
        const late = await this.#closer.release([...batch.keys()], 'setslot');
        for (const [slot, keys] of batch) {
          if (late.includes(slot)) this.#late.set(slot, keys);
          else this.#moved(slot, keys);
        }
      }
    } catch (error) {
      this.#failure = { error };
    }
    this.#closing = undefined;
  }
}
