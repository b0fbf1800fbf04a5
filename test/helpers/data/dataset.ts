/** Creates, loads and verifies keys: strings with and without an expiry, binary names, hash tags. */

import { seededRandom } from '../../../src/core/random.ts';
import { keySlot, SLOT_COUNT } from '../../../src/protocol/slots/key-slot.ts';
import { parseNodes } from '../../../src/protocol/text/nodes.ts';
import { RawConnection, type RawReply } from '../clients/raw-connection.ts';

export interface DatasetKey {
  readonly key: Buffer;
  readonly value: Buffer;
  readonly slot: number;
  /** Unix ms; undefined without an expiry. */
  readonly expireAtMs: number | undefined;
}

/** Returns the same `count` keys for the same seed. Keys that expire do so one to two hours after `nowMs`. */
export function makeDataset(count: number, seed: number, nowMs: number): DatasetKey[] {
  const random = seededRandom(seed);
  const randomBytes = (length: number): Buffer =>
    Buffer.from(Array.from({ length }, () => random.below(256)));
  return Array.from({ length: count }, (_, index) => {
    const kind = index % 5;
    const name = Buffer.from(`key:${index}`);
    const key =
      kind === 1
        ? // The separator prevents a collision with another key.
          Buffer.concat([name, Buffer.from(':'), randomBytes(1 + random.below(12))])
        : kind === 2
          ? Buffer.from(`{tag${random.below(200)}}:${index}`)
          : name;
    return {
      key,
      value: kind === 3 ? Buffer.from(String(random.below(1_000_000))) : randomBytes(random.below(120)),
      slot: keySlot(key.toString('latin1')),
      expireAtMs: random.below(2) === 0 ? nowMs + 3_600_000 + random.below(3_600_000) : undefined,
    };
  });
}

const batchSize = 1000;

/** Sends a command per key to its owner, in batches. The replies are in the order of `keys`. */
async function askOwners(
  seedPort: number,
  keys: readonly DatasetKey[],
  commandOf: (key: DatasetKey) => (string | Buffer | number)[],
): Promise<RawReply[]> {
  const owners = await ownerPorts(seedPort);
  const byPort = new Map<number, number[]>();
  for (const [index, { slot }] of keys.entries()) {
    const port = owners[slot] as number;
    const indexes = byPort.get(port);
    if (indexes === undefined) byPort.set(port, [index]);
    else indexes.push(index);
  }
  const replies: RawReply[] = new Array(keys.length).fill(null);
  for (const [port, indexes] of byPort) {
    using connection = await RawConnection.open(port);
    for (let at = 0; at < indexes.length; at += batchSize) {
      const batch = indexes.slice(at, at + batchSize);
      const answers = await connection.pipeline(batch.map((index) => commandOf(keys[index] as DatasetKey)));
      for (const [place, index] of batch.entries()) replies[index] = answers[place] ?? null;
    }
  }
  return replies;
}

/** Returns the port of the master of each slot, from the point of view of the node on `seedPort`. */
export async function ownerPorts(seedPort: number): Promise<number[]> {
  using connection = await RawConnection.open(seedPort);
  const nodes = parseNodes(await connection.text('CLUSTER', 'NODES'));
  const owners: number[] = new Array(SLOT_COUNT).fill(0);
  for (const node of nodes) for (const { first, last } of node.slots) owners.fill(node.port, first, last + 1);
  return owners;
}

export async function loadDataset(seedPort: number, keys: readonly DatasetKey[]): Promise<void> {
  const written = await askOwners(seedPort, keys, ({ key, value }) => ['SET', key, value]);
  // Redis 6.0 does not support SET with PXAT.
  const expiring = keys.filter(({ expireAtMs }) => expireAtMs !== undefined);
  const expirySet = await askOwners(seedPort, expiring, ({ key, expireAtMs }) => [
    'PEXPIREAT',
    key,
    expireAtMs ?? 0,
  ]);
  const refused = [
    ...written.filter((reply) => String(reply) !== 'OK'),
    ...expirySet.filter((reply) => reply !== 1),
  ].at(0);
  if (refused !== undefined) throw new Error(`a key could not be loaded: ${String(refused)}`);
}

/** Makes a dataset, writes it to a cluster, and returns it. */
export async function loadNewDataset(seedPort: number, count: number, seed: number): Promise<DatasetKey[]> {
  const keys = makeDataset(count, seed, Date.now());
  await loadDataset(seedPort, keys);
  return keys;
}

/** Returns when each key expires, or -1. Servers before 7.0 only support the remaining time. */
async function askExpiries(seedPort: number, keys: readonly DatasetKey[]): Promise<number[]> {
  const times = await askOwners(seedPort, keys, ({ key }) => ['PEXPIRETIME', key]);
  if (!times.some((reply) => reply instanceof Error)) return times.map(Number);
  const left = await askOwners(seedPort, keys, ({ key }) => ['PTTL', key]);
  return left.map((reply) => (Number(reply) < 0 ? Number(reply) : Date.now() + Number(reply)));
}

export interface DatasetFindings {
  readonly lost: number;
  readonly wrong: number;
  /** Keys that gained or lost an expiry. */
  readonly ttlChanged: number;
  /**
   * Largest change of an expiry. MIGRATE transfers the remaining time, so expiries shift by the duration of the
   * transfer.
   */
  readonly ttlDriftMs: number;
}

export async function inspectDataset(
  seedPort: number,
  keys: readonly DatasetKey[],
): Promise<DatasetFindings> {
  const values = await askOwners(seedPort, keys, ({ key }) => ['GET', key]);
  const expiries = await askExpiries(seedPort, keys);
  let [lost, wrong, ttlChanged, ttlDriftMs] = [0, 0, 0, 0];
  for (const [index, { value, expireAtMs }] of keys.entries()) {
    const found = values[index];
    if (found instanceof Error) throw found;
    if (!Buffer.isBuffer(found)) lost++;
    else if (!found.equals(value)) wrong++;
    const expiry = expiries[index] ?? 0;
    if ((expireAtMs === undefined) !== (expiry === -1)) ttlChanged++;
    else if (expireAtMs !== undefined) ttlDriftMs = Math.max(ttlDriftMs, Math.abs(expiry - expireAtMs));
  }
  return { lost, wrong, ttlChanged, ttlDriftMs };
}
