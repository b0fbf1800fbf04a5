/** Defines which keys a sync or a comparison covers. Pure. */
import { escapeBytes } from '../../core/escape.ts';
import { globMatches } from '../../protocol/text/glob.ts';
import { infoDatabases } from '../../protocol/text/info.ts';
import type { KeyName } from '../write/entries.ts';
import type { Shard } from './shard.ts';

export class Scope {
  /** As for SCAN; undefined for all keys. */
  readonly match: string | undefined;
  readonly onlyDb0: boolean;
  readonly #latin1: string | undefined;

  constructor({
    match,
    onlyDb0 = false,
  }: { readonly match?: string | undefined; readonly onlyDb0?: boolean }) {
    this.match = match === '*' ? undefined : match;
    this.onlyDb0 = onlyDb0;
    this.#latin1 = this.match && Buffer.from(this.match).latin1Slice();
  }

  hasDatabase(db: number): boolean {
    return !this.onlyDb0 || db === 0;
  }

  hasKey(key: string): boolean {
    return this.#latin1 === undefined || globMatches(this.#latin1, key);
  }

  has({ db, key }: KeyName): boolean {
    return this.hasDatabase(db) && this.hasKey(key);
  }

  /** Includes keys that do not match, and keys that have expired but are not deleted yet. */
  countIn(shards: readonly Shard[]): number {
    return shards
      .flatMap(({ info }) => infoDatabases(info))
      .reduce((sum, { database, keys }) => sum + (this.hasDatabase(database) ? keys : 0), 0);
  }
}

/** For the operator. */
export function nameOfKey({ db, key }: KeyName): string {
  const name = escapeBytes(Buffer.from(key, 'latin1'));
  return db === 0 ? name : `${name} (database ${db})`;
}

/** For maps and sets. */
export function idOfKey({ db, key }: KeyName): string {
  return `${db} ${key}`;
}
