/** Estimates the memory that the keys of a step take on their targets, and finds very large keys. Only reads. */

import { readKeysOf } from '../backup/validate.ts';
import type { NodeClient } from '../client/node-client.ts';
import { nodeById, slotOwners, type Topology } from '../cluster/model/topology.ts';
import { canEvict } from '../cluster/settings/eviction.ts';
import { averageKeyBytes, isAlmostFull, memoryOf } from '../cluster/settings/memory.ts';
import type { Clock } from '../core/clock.ts';
import { groupBy } from '../core/collections.ts';
import type { Step } from '../plan/plan.ts';
import { databasesOfStep, targetDbOfStep } from '../plan/steps/import-keys.ts';
import { type RestoreFiles, selectionOfStep } from '../plan/steps/restore-files.ts';
import { estimateKeyBytes } from '../protocol/rdb/memory-size.ts';
import type { RdbKey } from '../protocol/rdb/scanner.ts';
import { keySlot, SLOT_COUNT } from '../protocol/slots/key-slot.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { type InfoFields, infoDatabases, infoKeyCount, infoVolatileKeys } from '../protocol/text/info.ts';
import { maxPayloadBytes } from '../protocol/text/request-limit.ts';
import { crashesAtExpiry } from '../protocol/text/server-bugs.ts';
import { serverHas, versionOf } from '../protocol/text/server-replies.ts';
import { askSizes, type KeySample, sampleDatabase, sampleSlots } from '../survey/key-samples.ts';
import { countOwned } from '../survey/slot-keys.ts';
import { swapDatabase } from '../transfer/live/from-db.ts';
import { Scope as KeyScope } from '../transfer/live/scope.ts';
import { earliestClock } from '../transfer/server-clock.ts';
import type { Connect, LargeKey, Load, Route, Server } from './facts.ts';

/** Number of keys whose size is queried for a whole plan; beyond it they are a sample. */
const measuredKeys = { rough: 100, fair: 5000, full: 200_000 };
type Effort = keyof typeof measuredKeys;

/** Serializing a larger key only to learn its size would block its server for too long. */
const maxDumpedBytes = 64_000_000;

export interface Scope {
  readonly topology: Topology;
  readonly effort: Effort;
  /** Number of steps that share the effort. */
  readonly steps: number;
  readonly clock: Clock;
  readonly connect: Connect;
}

/** Measuring takes time, so it is thorough only if the result can decide something, or in a dry run. */
export function effortFor(routes: readonly Route[], all: readonly Route[], isDry: boolean): Effort {
  const dataOf = ({ source }: Route): number =>
    source === undefined ? Number.POSITIVE_INFINITY : memoryOf(source.info).dataBytes;
  const mayOverflow = ({ target }: Route): boolean => {
    const { usedBytes, limitBytes } = memoryOf(target.info);
    const incoming = all.filter((route) => route.target === target);
    return incoming.reduce((sum, route) => sum + dataOf(route), usedBytes) > limitBytes;
  };
  const mayHaveLargeKey = (route: Route): boolean => {
    const { step, source, target } = route;
    const limit = maxPayloadBytes(target.settings);
    if (step.kind === 'restore-files') return step.files.some(({ bytes }) => bytes > limit);
    if (step.kind === 'sync-keys') return false;
    // A sample would hardly contain it.
    return source !== undefined && dataOf(route) > limit && infoKeyCount(source.info) <= measuredKeys.full;
  };
  if (isDry || routes.some(mayOverflow) || routes.some(mayHaveLargeKey)) return 'full';
  return routes.some(({ target }) => Number.isFinite(memoryOf(target.info).limitBytes)) ? 'fair' : 'rough';
}

const noLoad: Load = { keys: 0, bytes: 0, largeKeys: [], sample: [] };

/** The load of each route of a step. Throws a TribError. */
export async function measure(step: Step, routes: readonly Route[], scope: Scope): Promise<Load[]> {
  if (step.kind === 'restore-files') return measureFiles(step, routes, scope);
  const { way, source, target } = routes[0] as Route;
  if (source === undefined || way === 'promote') return [noLoad];
  if (step.kind === 'sync-keys') return measureSync(new KeyScope(step), routes, scope);
  if (step.kind === 'import-keys') {
    const wanted = {
      hasDatabase: (db: number) => databasesOfStep(step).includes(db),
      hasKey: () => true,
      onTarget: (db: number) => targetDbOfStep(step, db),
    };
    return measureImport(wanted, source, routes, scope);
  }
  if (!('slots' in step)) {
    // A synchronization replaces the data of the target.
    const bytes = memoryOf(source.info).dataBytes - memoryOf(target.info).dataBytes;
    return [{ ...noLoad, keys: infoKeyCount(source.info), bytes }];
  }
  const slots = [...SlotSet.fromRanges(step.slots)];
  const counts = await countOwned(scope.connect(source), slots, source.info);
  const isFull = isAlmostFull(memoryOf(source.info));
  const samples = await Promise.all(
    infoDatabases(source.info).map(({ database }) =>
      sampleSlots(scope.connect(source), database, slots, budgetOf(scope), counts, isFull),
    ),
  );
  const keysBySlot = samples.find(({ database }) => database === 0)?.keysBySlot;
  return [{ ...(await weigh(samples, source, target, scope)), keysBySlot }];
}

