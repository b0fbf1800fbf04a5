/** What a move copies and shows beside a light client. */

import { expect, it, onTestFinished, vi } from 'vitest';
import { Progress } from '../../../src/cli/views/terminal/progress.ts';
import { Throttle } from '../../../src/throttle/throttle.ts';
import { slowIt } from '../../tiers/slow.ts';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import { world } from './faults.ts';
import { keyOf, start } from './four-slots.ts';

simulated();

type Scene = Awaited<ReturnType<typeof start>>;

/** Returns the numbers of MIGRATE commands and of DUMP commands in each request of trib that has any. */
async function moveBesideClient({ source, target, third }: Scene, columns?: number) {
  let isOver = false;
  const client = (async () => {
    for (; !isOver; await world().sleep(5)) await source.call('GET', keyOf(5000, 0));
  })();
  const words = ['reshard', third.address, '--range=0-3', '--to', target.address, '--yes'];
  const slowly = columns === undefined ? [] : ['--rate=20'];
  const { owner, exited } = startTrib(world(), [...words, ...slowly], { columns });
  const requests: { migrate: number; dump: number }[] = [];
  const unwatch = world().network.watch((to, packet) => {
    const [migrate = 0, dump = 0] = ['MIGRATE', 'DUMP'].map(
      (name) => String(packet).split(`\n${name}\r`).length - 1,
    );
    if (to.peer?.owner === owner && to.localPort === source.port && migrate + dump > 0)
      requests.push({ migrate, dump });
  });
  const { code, stdout, stderr } = await exited.finally(unwatch);
  isOver = true;
  await client;
  return { code, text: stdout + stderr, requests };
}

it('reads each key once, and at most two slots ahead, since a kill leaves the copied slots in doubt', async () => {
  const scene = await start();
  const { code, text, requests } = await moveBesideClient(scene);
  expect([code, await scene.target.call('DBSIZE')], text).toEqual([0, 80]);
  // The last slot of a move goes by itself.
  const pairs = requests.map(({ migrate, dump }) => `${migrate}+${dump}`);
  expect(pairs).toEqual(['0+40', '1+20', '1+0', '1+0', '0+20', '1+0']);
});

slowIt('does not tell the progress line of throttling beside a light client', async () => {
  const shown = vi.spyOn(Progress.prototype, 'saw');
  const throttled = vi.spyOn(Throttle.prototype, 'throttledOn', 'get');
  onTestFinished(() => [shown, throttled].forEach((spy) => void spy.mockRestore()));
  expect(await moveBesideClient(await start(), 200)).toMatchObject({ code: 0 });
  expect(throttled.mock.results.flatMap(({ value }) => value)).not.toEqual([]);
  const types = shown.mock.calls.map(([{ type }]) => type);
  expect([types.includes('keys-moved'), types.includes('giving-way')]).toEqual([true, false]);
});
