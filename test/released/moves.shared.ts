/** Starts and reads the clusters in which an earlier version has left an unfinished move. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from 'ioredis';
import { expect, onTestFinished } from 'vitest';
import { startTrib } from '../helpers/programs/running-program.ts';
import { textAt } from '../helpers/servers/clusters.ts';
import { until } from '../helpers/servers/servers.ts';
import { ports } from './data.shared.ts';

export const ask = (index: number, ...words: string[]): Promise<string> =>
  textAt(ports[index] ?? 0, ...words);
export const upTo = (count: number): string[] =>
  Array.from({ length: count }, (_, index) => String(index + 1));

export async function startNodes(copy: string): Promise<void> {
  for (const folder of readdirSync(copy).filter((one) => /^\d+$/.test(one))) {
    const node = startTrib(['node', join(copy, folder, 'redis.conf'), '--dir', join(copy, folder)]);
    onTestFinished(async () => {
      node.signal('SIGKILL');
      await node.ended;
    });
  }
  for (const index of [0, 1, 2])
    await until(
      async () => (await ask(index, 'CLUSTER', 'INFO').catch(String)).includes('state:ok'),
      'the cluster',
    );
}

/** All 302 keys have their values and expiries. */
export async function expectMovedKeys(): Promise<void> {
  const client = new Cluster([{ host: '127.0.0.1', port: ports[0] ?? 0 }]);
  onTestFinished(() => client.disconnect());
  for (const [prefix, numbers] of Object.entries({ key: upTo(200), '{key:4}': upTo(100) }))
    expect(await Promise.all(numbers.map((number) => client.get(`${prefix}:${number}`)))).toEqual(numbers);
  const [hash, list, expiry] = ['{key:24}:hash', '{key:24}:list', 4_102_444_800_000];
  expect(await client.hgetall(hash)).toEqual({ a: '1', b: '2' });
  expect(await client.call('HPEXPIRETIME', hash, 'FIELDS', 2, 'a', 'b')).toEqual([expiry, -1]);
  expect(await client.lrange(list, 0, -1)).toEqual(['x', 'y']);
  expect(Math.abs((await client.pexpiretime(list)) - expiry)).toBeLessThan(60_000);
}
