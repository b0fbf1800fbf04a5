/** Keeps the progress of a sync in a file, so that the same command continues after a crash, and a cutover stays final. */

import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as v from 'valibot';
import { unlessSystemError } from '../core/expected-errors.ts';
import { systemRandom } from '../core/random.ts';
import { replaceFile } from '../core/replace-file.ts';
import { integer, tryParseJson } from '../core/schema.ts';
import type { Selection } from '../core/selection.ts';
import { savedSelection, savedSelectionFields, sourceDbOf, targetDbOf } from '../core/selection.ts';
import { SLOT_COUNT } from '../protocol/slots/key-slot.ts';
import { type Address, formatAddress } from '../protocol/text/addresses.ts';
import type { DataSet } from '../transfer/live/data-set.ts';
import { Scope } from '../transfer/live/scope.ts';
import type { Position } from '../transfer/live/shard.ts';
import type { ZeroMeaning } from '../transfer/live/slash-zero.ts';
import type { KeyName } from '../transfer/write/entries.ts';
import { isMirror, mapsAlike, overlap } from './databases.ts';
import type { Ends, SourceAddress } from './ends.ts';
import { removeLedger } from './proof/ledger.ts';
import type { WriteCount } from './proof/write-counts.ts';
import { schemaOfUsage } from './usage.ts';

/**
 * A sync into a database other than 0 writes version 2, so that earlier versions of trib do not mistake its
 * keys for those of database 0.
 */
const versions = [1, 2] as const;

type StoredProgress = Readonly<v.InferOutput<ReturnType<typeof schemaOfProgress>>>;

export interface Progress extends Omit<StoredProgress, 'isNarrowed' | 'libraries'> {
  /** The meaning of a URL that ends in /0, if a run has fixed it. */
  readonly zeroMeans?: ZeroMeaning | undefined;
  /** Digests of the function libraries that the sync may replace. "all": every library of the target. */
  readonly libraries: readonly string[] | 'all';
}

export type FeedState = Readonly<Progress['feeds'][number]>;
/** The replication position at which a master of the target had all keys copied so far. */
export type TargetMark = Readonly<Progress['marks'][number]> & {
  /** A master takes a new ID with a new backlog, so the offset has counted every write under this ID. */
  readonly hadBacklog?: true;
};

/** An earlier run whose ledger can prove that a key of the target is an unchanged copy. */
export interface EarlierRun {
  /** "other": not continued, as with other patterns or after a restart of the source. "opposite": a cutover to the source. */
  readonly kind: 'own' | 'other' | 'opposite';
  readonly scope: Scope;
  readonly progress: Progress | undefined;
}

/** A complete cutover to the target, from any source. */
export interface Cutover {
  readonly scope: Scope;
  /** "address": another process answers there, as after a restart. */
  readonly source: 'same' | 'address' | 'other';
  /** "address": it went to a single server at the address of the target, which may have restarted since. */
  readonly target: 'same' | 'address';
  readonly isReleased: boolean;
  /** Of its source, at the end. */
  readonly writes: readonly WriteCount[];
  /** `key`: as the scope of the present run names it. */
  covers(key: KeyName): boolean;
  /** Throws the system's error. */
  release(): void;
  /**
   * Limits the cutover to the server that it went to, instead of any at that address. Throws the system's
   * error.
   */
  forgetAddress(): void;
}

