/** Opens the socket of a connection: directly or through a proxy, with or without TLS. */

import { isIP, type Socket } from 'node:net';
import { asAlternative, type Hint, type Remedy } from '../core/advice.ts';
import { anySignal } from '../core/any-signal.ts';
import { type Clock, delay } from '../core/clock.ts';
import { messageOf, TribError } from '../core/errors.ts';
import { codeOf } from '../core/file-errors.ts';
import { systemNetwork } from '../core/network.ts';
import { say } from '../core/text.ts';
import { type Address, formatAddress, mention } from '../protocol/text/addresses.ts';
import { ConnectionBroke, ConnectionLost, ifFailed, LocalFailure } from './command.ts';
import { openTunnel, type SocksProxy, tunnelQuestion } from './proxy.ts';
import { certificateOf, openTlsSocket, plainPortHint, type TlsSettings, tlsFailure } from './tls.ts';

/** A timer that is later than this shows that this process was busy or suspended. */
export const LATE_MS = 100;

export interface DialOptions {
  /** The TLS settings of the connection. Undefined: connect without TLS. */
  readonly tls: TlsSettings | undefined;
  /** The SOCKS proxy through which to connect. */
  readonly proxy?: SocksProxy | undefined;
  /** Tells a lost proxy from a node that is down. The operation sets this. */
  readonly proxyWatch?: ProxyWatch | undefined;
  /** How long a node may take to accept a connection. */
  readonly connectTimeoutMs: number;
  /** Aborts an attempt to connect without a proxy. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Connects to a node. Throws a ConnectionLost if the node does not accept the connection in time, a TribError ("auth")
 * if one side rejects the TLS certificate of the other, or a LocalFailure.
 */
export async function dial(address: Address, clock: Clock, options: DialOptions): Promise<Socket> {
  const { tls } = options;
  if (tls === undefined || tls.serverName !== undefined || isIP(address.host) !== 0)
    return dialOnce(address, clock, options);
  const serverName = address.host.replace(/\.$/, '');
  try {
    return await dialOnce(address, clock, { ...options, tls: { ...tls, serverName } });
  } catch (error) {
    if (!isHandshakeFailure(error)) throw error;
    // A server can reject a name, or answer it with another certificate than the trusted one.
    return dialOnce(address, clock, options).catch((other: unknown) => {
      throw isHandshakeFailure(other) ? error : other;
    });
  }
}

function isHandshakeFailure(error: unknown): boolean {
  return error instanceof ConnectionBroke || (error instanceof TribError && error.code === 'auth');
}

async function dialOnce(address: Address, clock: Clock, options: DialOptions): Promise<Socket> {
  const { tls, proxy, proxyWatch, connectTimeoutMs: timeoutMs } = options;
  const signal = proxy === undefined ? options.signal : undefined;
  const open = async (): Promise<Socket> => {
    if (proxy === undefined) return openTcp(address, clock, timeoutMs, signal);
    const socket = await dialProxy(proxy, clock, options);
    await openTunnel(socket, proxy, address, timeoutMs).catch(async (error: unknown) => {
      // A proxy closes the connection if it cannot reach the node, but also if it ends.
      (await dialProxy(proxy, clock, options)).destroy();
      throw error;
    });
    return socket;
  };
  const tcp = await ((proxy && proxyWatch?.repeat(proxy, open, clock)) ?? open());
  if (tls === undefined) return tcp;
  const socket = await openSocket(address, clock, timeoutMs, signal, { tls, tcp });
  carriers.set(socket, tcp);
  return socket;
}

/** The TCP socket of each TLS socket, which Node.js cannot reset itself. */
const carriers = new WeakMap<Socket, Socket>();

/** Ends the connection so that the kernel discards what it has not delivered yet. */
export function reset(socket: Socket): void {
  const tcp = carriers.get(socket) ?? socket;
  if (tcp.remotePort !== undefined && !tcp.destroyed) tcp.resetAndDestroy?.();
  socket.destroy();
}

class ProxyRefuses extends ConnectionLost {}

/** Waits for a proxy that has worked and now refuses connections: its tunnel may be restarting. */
export class ProxyWatch {
  /** Until this is aborted, the wait has no limit. */
  waitsUntil: AbortSignal | undefined;
  /** For each proxy that has worked, since when it refuses. All connections share the time. */
  readonly #sinceMs = new Map<string, number | undefined>();
  readonly #onWait: (proxy: Address, reason: string) => void;

  constructor(onWait: (proxy: Address, reason: string) => void) {
    this.#onWait = onWait;
  }

