import { expect, it } from 'vitest';
import { fillSlots } from '../../helpers/data/filled-slots.ts';
import { trib } from '../../helpers/programs/run.ts';
import { simulated } from '../../sim/world/vitest.ts';
import { moveWords, start } from '../busy-masters.shared.ts';

simulated();

it('--verbose sums up a reshard on standard error', async () => {
  const live = await start('bundled');
  await fillSlots(live, 1000, 1);
  const { stdout, stderr } = await trib([...moveWords(live, 1000, 'migrate'), '--verbose', '--json']);
  expect(JSON.parse(stdout).ok).toBe(true);
  expect(stderr).toContain(`Z ${live.seed} CLUSTER SETSLOT 0-999 MIGRATING ${live.idOf(1)} -> OK`);
  expect(stderr).toMatch(/ MIGRATE .* -> OK \(1000 commands, 1000 keys, /);
  expect(stderr.split('\n').length).toBeLessThan(20);
});

it('--verbose logs nothing in a command line of redis-cli', async () => {
  const { seed } = await start('bundled');
  const call = ['call', seed, 'config', 'set', 'hz', '20'];
  expect((await trib(call.toSpliced(1, 0, '--verbose'))).stderr).toContain(`${seed} config set hz ... -> OK`);
  expect(await trib(['--verbose', '--cluster', ...call])).toMatchObject({ code: 0, stderr: '' });
});
