/**
 * Accepts client connections on the plain port, the TLS port and the unix socket, and enforces maxclients and
 * protected mode.
 * Source: Redis server.c listenToPort; networking.c acceptCommonHandler, clientAcceptHandler.
 */

import { chmodSync, rmSync } from 'node:fs';
import type { Server, Socket } from 'node:net';
import { systemNetwork } from '../../../core/network.ts';
import { error } from '../../../protocol/resp/encode.ts';
import { isLocal } from '../../commands/dispatch/gates.ts';
import type { Config } from '../../config/config.ts';
import type { ClientAuth, TlsAcceptor } from '../tls/acceptor.ts';
import type { Tls } from '../tls/tls.ts';
import { Connection, type ConnectionHost } from './connection.ts';

const DENIED =
  'DENIED Redis is running in protected mode because protected mode is enabled and no password is set for the ' +
  'default user. In this mode connections are only accepted from the loopback interface. If you want to connect from ' +
  'external computers to Redis you may adopt one of the following solutions: 1) Just disable protected mode sending ' +
  "the command 'CONFIG SET protected-mode no' from the loopback interface by connecting to Redis from the same host " +
  'the server is running, however MAKE SURE Redis is not publicly accessible from internet if you do so. Use CONFIG ' +
  'REWRITE to make this change permanent. 2) Alternatively you can just disable the protected mode by editing the ' +
  "Redis configuration file, and setting the protected mode option to 'no', and then restarting the server. 3) If you " +
  "started the server manually just for testing, restart it with the '--protected-mode no' option. 4) Setup a an " +
  'authentication password for the default user. NOTE: You only need to do one of the above things in order for the ' +
  'server to start accepting connections from the outside.';

/** Errors of listen() for address families that this machine does not support. */
const noSuchFamily = new Set([
  'EAFNOSUPPORT',
  'EPROTONOSUPPORT',
  'ENOPROTOOPT',
  'EPFNOSUPPORT',
  'ESOCKTNOSUPPORT',
]);

/** "ip:port". IPv6 addresses get brackets; IPv4-mapped ones become IPv4. */
function formatAddress(ip: string | undefined, port: number | undefined): string {
  if (ip === undefined || port === undefined) return '?:0';
  const plain = ip.startsWith('::ffff:') ? ip.slice(7) : ip;
  return plain.includes(':') ? `[${plain}]:${port}` : `${plain}:${port}`;
}

interface BindAddress {
  readonly host: string;
  readonly shown: string;
  readonly ipv6Only: boolean;
  /** Set by a leading '-': the address may be missing on this machine. */
  readonly optional: boolean;
}

function bindAddresses(config: Config): BindAddress[] {
  const words = config.text('bind').split(' ');
  return words
    .filter((word) => word !== '')
    .map((word) => {
      const optional = word.startsWith('-');
      const name = optional ? word.slice(1) : word;
      const ipv6Only = name.includes(':');
      const host = name === '*' ? '0.0.0.0' : name === '::*' ? '::' : name;
      return { host, shown: name, ipv6Only, optional };
    });
}

function listen(
  server: Server,
  options: { host?: string; port?: number; path?: string; ipv6Only?: boolean; backlog: number },
): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen(options, () => {
      server.removeListener('error', reject);
      resolve();
    });
  });
}

function closed(server: Server): Promise<void> {
  return new Promise((resolve) => {
    if (server.listening) server.close(() => resolve());
    else resolve();
  });
}

/** The directives that name a port. */
export type PortName = 'port' | 'tls-port';

/** The sockets of one port directive. */
interface Listening {
  readonly port: number;
  readonly addresses: readonly BindAddress[];
  readonly servers: readonly Server[];
}

const CLOSED: Listening = { port: 0, addresses: [], servers: [] };

/** Upper bound for a TLS handshake; `timeout` may shorten it. */
const HANDSHAKE_MS = 60_000;

export class Listener {
  readonly #host: ConnectionHost;
  readonly #config: Config;
  readonly #listening: Record<PortName, Listening> = { port: CLOSED, 'tls-port': CLOSED };
  readonly #tlsAcceptor: TlsAcceptor;
  #unix: { readonly server: Server; readonly path: string } | undefined;

