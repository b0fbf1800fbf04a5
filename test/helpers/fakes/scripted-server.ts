/** A server that replies to each request as a test defines: with bytes, not at all, or by closing the connection. */

import type { Socket } from 'node:net';
import RedisParser from 'redis-parser';
import type { Address } from '../../../src/protocol/text/addresses.ts';
import { type Listener, listen } from './listen.ts';

/** Returns the raw reply, or undefined for no reply. */
export type Script = (words: readonly string[], socket: Socket) => string | undefined;

export interface ScriptedServer extends Listener {
  readonly address: Address;
  /** All requests, each with its arguments joined by spaces. */
  readonly requests: string[];
}

/** With `id`, the server passes the proof of each connection by itself, which then is not among its requests. */
export async function scriptedServer(script: Script, id?: string): Promise<ScriptedServer> {
  const requests: string[] = [];
  const server = await listen((socket) => {
    let count = 0;
    const parser = new RedisParser({
      returnReply: (words: string[]) => {
        if (count++ === 0 && id !== undefined && words.join(' ') === 'INFO server') {
          socket.write(`+run_id:${id}\r\n`);
          return;
        }
        requests.push(words.join(' '));
        const reply = script(words, socket);
        if (reply !== undefined && !socket.destroyed) socket.write(reply, 'latin1');
      },
      returnError: () => socket.destroy(),
    });
    socket.on('data', (chunk: Buffer) => parser.execute(chunk));
  });
  return { ...server, address: { host: '127.0.0.1', port: server.port }, requests };
}
