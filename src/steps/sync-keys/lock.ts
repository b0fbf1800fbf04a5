/** Stops and releases the writes of a source, on its replicas too, since they can become masters. */

import { ConnectionLost } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import type { Peer } from '../../client/peer.ts';
import { changesToLock, changesToRelease, isLocked, lockSettings } from '../../cluster/write-lock.ts';
import { allEnded } from '../../core/all-ended.ts';
import { TribError } from '../../core/errors.ts';
import { type Address, sameAddress } from '../../protocol/text/addresses.ts';
import { versionOf } from '../../protocol/text/server-replies.ts';
import type { DataSet } from '../../transfer/live/data-set.ts';

const options = { timeoutMs: 1000 };
const tenYearsMs = 10 * 365 * 86_400_000;
const unpause = ['CLIENT', 'UNPAUSE'];

export interface NodeFailure {
  readonly node: Address;
  readonly reason: string;
}

export class SourceLock {
  readonly #source: DataSet;

  constructor(source: DataSet) {
    this.#source = source;
  }

  /** True if every master refuses writes. Throws a TribError. */
  async holds(): Promise<boolean> {
    const shards = await this.#source.look();
    const all = await Promise.all(shards.map((shard) => settingsOf(this.#clientAt(shard))));
    return all.every((settings) => changesToLock(settings).length === 0);
  }

  /** Lets writes wait. The servers end this by themselves, so a crash of trib does no harm. Throws a TribError. */
  async pause(forMs: number): Promise<void> {
    const command = ['CLIENT', 'PAUSE', forMs, 'WRITE'];
    await allEnded(this.#source.shards.map((shard) => this.#clientAt(shard).demand(command, options)));
  }

  lock(): Promise<NodeFailure[]> {
    return this.#onAll(async (client) => {
      await configure(client, changesToLock(await settingsOf(client)));
      const isMaster = this.#source.shards.some(({ address }) => sameAddress(address, client.address));
      if (this.#letsScriptsWrite && isMaster)
        await client.demand(['CLIENT', 'PAUSE', tenYearsMs, 'WRITE'], options);
    });
  }

  /** The writes that have waited are now refused. */
  endPause(): Promise<NodeFailure[]> {
    // A paused replica no longer sends its stream, so this comes last.
    const command = this.#letsScriptsWrite ? ['CLIENT', 'PAUSE', tenYearsMs, 'WRITE'] : unpause;
    return this.#onAll((client) => client.demand(command, options));
  }

  /** Returns the number of nodes that were locked. `isPaused`: `pause` was called. */
  async release(isPaused: boolean): Promise<{ readonly released: number; readonly failures: NodeFailure[] }> {
    let released = 0;
    const failures = await this.#onAll(async (client) => {
      const settings = await settingsOf(client);
      await configure(client, changesToRelease(settings));
      if (isLocked(settings)) released++;
      if (isPaused || this.#letsScriptsWrite) await client.demand(unpause, options);
    });
    return { released, failures };
  }

  /** Before Redis 7.0, scripts ignore min-replicas-to-write. Only a pause stops them. */
  get #letsScriptsWrite(): boolean {
    return this.#source.shards.some(({ info }) => versionOf(info).major < 7);
  }

  #clientAt(node: Peer): NodeClient {
    return this.#source.pool.at(node, 'lock');
  }

  async #onAll(change: (client: NodeClient) => Promise<unknown>): Promise<NodeFailure[]> {
    const failures: NodeFailure[] = [];
    await Promise.all(
      this.#source.layout.nodes.map((node) =>
        change(this.#clientAt(node))
          // The first command after a dropped connection can fail.
          .catch((error: unknown) =>
            error instanceof ConnectionLost ? change(this.#clientAt(node)) : Promise.reject(error),
          )
          .catch((error: unknown) => {
            if (!(error instanceof TribError)) throw error;
            failures.push({ node: node.address, reason: error.message });
          }),
      ),
    );
    return failures;
  }
}

async function settingsOf(client: NodeClient): Promise<Map<string, string>> {
  const replies = await client.demandAll(
    lockSettings.map((name) => ['CONFIG', 'GET', name]),
    options,
  );
  return new Map(
    replies.flatMap((reply) => (Array.isArray(reply) ? [[String(reply[0]), String(reply[1])]] : [])),
  );
}

async function configure(client: NodeClient, changes: readonly [string, number][]): Promise<void> {
  await client.demandAll(
    changes.map((change) => ['CONFIG', 'SET', ...change]),
    options,
  );
}
