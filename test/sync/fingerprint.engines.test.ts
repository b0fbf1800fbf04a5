import { expect, it } from 'vitest';
import { type Fingerprint, fingerprintOf } from '../../src/protocol/rdb/fingerprint.ts';
import { objectOfPayload, type RawObject } from '../../src/protocol/rdb/raw-object.ts';
import { describeOn } from '../helpers/servers/engines.ts';
import { startStandalone } from '../helpers/servers/standalone.ts';
import { Client } from './client.ts';

const long = 'a'.repeat(40);
/** Pairs of values that differ as little as they can. */
const values = [
  [`SET k ${long}`, `SET k ${long}a`],
  ['SET k 12', 'SET k 21'],
  ['RPUSH k a b', 'RPUSH k b a'],
  ['RPUSH k ab c', 'RPUSH k a bc'],
  ['SADD k 1 2 3', 'SADD k 1 2 4'],
  ['HSET k a 1 b 2', 'HSET k a 2 b 1'],
  ['ZADD k 1 a 2.5 b', 'ZADD k 2.5 a 1 b'],
  ['XADD k 1-1 a 1', 'XADD k 1-2 a 1'],
].flat();
const otherEncodings = ['hash-max-listpack-entries', 'zset-max-listpack-entries', 'set-max-intset-entries'];

describeOn(['bundled', 'redis-8.8', 'valkey-9'], (engine) => {
  it('tells values apart, but not their encodings, and knows when fields expire', async () => {
    await using server = await startStandalone(engine, []);
    using client = new Client([server]);
    const after = async (line: string, isNew = true): Promise<Fingerprint> => {
      if (isNew) await client.call('DEL', 'k');
      await client.call(...line.split(' '));
      return fingerprintOf(objectOfPayload((await client.call('DUMP', 'k')) as Buffer) as RawObject);
    };
    const ofAll = async (): Promise<number[]> => {
      const all: number[] = [];
      for (const line of values) all.push((await after(line)).whole);
      return all;
    };
    const compact = await ofAll();
    expect(new Set(compact).size).toBe(values.length);
    for (const name of otherEncodings) await client.call('CONFIG', 'SET', name, 0);
    await client.call('CONFIG', 'SET', 'rdbcompression', 'no');
    expect(await ofAll()).toEqual(compact);

    const { whole } = await after('HSET k a 1');
    await after('HSET k b 2', false);
    const expiring = await after('HPEXPIREAT k 9000000000000 FIELDS 1 b', false);
    expect(expiring).toMatchObject({ part: whole, changesAtMs: 9_000_000_000_000 });
    expect(expiring.whole).not.toBe(whole);
  });
});
