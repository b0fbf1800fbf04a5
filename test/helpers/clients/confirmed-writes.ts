/**
 * Writes new keys into a cluster while its nodes are killed, and remembers the writes that a replica has acknowledged
 * (WAIT 1). These must survive any failover.
 */

import { setTimeout as pause } from 'node:timers/promises';
import { systemClock, within } from '../../../src/core/clock.ts';
import { messageOf } from '../../../src/core/errors.ts';
import { keySlot } from '../../../src/protocol/slots/key-slot.ts';
import { RawConnection } from './raw-connection.ts';

/** Without a rest after each write, the writers take a whole core from the servers and from trib. */
const restMs = 3;

/** A client that follows redirections and retries on any node. */
class Client {
  readonly #ports: readonly number[];
  readonly #connections = new Map<number, RawConnection>();
  readonly #owners = new Map<number, number>();

  constructor(ports: readonly number[]) {
    this.#ports = ports;
  }

  /** Returns the reply of the node that owns the key, and its connection. Throws if no node replies for ten seconds. */
  async ask(key: string, command: readonly string[]): Promise<{ reply: unknown; connection: RawConnection }> {
    const slot = keySlot(key);
    const deadlineMs = performance.now() + 10_000;
    let asking: number | undefined;
    for (let round = 0; performance.now() < deadlineMs; round++) {
      const port = asking ?? this.#owners.get(slot) ?? this.#ports[round % this.#ports.length] ?? 0;
      try {
        const connection = await this.#at(port);
        const replies = await withTimeout(
          connection.pipeline(asking === undefined ? [[...command]] : [['ASKING'], [...command]]),
        );
        const reply = replies.at(-1);
        if (!(reply instanceof Error)) {
          if (asking === undefined) this.#owners.set(slot, port);
          return { reply, connection };
        }
        asking = undefined;
        const [word, , address = ''] = reply.message.split(' ');
        const to = Number(address.slice(address.lastIndexOf(':') + 1));
        if (word === 'ASK') asking = to;
        else if (word === 'MOVED') this.#owners.set(slot, to);
        else await pause(5);
      } catch {
        asking = undefined;
        this.#connections.delete(port);
        this.#owners.delete(slot);
        await pause(5);
      }
    }
    throw new Error(`no node replied for ${key}`);
  }

  async get(key: string): Promise<string> {
    const { reply } = await this.ask(key, ['GET', key]);
    return String(reply);
  }

  /** Returns true if the master and at least one replica have acknowledged the write. */
  async set(key: string, value: string): Promise<boolean> {
    const { reply, connection } = await this.ask(key, ['SET', key, value]);
    if (String(reply) !== 'OK') return false;
    try {
      return Number(await withTimeout(connection.text('WAIT', 1, 500))) >= 1;
    } catch {
      // Drop the connection, because the next command would wait for the reply of WAIT.
      for (const [port, known] of this.#connections) if (known === connection) this.#connections.delete(port);
      return false;
    }
  }

  close(): void {
    for (const connection of this.#connections.values()) connection.close();
  }

  async #at(port: number): Promise<RawConnection> {
    let connection = this.#connections.get(port);
    if (connection === undefined) {
      connection = await RawConnection.open(port);
      this.#connections.set(port, connection);
    }
    return connection;
  }
}

/** A node that is paused or cut off does not reply. */
async function withTimeout<T>(answer: Promise<T>): Promise<T> {
  return (await within(systemClock, 2000, answer)) ?? Promise.reject(new Error('no reply'));
}

export interface Writers {
  /** Number of acknowledged writes so far. */
  readonly confirmed: number;
  /** Stops the writers and returns the acknowledged values by key. */
  stop(): Promise<ReadonlyMap<string, string>>;
}

/**
 * Writes every key only once, under these hash tags, so that a missing or different value at the end is a lost write.
 */
export function startWriters(ports: readonly number[], tags: readonly string[], count: number): Writers {
  const acknowledged = new Map<string, string>();
  let running = true;
  const write = async (writer: number): Promise<void> => {
    const client = new Client(ports);
    for (let round = 0; running; round++) {
      const tag = tags[(round * 7 + writer * 53) % tags.length];
      const [key, value] = [`{${tag}}:w${writer}.${round}`, `${writer}.${round}`];
      try {
        if (await client.set(key, value)) acknowledged.set(key, value);
      } catch {
        // No reply, so the write is not acknowledged.
      }
      await pause(restMs);
    }
    client.close();
  };
  const loops = Array.from({ length: count }, (_, writer) => write(writer));
  return {
    get confirmed() {
      return acknowledged.size;
    },
    async stop() {
      running = false;
      await Promise.all(loops);
      return acknowledged;
    },
  };
}

/** Returns up to five lost keys, each with its current value. */
export async function lostOf(
  ports: readonly number[],
  acknowledged: ReadonlyMap<string, string>,
): Promise<string[]> {
  const client = new Client(ports);
  const lost: string[] = [];
  for (const [key, value] of acknowledged) {
    const found = await client.get(key).catch((error: unknown) => error);
    if (found !== value) lost.push(`${key}: ${messageOf(found)}`);
    // Stop early, because each key without a reply takes ten seconds.
    if (lost.length === 5) break;
  }
  client.close();
  return lost;
}