function schemaOfProgress() {
  const list = <Item extends v.GenericSchema>(item: Item) => v.pipe(v.array(item), v.readonly());
  const slots = list(v.object({ first: integer(0, SLOT_COUNT - 1), last: integer(0, SLOT_COUNT - 1) }));
  const position = { id: v.string(), offset: integer() };
  const feed = v.object({
    /** The writes up to here are on the target, or in the slots and keys that are left. `db` is selected there. */
    copied: v.object({ ...position, db: integer(-1) }),
    /** The target has no value that is newer. */
    read: v.object(position),
    slots,
    keys: integer(),
    /** Its master. Files of earlier versions lack these. */
    runId: v.optional(v.string()),
    master: v.optional(v.string()),
  });
  const writeCount = v.object({ master: v.string(), calls: integer(), unpauses: v.optional(integer()) });
  const editCount = v.object({ runId: v.string(), calls: integer(), flushes: integer() });
  const ledgerName = v.pipe(v.string(), v.regex(/^[0-9a-f]+$/));
  return v.object({
    feeds: list(feed),
    marks: list(v.object({ ...position, runId: v.string(), slots })),
    usage: v.optional(schemaOfUsage()),
    left: v.object({ copy: slots, sweep: slots, keys: list(v.object({ db: integer(), key: v.string() })) }),
    /** At the end of the run: of the target, or after a cutover of the source. */
    writes: v.optional(list(writeCount)),
    cutover: v.optional(v.picklist(['begun', 'done'])),
    /**
     * The run that follows the source or is about to, unless it was killed. Files of earlier releases lack
     * this field and those below.
     */
    follower: v.optional(
      v.object({
        jobId: v.pipe(v.string(), v.regex(/^[0-9a-f]{16}$/)),
        functions: v.boolean(),
        hasCopied: v.boolean(),
      }),
    ),
    ledger: v.optional(
      v.object({
        name: ledgerName,
        round: integer(),
        unconfirmed: list(integer()),
        mixesDatabase: v.optional(v.boolean()),
      }),
    ),
    edits: v.optional(v.object({ nodes: list(editCount), own: integer() })),
    /** Slots in which the target has lost writes that are not repeated yet. */
    lost: v.optional(slots),
    libraries: v.optional(list(v.string())),
    /** True if /0 means database 0 alone, false if that is open, and absent if it means all databases. */
    isNarrowed: v.optional(v.boolean()),
  });
}

function schemaOfFile() {
  return v.object({
    version: v.picklist(versions),
    source: v.array(v.string()),
    target: v.array(v.string()),
    ...savedSelectionFields(),
    ...schemaOfProgress().entries,
    addresses: v.optional(v.array(v.string())),
    /** Only of a single server, which keeps no ID in a restart. */
    targetAddresses: v.optional(v.array(v.string())),
    released: v.optional(v.boolean()),
    startedMs: v.optional(v.number()),
  });
}

type Stored = v.InferOutput<ReturnType<typeof schemaOfFile>>;
type Saved = ReturnType<typeof converted>;

/**
 * Converts a file of any release to the current format. `stored` keeps the original, so that an update does not write
 * these defaults into the file.
 */
function converted(name: string, stored: Stored) {
  const { source, feeds, isNarrowed, libraries, addresses, startedMs } = stored;
  const meaning = isNarrowed ? ('alone' as const) : undefined;
  return {
    ...{ ...stored, name, stored },
    // Earlier versions named a single server by its address, so only its stream identifies it.
    source: [...source, ...feeds.map(({ copied }) => copied.id)],
    addresses: addresses ?? source,
    // Earlier versions copied all databases for /0, and replaced any library.
    zeroMeans: isNarrowed === undefined ? ('all' as const) : meaning,
    libraries: libraries ?? ('all' as const),
    ignoresTargetDb: stored.toDb === undefined,
    // A run without a start time sorts as the oldest, but no sync back can prove that it came later and reversed it.
    startedMs: startedMs ?? 0,
    reversibleAfterMs: startedMs ?? Number.POSITIVE_INFINITY,
  };
}

export interface StatePlace extends SourceAddress {
  /** Without it, nothing is kept. */
  readonly stateDir?: string | undefined;
}

