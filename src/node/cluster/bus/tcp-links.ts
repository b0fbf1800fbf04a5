/**
 * TCP connections of the bus, with or without TLS: the listening port, links to other nodes, and packet framing.
 * Invalid data closes only its own connection.
 * Source: Redis 7.0 cluster.c clusterAcceptHandler, clusterReadHandler, clusterWriteHandler.
 */

import type { Server, Socket } from 'node:net';
import { tlsErrorText } from '../../../client/tls.ts';
import { BytesError } from '../../../core/bytes.ts';
import { messageOf } from '../../../core/errors.ts';
import { systemNetwork } from '../../../core/network.ts';
import { decodeLight, decodeMessage, isLight } from '../../../protocol/bus/decode.ts';
import { BusError, type BusMessage, type PublishBody } from '../../../protocol/bus/message.ts';
import { PacketSplitter } from '../../../protocol/bus/splitter.ts';
import type { TlsAcceptor, TlsAcceptorOptions } from '../../clients/tls/acceptor.ts';
import type { Tls } from '../../clients/tls/tls.ts';
import type { Log } from '../../config/log.ts';
import type { BusLink, LinkHandle } from './link.ts';

/** The link events that the machine handles. */
export interface LinkEvents {
  accepted(handle: LinkHandle): BusLink;
  connected(link: BusLink): void;
  disconnected(link: BusLink, wasConnected: boolean): void;
  received(link: BusLink, message: BusMessage): void;
  receivedLight(link: BusLink, body: PublishBody): void;
  /** Counts a packet. */
  read(packet: Buffer): void;
}

type BusAcceptor = Pick<TlsAcceptor, 'accept' | 'close'>;

export interface TcpLinksOptions {
  readonly log: Log;
  readonly tls: Pick<Tls, 'dial'> & { acceptor(options: TlsAcceptorOptions): BusAcceptor };
  /** True if inbound connections must use TLS. */
  speaksTls(): boolean;
  /** Local address of outbound connections; any if it is not an IP. Read for each connection. */
  sourceAddress(): string;
  nodeTimeoutMs(): number;
  /** Called for each accepted connection. */
  accepted(socket: Socket): void;
}

export class TcpLinks {
  readonly #events: LinkEvents;
  readonly #options: TcpLinksOptions;
  readonly #servers: Server[] = [];
  readonly #sockets = new Set<Socket>();
  readonly #tlsAcceptor: BusAcceptor;

