/**
 * Collects from the writes of a single server what a cluster would refuse: commands and transactions with keys of
 * several slots, and other databases than 0. Pure.
 */

import * as v from 'valibot';
import { integer } from '../core/schema.ts';
import type { SourceUsage } from '../plan/reports.ts';
import { keySlot } from '../protocol/slots/key-slot.ts';
import { swapDatabase } from '../transfer/live/from-db.ts';
import { nameOfKey, type Scope } from '../transfer/live/scope.ts';
import type { Position } from '../transfer/live/shard.ts';
import { UNKNOWN_DB } from './changes.ts';
import type { Effect, Write } from './effects.ts';

export interface SavedUsage extends SourceUsage {
  /** Of the last write that is counted. The next run may read it again. */
  readonly upTo: Position;
}

export function schemaOfUsage(): v.GenericSchema<SavedUsage> {
  const count = integer();
  return v.object({
    writes: count,
    crossSlot: v.array(v.object({ command: v.string(), count, keys: v.array(v.string()) })),
    databases: v.array(v.object({ database: count, count, key: v.string() })),
    upTo: v.object({ id: v.string(), offset: count }),
  });
}

/** Scripts and functions arrive as transactions too. */
export const TRANSACTION = 'MULTI';
const maxNameLength = 200;

/** The first key, and the first one of another slot. */
class Keys {
  readonly examples: string[] = [];
  #slot = 0;

  add(key: string): void {
    const { examples } = this;
    if (examples.length === 0) this.#slot = keySlot(key);
    if (examples.length === 0 || (examples.length === 1 && keySlot(key) !== this.#slot)) examples.push(key);
  }
}

export class Usage {
  readonly #scope: Scope;
  readonly #databases: readonly number[];
  readonly #crossSlot: Map<string, SourceUsage['crossSlot'][number]>;
  readonly #otherDatabases: Map<number, SourceUsage['databases'][number]>;
  #writes: number;
  #upTo: Position;
  #transaction: { readonly keys: Keys; isOfClient: boolean } | undefined;
  /** Writes that were passed over, since the stream had not yet told whether their database is in scope. */
  unplaced = 0;
  /** Called with the first finding of each of the two kinds. */
  onFirst: (finding: SourceUsage) => void = () => {};

  /** `databases`: those that have keys on the source. */
  constructor(scope: Scope, databases: readonly number[], saved?: SavedUsage) {
    this.#scope = scope;
    this.#databases = databases.length === 0 ? [0] : databases;
    this.#crossSlot = new Map(saved?.crossSlot.map((found) => [found.command, found]));
    this.#otherDatabases = new Map(saved?.databases.map((found) => [found.database, found]));
    this.#writes = saved?.writes ?? 0;
    this.#upTo = saved?.upTo ?? { id: '', offset: 0 };
  }

  get report(): SourceUsage {
    return {
      writes: this.#writes,
      crossSlot: [...this.#crossSlot.values()].sort((a, b) => b.count - a.count),
      databases: [...this.#otherDatabases.values()].sort((a, b) => a.database - b.database),
    };
  }

  get saved(): SavedUsage {
    return { ...this.report, upTo: { id: this.#upTo.id, offset: this.#upTo.offset } };
  }

  /** Call this when writes were missed: one of them may have ended a transaction. */
  skip(): void {
    this.#transaction = undefined;
  }

  /** Call this for every command of the stream. */
  add(write: Write, effect: Effect): void {
    if (write.id === this.#upTo.id && write.offset <= this.#upTo.offset) return;
    if (effect.kind === 'keys') this.#addKeys(write, effect);
    else if (/^multi$/i.test(write.args[0] ?? ''))
      this.#transaction = { keys: new Keys(), isOfClient: false };
    else if (/^exec$/i.test(write.args[0] ?? '')) {
      if (this.#transaction?.isOfClient) this.#count(TRANSACTION, this.#transaction.keys, write);
      this.#transaction = undefined;
    }
  }

  #addKeys(write: Write, { keys, named = keys, otherDb }: Effect & { kind: 'keys' }): void {
    const scope = this.#scope;
    const possible = write.db === UNKNOWN_DB ? this.#databases : [write.db];
    const inScope = possible.filter((db) => scope.hasDatabase(db)).length;
    const own = scope.hasPatterns ? named.filter((key) => scope.hasKey(key)) : named;
    const [first] = own;
    if (first === undefined || inScope === 0) return;
    if (inScope < possible.length) {
      this.unplaced++;
      return;
    }
    this.#writes++;
    this.#upTo = write;
    const transaction = this.#transaction;
    const isOfClient = !mayBeExpiry(write);
    if (isOfClient && possible.length === 1) this.#countDatabase(possible[0] as number, first);
    if (otherDb !== undefined) this.#countDatabase(otherDb, first);
    if (transaction !== undefined) {
      transaction.isOfClient ||= isOfClient;
      for (const key of own) transaction.keys.add(key);
    } else if (own.length > 1) {
      const used = new Keys();
      for (const key of own) used.add(key);
      this.#count(nameOf((write.args[0] ?? '').toUpperCase()), used, write);
    }
  }

  #count(command: string, { examples }: Keys, write: Write): void {
    if (examples.length < 2) return;
    const isFirst = this.#crossSlot.size === 0;
    const { count = 0, keys = examples.map(nameOf) } = this.#crossSlot.get(command) ?? {};
    this.#crossSlot.set(command, { command, count: count + 1, keys });
    this.#upTo = write;
    if (isFirst) this.onFirst({ ...this.report, databases: [] });
  }

  /** `presented`: as the source presents it, for which the chosen database is 0. */
  #countDatabase(presented: number, example: string): void {
    const database = swapDatabase(presented, this.#scope.selection.fromDb ?? 0);
    if (presented <= 0 || database === 0) return;
    const isFirst = this.#otherDatabases.size === 0;
    const { count = 0, key = nameOf(example) } = this.#otherDatabases.get(database) ?? {};
    this.#otherDatabases.set(database, { database, count: count + 1, key });
    if (isFirst) this.onFirst({ ...this.report, crossSlot: [] });
  }
}

/**
 * This is how a server deletes what has expired or is evicted, always in capitals. It wraps several such deletions in
 * a transaction if one command finds them, which can be a harmless SCAN.
 */
function mayBeExpiry({ args }: Write): boolean {
  const [name] = args;
  return name === 'HDEL' || ((name === 'DEL' || name === 'UNLINK') && args.length === 2);
}

function nameOf(key: string): string {
  return nameOfKey({ db: 0, key: key.length > maxNameLength ? `${key.slice(0, maxNameLength)}...` : key });
}
