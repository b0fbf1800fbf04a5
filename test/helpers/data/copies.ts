/** Compares data sets of all types by the DUMP and expiry of every key, on one or several servers. */
import {
  decodeObject,
  isSameObject,
  objectOfPayload,
  type RawObject,
} from '../../../src/protocol/rdb/raw-object.ts';
import { isSameValue } from '../../../src/protocol/rdb/same-value.ts';
import type { RdbValue } from '../../../src/protocol/rdb/values.ts';
import { isUnknownCommand } from '../../../src/protocol/text/server-replies.ts';
import { RawConnection } from '../clients/raw-connection.ts';

export interface Copy {
  readonly object: RawObject;
  /** Unix ms; -1 without an expiry. */
  readonly expireAtMs: number;
}

/**
 * Reads all keys (latin1) from masters, or from a single replica. Keys of databases other than 0 are prefixed with
 * the number of their database. `asking`: also the keys of slots that a master is importing.
 */
export async function copiesOn(
  ports: readonly number[],
  databases: readonly number[] = [0],
  { asking = false } = {},
): Promise<Map<string, Copy>> {
  const copies = new Map<string, Copy>();
  for (const port of ports) {
    using connection = await RawConnection.open(port);
    // A replica in a cluster only allows reads after this. Other servers reply with an error, which does not matter.
    await connection.call('READONLY');
    for (const database of databases) {
      if (database !== 0) await connection.text('SELECT', database);
      await addCopies(connection, database === 0 ? '' : `${database}/`, copies, asking);
    }
  }
  return copies;
}

async function addCopies(
  connection: RawConnection,
  prefix: string,
  copies: Map<string, Copy>,
  asking: boolean,
): Promise<void> {
  // Redis 6.0 has no PEXPIRETIME. Any other error, such as MOVED, means that the server supports it.
  const asked = await connection.call('PEXPIRETIME', 'any');
  const hasExpireTime = !(asked instanceof Error && isUnknownCommand(asked.message));
  let cursor = '0';
  do {
    const [next, keys] = (await connection.call('SCAN', cursor, 'COUNT', 500)) as [Buffer, Buffer[]];
    cursor = String(next);
    const nowMs = Date.now();
    const reads = keys.flatMap((key) => [
      ['DUMP', key],
      [hasExpireTime ? 'PEXPIRETIME' : 'PTTL', key],
    ]);
    const replies = asking
      ? (await connection.pipeline(reads.flatMap((read) => [['ASKING'], read]))).filter(
          (_, at) => at % 2 === 1,
        )
      : await connection.pipeline(reads);
    for (const [index, key] of keys.entries()) {
      const payload = replies[2 * index];
      const object = Buffer.isBuffer(payload) ? objectOfPayload(payload) : undefined;
      const expiry = Number(replies[2 * index + 1]);
      const expireAtMs = hasExpireTime || expiry < 0 ? expiry : nowMs + expiry;
      if (object !== undefined) copies.set(prefix + key.toString('latin1'), { object, expireAtMs });
    }
  } while (cursor !== '0');
}

function isSame(a: RawObject, b: RawObject): boolean {
  if (isSameObject(a, b)) return true;
  const [one, other] = [a, b].map((object) => asReplicated(decodeObject(object)));
  return one !== undefined && other !== undefined && isSameValue(one, other, 0);
}

/**
 * Removes the parts of a stream that Redis 7.0 does not replicate, and that therefore differ after a failover: when
 * consumers were seen, and how many entries a group has read.
 */
function asReplicated(value: RdbValue): RdbValue | undefined {
  if (typeof value === 'string' || value.type !== 'stream') return undefined;
  const groups = value.groups.map(({ name, lastId, pending, consumers }) => ({
    name,
    lastId,
    pending,
    entriesRead: undefined,
    consumers: consumers.map((consumer) => ({ name: consumer.name, seenAtMs: 0 })),
  }));
  return { ...value, groups };
}

/** Describes up to 20 differences. `driftMs` is the maximum difference of expiries. */
export function compareCopies(
  expected: ReadonlyMap<string, Copy>,
  found: ReadonlyMap<string, Copy>,
  driftMs = 0,
): string[] {
  const differences: string[] = [];
  for (const [key, copy] of expected) {
    const other = found.get(key);
    const name = JSON.stringify(key);
    if (other === undefined) differences.push(`${name} is missing`);
    else if (!isSame(copy.object, other.object)) differences.push(`${name} has another value`);
    else if (
      Math.abs(copy.expireAtMs - other.expireAtMs) > driftMs ||
      (copy.expireAtMs === -1) !== (other.expireAtMs === -1)
    )
      differences.push(`${name} expires at ${other.expireAtMs} instead of ${copy.expireAtMs}`);
  }
  for (const key of found.keys()) if (!expected.has(key)) differences.push(`${JSON.stringify(key)} is new`);
  return differences.slice(0, 20);
}
