/** A server that replies to each request as a test defines: with bytes, not at all, or by closing the connection. */
import { createServer, type Socket } from 'node:net';
import RedisParser from 'redis-parser';
import type { Address } from '../../../src/protocol/text/addresses.ts';

/** Returns the raw reply, or undefined for no reply. */
export type Script = (words: readonly string[], socket: Socket) => string | undefined;

export interface ScriptedServer {
  readonly address: Address;
  /** All requests, each with its arguments joined by spaces. */
  readonly requests: string[];
  /** Returns the total number of connections. */
  readonly connections: () => number;
  stop(): Promise<void>;
}

/** With `id`, the server passes the proof of each connection by itself, which then is not among its requests. */
export async function scriptedServer(script: Script, id?: string): Promise<ScriptedServer> {
  const sockets = new Set<Socket>();
  const requests: string[] = [];
  let connections = 0;
  const server = createServer({ noDelay: true }, (socket) => {
    connections++;
    sockets.add(socket);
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
    socket.on('data', (chunk) => parser.execute(chunk));
    socket.on('error', () => socket.destroy());
    socket.on('close', () => sockets.delete(socket));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const bound = server.address();
  const port = typeof bound === 'object' && bound !== null ? bound.port : 0;
  return {
    address: { host: '127.0.0.1', port },
    requests,
    connections: () => connections,
    stop: async () => {
      for (const socket of sockets) socket.destroy();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}
