/** Finds the keys of a target that a sync would change, in whole slots or among given keys. */
import type { SlotSet } from '../../protocol/slots/slot-set.ts';
import { type Copy, differenceBetween } from '../../transfer/copy-difference.ts';
import type { DataSet } from '../../transfer/live/data-set.ts';
import { KeyLister } from '../../transfer/live/list-keys.ts';
import {
  absentFrom,
  keyGroupsOf,
  maxDumpBytes,
  readKeys,
  type SizedKey,
  sizesOf,
} from '../../transfer/live/read-keys.ts';
import { absent, type KeyName } from '../../transfer/write/entries.ts';
import type { Ends } from '../ends.ts';

export interface Compared extends KeyName {
  /** On the target; undefined if it is too large to be read. */
  readonly copy: Copy | undefined;
  /** What a sync would do to it. "return": the target lacks it. */
  readonly change: 'none' | 'delete' | 'overwrite' | 'return';
}

const keysAtOnce = 1000;

/** Yields groups of keys that fit into memory. Throws a TribError. */
export async function* compareKeys(ends: Ends, names: readonly KeyName[]): AsyncGenerator<Compared[], void> {
  const [onSource, onTarget] = await Promise.all([sizesOf(ends.source, names), sizesOf(ends.target, names)]);
  const keys = onTarget.map((key, index) => {
    const sizes = [key.bytes, onSource[index]?.bytes];
    return { ...key, bytes: sizes.includes(undefined) ? undefined : Math.max(...(sizes as number[])), sizes };
  });
  for (const keyGroup of keyGroupsOf(keys, keysAtOnce)) {
    const read = (data: DataSet, side: number) =>
      readUnlessHuge(
        data,
        keyGroup.map(({ db, key, sizes }) => ({ db, key, bytes: sizes[side] })),
      );
    const [copies, originals] = await Promise.all([read(ends.target, 0), read(ends.source, 1)]);
    const { nowMs } = ends.target;
    yield keyGroup.map(({ db, key }, index) => {
      const copy = copies[index];
      return { db, key, copy, change: changeTo(copy, originals[index], nowMs) };
    });
  }
}

/** DUMP of a huge key would block its master. Such a key is a group of its own. */
async function readUnlessHuge(data: DataSet, keys: readonly SizedKey[]): Promise<(Copy | undefined)[]> {
  return keys.some(({ bytes = 0 }) => bytes > maxDumpBytes) ? [undefined] : readKeys(data, keys);
}

function changeTo(copy: Copy | undefined, original: Copy | undefined, nowMs: number): Compared['change'] {
  const terms = { nowMs, toleranceMs: 0 };
  if (copy && original && differenceBetween(original, copy, terms) === undefined) return 'none';
  if (copy !== undefined && copy.object === undefined) return 'return';
  return original !== undefined && original.object === undefined ? 'delete' : 'overwrite';
}

/** Compares the keys of the target, then finds those that only the source has. A key may come twice. */
export class Comparison {
  readonly #ends: Ends;
  readonly #onTarget: KeyLister;
  readonly #onSource: KeyLister;
  #hasListedTarget = false;
  #listed: KeyName[] | undefined;

  constructor(ends: Ends, slots?: SlotSet) {
    this.#ends = ends;
    this.#onTarget = new KeyLister(ends.target, ends.scope, slots);
    this.#onSource = new KeyLister(ends.source, ends.scope, slots);
  }

  /** Passes on some more keys; false at the end. Throws a TribError, after which it can be called again. */
  async advance(use: (keys: readonly Compared[]) => Promise<void>): Promise<boolean> {
    this.#listed ??= await (this.#hasListedTarget ? this.#onSource : this.#onTarget).next();
    if (this.#listed === undefined) {
      if (this.#hasListedTarget) return false;
      this.#hasListedTarget = true;
    } else if (this.#hasListedTarget) {
      const missing = await absentFrom(this.#ends.target, this.#listed);
      await use(missing.map((name) => ({ ...name, copy: absent(name), change: 'return' })));
    } else for await (const keys of compareKeys(this.#ends, this.#listed)) await use(keys);
    this.#listed = undefined;
    return true;
  }
}
