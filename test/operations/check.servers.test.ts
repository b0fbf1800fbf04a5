import { stripVTControlCharacters } from 'node:util';
import { expect, it } from 'vitest';
import { redisCli, trib } from '../helpers/programs/run.ts';
import { describeOnRedis7 } from '../helpers/servers/engines.ts';
import { seed, useSetUp } from './check.shared.ts';

describeOnRedis7('trib check, info, nodes, slots and call', (redis7) => {
  useSetUp(redis7);

  it('info prints the lines of redis-cli', async () => {
    const ours = await trib(['info', seed]);
    const theirs = await redisCli(['--cluster', 'info', seed]);
    expect(ours.stdout.trim().split('\n').sort()).toEqual(
      stripVTControlCharacters(theirs.stdout).trim().split('\n').sort(),
    );
  });
});
