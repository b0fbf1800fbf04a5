/** Shows a run to other runs by the name of its connections to some nodes. They end with the process. */
import { ifFailed, type Reply } from '../client/command.ts';
import type { Peer } from '../client/peer.ts';
import type { ClientPool } from '../client/pool.ts';
import type { Timer } from '../core/clock.ts';
import { type ListedClient, parseClients } from '../protocol/text/client-list.ts';

/** Servers close idle connections after their `timeout`, which is at least a second. */
const renewEveryMs = 500;
const replyTimeoutMs = 2000;
/** A run that has not renewed its name for this long has died with its machine, or is suspended. Others go on without it. */
export const expiryMs = 8000;

/** The parts of a name that a lock has set. */
export function lockOf({ name, idleSeconds }: ListedClient) {
  const [, family, operation = '', jobId] = /^([\w-]+):([a-z-]+):([0-9a-f]{16})$/.exec(name) ?? [];
  if (jobId === undefined) return undefined;
  return { family, operation, jobId, isLate: idleSeconds >= 2, hasExpired: idleSeconds * 1000 >= expiryMs };
}

export class NamedConnections {
  readonly nodes: readonly Peer[];
  readonly #pool: ClientPool;
  #renewal: Timer | undefined;

  constructor(nodes: readonly Peer[], pool: ClientPool) {
    this.nodes = nodes;
    this.#pool = pool.withoutRetries();
  }

  setName(name: string): Promise<unknown> {
    return Promise.all(this.nodes.map((node) => this.ask(node, ['CLIENT', 'SETNAME', name])));
  }

  /** Sets the name again and again, until `close`. */
  keepName(name: string): void {
    this.#renewal = this.#pool.clock.every(renewEveryMs, () => this.setName(name));
  }

  async clientsOn(node: Peer): Promise<ListedClient[]> {
    return parseClients(String(await this.ask(node, ['CLIENT', 'LIST'])));
  }

  /** Null if the node refuses or does not answer. */
  ask(node: Peer, command: readonly string[]): Promise<Reply> {
    return this.#pool.at(node).call(command, { timeoutMs: replyTimeoutMs }).catch(ifFailed(null));
  }

  close(): void {
    this.#renewal?.cancel();
    this.#pool.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
