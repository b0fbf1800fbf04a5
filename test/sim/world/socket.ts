/** One end of a TCP connection in memory, with the members of net.Socket that clients and servers use. */
import { Duplex } from 'node:stream';
import type { Timer } from '../../../src/core/clock.ts';
import type { Owner, Scheduler } from './scheduler.ts';

/** What the network does to the packets of a socket. */
export interface Route {
  readonly scheduler: Scheduler;
  latencyMs(): number;
  /** The size of the next packet, of at most `bytes`. */
  packetBytes(bytes: number): number;
  arrived(socket: SimSocket, packet: Buffer): void;
  closed(socket: SimSocket): void;
}

/** A sender waits while this much is on its way or unread, as in the buffers of a kernel. */
const windowBytes = 512 * 1024;

export function systemError(code: string, syscall: string): Error {
  return Object.assign(new Error(`${syscall} ${code}`), { code, syscall });
}

export class SimSocket extends Duplex {
  readonly owner: Owner;
  readonly localAddress: string;
  readonly localPort: number;
  remoteAddress: string | undefined;
  remotePort: number | undefined;
  connecting = true;
  /** Undefined until the connection is accepted. */
  peer: SimSocket | undefined;
  readonly #route: Route;
  /** When the last packet that was sent arrives. No later one overtakes it. */
  #arrivalMs = 0;
  /** Bytes that were sent, and that the peer has not read. */
  #unreadBytes = 0;
  #blockedWrite: (() => void) | undefined;
  /** The part of the peer's `#unreadBytes` that has arrived. */
  #heldBytes = 0;
  #hasSentEnd = false;
  #timeout: Timer | undefined;

  constructor(route: Route, owner: Owner, localAddress: string, localPort: number) {
    super({ allowHalfOpen: false });
    this.#route = route;
    this.owner = owner;
    this.localAddress = localAddress;
    this.localPort = localPort;
  }

  join(peer: SimSocket): void {
    this.peer = peer;
    this.remoteAddress = peer.localAddress;
    this.remotePort = peer.localPort;
    this.connecting = false;
    this.#unblock();
  }

  /** Delays what this end sends, as when packets are lost and sent again. */
  holdUntil(timeMs: number): void {
    this.#arrivalMs = Math.max(this.#arrivalMs, timeMs);
  }

  /** Ends the connection with an error. What is on its way is lost. */
  reset(): void {
    const fail = (): void => void this.destroy(systemError('ECONNRESET', 'read'));
    this.#route.scheduler.after(0, fail, this.owner);
  }

  /** Closes it as the kernel does for a process that has ended. */
  abandon(): void {
    this.#sendEnd();
    this.#route.closed(this);
  }

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    if (this.connecting || this.#unreadBytes >= windowBytes) {
      this.#blockedWrite = () => this._write(chunk, _encoding, done);
      return;
    }
    if (this.owner.isDead) return;
    // The caller may use its buffer again.
    const bytes = Buffer.from(chunk.subarray(0, windowBytes));
    this.#unreadBytes += bytes.length;
    for (let start = 0; start < bytes.length;) {
      const packet = bytes.subarray(start, start + this.#route.packetBytes(bytes.length - start));
      start += packet.length;
      this.#send((peer) => peer.#receive(packet));
    }
    if (chunk.length > windowBytes) this._write(chunk.subarray(windowBytes), _encoding, done);
    else done();
  }

  override _writev(parts: { chunk: Buffer }[], done: () => void): void {
    this._write(Buffer.concat(parts.map(({ chunk }) => chunk)), 'buffer', done);
  }

  override _read(): void {
    const { peer } = this;
    if (peer === undefined || this.#heldBytes === 0) return;
    peer.#unreadBytes -= this.#heldBytes;
    this.#heldBytes = 0;
    if (peer.#blockedWrite !== undefined) this.#send(() => peer.#unblock());
  }

  override _final(done: () => void): void {
    if (this.connecting) this.once('connect', () => this._final(done));
    else {
      this.#sendEnd();
      done();
    }
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#timeout?.cancel();
    this.connecting = false;
    this.abandon();
    done(error);
  }

  destroySoon(): void {
    this.end(() => this.destroy());
  }

  /** Unlike the real one, it is not renewed by traffic. */
  setTimeout(timeoutMs: number, listener?: () => void): this {
    this.#timeout?.cancel();
    if (listener !== undefined) this.once('timeout', listener);
    if (timeoutMs > 0) this.#timeout = this.#route.scheduler.after(timeoutMs, () => this.emit('timeout'));
    return this;
  }

  setNoDelay(): this {
    return this;
  }

  setKeepAlive(): this {
    return this;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  #unblock(): void {
    const write = this.#blockedWrite;
    this.#blockedWrite = undefined;
    if (!this.destroyed) write?.();
  }

  #send(arrive: (peer: SimSocket) => void): void {
    const { peer } = this;
    if (peer === undefined) return;
    const { scheduler } = this.#route;
    this.holdUntil(scheduler.timeMs + this.#route.latencyMs());
    scheduler.at(this.#arrivalMs, () => arrive(peer), peer.owner);
  }

  #sendEnd(): void {
    if (this.#hasSentEnd) return;
    this.#hasSentEnd = true;
    this.#send((peer) => {
      if (peer.destroyed) return;
      peer.push(null);
      peer.read(0);
      // Nothing will read what it still has to write.
      if (peer.#blockedWrite !== undefined && (this.destroyed || this.owner.isDead)) peer.reset();
    });
  }

  #receive(packet: Buffer): void {
    if (this.destroyed) {
      this.#send((peer) => peer.reset());
      return;
    }
    this.#route.arrived(this, packet);
    this.#heldBytes += packet.length;
    if (this.push(packet)) this._read();
  }
}
