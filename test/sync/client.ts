/** A client for a cluster or server that follows redirections and uses no code of trib. */
import { RawConnection, type RawReply } from '../helpers/clients/raw-connection.ts';

export type Words = readonly (string | number | Buffer)[];

export class Client implements Disposable {
  readonly #ports: readonly number[];
  readonly #connections = new Map<number, Promise<RawConnection>>();
  readonly #owners = new Map<string, number>();
  #next = 0;

  constructor(nodes: readonly { readonly port: number }[]) {
    this.#ports = nodes.map(({ port }) => port);
  }

  /** The first argument is the key. Throws an error reply. */
  async call(...words: Words): Promise<RawReply> {
    const reply = await this.send(String(words[1]), [words]);
    if (reply instanceof Error) throw reply;
    return reply;
  }

  /** Calls commands that are written as "SET a 1; DEL b". */
  async run(lines: string): Promise<void> {
    for (const line of lines.split(/;\s+/).filter(Boolean)) await this.call(...line.split(' '));
  }

  /** Sends a command or a transaction to the master of a key. Returns the first error, or else the last reply. */
  async send(key: string, commands: readonly Words[]): Promise<RawReply> {
    let port = this.#owners.get(key) ?? (this.#ports[this.#next % this.#ports.length] as number);
    for (let asking: Words[] = [], hops = 0; ; hops++) {
      const replies = await this.#pipeline(port, [...asking, ...commands]);
      const error = replies.find((reply) => reply instanceof Error);
      const [, kind, other] = /^(MOVED|ASK) \d+ .*:(\d+)$/.exec(error?.message ?? '') ?? [];
      if (kind === undefined || hops > 5) return error ?? replies.at(-1) ?? null;
      port = Number(other);
      asking = kind === 'ASK' ? [['ASKING']] : [];
      if (kind === 'MOVED') this.#owners.set(key, port);
    }
  }

  async #pipeline(port: number, commands: readonly Words[]): Promise<RawReply[]> {
    const connection = this.#connections.get(port) ?? RawConnection.open(port);
    this.#connections.set(port, connection);
    try {
      return await (await connection).pipeline(commands);
    } catch (error) {
      this.#connections.delete(port);
      this.#owners.clear();
      this.#next++;
      return [error as Error];
    }
  }

  [Symbol.dispose](): void {
    for (const opening of this.#connections.values())
      opening.then(
        (connection) => connection.close(),
        () => {},
      );
  }
}
