/** A connection for subscriptions. It collects everything it receives (latin1) and can wait for a text. */

import { request } from '../../../src/protocol/resp/encode.ts';
import type { Command } from '../compat/compat.ts';
import { TextReader } from './text-reader.ts';
import { wordsOf } from './words.ts';

const deadlineMs = 30_000;

export class Subscriber extends TextReader {
  send(...commands: Command[]): void {
    this.socket.write(commands.map((command) => request(wordsOf(command))).join(''), 'latin1');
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
      this.onChange = () => {
        const has = this.received.includes(text);
        if (!has && !this.closed) return;
        clearTimeout(timer);
        this.onChange = undefined;
        resolve(has ? this.received : undefined);
      };
      this.onChange();
    });
  }

  /** Stops reading, so that the server has to buffer its output. */
  pause(): void {
    this.socket.pause();
  }
}