export class Checkpoint {
  readonly dir: string | undefined;
  readonly #ends: Ends;
  readonly #name: string;
  readonly #addresses: readonly string[];
  readonly #startedMs: number;
  #text = '';
  /** What an earlier run for the same source, target and keys has saved. */
  readonly found: Progress | undefined;
  /** The runs since that one, the latest first. */
  readonly since: readonly EarlierRun[];
  readonly cutovers: readonly Cutover[];
  /** The runs that follow this source for this target, or were killed while they did. */
  readonly followers: readonly (NonNullable<Progress['follower']> & { readonly scope: Scope })[];
  /** A cutover has sent applications to the target, and no later one has brought them back to the source. */
  readonly isTargetInUse: boolean;
  /** A cutover from this source or its address was killed when the source may have been locked already. */
  readonly hasKilledCutover: boolean;
  /** The last sync in the other direction: an earlier one may have been a rehearsal. `isCopied`: all its keys have arrived. */
  readonly opposite:
    | { readonly scope: Scope; readonly isCopied: boolean; readonly isCutOver: boolean }
    | undefined;
  /** The selections of the syncs in the other direction since the last run of this one, the latest first. */
  readonly toReverse: readonly Selection[];
  /**
   * The scope of a sync of these keys by an earlier version of trib, which ignored the database of the
   * target. It is set only if this run names such a database.
   */
  readonly withoutDatabase: Scope | undefined;
  /** Files that may be about this target, but cannot be read. */
  readonly unreadable: readonly string[];

