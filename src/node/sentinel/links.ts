/**
 * Connections of a Sentinel to the servers and Sentinels that it watches: sends commands, and assigns the replies to them.
 * Source: Redis 7.0 sentinel.c sentinelReconnectInstance; hiredis async.c.
 */
import type { Socket } from 'node:net';
import { encodeCommands, type Reply } from '../../client/command.ts';
import { ReplyParser } from '../../client/reply-parser.ts';
import { defer } from '../../core/real-time.ts';
import type { Dialled } from '../clients/tls/tls.ts';
import type { Address } from './machine/address.ts';
import type { Connection, ConnectionHandle, Request } from './machine/link.ts';

export interface LinkEvents {
  disconnected(connection: Connection): void;
  replied(request: Request, reply: Reply): void;
  published(connection: Connection, hello?: string): void;
}

/** Opens the connections of one Sentinel. */
export class Links {
  readonly #events: LinkEvents;
  /** Throws if TLS is enabled but not configured. */
  readonly #dial: (address: Address) => Dialled;
  readonly #open = new Set<OpenLink>();

  constructor(events: LinkEvents, dial: (address: Address) => Dialled) {
    this.#events = events;
    this.#dial = dial;
  }

  connect(address: Address, connection: Connection): ConnectionHandle {
    const socket = this.#socketTo(address);
    if (socket === undefined) return this.#failed(connection);
    const link = new OpenLink(address, socket, connection, this.#events);
    this.#open.add(link);
    socket.once('close', () => this.#open.delete(link));
    return link;
  }

  close(): void {
    for (const link of this.#open) link.close();
  }

  #socketTo(address: Address): Socket | undefined {
    // The host name has no IP address yet.
    if (address.ip === '') return undefined;
    try {
      return this.#dial(address).socket;
    } catch {
      return undefined;
    }
  }

  /** A connection that could not be opened: reports its end later, as for any other failure. */
  #failed(connection: Connection): ConnectionHandle {
    let isClosed = false;
    defer(() => {
      if (!isClosed) this.#events.disconnected(connection);
    });
    return {
      send: () => {},
      close: () => {
        isClosed = true;
      },
      localIp: '',
    };
  }
}

class OpenLink implements ConnectionHandle {
  readonly #socket: Socket;
  readonly #connection: Connection;
  readonly #events: LinkEvents;
  readonly #pending: Request[] = [];
  /** Closed by this end: nothing is reported any more. */
  #isClosed = false;

  constructor(address: Address, socket: Socket, connection: Connection, events: LinkEvents) {
    this.#socket = socket;
    this.#connection = connection;
    this.#events = events;
    const parser = new ReplyParser({
      address,
      onReply: (reply) => this.#receive(reply),
      onFailure: () => socket.destroy(),
    });
    // The time stays 0, because a Sentinel has timeouts of its own for late replies.
    socket.on('data', (chunk: Buffer) => parser.feed(chunk, 0));
    socket.on('error', () => {});
    socket.once('close', () => {
      if (!this.#isClosed) this.#events.disconnected(this.#connection);
    });
  }

  get localIp(): string {
    return (this.#socket.localAddress ?? '').replace(/^::ffff:(?=\d+\.)/, '');
  }

  send(request: Request): void {
    if (this.#isClosed || this.#socket.destroyed) return;
    this.#pending.push(request);
    this.#socket.write(encodeCommands([request.args.map((arg) => Buffer.from(arg, 'latin1'))]));
  }

  close(): void {
    this.#isClosed = true;
    this.#socket.destroy();
  }

  #receive(reply: Reply): void {
    if (this.#isClosed) return;
    if (this.#connection.kind === 'pubsub' && Array.isArray(reply)) {
      const [kind, , text] = reply.map((part) => (Buffer.isBuffer(part) ? part.toString('latin1') : ''));
      if (kind === 'message') {
        this.#events.published(this.#connection, text);
        return;
      }
      // The confirmation of SUBSCRIBE is its reply, too.
      this.#pending.shift();
      this.#events.published(this.#connection);
      return;
    }
    const request = this.#pending.shift();
    if (request !== undefined) this.#events.replied(request, reply);
  }
}