function budgetOf({ effort, steps }: Scope): number {
  return Math.max(measuredKeys.rough, Math.ceil(measuredKeys[effort] / steps));
}

/** Says which keys to measure. The database numbers are those of the source. */
interface Wanted extends Pick<KeyScope, 'hasDatabase' | 'hasKey'> {
  /** The database that gets the keys of this one. */
  onTarget(db: number): number;
}

/** The routes are in the order of their sources. */
async function measureSync(keys: KeyScope, routes: readonly Route[], scope: Scope): Promise<Load[]> {
  const { fromDb } = keys.selection;
  const wanted: Wanted = {
    hasDatabase: (db) => keys.hasDatabase(swapDatabase(db, fromDb)),
    hasKey: (key) => keys.hasKey(key),
    onTarget: (db) => keys.onTarget(swapDatabase(db, fromDb)),
  };
  const bySource = groupBy(routes, ({ source }) => source);
  bySource.delete(undefined);
  const shared = { ...scope, steps: bySource.size };
  const loads = [...bySource].map(([source, own]) => measureImport(wanted, source as Server, own, shared));
  return (await Promise.all(loads)).flat();
}

async function measureImport(
  wanted: Wanted,
  source: Server,
  routes: readonly Route[],
  scope: Scope,
): Promise<Load[]> {
  const samples = await Promise.all(
    infoDatabases(source.info)
      .filter(({ database }) => wanted.hasDatabase(database))
      .map((counted) => sampleDatabase(scope.connect(source), counted, budgetOf(scope))),
  );
  const owners = slotOwners(scope.topology);
  return Promise.all(
    routes.map(({ target }) => {
      const own = samples.map(({ database, keys, count }) => {
        const owned = keys.filter(
          (key) => wanted.hasKey(key.latin1Slice()) && owners[keySlot(key.latin1Slice())]?.id === target.id,
        );
        return {
          database,
          keys: owned,
          count: Math.round((count * owned.length) / Math.max(1, keys.length)),
        };
      });
      return weigh(own, source, target, scope, wanted.onTarget);
    }),
  );
}

async function weigh(
  samples: readonly KeySample[],
  source: Server,
  target: Server,
  scope: Scope,
  onTarget = (db: number) => db,
): Promise<Load> {
  const { dataBytes } = memoryOf(source.info);
  const averageBytes = averageKeyBytes(source.info);
  const tableBytes = tableBytesOfKey(source.info, target.info);
  const isMigrating = Boolean(nodeById(scope.topology, source.id)?.migrating.length);
  const load = { keys: 0, bytes: 0, hidesSizes: false, largeKeys: [] as LargeKey[], sample: [] as Buffer[] };
  for (const { database, keys, count } of samples) {
    const client = scope.connect(source).in(database);
    const sizes = await askSizes(client, keys, source.id !== '', isMigrating && crashesAtExpiry(source.info));
    const known = sizes.filter((size) => size !== undefined);
    // A repeated import finds keys that are there already.
    const present = source.id === '' ? await presentSizes(target, onTarget(database), keys, scope) : [];
    const grown = sizes.map((size = 0, index) => (size === 0 ? 0 : size - (present[index] || -tableBytes)));
    const scaled = (grown.reduce((sum, bytes) => sum + bytes, 0) * count) / known.length;
    if (known.length === count) load.bytes += scaled || 0;
    else if (known.length === 0 || scope.effort === 'rough') load.bytes += averageBytes * count;
    // One large key in a sample must not count many times.
    else load.bytes += Math.min(scaled, dataBytes + tableBytes * count);
    load.keys += count;
    load.hidesSizes ||= keys.length > 0 && known.length === 0;
    load.sample.push(...spread(keys));
    load.largeKeys.push(...(await largeAmong(client, keys, sizes, maxPayloadBytes(target.settings))));
  }
  return load;
}

/** Bytes in the tables of `target` that MEMORY USAGE leaves out, for an average key of `source`. Measured on the servers. */
function tableBytesOfKey(source: InfoFields, target: InfoFields): number {
  if (serverHas(target, 'stores-javascript-objects')) return 0;
  const volatileShare = infoVolatileKeys(source) / Math.max(1, infoKeyCount(source));
  // Redis 6 has a second copy of each name in its index of slots.
  return (versionOf(target).major < 7 ? 48 : 16) + 32 * volatileShare;
}

