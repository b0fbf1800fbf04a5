/** Sends and receives raw latin1 text, to test the protocol. */
import { connect, type Socket } from 'node:net';
import { until } from '../servers/servers.ts';

export class TextSocket {
  /** Everything received so far. */
  received = '';
  /** The server has closed or reset the connection. */
  closed = false;
  readonly socket: Socket;

  private constructor(socket: Socket) {
    this.socket = socket;
    socket.setEncoding('latin1');
    socket.on('data', (chunk: string) => {
      this.received += chunk;
    });
    socket.on('error', () => {});
    socket.on('close', () => {
      this.closed = true;
    });
  }

  /** Connects to a port on this machine or to a unix socket. */
  static open(target: number | string): Promise<TextSocket> {
    return new Promise((resolve, reject) => {
      const socket = typeof target === 'number' ? connect(target, '127.0.0.1') : connect(target);
      socket.setNoDelay(true);
      socket.once('error', reject);
      socket.once('connect', () => {
        socket.removeListener('error', reject);
        resolve(new TextSocket(socket));
      });
    });
  }

  send(text: string): void {
    this.socket.write(text, 'latin1');
  }

  /** Waits for `length` characters and removes them from `received`. */
  async take(length: number): Promise<string> {
    await until(() => Promise.resolve(this.received.length >= length), `${length} characters`);
    const taken = this.received.slice(0, length);
    this.received = this.received.slice(length);
    return taken;
  }

  /** Sends `text` and expects exactly this reply. */
  async expect(text: string, reply: string): Promise<void> {
    this.send(text);
    const taken = await this.take(reply.length);
    if (taken !== reply) throw new Error(`got ${JSON.stringify(taken)} instead of ${JSON.stringify(reply)}`);
  }

  async untilClosed(): Promise<void> {
    await until(() => Promise.resolve(this.closed), 'the connection to close');
  }

  close(): void {
    this.socket.destroy();
  }
}
