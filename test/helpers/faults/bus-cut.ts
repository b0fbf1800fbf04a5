/**
 * Interrupts the cluster bus: runs a proxy for the bus port of each node, which the nodes announce. Without the bus,
 * tests can create states that the nodes would otherwise correct.
 */

import { connect, type Socket } from 'node:net';
import { forward, type Listener, listen } from '../fakes/listen.ts';

export class BusCut {
  readonly #servers: Listener[] = [];
  readonly #upstream: number[] = [];
  #isCut = false;

  /** Starts a proxy for each of `count` nodes. */
  static async start(count: number): Promise<BusCut> {
    const cut = new BusCut();
    for (let index = 0; index < count; index++)
      cut.#servers.push(await listen((socket) => cut.#accept(socket, index)));
    return cut;
  }

  /** The bus port that the node with this index must announce. */
  portOf(index: number): number {
    const server = this.#servers[index];
    if (server === undefined) throw new RangeError(`no proxy ${index}`);
    return server.port;
  }

  /** Sets the real bus port of the node. */
  leadsTo(index: number, port: number): void {
    this.#upstream[index] = port;
  }

  cut(): void {
    this.#isCut = true;
    for (const server of this.#servers) server.cut();
  }

  heal(): void {
    this.#isCut = false;
  }

  /**
   * Closes the connections that nodes have opened since the cut. Those still in the queue of a proxy contain packets
   * about states that no longer exist, and would be forwarded after heal().
   */
  async drop(): Promise<void> {
    if (!this.#isCut) throw new Error('the bus is not cut');
    await Promise.all(
      this.#servers.map(async (_, index) => {
        // Connections are accepted in order, so earlier ones are closed before this one.
        const socket = connect({ host: '127.0.0.1', port: this.portOf(index) });
        socket.on('error', () => {}).resume();
        await new Promise((resolve) => socket.once('close', resolve));
      }),
    );
  }

  async stop(): Promise<void> {
    this.cut();
    await Promise.all(this.#servers.map((server) => server.stop()));
  }

  #accept(socket: Socket, index: number): void {
    const port = this.#upstream[index];
    if (this.#isCut || port === undefined) socket.destroy();
    else forward(socket, port);
  }
}