  constructor(events: LinkEvents, options: TcpLinksOptions) {
    this.#events = events;
    this.#options = options;
    this.#tlsAcceptor = options.tls.acceptor({
      auth: () => 'yes',
      timeoutMs: () => options.nodeTimeoutMs(),
      secured: (socket) => this.#accept(socket),
      failed: (reason) => options.log('verbose', `Error accepting cluster node connection: ${reason}`),
    });
  }

  /**
   * Listens on `port` of each address. Addresses with a "-" prefix may be missing on this machine. Rejects if a
   * port is in use.
   */
  async listen(addresses: readonly string[], port: number): Promise<void> {
    for (const address of addresses) {
      const optional = address.startsWith('-');
      try {
        await this.#listenOn(hostOf(optional ? address.slice(1) : address), port);
      } catch (error) {
        const code = (error as NodeJS.ErrnoException).code;
        if (optional && (code === 'EADDRNOTAVAIL' || code === 'EAFNOSUPPORT')) continue;
        throw error;
      }
    }
  }

  dial(ip: string, port: number, link: BusLink): LinkHandle {
    const { tls, nodeTimeoutMs, sourceAddress } = this.#options;
    const { socket, readyEvent } = tls.dial('cluster', { host: ip, port, from: sourceAddress() });
    let isConnected = false;
    // A peer that accepts but never completes the handshake counts as unreachable.
    socket.setTimeout(nodeTimeoutMs(), () => socket.destroy());
    socket.once(readyEvent, () => {
      isConnected = true;
      socket.setTimeout(0);
      this.#events.connected(link);
    });
    socket.on('error', (error) => {
      this.#options.log('debug', `Connection with Node at ${ip}:${port} failed: ${tlsErrorText(error)}`);
    });
    this.#carry(socket, link, () => isConnected);
    return handleOf(socket);
  }

  /** Bytes in the send buffers of all links. */
  get waitingBytes(): number {
    let bytes = 0;
    for (const { writableLength } of this.#sockets) bytes += writableLength;
    return bytes;
  }

  /** Closes all connections and the listening ports. */
  async close(): Promise<void> {
    const closed = this.#servers.map((server) => new Promise((resolve) => server.close(resolve)));
    this.#tlsAcceptor.close();
    for (const socket of this.#sockets) socket.destroy();
    await Promise.all(closed);
  }

  #listenOn(host: string, port: number): Promise<void> {
    const server = systemNetwork.createServer({}, (socket) => {
      if (!this.#options.speaksTls()) this.#options.accepted(socket);
      if (this.#options.speaksTls()) this.#tlsAcceptor.accept(socket);
      else this.#accept(socket);
    });
    return new Promise((resolve, reject) => {
      server.once('error', reject);
      server.listen({ host, port, ipv6Only: host.includes(':') }, () => {
        server.off('error', reject);
        server.on('error', (error) =>
          this.#options.log('verbose', `Error accepting cluster node: ${messageOf(error)}`),
        );
        this.#servers.push(server);
        resolve();
      });
    });
  }

  #accept(socket: Socket): void {
    const peer = `${socket.remoteAddress}:${socket.remotePort}`;
    this.#options.log('verbose', `Accepting cluster node connection from ${peer}`);
    socket.on('error', (error) => {
      this.#options.log('debug', `I/O error on node link ${peer}: ${tlsErrorText(error)}`);
    });
    this.#carry(socket, this.#events.accepted(handleOf(socket)), () => true);
  }

  /** Connects a socket to its link, inbound or outbound, until either side closes it. */
  #carry(socket: Socket, link: BusLink, wasConnected: () => boolean): void {
    const splitter = new PacketSplitter();
    this.#sockets.add(socket);
    socket.setNoDelay(true);
    socket.setKeepAlive(true, this.#options.nodeTimeoutMs() * 2);
    socket.on('data', (chunk: Buffer) => {
      if (!this.#read(splitter, chunk, link)) socket.destroy();
    });
    socket.once('close', () => {
      this.#sockets.delete(socket);
      this.#events.disconnected(link, wasConnected());
    });
  }

  /** False if the connection must be closed. */
  #read(splitter: PacketSplitter, chunk: Buffer, link: BusLink): boolean {
    let packets: Buffer[];
    try {
      packets = splitter.push(chunk);
    } catch (error) {
      if (!(error instanceof BusError)) throw error;
      this.#options.log('warning', error.message);
      return false;
    }
    for (const packet of packets) {
      if (!link.open) return false;
      this.#events.read(packet);
      this.#deliver(packet, link);
    }
    return link.open;
  }

  #deliver(packet: Buffer, link: BusLink): void {
    if (isLight(packet)) {
      const body = this.#decode(packet, decodeLight);
      if (body !== undefined) this.#events.receivedLight(link, body);
    } else {
      const message = this.#decode(packet, decodeMessage);
      if (message !== undefined) this.#events.received(link, message);
    }
  }

  #decode<Message>(packet: Buffer, decode: (packet: Buffer) => Message): Message | undefined {
    try {
      return decode(packet);
    } catch (error) {
      if (!(error instanceof BytesError)) throw error;
      this.#options.log(
        'warning',
        `Received invalid packet of ${packet.length} bytes from Cluster bus: ${error.message}`,
      );
      return undefined;
    }
  }
}

function handleOf(socket: Socket): LinkHandle {
  return {
    get remoteIp() {
      return plainIp(socket.remoteAddress);
    },
    get localIp() {
      return plainIp(socket.localAddress);
    },
    get pendingBytes() {
      return socket.writableLength;
    },
    send: (packet) => {
      socket.write(packet);
    },
    close: () => {
      socket.destroy();
    },
  };
}

/** Shows IPv4 addresses of an IPv6 socket as IPv4. */
function plainIp(address: string | undefined): string {
  return (address ?? '').replace(/^::ffff:(?=\d+\.)/, '');
}

/** Converts an address of the `bind` directive. */
function hostOf(address: string): string {
  if (address === '*') return '0.0.0.0';
  return address === '::*' ? '::' : address;
}
