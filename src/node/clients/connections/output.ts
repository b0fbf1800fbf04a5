/**
 * The output of one client connection: gathers replies and messages until outbox.ts sends them, and disconnects a
 * client that exceeds client-output-buffer-limit.
 * Source: Redis networking.c.
 */
import type { Socket } from 'node:net';
import type { Encoded } from '../../../protocol/resp/reply-writer.ts';
import { logOutputLimit } from './closing-log.ts';
import type { Connection, ConnectionHost } from './connection.ts';
import type { Sender } from './outbox.ts';

/** Output is flushed to the socket at this size, even if more requests wait. */
const flushChars = 64 * 1024;

/** Replies up to this size are never limited, like those in Redis's static reply buffer of 16 KB. */
const freeChars = 16 * 1024;

export class Output implements Sender {
  readonly #host: ConnectionHost;
  readonly #socket: Socket;
  readonly #client: Connection;
  /** Output that precedes `#gathered`. It is in buffers, because long output could fill the JavaScript heap. */
  #parts: Buffer[] = [];
  #partBytes = 0;
  #gathered = '';
  #sendPlanned = false;

  constructor(host: ConnectionHost, socket: Socket, client: Connection) {
    this.#host = host;
    this.#socket = socket;
    this.#client = client;
  }

  get gatheredBytes(): number {
    return this.#partBytes + this.#gathered.length;
  }

  get pendingBytes(): number {
    return this.gatheredBytes + this.#socket.writableLength;
  }

  /** Adds the reply of a request. With a hard limit it stays: the limit applies to the output of a whole turn. */
  reply(reply: Encoded): void {
    if (typeof reply === 'string') {
      this.#gathered += reply;
      if (this.gatheredBytes <= flushChars) return;
    } else {
      this.#moveGathered();
      for (const part of reply.parts) this.#parts.push(part);
      this.#partBytes += reply.length;
    }
    if (!this.#host.limits.hasHard(this.#client)) {
      this.flush();
      return;
    }
    this.#checkLimits();
    if (this.#gathered.length > flushChars) this.#moveGathered();
  }

  /** Adds a part of the running command's output. It is sent after the command. */
  append(text: string): void {
    this.#gathered += text;
  }

  /** Sends a message between requests. */
  message(text: string): void {
    this.#gathered += text;
    if (this.#gathered.length > flushChars) this.flush();
    else this.sendLater();
  }

  /** Sends bytes at once, after everything gathered so far. */
  bytes(data: Uint8Array): void {
    this.flush();
    this.#count(data.length);
    this.#socket.write(data);
    this.#client.recount();
    this.#checkLimits();
  }

  sendLater(): void {
    if (this.#sendPlanned) return;
    this.#sendPlanned = true;
    this.#host.outbox.add(this);
  }

  send(): void {
    this.#sendPlanned = false;
    this.flush();
  }

  flush(): void {
    // This may close the connection or stop the node; no output is left then. It also sends the stream to the replicas, so
    // the output of a replica must not cause it: the stream may be the reason for this call.
    if (this.gatheredBytes > 0 && this.#client.kind !== 'replica') this.#host.beforeReplies();
    // Check before writing: the socket might accept everything at once.
    if (this.gatheredBytes > freeChars) this.#checkLimits();
    if (this.gatheredBytes > 0) {
      this.#count(this.gatheredBytes);
      this.#host.stats.writesProcessed++;
      this.#write();
      this.#client.recount();
      if (this.#socket.writableLength > 0) this.#checkLimits();
    }
    this.#client.flushed();
  }

  #write(): void {
    const socket = this.#socket;
    const text = this.#gathered;
    // A busy socket would queue the text on the heap.
    if (this.#partBytes === 0 && (text.length <= freeChars || socket.writableLength === 0)) {
      this.#gathered = '';
      socket.write(text, 'latin1');
      return;
    }
    this.#moveGathered();
    const parts = this.#parts;
    this.drop();
    socket.cork();
    for (const part of parts) socket.write(part);
    socket.uncork();
  }

  #moveGathered(): void {
    if (this.#gathered === '') return;
    this.#parts.push(Buffer.from(this.#gathered, 'latin1'));
    this.#partBytes += this.#gathered.length;
    this.#gathered = '';
  }

  drop(): void {
    this.#parts = [];
    this.#partBytes = 0;
    this.#gathered = '';
  }

  /** Call periodically: a soft limit may have been exceeded for too long. */
  checkLimits(): void {
    if (this.#socket.writableLength > 0 || this.#client.softLimitSinceMs > 0) this.#checkLimits();
  }

  #count(bytes: number): void {
    const { stats } = this.#host;
    this.#client.sentBytes += bytes;
    if (this.#client.kind === 'replica') stats.replicationOutputBytes += bytes;
    else stats.netOutputBytes += bytes;
  }

  #checkLimits(): void {
    const { limits, clock, stats } = this.#host;
    if (!limits.exceeds(this.#client, clock.nowMs())) return;
    stats.outputLimitDisconnections++;
    logOutputLimit(this.#host, this.#client);
    this.#client.destroy();
  }
}