  constructor(host: ConnectionHost, config: Config, tls: Tls) {
    this.#host = host;
    this.#config = config;
    this.#tlsAcceptor = tls.acceptor({
      auth: () => config.text('tls-auth-clients') as ClientAuth,
      timeoutMs: () => Math.min(HANDSHAKE_MS, config.number('timeout') * 1000 || HANDSHAKE_MS),
      secured: (socket) => this.#addClient(socket),
      failed: (reason) => host.log('warning', `Error accepting a client connection: ${reason}`),
    });
  }

  /** The plain port, also after closing; 0 before the start, or if disabled. */
  get port(): number {
    return this.#listening.port.port;
  }

  /** The TLS port, like `port`. */
  get tlsPort(): number {
    return this.#listening['tls-port'].port;
  }

  /** True if any socket is open. */
  get any(): boolean {
    return this.port > 0 || this.tlsPort > 0 || this.#unix !== undefined;
  }

  get unixPath(): string | undefined {
    return this.#unix?.path;
  }

  /**
   * Listens on the port of the directive at all addresses of `bind`. Port 0 disables it, or lets the system choose a
   * port if `anyPort` is set. Returns false, logs the reason and keeps no socket if one address fails.
   */
  listen(name: PortName, anyPort = false): Promise<boolean> {
    const port = this.#config.number(name);
    if (port === 0 && !anyPort) {
      this.#listening[name] = CLOSED;
      return Promise.resolve(true);
    }
    return this.listenAt(name, anyPort ? 0 : port);
  }

  /** Like `listen`, on another port than that of the directive. */
  listenAt(name: PortName, port: number): Promise<boolean> {
    return this.#listenAt(name, port, bindAddresses(this.#config));
  }

  async #listenAt(name: PortName, port: number, addresses: readonly BindAddress[]): Promise<boolean> {
    const servers: Server[] = [];
    let chosen = port;
    for (const address of addresses) {
      const server = systemNetwork.createServer({ noDelay: true }, (socket) => this.#accept(socket, name));
      try {
        const { host, ipv6Only } = address;
        await listen(server, { host, port: chosen, ipv6Only, backlog: this.#config.number('tcp-backlog') });
      } catch (reason) {
        const { code, message } = reason as NodeJS.ErrnoException;
        const why = code === 'EADDRINUSE' ? 'bind: Address already in use' : message;
        this.#host.log(
          'warning',
          `Warning: Could not create server TCP listening socket ${address.shown}:${chosen}: ${why}`,
        );
        if (code !== undefined && noSuchFamily.has(code)) continue;
        if (code === 'EADDRNOTAVAIL' && address.optional) continue;
        await Promise.all(servers.map(closed));
        return false;
      }
      servers.push(server);
      const bound = server.address();
      if (chosen === 0 && bound !== null && typeof bound === 'object') chosen = bound.port;
    }
    this.#listening[name] = servers.length > 0 ? { port: chosen, addresses, servers } : CLOSED;
    return true;
  }

  /** Throws the system error if the path cannot be used. */
  async listenUnix(path: string, permissions: number): Promise<void> {
    rmSync(path, { force: true });
    const server = systemNetwork.createServer({}, (socket) => {
      if (this.#hasRoom(socket, false)) this.#addClient(socket, `${path}:0`);
    });
    await listen(server, { path, backlog: this.#config.number('tcp-backlog') });
    if (permissions !== 0) chmodSync(path, permissions);
    this.#unix = { server, path };
  }

  /**
   * Moves the ports to their current configuration, or moves all of them back if one fails. Open connections stay in
   * either case.
   */
  async rebind(names: readonly PortName[]): Promise<boolean> {
    const before = names.map((name) => [name, this.#listening[name]] as const);
    // Close first: the same port may move to more addresses, and cannot be bound twice.
    for (const name of names) this.#stop(name);
    for (const name of names) {
      if (await this.listen(name)) continue;
      for (const [other, { port, addresses }] of before) {
        this.#stop(other);
        if (port > 0) await this.#listenAt(other, port, addresses);
      }
      return false;
    }
    return true;
  }

  /** Closes the listening sockets immediately. */
  #stop(name: PortName): void {
    for (const server of this.#listening[name].servers) server.close();
    this.#listening[name] = CLOSED;
  }

  #accept(socket: Socket, name: PortName): void {
    const config = this.#config;
    const isTls = name === 'tls-port';
    if (!isTls) this.#host.wire.accepted(socket);
    if (!this.#hasRoom(socket, isTls)) return;
    const keepAliveSeconds = config.number('tcp-keepalive');
    if (keepAliveSeconds > 0) socket.setKeepAlive(true, keepAliveSeconds * 1000);
    if (isTls) this.#tlsAcceptor.accept(socket);
    else this.#addClient(socket);
  }

  /** Enforces maxclients: returns false after rejecting the connection. */
  #hasRoom(socket: Socket, isTls: boolean): boolean {
    const config = this.#config;
    if (this.#host.clients.count + this.#tlsAcceptor.pending < config.number('maxclients')) return true;
    const also = config.flag('cluster-enabled') ? ' + cluster connections' : '';
    this.#refuse(socket, isTls ? undefined : `ERR max number of clients${also} reached`);
    return false;
  }

  /** `text`: the error to send. Undefined before the TLS handshake, when the client could not read it. */
  #refuse(socket: Socket, text: string | undefined): void {
    this.#host.stats.rejectedConnections++;
    socket.on('error', () => {});
    if (text === undefined) socket.destroy();
    else socket.end(error(text), 'latin1', () => socket.destroy());
  }

  /** Creates the client of an established connection, unless protected mode rejects it. */
  #addClient(socket: Socket, unixAddress?: string): void {
    const { stats, acl } = this.#host;
    const address = unixAddress ?? formatAddress(socket.remoteAddress, socket.remotePort);
    const localAddress = unixAddress ?? formatAddress(socket.localAddress, socket.localPort);
    if (this.#config.flag('protected-mode') && acl.defaultUser.nopass && !isLocal({ address })) {
      this.#refuse(socket, DENIED);
      return;
    }
    stats.connectionsReceived++;
    new Connection(this.#host, socket, address, localAddress);
  }

  /** Stops accepting connections. Open ones stay; resolves when they are closed, too. */
  async close(): Promise<void> {
    const servers = Object.values(this.#listening).flatMap((listening) => listening.servers);
    const unix = this.#unix;
    this.#unix = undefined;
    this.#tlsAcceptor.close();
    if (unix !== undefined) rmSync(unix.path, { force: true });
    await Promise.all([...servers, ...(unix === undefined ? [] : [unix.server])].map(closed));
  }
}
