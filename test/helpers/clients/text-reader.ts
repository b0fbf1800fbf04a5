/** What clients that read raw latin1 text have in common. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';

export class TextReader {
  /** What has been received and not taken yet. */
  received = '';
  /** The connection has been closed or reset. */
  closed = false;
  readonly socket: Socket;
  /** Called when text arrives or the connection closes. */
  protected onChange: (() => void) | undefined;

  constructor(socket: Socket) {
    this.socket = socket;
    socket.setEncoding('latin1');
    socket.on('data', (chunk: string) => {
      this.received += chunk;
      this.onChange?.();
    });
    socket.on('error', () => socket.destroy());
    socket.on('close', () => {
      this.closed = true;
      this.onChange?.();
    });
  }

  /** Connects to a port on this machine or to a unix socket. */
  static async open<Reader>(this: new (socket: Socket) => Reader, to: number | string): Promise<Reader> {
    const socket = typeof to === 'number' ? connect(to, '127.0.0.1') : connect(to);
    await once(socket.setNoDelay(true), 'connect');
    return new this(socket);
  }

  close(): void {
    this.socket.destroy();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
