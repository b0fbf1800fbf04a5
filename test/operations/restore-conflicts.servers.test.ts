/** A restore or import in which more keys conflict than trib keeps names for. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { trib } from '../helpers/programs/run.ts';
import { needs } from '../helpers/servers/engines.ts';
import { fromServer } from '../sync/scene.ts';

it('names the first 100,000 conflicting keys, and counts the others', needs('redis-server'), async () => {
  await using scene = await fromServer(['redis-server', 'redis-server'], [], { masters: 1 });
  const [target = '', ...from] = scene.words;
  const dir = join(scene.dir, 'backup');
  const fill = ['EVAL', "for i = 1, 100007 do redis.call('set', '{a}' .. i, ARGV[1]) end", 1, '{a}'];
  for (const side of [scene.from, scene.to]) await side.call(...fill, 'old');
  expect((await trib(['backup', target, dir])).code).toBe(0);
  await scene.to.call(...fill, 'new');
  for (const words of [
    ['restore', dir, target],
    ['import', target, ...from, '--copy'],
  ]) {
    const { code, stdout } = await trib([...words, '--yes', '--events']);
    const events = stdout
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    const keys = events.find(({ type }) => type === 'keys-settled');
    expect(events.at(-1).message).toContain('100007 key(s) exist');
    expect([code, keys.differing.length, keys.unnamed]).toEqual([5, 100_000, 7]);
  }
});
