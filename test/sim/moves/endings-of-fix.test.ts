import { rmSync } from 'node:fs';
import { expect, it } from 'vitest';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import { world } from './faults.ts';
import { keyOf, start } from './four-slots.ts';

simulated();

it.each([
  ['fix', 'safe', 'its journal'],
  ['resume', 'safe', 'its journal'],
  ['fix', 'unknown', 'no journal'],
])('%s calls the keys of a killed move %s with %s', async (command, state, has) => {
  const { third, move, stateDir } = await start();
  await move([], 3, async (trib) => trib.kill('SIGKILL'));
  if (has === 'no journal') rmSync(stateDir, { recursive: true });
  const { code, data, stdout, stderr } = await startTrib(world(), [command, third.address, '--yes'], {
    columns: 80,
  }).exited;
  expect([code, data?.state]).toEqual([0, state]);
  expect(stdout + stderr).not.toContain('Unknown');
});

it('fix says that there was nothing to repair after a move that has stopped cleanly', async () => {
  const { move, run } = await start({ columns: 80 });
  expect((await move([], 1, async (trib) => trib.kill('SIGINT'))).code).toBe(130);
  const { code, text } = await run('fix', '--yes');
  expect([code, text]).toEqual([0, expect.stringContaining('There was nothing to repair')]);
});

it.each([
  ['all slots', false, 'Repaired the cluster'],
  ['the slots without a conflict', true, 'Repaired what was possible'],
])('fix says that it has repaired %s of a killed move', async (_, hasConflict, ending) => {
  const { source, target, move, run } = await start({ columns: 80 });
  await move([], 3, async (trib) => trib.kill('SIGKILL'));
  if (hasConflict) {
    const key = String(await source.call('CLUSTER', 'GETKEYSINSLOT', 2, 1));
    await source.call('MIGRATE', target.host, target.port, key, 0, 1000, 'COPY');
    await source.call('SET', key, 'new');
  }
  expect((await run('fix', '--yes')).text).toContain(ending);
});

it('The move of another tool stays unknown when its repair takes two runs', async () => {
  const { source, target, run } = await start();
  await target.call('CLUSTER', 'SETSLOT', 0, 'IMPORTING', source.id);
  await source.call('CLUSTER', 'SETSLOT', 0, 'MIGRATING', target.id);
  await source.call('MIGRATE', target.host, target.port, keyOf(0, 0), 0, 1000, 'COPY');
  await source.call('SET', keyOf(0, 0), 'new');
  expect((await run('fix', '--yes')).code).toBe(1);
  const { text } = await run('fix', '--yes', '--replace', '--json');
  expect(JSON.parse(text)).toMatchObject({ ok: true, data: { state: 'unknown' } });
});
