/** Files that bundled nodes share with Redis 8 and Valkey 9, with hash fields that expire. */

import { describe, expect, it } from 'vitest';
import { loadAllTypes } from '../../helpers/data/all-types.ts';
import { hashesWithTimes, LATER, run, writesWithTimes } from '../../helpers/data/expiring-hashes.ts';
import { readData } from '../../helpers/data/readable-data.ts';
import { useTempDir } from '../../helpers/data/temp-dirs.ts';
import { describeOn, type TestEngine } from '../../helpers/servers/engines.ts';
import { until } from '../../helpers/servers/servers.ts';
import { type Standalone, shutDown, startLoaded } from '../../helpers/servers/standalone.ts';

const releases = { 'redis-8': 'redis-8.0', 'valkey-9': 'valkey-9.1' } as const;

describeOn(['redis-8', 'valkey-9'], (engine) => {
  const dir = useTempDir();

  const start = (which: TestEngine, directives: readonly string[]): Promise<Standalone> => {
    const own = which === 'bundled' ? ['--compatibility', releases[engine]] : [];
    return startLoaded(which, '--dir', dir(), ...own, ...directives);
  };

  const pairs = [
    ['bundled', engine],
    [engine, 'bundled'],
    ['bundled', 'bundled'],
  ] as const;

  it.each(pairs)('an RDB file of %s can be loaded by %s', async (from, to) => {
    const writer = await start(from, []);
    await loadAllTypes(writer.client, 60, LATER, 1);
    await run(writer.client, [...hashesWithTimes, ['SAVE']]);
    const expected = await readData([writer.port]);
    await shutDown(writer);
    const reader = await start(to, []);
    expect(await readData([reader.port])).toEqual(expected);
  });

  describe.each(['yes', 'no'])('with aof-use-rdb-preamble %s', (preamble) => {
    const directives = ['--appendonly', 'yes', '--aof-use-rdb-preamble', preamble];

    it.each(pairs)('an append only file of %s can be read and continued by %s', async (from, to) => {
      const writer = await start(from, directives);
      await loadAllTypes(writer.client, 60, LATER, 1);
      await run(writer.client, [...hashesWithTimes, ['BGREWRITEAOF']]);
      await writer.untilInfo('aof_rewrite_in_progress', '0');
      await run(writer.client, writesWithTimes);
      await until(async () => (await writer.client.text('EXISTS', 'gone')) === '0', 'the hash to expire');
      const expected = await readData([writer.port]);
      await shutDown(writer);
      const reader = await start(to, directives);
      const found = await readData([reader.port]);
      expect(found).toEqual(expected);
      await run(reader.client, [['HSETEX', 'more', 'PXAT', LATER, 'FIELDS', 1, 'a', 1]]);
      await shutDown(reader);
      const last = await start(from, directives);
      expect(await last.client.text('HPEXPIRETIME', 'more', 'FIELDS', 1, 'a')).toBe(String(LATER));
    });
  });
});
