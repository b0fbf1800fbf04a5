/** A minimal RESP2 client for tests, independent of src/client. */
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import RedisParser from 'redis-parser';

/** TLS settings with the contents of PEM files. The host name in the server's certificate is not verified. */
export interface RawTls {
  readonly ca: Buffer;
  readonly cert?: Buffer;
  readonly key?: Buffer;
  /** Restrict the protocol version or the ciphers. */
  readonly maxVersion?: 'TLSv1.2' | 'TLSv1.3';
  readonly ciphers?: string;
  checkServerIdentity(): undefined;
}

/** Bulk strings are Buffers. Error replies are values and not thrown. */
export type RawReply = Buffer | string | number | null | Error | RawReply[];

export class RawConnection {
  readonly #socket: Socket;
  readonly #pending: { resolve: (reply: RawReply) => void; reject: (error: Error) => void }[] = [];

  private constructor(socket: Socket) {
    this.#socket = socket;
    const parser = new RedisParser({
      returnBuffers: true,
      returnReply: (reply: RawReply) => this.#pending.shift()?.resolve(reply),
      returnError: (error: Error) => this.#pending.shift()?.resolve(error),
    });
    socket.on('data', (chunk: Buffer) => parser.execute(chunk));
    socket.on('error', () => socket.destroy());
    socket.on('close', () => {
      for (const { reject } of this.#pending.splice(0)) reject(new Error('the connection was closed'));
    });
  }

  static open(port: number, host = '127.0.0.1', tls?: RawTls): Promise<RawConnection> {
    return new Promise((resolve, reject) => {
      const target = { port, host, noDelay: true };
      const socket = tls === undefined ? connect(target) : connectTls({ ...target, ...tls });
      socket.once('error', reject);
      socket.once('close', () => reject(new Error('the connection was closed')));
      socket.once(tls === undefined ? 'connect' : 'secureConnect', () => resolve(new RawConnection(socket)));
    });
  }

  /** Sends one command. An error reply is returned as an Error. */
  async call(...args: (string | Buffer | number)[]): Promise<RawReply> {
    const [reply = null] = await this.pipeline([args]);
    return reply;
  }

  /** Sends one command and returns the reply as text. Throws an error reply. */
  async text(...args: (string | Buffer | number)[]): Promise<string> {
    const reply = await this.call(...args);
    if (reply instanceof Error) throw reply;
    return String(reply);
  }

  /** Sends all commands in one write. */
  pipeline(commands: readonly (readonly (string | Buffer | number)[])[]): Promise<RawReply[]> {
    if (this.#socket.destroyed) return Promise.reject(new Error('the connection was closed'));
    const replies = commands.map(
      () => new Promise<RawReply>((resolve, reject) => this.#pending.push({ resolve, reject })),
    );
    this.#socket.write(Buffer.concat(commands.map(encodeRequest)));
    return Promise.all(replies);
  }

  get isOpen(): boolean {
    return !this.#socket.destroyed;
  }

  close(): void {
    this.#socket.destroy();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}

function encodeRequest(args: readonly (string | Buffer | number)[]): Buffer {
  const parts: Buffer[] = [Buffer.from(`*${args.length}\r\n`)];
  for (const arg of args) {
    const bytes = Buffer.isBuffer(arg) ? arg : Buffer.from(String(arg));
    parts.push(Buffer.from(`$${bytes.length}\r\n`), bytes, Buffer.from('\r\n'));
  }
  return Buffer.concat(parts);
}
