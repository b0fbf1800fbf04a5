/** Changes settings of servers that Sentinels watch for a short time, and restores them. */

import type { Peer } from '../../client/peer.ts';
import type { Context } from '../../context/context.ts';
import { warning } from '../../context/events.ts';
import { tryRewrite } from '../../context/rewrite-config.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { restoreDirective, setDirective } from '../temporary-settings.ts';

interface Change {
  readonly server: Peer;
  readonly name: string;
  readonly before: string;
}

export class ServerSettings {
  readonly #context: Context;
  readonly #changes: Change[] = [];

  constructor(context: Context) {
    this.#context = context;
  }

  /** Throws a TribError. */
  async set(server: Peer, name: string, before: string, value: string): Promise<void> {
    this.#changes.push({ server, name, before });
    await setDirective(server, name, value, this.#context);
  }

  /** Warns of each setting that could not be restored, and then returns false. */
  async restore(): Promise<boolean> {
    const restoring = this.#changes.splice(0).map(async ({ server, name, before }) => {
      if (!(await restoreDirective(server, name, before, this.#context))) return false;
      // Sentinels save the configuration during a failover.
      await rewriteConfig(server, `the changed ${name}`, this.#context);
      return true;
    });
    return !(await Promise.all(restoring)).includes(false);
  }
}

/** Warns if the server has a file and does not write it. `outdated`: what the file may then contain. */
export async function rewriteConfig(server: Peer, outdated: string, { pool, emit }: Context): Promise<void> {
  const reason = await tryRewrite(pool.at(server));
  if (reason !== undefined)
    emit(
      warning(
        `The configuration file of ${formatAddress(server.address)} may still have ${outdated}. ${reason}`,
      ),
    );
}