  async repeat({ host, port }: Address, open: () => Promise<Socket>, clock: Clock): Promise<Socket> {
    const name = formatAddress({ host, port });
    for (; ; await delay(clock, proxyPauseMs)) {
      try {
        const socket = await open();
        this.#sinceMs.set(name, undefined);
        return socket;
      } catch (error) {
        if (!(error instanceof ProxyRefuses && this.#sinceMs.has(name))) throw error;
        const sinceMs = this.#sinceMs.get(name);
        if (sinceMs === undefined) {
          this.#sinceMs.set(name, clock.monotonicMs());
          this.#onWait({ host, port }, 'the proxy refuses connections');
        } else if (clock.monotonicMs() - sinceMs >= proxyGraceMs && this.waitsUntil?.aborted !== false)
          throw new LocalFailure('connect', error.text, { hint: proxyHint });
      }
    }
  }
}

const proxyGraceMs = 5000;
const proxyPauseMs = 200;
const proxyHint = 'Is the proxy running? ssh -D PORT offers one.';

/** Throws a ConnectionLost. */
export function dialProxy(proxy: Address, clock: Clock, { connectTimeoutMs }: DialOptions): Promise<Socket> {
  return openTcp(proxy, clock, connectTimeoutMs).catch((error: TribError) => {
    if (error instanceof LocalFailure) throw error;
    const Failure = isRefused(error) ? ProxyRefuses : ConnectionLost;
    const why = error.cause instanceof Error ? reasonOf(error.cause) : noAnswer(connectTimeoutMs);
    const hint = error.remedies.includes(addressQuestion) ? proxyHint : error.remedies;
    // Without its cause and its reason, since it says nothing about a node.
    throw new Failure(say`Cannot connect to the proxy ${mention(proxy)}: ${why}.`, { hint });
  });
}

/**
 * Connects to whichever address of a host name answers first. Node.js gives up on each address but the last after a
 * fraction of a second, so trib dials such an address again, in parallel with the next ones. Raising the limit of
 * Node.js instead would let one dead address use up the whole timeout.
 */
function openTcp(address: Address, clock: Clock, timeoutMs: number, signal?: AbortSignal): Promise<Socket> {
  if (isIP(address.host) !== 0) return openSocket(address, clock, timeoutMs, signal);
  const deadlineMs = clock.monotonicMs() + timeoutMs;
  const won = new AbortController();
  const ended = anySignal(won.signal, signal);
  const { promise, resolve, reject } = Promise.withResolvers<Socket>();
  const take = (socket: Socket): void => {
    if (won.signal.aborted) socket.destroy();
    won.abort();
    resolve(socket);
  };
  const slowOnes: Promise<unknown>[] = [];
  const onSlow = (host: string): void => {
    const leftMs = Math.max(0, deadlineMs - clock.monotonicMs());
    const attempt = openSocket({ host, port: address.port }, clock, leftMs, ended);
    slowOnes.push(attempt.then(take, ifFailed(undefined)));
  };
  openSocket(address, clock, timeoutMs, ended, { onSlow }).then(take, async (error: unknown) => {
    await Promise.allSettled(slowOnes);
    reject(error);
  });
  return promise;
}

interface SocketOptions {
  readonly tls?: TlsSettings;
  readonly tcp?: Socket;
  /** Called with each address of a name on which Node.js has given up. */
  readonly onSlow?: (ip: string) => void;
}

function openSocket(
  address: Address,
  clock: Clock,
  timeoutMs: number,
  signal?: AbortSignal,
  { tls, tcp, onSlow }: SocketOptions = {},
): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const { host, port } = address;
    const socket =
      tls === undefined
        ? systemNetwork.connect({ host, port, noDelay: true, keepAlive: true })
        : openTlsSocket(address, tls, tcp);
    const fail = (error: TribError): void => {
      timer.cancel();
      socket.destroy();
      reject(error);
    };
    const giveUp = (): void => fail(connectTimeout(address, timeoutMs, socket.connecting));
    const dueMs = clock.monotonicMs() + timeoutMs;
    let timer = clock.after(timeoutMs, () => {
      // A busy process has not seen yet whether the node has accepted, so it waits once more.
      if (clock.monotonicMs() - dueMs > LATE_MS) timer = clock.after(timeoutMs, giveUp);
      else giveUp();
    });
    // Node.js verifies the certificate at this event, and closes the socket before it reports a fault.
    let shown: ReturnType<typeof certificateOf>;
    socket.prependOnceListener('secure', () => {
      shown = certificateOf(socket);
    });
    const onError = (error: Error): void =>
      fail(
        outOfDescriptors(error) ??
          tlsFailure(address, error, shown) ??
          unreachable(address, reasonOf(error), hintFor(error, tls), error),
      );
    // A node that rejects a handshake may close the socket without an error.
    const onClose = (): void => fail(unreachable(address, 'it closed the connection', closedHandshakeHint));
    const onAbort = (): void => fail(unreachable(address, 'the attempt was ended here'));
    signal?.addEventListener('abort', onAbort);
    socket.once('error', onError);
    if (onSlow !== undefined) socket.on('connectionAttemptTimeout', onSlow);
    if (tls !== undefined) socket.once('close', onClose);
    socket.once(tls === undefined ? 'connect' : 'secureConnect', () => {
      timer.cancel();
      signal?.removeEventListener('abort', onAbort);
      socket.off('error', onError);
      socket.off('close', onClose);
      resolve(socket);
    });
  });
}

