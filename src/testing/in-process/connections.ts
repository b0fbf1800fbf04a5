/**
 * Controls the connections of one node in a test: holds them, as if the node or the network hung, delays or closes them.
 * Events of a held connection are delivered after its release. Both ends of a link between nodes are in this process,
 * so holding incoming data at each end stops the traffic in both directions.
 */
import { Socket } from 'node:net';
import type { Clock, Timer } from '../../core/clock.ts';
import { nextTurn } from '../../core/real-time.ts';
import type { Wire } from '../../node/clients/connections/wire.ts';

/** The ports on which the nodes of one cluster listen, and the connections that they have opened. */
export class PortBook<Node> {
  /** By the port on which they listen. */
  readonly nodes = new Map<number, Node>();
  /** By both ports: the system gives one local port to several connections if their destinations differ. */
  readonly #callers = new Map<string, Node>();

  /** The result removes the entry. */
  addConnection(fromPort: number, toPort: number, caller: Node): () => void {
    const name = `${fromPort} ${toPort}`;
    this.#callers.set(name, caller);
    return () => this.#callers.delete(name);
  }

  /** Undefined if the connection is that of a client. */
  callerOf(fromPort: number | undefined, toPort: number | undefined): Node | undefined {
    return this.#callers.get(`${fromPort} ${toPort}`);
  }
}

/** Socket events that the other end causes. */
const incoming: ReadonlySet<string | symbol> = new Set(['data', 'end', 'error', 'close']);

interface Link<Node> {
  readonly socket: Socket;
  /** The node at the other end; undefined for a client. */
  readonly peer: () => Node | undefined;
  /** Events that are not delivered yet, in order. */
  readonly waiting: { dueMs: number; deliver(): void }[];
  /** Expires when the next event is due. */
  timer: Timer | undefined;
}

export class Connections<Node> implements Wire {
  /** Number of events so far. If it stays the same, nothing is in transit. */
  arrived = 0;
  /** Delay of everything that clients send. */
  delayMs = 0;
  /** New clients are disconnected at once. */
  refusesClients = false;
  readonly #node: Node;
  readonly #book: PortBook<Node>;
  readonly #clock: Clock;
  readonly #isHeld: (peer: Node | undefined) => boolean;
  readonly #links = new Set<Link<Node>>();
  /** Connections into a partition, which are neither accepted nor refused. */
  readonly #unanswered = new Set<Socket>();

  /** `isHeld`: true while events of this peer are held; undefined stands for clients. */
  constructor(node: Node, book: PortBook<Node>, clock: Clock, isHeld: (peer: Node | undefined) => boolean) {
    this.#node = node;
    this.#book = book;
    this.#clock = clock;
    this.#isHeld = isHeld;
  }

  connect(port: number, open: () => Socket): Socket {
    const peer = this.#book.nodes.get(port);
    if (this.#isHeld(peer)) {
      const socket = new Socket();
      this.#unanswered.add(socket);
      return socket.once('close', () => this.#unanswered.delete(socket));
    }
    const socket = open();
    // Register the port before the other end accepts the connection, so that it can identify this node.
    socket.prependOnceListener('connect', () => {
      const { localPort } = socket;
      if (localPort !== undefined)
        socket.once('close', this.#book.addConnection(localPort, port, this.#node));
    });
    this.#control(socket, () => peer);
    return socket;
  }

  accepted(socket: Socket): void {
    const { remotePort, localPort } = socket;
    // The book forgets a caller that closes its end, but what it has sent must stay behind the partition.
    let caller: Node | undefined;
    const peer = (): Node | undefined => (caller ??= this.#book.callerOf(remotePort, localPort));
    this.#control(socket, peer);
    // A node registers its port when its end is open, so wait for that before treating the peer as a client.
    if (this.refusesClients) nextTurn(() => peer() === undefined && socket.destroy());
  }

  /** Ends the delay, also for events that have already arrived. */
  endDelay(): void {
    this.delayMs = 0;
    for (const { waiting } of this.#links) for (const one of waiting) one.dueMs = 0;
    this.release();
  }

  /** Delivers the events of connections that are no longer held. */
  release(): void {
    for (const socket of this.#unanswered) socket.destroy();
    for (const link of this.#links) this.#deliver(link);
  }

  /** Closes all connections of clients. */
  dropClients(): void {
    for (const { socket, peer } of this.#links) if (peer() === undefined) socket.destroy();
  }

  #control(socket: Socket, peer: () => Node | undefined): void {
    const link: Link<Node> = { socket, peer, waiting: [], timer: undefined };
    this.#links.add(link);
    socket.once('close', () => {
      this.#links.delete(link);
      link.timer?.cancel();
    });
    const emit = socket.emit.bind(socket);
    const destroy = socket.destroy.bind(socket);
    let isClosedHere = false;
    socket.destroy = (error) => {
      // An error comes from the other end; without one, the node closes the connection itself.
      isClosedHere ||= error === undefined;
      return destroy(error);
    };
    socket.emit = (event: string | symbol, ...args: unknown[]): boolean => {
      if (!incoming.has(event) || isClosedHere) return emit(event, ...args);
      this.arrived++;
      const delayMs = peer() === undefined ? this.delayMs : 0;
      link.waiting.push({
        dueMs: this.#clock.monotonicMs() + delayMs,
        deliver: () => void emit(event, ...args),
      });
      this.#deliver(link);
      return true;
    };
  }

  #deliver(link: Link<Node>): void {
    const { waiting, peer } = link;
    link.timer?.cancel();
    link.timer = undefined;
    for (let next = waiting[0]; next !== undefined; next = waiting[0]) {
      if (this.#isHeld(peer())) return;
      const leftMs = next.dueMs - this.#clock.monotonicMs();
      if (leftMs > 0) {
        link.timer = this.#clock.after(leftMs, () => this.#deliver(link));
        return;
      }
      waiting.shift();
      next.deliver();
    }
  }
}
