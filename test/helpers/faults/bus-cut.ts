/**
 * Interrupts the cluster bus: runs a proxy for the bus port of each node, which the nodes announce. Without the bus,
 * tests can create states that the nodes would otherwise correct.
 */
import { connect, createServer, type Server, type Socket } from 'node:net';

export class BusCut {
  readonly #servers: Server[] = [];
  readonly #sockets = new Set<Socket>();
  readonly #upstream: number[] = [];
  #isCut = false;

  /** Starts a proxy for each of `count` nodes. */
  static async start(count: number): Promise<BusCut> {
    const cut = new BusCut();
    for (let index = 0; index < count; index++) {
      const server = createServer((socket) => cut.#accept(socket, index));
      cut.#servers.push(server);
      await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    }
    return cut;
  }

  /** The bus port that the node with this index must announce. */
  portOf(index: number): number {
    const address = this.#servers[index]?.address();
    if (typeof address !== 'object' || address === null) throw new RangeError(`no proxy ${index}`);
    return address.port;
  }

  /** Sets the real bus port of the node. */
  leadsTo(index: number, port: number): void {
    this.#upstream[index] = port;
  }

  cut(): void {
    this.#isCut = true;
    for (const socket of this.#sockets) socket.destroy();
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
    await Promise.all(this.#servers.map((server) => new Promise((resolve) => server.close(resolve))));
  }

  #accept(socket: Socket, index: number): void {
    const port = this.#upstream[index];
    if (this.#isCut || port === undefined) {
      socket.destroy();
      return;
    }
    const upstream = connect({ host: '127.0.0.1', port, noDelay: true });
    socket.setNoDelay(true);
    for (const [one, other] of [
      [socket, upstream],
      [upstream, socket],
    ] as const) {
      this.#sockets.add(one);
      one.on('error', () => {});
      one.on('close', () => {
        this.#sockets.delete(one);
        other.destroy();
      });
      one.pipe(other);
    }
  }
}
