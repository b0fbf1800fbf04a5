/** Builds the network between trib and its servers from relays on loopback. The servers reach each other as before. */

import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { RequestParser } from '../../../src/protocol/resp/request-parser.ts';
import { type Listener, listen } from '../fakes/listen.ts';
import { type Ran, type RunOptions, trib } from '../programs/run.ts';

/** Nothing listens on this port. */
const closedPort = 1;

export class Network {
  /** What the relays have carried from trib to each port: the first two words of each command. */
  readonly #commands = new Map<number, string[]>();
  readonly #routes: Record<number, number> = {};
  readonly #servers: Listener[] = [];

  /** Runs trib in this network. */
  trib(words: readonly string[], options: RunOptions = {}): Promise<Ran> {
    const preload = `--import=${join(import.meta.dirname, 'routes.mjs')}`;
    const env = { NODE_OPTIONS: preload, TRIB_TEST_ROUTES: JSON.stringify(this.#routes), ...options.env };
    return trib(words, { ...options, env });
  }

  commandsTo(port: number): readonly string[] {
    return this.#commands.get(port) ?? [];
  }

  /** trib's connections to `port` arrive at `other`. */
  route(port: number, other: number): void {
    this.#routes[port] = other;
  }

  /** trib cannot connect to these ports. */
  hide(ports: readonly number[]): void {
    for (const port of ports) this.route(port, closedPort);
  }

  /** Forwards each connection to the port that `target` returns. `onRequest` is called before bytes are passed on. */
  relay(target: () => number, onRequest?: () => void): Promise<Listener> {
    return this.#listen((near) => this.#carry(near, target(), onRequest));
  }

  /** Starts a SOCKS5 proxy, and returns its port. Behind it, every name that ends in ".internal" means loopback. */
  async socks(login?: string): Promise<number> {
    const { port } = await this.#listen(async (near) => {
      const next = async (): Promise<Buffer> => (await once(near, 'data').catch(() => [Buffer.alloc(4)]))[0];
      await next();
      near.write(Buffer.from([5, login === undefined ? 0 : 2]));
      if (login !== undefined) {
        const given = await next();
        const end = 2 + (given[1] ?? 0);
        const isRight = `${given.subarray(2, end)}:${given.subarray(end + 1)}` === login;
        near.write(Buffer.from([1, isRight ? 0 : 1]));
        if (!isRight) return void near.end();
      }
      const request = await next();
      const host = request[3] === 3 ? String(request.subarray(5, -2)) : request.subarray(4, -2).join('.');
      const isKnown = host === '127.0.0.1' || host.endsWith('.internal');
      near.write(Buffer.from([5, isKnown ? 0 : 4, 0, 1, 0, 0, 0, 0, 0, 0]));
      if (isKnown) this.#carry(near, request.readUInt16BE(request.length - 2));
      else near.end();
    });
    return port;
  }

  close(): void {
    for (const server of this.#servers) void server.stop();
  }

  async #listen(onConnection: (near: Socket) => unknown): Promise<Listener> {
    const server = await listen(onConnection);
    this.#servers.push(server);
    return server;
  }

  #carry(near: Socket, port: number, onRequest?: () => void): void {
    const far = connect({ host: '127.0.0.1', port, noDelay: true });
    const commands = this.#commands.get(port) ?? [];
    this.#commands.set(port, commands);
    const parser = new RequestParser();
    near.on('data', (chunk: Buffer) => {
      onRequest?.();
      if (near.destroyed) return;
      far.write(chunk);
      parser.feed(chunk);
      for (let args = parser.next(); args !== undefined; args = parser.next())
        commands.push(args.slice(0, 2).join(' ').toUpperCase());
    });
    far.pipe(near);
    near.on('close', () => far.destroy());
    far.on('error', () => near.destroy());
  }
}
