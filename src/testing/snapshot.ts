/** A copy of all keys of a cluster or server, with their times to live. */

import { systemClock } from '../core/clock.ts';
import { groupBy } from '../core/collections.ts';
import { timeAsText } from '../core/int64.ts';
import type { TestNode } from './node.ts';

interface SavedKey {
  readonly key: Buffer;
  readonly payload: Buffer;
  /** Unix ms; -1 if it does not expire. */
  readonly expireAtMs: number;
}

export class Snapshot {
  readonly #keys: readonly SavedKey[];

  private constructor(keys: readonly SavedKey[]) {
    this.#keys = keys;
  }

  /** @internal */
  static async of(masters: readonly TestNode[]): Promise<Snapshot> {
    return new Snapshot((await Promise.all(masters.map(keysOf))).flat());
  }

  /** The number of keys in the snapshot. */
  get size(): number {
    return this.#keys.length;
  }

  /** @internal `ownerOf` receives keys as latin1 strings. */
  async restoreTo(ownerOf: (key: string) => TestNode): Promise<void> {
    const byOwner = groupBy(this.#keys, ({ key }) => ownerOf(key.toString('latin1')));
    const restore = ({ key, payload, expireAtMs }: SavedKey) =>
      expireAtMs < 0
        ? ['RESTORE', key, 0, payload, 'REPLACE']
        : ['RESTORE', key, timeAsText(expireAtMs), payload, 'REPLACE', 'ABSTTL'];
    await Promise.all([...byOwner].map(([owner, keys]) => owner.send(keys.map(restore))));
  }
}

async function keysOf(master: TestNode): Promise<SavedKey[]> {
  const [found, info] = await master.send([
    ['KEYS', '*'],
    ['COMMAND', 'INFO', 'PEXPIRETIME'],
  ]);
  const keys = (found as Buffer[]) ?? [];
  // Servers before Redis 7.0 only report the remaining time.
  const isAbsolute = Array.isArray(info) && Array.isArray(info[0]);
  const replies = await master.send(
    keys.flatMap((key) => [
      ['DUMP', key],
      [isAbsolute ? 'PEXPIRETIME' : 'PTTL', key],
    ]),
  );
  const baseMs = isAbsolute ? 0 : systemClock.nowMs();
  return keys.flatMap((key, index) => {
    const payload = replies[2 * index];
    const time = Number(replies[2 * index + 1]);
    // The key may have expired since.
    return Buffer.isBuffer(payload) ? [{ key, payload, expireAtMs: time < 0 ? -1 : baseMs + time }] : [];
  });
}
