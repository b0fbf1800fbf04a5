/** Debugs a script like redis-cli --ldb, and returns the raw replies of the debugger, latin1. */

import { request } from '../../../src/protocol/resp/encode.ts';
import { replyEnd } from './raw-reply.ts';
import { TextReader } from './text-reader.ts';

export interface DebuggedScript {
  readonly body: string;
  readonly keys?: readonly string[];
  readonly args?: readonly string[];
}

export type DebugWord = 'YES' | 'SYNC';

const END = '+<endsession>\r\n';

export class DebuggingClient extends TextReader {
  /** The script has ended, and the server is about to close the connection. */
  ended = false;

  /** Starts a session and returns the first reply of the debugger, which shows the current line. */
  async begin(mode: DebugWord, { body, keys = [], args = [] }: DebuggedScript): Promise<string> {
    await this.say('SCRIPT', 'DEBUG', mode);
    return this.say('EVAL', body, String(keys.length), ...keys, ...args);
  }

  /** Sends a command and returns the reply. At the end of a session, the reply includes that of EVAL. */
  async say(...words: string[]): Promise<string> {
    this.send(...words);
    const reply = await this.next();
    if (!reply.endsWith(END)) return reply;
    this.ended = true;
    return reply + (await this.next());
  }

  send(...words: string[]): void {
    this.socket.write(request(words), 'latin1');
  }

  /** Returns the next reply, or "" after the connection has closed. */
  async next(): Promise<string> {
    for (;;) {
      const end = this.received === '' ? -1 : replyEnd(this.received, 0);
      if (end >= 0) {
        const reply = this.received.slice(0, end);
        this.received = this.received.slice(end);
        return reply;
      }
      if (this.closed) return '';
      await new Promise<void>((resolve) => {
        this.onChange = resolve;
      });
    }
  }

  /** Resolves when the server has closed the connection. */
  async untilClosed(): Promise<void> {
    while (!this.closed)
      await new Promise<void>((resolve) => {
        this.onChange = resolve;
      });
  }
}
