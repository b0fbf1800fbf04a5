/** Sends and receives raw latin1 text, to test the protocol. */

import { onTestFinished } from 'vitest';
import { until } from '../servers/servers.ts';
import { TextReader } from './text-reader.ts';

export class TextSocket extends TextReader {
  /** The connection is closed after the test. */
  static async openForTest(port: number): Promise<TextSocket> {
    const client = await TextSocket.open(port);
    onTestFinished(() => client.close());
    return client;
  }

  send(text: string): void {
    this.socket.write(text, 'latin1');
  }

  /** Waits for `length` characters and removes them from `received`. */
  async take(length: number): Promise<string> {
    await until(() => this.received.length >= length, `${length} characters`);
    const taken = this.received.slice(0, length);
    this.received = this.received.slice(length);
    return taken;
  }

  /** Sends `text` and expects exactly this reply. */
  async expect(text: string, reply: string): Promise<void> {
    this.send(text);
    const taken = await this.take(reply.length);
    if (taken !== reply) throw new Error(`got ${JSON.stringify(taken)} instead of ${JSON.stringify(reply)}`);
  }

  async untilClosed(): Promise<void> {
    await until(() => this.closed, 'the connection to close');
  }
}