  constructor(place: StatePlace, ends: Ends) {
    const { source, target, scope } = ends;
    const dir = place.stateDir;
    this.dir = dir;
    this.#ends = ends;
    this.#startedMs = source.pool.clock.nowMs();
    this.#addresses = addressesOf(place, source);
    const { all, unreadable } = readAll(dir);
    all.sort((a, b) => b.startedMs - a.startedMs);
    const { selection } = scope;
    const ofServers = all.filter((saved) => saved.target.some((name) => target.layout.names.includes(name)));
    const sharesDatabase = (saved: Saved): boolean => overlap(targetDbOf(saved), targetDbOf(selection));
    const ofTarget = ofServers.filter(sharesDatabase);
    const relation = (saved: Saved) => relationTo(saved, source.layout.names, this.#addresses);
    const own = ofTarget.find((saved) => scope.isSameAs(saved) && relation(saved) === 'same');
    this.found = own;
    this.followers = ofTarget.flatMap((saved) =>
      saved.follower && relation(saved) === 'same' ? { ...saved.follower, scope: new Scope(saved) } : [],
    );
    this.#name = own?.name ?? `${systemRandom.hex(16)}.json`;
    this.unreadable = unreadable;
    const ignored = ofServers.find(
      (saved) =>
        saved.ignoresTargetDb &&
        relation(saved) === 'same' &&
        overlap(sourceDbOf(saved), sourceDbOf(selection)) &&
        scope.isSameAs({ ...selection, match: saved.match, exclude: saved.exclude }),
    );
    this.withoutDatabase = ignored && selection.toDb !== undefined && !own ? new Scope(ignored) : undefined;
    this.hasKilledCutover = ofTarget.some(
      (saved) => saved.cutover === 'begun' && saved.released !== true && relation(saved) !== 'other',
    );
    const opposites = all
      .filter((saved) => saved.target.some((name) => source.layout.names.includes(name)))
      .filter((saved) => relationTo(saved, target.layout.names, []) === 'same');
    const knowsKeys = (saved: Saved): boolean => {
      if (saved.ledger === undefined) return false;
      // A sync in the other direction counts only after its cutover. Otherwise source and target were probably swapped
      // by mistake.
      if (opposites.includes(saved)) return saved.cutover === 'done' && isMirror(saved, selection);
      if (!mapsAlike(saved, selection)) return false;
      // A cluster keeps its node IDs in a restart.
      const mayHaveRestarted = relation(saved) === 'address' && source.layout.lines.length === 0;
      return ofTarget.includes(saved) && (relation(saved) === 'same' || mayHaveRestarted);
    };
    this.since = all
      .slice(0, own && all.indexOf(own))
      .filter(knowsKeys)
      .map((progress) => ({
        kind: opposites.includes(progress) ? 'opposite' : 'other',
        scope: new Scope(progress),
        progress,
      }));
    // An opposite sync of the same databases is preferred, because other databases may have their own syncs.
    const [last] = [
      ...opposites.filter((saved) => isMirror(saved, selection) || !(saved.toDb || selection.toDb)),
      ...opposites,
    ];
    this.opposite = last && {
      scope: new Scope(last),
      isCopied: last.cutover === 'done' || last.left.copy.length === 0,
      isCutOver: last.cutover === 'done',
    };
    // The source is also matched by address, because that is all that identifies a restarted single server.
    this.toReverse = all
      .slice(0, own && all.indexOf(own))
      .filter(
        (saved) => saved.target.some((name) => source.layout.names.includes(name)) || wentTo(saved, source),
      )
      .filter((saved) => relationTo(saved, target.layout.names, addressesOfStandalone(target)) !== 'other');
    const isReversed = (saved: Saved): boolean =>
      relation(saved) === 'same' &&
      opposites.some(
        (back) =>
          back.cutover === 'done' &&
          (!saved.toDb || isMirror(back, saved)) &&
          back.startedMs > saved.reversibleAfterMs &&
          (!new Scope(back).hasPatterns || new Scope(back).isSameAs(saved)),
      );
    this.isTargetInUse = ofTarget.some((saved) => saved.cutover === 'done' && !isReversed(saved));
    const isAtAddress = (saved: Saved): boolean =>
      target.pool.options.standalone === true && wentTo(saved, target);
    this.cutovers = all
      .filter(
        (saved) =>
          saved.cutover === 'done' &&
          (ofTarget.includes(saved) || (isAtAddress(saved) && sharesDatabase(saved))),
      )
      .map((saved) => ({
        target: ofTarget.includes(saved) ? 'same' : 'address',
        ...{ scope: new Scope(saved), source: relation(saved), writes: saved.writes ?? [] },
        isReleased: saved.released === true,
        covers: coverageOf(new Scope(saved), scope),
        release: () => markReleased(dir as string, saved),
        forgetAddress: () => rewrite(dir as string, saved, { targetAddresses: undefined }),
      }));
  }

  /** Digests of the function libraries that earlier runs have copied. */
  get libraries(): string[] {
    const runs = [this.found, ...this.since.map(({ progress }) => progress)];
    return runs.flatMap((run) => (run === undefined || run.libraries === 'all' ? [] : run.libraries));
  }

  /** Later writes can hide a loss of the source, so a run that has seen it leaves an empty file for that stream. */
  noteLoss({ id }: Position): void {
    const { dir } = this;
    if (dir !== undefined && /^\w+$/.test(id))
      unlessSystemError(() => writeFileSync(join(dir, `${id}.lost`), ''));
  }

  hasLoss({ id }: Position): boolean {
    return this.dir !== undefined && existsSync(join(this.dir, `${id}.lost`));
  }

  /** True if a later run has saved its progress in the place of this one's. */
  get isSuperseded(): boolean {
    if (this.dir === undefined || this.#text === '') return false;
    const text = unlessSystemError(() => readFileSync(join(this.dir as string, this.#name), 'utf8'));
    const saved = text === undefined ? undefined : tryParseJson(text, v.object({ startedMs: v.number() }));
    return saved !== undefined && saved.startedMs !== this.#startedMs;
  }

  /** Throws the system's error. */
  save({ zeroMeans, ...progress }: Progress & Pick<StoredProgress, 'libraries'>): void {
    if (this.dir === undefined) return;
    const { source, target, scope } = this.#ends;
    const text = JSON.stringify({
      ...{
        version: versions[scope.selection.toDb === undefined ? 0 : 1],
        source: source.layout.names,
        target: target.layout.names,
      },
      ...savedSelection(scope.selection),
      // This is written even if it is 0, so that its absence marks a file of a version that ignored the
      // database of the target.
      toDb: scope.selection.toDb ?? 0,
      addresses: this.#addresses,
      ...(target.pool.options.standalone && { targetAddresses: addressesOfStandalone(target) }),
      startedMs: this.#startedMs,
      ...progress,
      isNarrowed: zeroMeans === 'all' ? undefined : zeroMeans === 'alone',
    });
    if (text === this.#text) return;
    if (this.#text === '') mkdirSync(this.dir, { recursive: true, mode: 0o700 });
    const file = join(this.dir, this.#name);
    try {
      // Waiting for the disk many times a second would cost more than the full copy after a power cut.
      replaceFile(file, text, { sync: progress.cutover === 'done' });
      // Remove the old ledger only after this save: a run that is killed before it still needs that ledger.
      if (this.#text === '' && progress.ledger?.name !== this.found?.ledger?.name)
        removeLedger(this.dir, this.found?.ledger);
      this.#text = text;
    } catch (error) {
      // An outdated file could let a later run overwrite a target that is in use by then.
      this.#text = '';
      rmSync(file, { force: true });
      throw error;
    }
  }
}

/** Lets syncs write again to the targets of a source with these `names`, or at its address. Throws the system's error. */
export function releaseCutovers(place: StatePlace, names: readonly string[]): void {
  const addresses = addressesOf(place, undefined);
  for (const saved of readAll(place.stateDir).all)
    if (saved.cutover !== undefined && relationTo(saved, names, addresses) !== 'other')
      markReleased(place.stateDir as string, saved);
}

/** The syncs from a server that have come to no cutover. `forget` deletes the progress, and throws the system's error. */
export function syncsFrom(
  dir: string,
  runId: string,
  address: Address,
): { readonly target: readonly string[]; forget(): void }[] {
  return readAll(dir)
    .all.filter(
      (saved) =>
        saved.cutover === undefined && relationTo(saved, [runId], [formatAddress(address)]) !== 'other',
    )
    .map(({ target, name }) => ({ target, forget: () => rmSync(join(dir, name), { force: true }) }));
}

function addressesOf({ source, fromMaster }: SourceAddress, data: DataSet | undefined): string[] {
  const given = (address: Address): string => [formatAddress(address), fromMaster ?? []].flat().join(' ');
  return [
    ...new Set([...source.map(given), ...(data?.shards ?? []).map(({ address }) => formatAddress(address))]),
  ];
}

function addressesOfStandalone({ pool, shards }: DataSet): string[] {
  return pool.options.standalone ? shards.map(({ address }) => formatAddress(address)) : [];
}

function wentTo({ targetAddresses = [] }: Saved, { shards }: DataSet): boolean {
  return shards.some(({ address }) => targetAddresses.includes(formatAddress(address)));
}

function relationTo(saved: Saved, names: readonly string[], addresses: readonly string[]): Cutover['source'] {
  if (saved.source.some((name) => names.includes(name))) return 'same';
  return saved.addresses.some((name) => addresses.includes(name)) ? 'address' : 'other';
}

function coverageOf(earlier: Scope, present: Scope): Cutover['covers'] {
  return ({ db, key }) => earlier.has({ db: earlier.onTarget(present.onTarget(db)), key });
}

function markReleased(dir: string, saved: Saved): void {
  if (saved.released !== true) rewrite(dir, saved, { released: true });
}

function rewrite(dir: string, { name, stored }: Saved, changes: Partial<Stored>): void {
  replaceFile(join(dir, name), JSON.stringify({ ...stored, ...changes }));
}

function readAll(dir: string | undefined): { readonly all: Saved[]; readonly unreadable: string[] } {
  const [all, unreadable] = [[] as Saved[], [] as string[]];
  if (dir === undefined) return { all, unreadable };
  const schema = schemaOfFile();
  for (const name of unlessSystemError(() => readdirSync(dir)) ?? []) {
    if (!name.endsWith('.json')) continue;
    const saved = unlessSystemError(() => tryParseJson(readFileSync(join(dir, name), 'utf8'), schema));
    if (saved === undefined) unreadable.push(join(dir, name));
    else all.push(converted(name, saved));
  }
  return { all, unreadable };
}
