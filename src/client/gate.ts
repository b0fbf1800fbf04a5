/** Lets the lock of a run stop its requests, without the clients knowing what a lock is. */

import type { TribError } from '../core/errors.ts';
import type { Commands, Reply } from './command.ts';
import type { Connection } from './connection.ts';

/** Lets the requests of a run pass only while its lock lasts. */
export interface Gate {
  /** The error with which they fail afterwards. */
  readonly expiry: TribError | undefined;
  /** Is aborted then. */
  readonly signal: AbortSignal;
  send(connection: Connection, commands: Commands, timeoutMs: number): Promise<Reply[]>;
}

/** The way that all requests of related pools take. */
export class Gateway {
  #gate: Gate | undefined;

  get gate(): Gate | undefined {
    return this.#gate;
  }

  /** Sends all later requests through the gate. Without a gate, they pass freely again. */
  use(gate: Gate | undefined): void {
    this.#gate = gate;
  }
}
