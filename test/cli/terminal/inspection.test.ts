/** What the commands that only read show on a terminal of 80 by 24. `--update` rewrites the screens. */
import { stripVTControlCharacters } from 'node:util';
import { expect, it } from 'vitest';
import { start } from '../../sim/moves/four-slots.ts';

import { startTrib } from '../../sim/world/trib.ts';
import { simulated } from '../../sim/world/vitest.ts';
import { currentWorld, type World } from '../../sim/world/world.ts';

simulated();

// Time would pass while a simulated process imports them.
await Promise.all([
  import('../../../src/cli/views/terminal/terminal-view.ts'),
  import('../../../src/cli/views/terminal/nodes.ts'),
]);

async function screenOf(...words: string[]): Promise<string> {
  const { owner, exited } = startTrib(currentWorld() as World, words, { env: { TERM: 'xterm' } });
  Object.assign(owner.process.stdout, {
    isTTY: true,
    columns: 80,
    cursorTo() {},
    moveCursor() {},
    clearLine() {},
  });
  const screen = `$ trib ${words.join(' ')}\n${stripVTControlCharacters((await exited).stdout)}`;
  const lines = screen.split('\n');
  expect(lines.length).toBeLessThanOrEqual(24);
  expect(lines.filter(({ length }) => length > 80)).toEqual([]);
  return screen;
}

const fileOf = (name: string): string => `../../fixtures/screens/80/${name}.txt`;

it('check announces an election, which comes at about that time', async () => {
  const { source, third, run } = await start({ nodeTimeoutMs: 15_000 });
  await run('wait', '--for', 'converged,replicas');
  await source.crash();
  const screen = await screenOf('check', third.address);
  expect(screen.split('\n')[1]).toContain('will end by itself');
  await expect(screen).toMatchFileSnapshot(fileOf('check-before-election'));
  const { outlook } = JSON.parse((await run('check', '--json')).text);
  expect((await run('wait', '--timeout', '30')).text).toContain('--timeout 30 means 30 milliseconds');
  const { tookMs } = JSON.parse((await run('wait', '--json')).text);
  expect(Math.abs(tookMs / 1000 - outlook.inSeconds)).toBeLessThan(7.5);
});

it('check advises resume once after trib was killed', async () => {
  const { source, third, move } = await start();
  await move([], 1, async (child) => child.kill('SIGKILL'));
  // A kill can also leave a slot open at one end only.
  await source.call('CLUSTER', 'SETSLOT', 2, 'STABLE');
  const screen = await screenOf('check', third.address);
  expect(screen.match(/trib resume/g)).toHaveLength(1);
  await expect(screen).toMatchFileSnapshot(fileOf('check-after-kill'));
});

it('watch --once does not show its own commands as load', async () => {
  const { cluster, source, third, run } = await start();
  // A check counts the keys in each slot of a promoted replica.
  await run('failover', `${cluster.replicasOf(source)[0]?.address}`, '--yes');
  await run('wait', '--for', 'converged,replicas');
  const screen = await screenOf('watch', third.address, '--once');
  expect(Number(/(\S+) ops\/s/.exec(screen)?.[1])).toBeLessThan(30);
  await expect(
    screen.replace(/\d\d:\d\d:\d\d/, '00:00:00').replace(/[\d.]+ [kM]B/g, '0.0 MB'),
  ).toMatchFileSnapshot(fileOf('watch-once'));
});

it('nodes and info show the memory of each master', async () => {
  const { third, run } = await start();
  await third.call('CONFIG', 'SET', 'maxmemory', '4g');
  for (const command of ['nodes', 'info']) {
    expect(await screenOf(command, third.address)).toMatch(/B +4\.0 GB.*\n[\s\S]*B +none/);
    const { nodes, masters = nodes } = JSON.parse((await run(command, '--json')).text);
    expect(masters[0]).toMatchObject({ memoryBytes: expect.any(Number), maxMemoryBytes: 4e9 });
  }
});