function outOfDescriptors(error: Error): LocalFailure | undefined {
  const code = codeOf(firstOf(error));
  if (code !== 'EMFILE' && code !== 'ENFILE') return undefined;
  const [owner, setting] = code === 'EMFILE' ? ['this process', 'ulimit -n'] : ['this machine', 'sysctl'];
  return new LocalFailure(
    'failed',
    `Cannot open another connection: ${owner} has reached its limit of open files.`,
    {
      hint: `Raise the limit with ${setting}: trib needs several connections for each node.`,
    },
  );
}

export const addressQuestion: Remedy = {
  text: 'Is the node running, and is this its client port?',
};
const unreachableHint: Hint = [addressQuestion];
const nameQuestion: Remedy = {
  text: 'Check the spelling of the host name, and that this machine can resolve it.',
};
const routeQuestion: Remedy = {
  text: 'Is the host up, and in a network that this machine can reach?',
};
const firewallQuestion: Remedy = {
  text: 'Is the host up, and does its firewall let this machine reach the port?',
};

/** The advice for a port that closes each connection without a reply. */
export const forwardQuestion: Remedy = {
  text: 'Something accepts connections there, and closes them. Is this the client port? If it is forwarded, is the node behind it running?',
};
const closedHandshakeHint: Hint = [forwardQuestion, plainPortHint];

/** Suggests the bind setting as the cause if a node on another host has refused every connection. */
export const bindQuestion: Remedy = asAlternative(
  'If it runs, does it listen on this address? The stock configuration has "bind 127.0.0.1", which refuses other hosts.',
);

/** True for the part of a hint that suspects a wrong address. It is of no use once the node has answered there. */
export function doubtsAddress(part: Remedy): boolean {
  const questions = [addressQuestion, nameQuestion, routeQuestion, firewallQuestion, forwardQuestion];
  return [...questions, bindQuestion, tunnelQuestion].includes(part);
}

function unreachable(
  address: Address,
  why: string,
  hint: Hint = unreachableHint,
  cause?: Error,
): ConnectionLost {
  // A reset can arrive before the socket has reported that it is connected.
  const Failure = codeOf(cause) === 'ECONNRESET' ? ConnectionBroke : ConnectionLost;
  const reason = codeOf(cause) === 'ECONNREFUSED' ? 'connection-refused' : 'unreachable';
  const node = formatAddress(address);
  return new Failure(say`Cannot connect to ${mention(node)}: ${why}.`, { reason, node, hint, cause });
}

/** Whether no process listens at the address. */
export function isRefused({ reason }: TribError): boolean {
  return reason === 'connection-refused';
}

/** The connection or its TLS handshake timed out. `connecting`: there is no TCP connection yet. */
function connectTimeout(address: Address, timeoutMs: number, connecting: boolean): ConnectionLost {
  if (connecting) return unreachable(address, noAnswer(timeoutMs), firewallQuestion);
  return unreachable(address, `no word of TLS within ${timeoutMs} ms`, plainPortHint);
}

function noAnswer(timeoutMs: number): string {
  return `no answer within ${timeoutMs} ms`;
}

/** By error code: the cause in words, and what to check for it. */
const causes: Readonly<Record<string, readonly [reason: string, question: Remedy]>> = {
  ECONNREFUSED: ['connection refused', addressQuestion],
  ENOTFOUND: ['unknown host name', nameQuestion],
  EAI_AGAIN: ['unknown host name', nameQuestion],
  EHOSTUNREACH: ['no route to the host', routeQuestion],
  ENETUNREACH: ['no route to the host', routeQuestion],
  ETIMEDOUT: ['no answer', firewallQuestion],
  ECONNRESET: ['it closed the connection', forwardQuestion],
};

/** A name with several addresses fails with one error per address. */
function firstOf(error: Error): unknown {
  return error instanceof AggregateError ? error.errors[0] : error;
}

function reasonOf(error: Error): string {
  return causes[codeOf(firstOf(error))]?.[0] ?? messageOf(firstOf(error));
}

function hintFor(error: Error, tls: TlsSettings | undefined): Hint {
  const question = causes[codeOf(firstOf(error))]?.[1] ?? addressQuestion;
  return question === forwardQuestion && tls !== undefined ? closedHandshakeHint : question;
}
