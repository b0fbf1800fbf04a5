/** Changes settings of servers that Sentinels watch for a short time, and restores them. */
import type { Peer } from '../../client/peer.ts';
import type { ClientPool } from '../../client/pool.ts';
import { TribError } from '../../core/errors.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import type { TribEvent } from '../../runtime/events.ts';

interface Change {
  readonly server: Peer;
  readonly name: string;
  readonly before: string;
}

export class ServerSettings {
  readonly #pool: ClientPool;
  #changes: Change[] = [];

  constructor(pool: ClientPool) {
    this.#pool = pool;
  }

  /** Throws a TribError. */
  async set(server: Peer, name: string, before: string, value: string): Promise<void> {
    this.#changes.push({ server, name, before });
    await this.#pool.at(server).demand(['CONFIG', 'SET', name, value], { repeatable: true });
  }

  /** Returns a warning for each setting that could not be restored. */
  async restore(): Promise<TribEvent[]> {
    const failures = await Promise.all(
      this.#changes.splice(0).map(async ({ server, name, before }) => {
        try {
          const client = this.#pool.at(server);
          await client.demand(['CONFIG', 'SET', name, before], { repeatable: true });
          // Sentinels save the configuration during a failover. A server without a file refuses.
          await client.pipeline([['CONFIG', 'REWRITE']], { repeatable: true });
          return [];
        } catch (error) {
          if (!(error instanceof TribError)) throw error;
          const { host, port } = server.address;
          const message = `${name} of ${formatAddress(server.address)} was not restored to ${before}: ${error.message} When it answers again, run: redis-cli -h ${host} -p ${port} config set ${name} ${before}`;
          return [{ type: 'note', severity: 'warning', message } as const];
        }
      }),
    );
    return failures.flat();
  }
}
