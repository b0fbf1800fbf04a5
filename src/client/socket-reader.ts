/** Reads from a socket on demand. The socket does not read ahead, so the node has to wait. */
import type { Socket } from 'node:net';
import type { Clock } from '../core/clock.ts';
import { messageOf, TribError } from '../core/errors.ts';
import type { Address } from '../protocol/text/addresses.ts';
import { type Command, encodeCommands } from './command.ts';
import { lost } from './connection.ts';

export interface ReaderOptions {
  readonly clock: Clock;
  /** Give up after this time without data. A node that is preparing its snapshot sends a newline every second. */
  readonly silenceMs: number;
  /** It reads a replication stream, not a snapshot. */
  readonly isEndless?: boolean;
  /** Aborts the transfer, which then throws. */
  readonly signal?: AbortSignal;
}

const maxHeaderBytes = 4096;

export class SocketReader {
  readonly #address: Address;
  readonly #socket: Socket;
  readonly #options: ReaderOptions;
  readonly #pieces: AsyncIterator<Buffer>;
  readonly #onAbort = (): void => {
    this.#socket.destroy(new Error('the operator ended it'));
  };
  #left: Buffer = Buffer.alloc(0);

  constructor(address: Address, socket: Socket, options: ReaderOptions) {
    this.#address = address;
    this.#socket = socket;
    this.#options = options;
    this.#pieces = socket[Symbol.asyncIterator]();
    // The iterator reports errors. This listener only prevents a crash when it no longer listens.
    socket.on('error', () => {});
    options.signal?.addEventListener('abort', this.#onAbort);
    if (options.signal?.aborted === true) this.#onAbort();
  }

  send(command: Command): void {
    this.#socket.write(encodeCommands([command]));
  }

  /** Returns the next line that is not empty. A node that is preparing its snapshot sends empty ones. */
  async line(): Promise<string> {
    for (let bytes = await this.next(); ; bytes = Buffer.concat([bytes, await this.next()])) {
      let start = 0;
      while (bytes[start] === 10) start++;
      const end = bytes.indexOf(10, start);
      if (end >= 0) {
        this.#left = bytes.subarray(end + 1);
        return bytes.latin1Slice(start, end);
      }
      bytes = bytes.subarray(start);
      if (bytes.length > maxHeaderBytes) throw lost(this.#address, 'it did not reply with a snapshot');
    }
  }

  /** Returns at least one byte. Throws a ConnectionLost. */
  async next(): Promise<Buffer> {
    const left = this.#left;
    if (left.length > 0) {
      this.#left = Buffer.alloc(0);
      return left;
    }
    const { silenceMs, clock } = this.#options;
    const timer = clock.after(silenceMs, () =>
      this.#socket.destroy(new Error(`no data for ${silenceMs} ms`)),
    );
    try {
      const { value, done } = await this.#pieces.next();
      if (done === true)
        throw lost(
          this.#address,
          `the node closed it${this.#options.isEndless ? '' : ' before the snapshot was complete'}`,
        );
      return value;
    } catch (error) {
      throw error instanceof TribError ? error : lost(this.#address, messageOf(error));
    } finally {
      timer.cancel();
    }
  }

  close(): void {
    this.#options.signal?.removeEventListener('abort', this.#onAbort);
    this.#socket.destroy();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
