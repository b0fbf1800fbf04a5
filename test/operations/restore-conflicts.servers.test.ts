/** A restore in which more keys conflict than trib keeps names for. An import counts them with the same class. */
import { expect, it } from 'vitest';
import { startCluster } from '../../src/testing/index.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import { trib } from '../helpers/programs/run.ts';
import { needs, on } from '../helpers/servers/engines.ts';

it('lists 100 MB of conflicting names, and counts the other keys', needs('redis-server'), async () => {
  await using cluster = await startCluster({ masters: 1, ...on('redis-server') });
  const [master, dir] = [cluster.masterOf('a'), tempDir()];
  const fill =
    "for i = 1, 10007 do redis.call('set', '{a}' .. string.rep('k', 9982) .. (10000 + i), ARGV[1]) end";
  await master.call('EVAL', fill, 1, 'a', 'old');
  expect((await trib(['backup', master.address, dir])).code).toBe(0);
  await master.call('EVAL', fill, 1, 'a', 'new');
  const { code, stdout } = await trib(['restore', dir, master.address, '--yes', '--events']);
  const events = stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  const { differing, unnamed } = events.find(({ type }) => type === 'keys-settled');
  expect(events.at(-1).message).toContain('10007 key(s) exist');
  expect([code, differing.length, unnamed]).toEqual([5, 10_000, 7]);
});
