/** A connection for subscriptions. It collects everything it receives (latin1) and can wait for a text. */
import { connect, type Socket } from 'node:net';
import { request } from '../../../src/protocol/resp/encode.ts';
import type { Command } from '../compat/compat.ts';
import { wordsOf } from './words.ts';

const deadlineMs = 30_000;

export class Subscriber {
  readonly #socket: Socket;
  /** Everything received since the last `take`. */
  received = '';
  closed = false;
  /** Checks the received text again, if `untilEnd` is waiting. */
  #check: (() => void) | undefined;

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.setEncoding('latin1');
    socket.on('data', (chunk: string) => {
      this.received += chunk;
      this.#check?.();
    });
    socket.on('error', () => socket.destroy());
    socket.on('close', () => {
      this.closed = true;
      this.#check?.();
    });
  }

  static open(port: number): Promise<Subscriber> {
    return new Promise((resolve, reject) => {
      const socket = connect({ port, host: '127.0.0.1', noDelay: true });
      socket.once('error', reject);
      socket.once('connect', () => resolve(new Subscriber(socket)));
    });
  }

  send(...commands: Command[]): void {
    this.#socket.write(commands.map((command) => request(wordsOf(command))).join(''), 'latin1');
  }

  /** Sends the commands, waits until `text` arrives, and returns everything received. */
  async take(text: string, ...commands: Command[]): Promise<string> {
    this.send(...commands);
    const all = await this.untilEnd(text);
    if (all === undefined) throw new Error(`closed after ${JSON.stringify(this.received)}`);
    this.received = '';
    return all;
  }

  /** Waits until `text` arrives and returns everything received. Returns undefined if the connection closes first. */
  untilEnd(text: string): Promise<string | undefined> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(
        () => reject(new Error(`timed out after ${deadlineMs} ms waiting for ${JSON.stringify(text)}`)),
        deadlineMs,
      );
      this.#check = () => {
        const has = this.received.includes(text);
        if (!has && !this.closed) return;
        clearTimeout(timer);
        this.#check = undefined;
        resolve(has ? this.received : undefined);
      };
      this.#check();
    });
  }

  /** Stops reading, so that the server has to buffer its output. */
  pause(): void {
    this.#socket.pause();
  }

  close(): void {
    this.#socket.destroy();
  }
}
