/** Commands that create and change hashes whose fields have a time to live, for Redis 8 and Valkey 9. */
import type { RawConnection } from '../clients/raw-connection.ts';

/** Unix ms, in 2100. */
export const LATER = 4_102_444_800_000;

type Words = readonly (string | number | Buffer)[];

/** Throws if a command fails. */
export async function run(client: RawConnection, commands: readonly Words[]): Promise<void> {
  const refused = (await client.pipeline(commands)).find((reply) => reply instanceof Error);
  if (refused !== undefined) throw refused;
}

const fields = Array.from({ length: 600 }, (_, n) => [`f${n}`, n]).flat();

/** Creates hashes of both encodings. */
export const hashesWithTimes: readonly Words[] = [
  ['HSET', 'small', 'a', 1, 'b', 2, 'c', 3],
  ['HPEXPIREAT', 'small', LATER, 'FIELDS', 2, 'a', 'b'],
  ['HSET', 'large', ...fields],
  ['HPEXPIREAT', 'large', LATER + 1, 'FIELDS', 3, 'f1', 'f2', 'f3'],
  ['HPEXPIREAT', 'large', LATER + 5000, 'FIELDS', 1, 'f4'],
  ['HSET', 'expires', 'soon', 1, 'never', 2],
];

/** Changes them in every way, after `hashesWithTimes`. */
export const writesWithTimes: readonly Words[] = [
  ['HSET', 'new', 'a', 1, 'b', 2, 'c', 3, 'd', 4, 'e', 5, 'f', 6],
  ['HEXPIREAT', 'new', LATER / 1000, 'NX', 'FIELDS', 3, 'a', 'b', 'none'],
  ['HPEXPIREAT', 'new', LATER + 7, 'GT', 'FIELDS', 2, 'a', 'c'],
  ['HINCRBY', 'new', 'a', 5],
  ['HINCRBYFLOAT', 'new', 'b', '0.5'],
  ['HSETNX', 'new', 'a', 9],
  ['HGETEX', 'new', 'PXAT', LATER, 'FIELDS', 1, 'd'],
  ['HGETEX', 'new', 'PERSIST', 'FIELDS', 1, 'a'],
  ['HGETEX', 'new', 'EX', 0, 'FIELDS', 1, 'e'],
  ['HGETDEL', 'new', 'FIELDS', 1, 'f'],
  ['HSETEX', 'set', 'PXAT', LATER, 'FIELDS', 2, 'a', 1, 'b', 2],
  ['HSETEX', 'set', 'KEEPTTL', 'FIELDS', 2, 'a', 3, 'c', 4],
  ['HSETEX', 'set', 'FXX', 'FIELDS', 1, 'b', 5],
  ['HSETEX', 'set', 'FNX', 'EXAT', LATER / 1000, 'FIELDS', 1, 'd', 6],
  ['HPERSIST', 'small', 'FIELDS', 1, 'a'],
  ['HEXPIRE', 'small', 0, 'FIELDS', 1, 'b'],
  ['HPEXPIRE', 'expires', 20, 'FIELDS', 1, 'soon'],
  ['HSET', 'gone', 'a', 1],
  ['HPEXPIRE', 'gone', 20, 'FIELDS', 1, 'a'],
  ['COPY', 'large', 'copied'],
  ['RENAME', 'large', 'renamed'],
];