async function largeAmong(
  client: NodeClient,
  keys: readonly Buffer[],
  sizes: readonly (number | undefined)[],
  limit: number,
): Promise<LargeKey[]> {
  const large: LargeKey[] = [];
  for (const [index, key] of keys.entries()) {
    const bytes = sizes[index] ?? 0;
    if (bytes <= limit) continue;
    const [payload] =
      bytes > maxDumpedBytes ? [] : await client.pipeline([['DUMP', key]], { repeatable: true });
    const isPayload = Buffer.isBuffer(payload);
    large.push({ key, bytes: isPayload ? payload.length : bytes, isPayload });
  }
  return large;
}

async function presentSizes(
  target: Server,
  database: number,
  keys: readonly Buffer[],
  { connect, effort }: Scope,
): Promise<(number | undefined)[]> {
  const hasKeys = infoDatabases(target.info).some((other) => other.database === database);
  return hasKeys && effort !== 'rough' ? askSizes(connect(target).in(database), keys, false) : [];
}

function spread(keys: readonly Buffer[]): Buffer[] {
  const stride = Math.ceil(keys.length / measuredKeys.rough);
  return keys.filter((_, index) => index % stride === 0);
}

/** Reads the files only if the effort is full. */
async function measureFiles(step: RestoreFiles, routes: readonly Route[], scope: Scope): Promise<Load[]> {
  if (scope.effort !== 'full' || routes.length === 0) {
    const keys = step.files.reduce((sum, file) => sum + file.keys, 0);
    return routes.map(({ target }) => {
      const share = (nodeById(scope.topology, target.id)?.slotCount ?? 0) / SLOT_COUNT;
      return { ...noLoad, keys: Math.ceil(keys * share), bytes: undefined };
    });
  }
  const owners = slotOwners(scope.topology);
  const loads = routes.map(({ target }) => ({
    target,
    limit: maxPayloadBytes(target.settings),
    policy: memoryOf(target.info).policy,
    exposedKeys: new Map<string | undefined, number>(),
    keys: 0,
    bytes: 0,
    largeKeys: [] as LargeKey[],
    sample: [] as Buffer[],
    unweighed: [] as { readonly db: number; readonly key: Buffer; readonly bytes: number }[],
  }));
  const byId = new Map(loads.map((load) => [load.target.id, load]));
  const targets = routes.map(({ target }) => scope.connect(target));
  const nowMs = (await earliestClock(targets, scope.clock)).nowMs();
  const wanted = new KeyScope(selectionOfStep(step));
  const add = (found: RdbKey, formerPolicy: string | undefined): void => {
    const { db, object, expireAtMs } = found;
    const load = byId.get(owners[keySlot(found.key)]?.id ?? '');
    if (load === undefined || (expireAtMs !== -1 && expireAtMs <= nowMs)) return;
    const key = Buffer.from(found.key, 'latin1');
    if (load.keys++ < measuredKeys.rough) load.sample.push(key);
    const hasExpiry = expireAtMs !== -1;
    if (canEvict(load.policy, hasExpiry) && !canEvict(formerPolicy ?? 'noeviction', hasExpiry))
      load.exposedKeys.set(formerPolicy, (load.exposedKeys.get(formerPolicy) ?? 0) + 1);
    if (object.body.length > load.limit)
      load.largeKeys.push({ key, bytes: object.body.length, isPayload: true });
    load.unweighed.push({ db: wanted.onTarget(db), key, bytes: estimateKeyBytes(found, load.target.info) });
  };
  for (const file of step.files) {
    for await (const { keys } of readKeysOf(file, step.ranges)) {
      for (const found of keys.flatMap((key) => wanted.fromSource(key) ?? []))
        add(found, file.evictionPolicy);
      // A resumed restore finds keys that are there already.
      for (const load of loads) load.bytes += await growthBy(load.unweighed.splice(0), load.target, scope);
    }
  }
  return loads.map(({ keys, bytes, exposedKeys, largeKeys, sample }) => ({
    keys,
    bytes,
    exposedKeys,
    largeKeys,
    sample,
  }));
}

/** An estimate may exceed MEMORY USAGE of the same value by this factor. */
const sameSizeFactor = 2;

async function growthBy(
  entries: readonly { readonly db: number; readonly key: Buffer; readonly bytes: number }[],
  target: Server,
  scope: Scope,
): Promise<number> {
  let growth = 0;
  for (const [database, own] of groupBy(entries, ({ db }) => db)) {
    const keys = own.map(({ key }) => key);
    const present = await presentSizes(target, database, keys, scope);
    for (const [index, { bytes }] of own.entries()) {
      const presentBytes = present[index] ?? 0;
      if (bytes > presentBytes * sameSizeFactor) growth += bytes - presentBytes;
    }
  }
  return growth;
}
