/**
 * Stops a sync once a later run has continued from its checkpoint. That happens if the sync was suspended or cut off
 * until its lock expired. The values that it has read are then stale, and applications may already use the target.
 */

import type { Commands, Reply } from '../client/command.ts';
import type { Connection } from '../client/connection.ts';
import type { Gate } from '../client/gate.ts';
import type { Clock } from '../core/clock.ts';
import type { TribError } from '../core/errors.ts';
import { Conflict } from '../jobs/conflict.ts';
import type { Checkpoint } from './checkpoint.ts';

/** How often the checkpoint is checked. A lock takes several times as long to expire. */
const lookEveryMs = 1000;

export class Fence implements Gate {
  readonly #checkpoint: Checkpoint;
  readonly #clock: Clock;
  readonly #ended = new AbortController();
  #lookedMs = 0;
  #expiry: TribError | undefined;

  constructor(checkpoint: Checkpoint, clock: Clock) {
    this.#checkpoint = checkpoint;
    this.#clock = clock;
  }

  get signal(): AbortSignal {
    return this.#ended.signal;
  }

  get expiry(): TribError | undefined {
    // Monotonic time would stand still while a laptop sleeps.
    const nowMs = this.#clock.nowMs();
    if (this.#expiry !== undefined || Math.abs(nowMs - this.#lookedMs) < lookEveryMs) return this.#expiry;
    this.#lookedMs = nowMs;
    if (!this.#checkpoint.isSuperseded) return undefined;
    this.#expiry = new Conflict(
      'Another sync has taken over while this one was suspended or cut off, so this one has stopped.',
      {
        reason: 'another-run-active',
        hint: 'See the output of that sync. After its cutover, do not sync again.',
      },
    );
    this.#ended.abort();
    return this.#expiry;
  }

  /**
   * Checks the fence right before each request is sent, because a process that wakes from suspension can send
   * one before any timer runs.
   */
  send(connection: Connection, commands: Commands, timeoutMs: number): Promise<Reply[]> {
    const { expiry } = this;
    return expiry === undefined ? connection.send(commands, timeoutMs) : Promise.reject(expiry);
  }
}
