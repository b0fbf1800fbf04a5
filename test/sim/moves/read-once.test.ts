/** A move reads each key once. These tests let a client act between that reading and the MIGRATE. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { Throttle } from '../../../src/throttle/throttle.ts';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import { whenSent, world } from './faults.ts';
import { keyOf, start } from './four-slots.ts';

simulated();

type Scene = Awaited<ReturnType<typeof start>>;

const key = keyOf(0, 0);

/** Lets the client act once the key is copied, holds its batch back, and then has the target lose the key. */
async function valueAfterPutBack(scene: Scene, command: readonly string[], heldMs: number) {
  const { source, target, barReplica, move } = scene;
  await barReplica();
  let isCopied = false;
  void whenSent(source, /DUMP\r\n\$\d+\r\n\{[^}]+\}0\r\n/, () => (isCopied = true));
  const waiting = vi.spyOn(Throttle.prototype, 'wait').mockImplementation(async () => {
    if (!isCopied) return;
    isCopied = false;
    await source.send([command]);
    await world().sleep(heldMs);
  });
  onTestFinished(() => waiting.mockRestore());
  const { code, text } = await move([], 8, () => target.crash().then(() => target.boot()));
  expect([code, text]).toEqual([0, expect.stringContaining('Put back')]);
  return target.call('GET', key);
}

it.each([
  ['new', 1000],
  ['0', 10],
])('The copy has the value "%s" if trib holds its batch back for %i ms', async (value, heldMs) => {
  expect(await valueAfterPutBack(await start(), ['SET', key, 'new'], heldMs)).toBe(value);
});

it('A key that is deleted after its reading has no copy, even if its batch is not held back', async () => {
  expect(await valueAfterPutBack(await start(), ['DEL', key], 0)).toBeNull();
});

it('A rate limit lets no batch be read before its turn', async () => {
  const { source, move } = await start();
  const most: number[] = [];
  const unwatch = world().network.watch((to, packet) => {
    const count = (name: string): number => String(packet).split(`\n${name}\r`).length - 1;
    if (to.localPort === source.port && count('MIGRATE') > 0) most.push(count('DUMP'));
  });
  expect(await move([]).finally(unwatch)).toMatchObject({ code: 0 });
  expect(most).toEqual(Array(8).fill(0));
});

it('A move that is interrupted leaves few ranges, although full and empty slots alternate', async () => {
  const { source, target, third } = await start();
  for (let slot = 10; slot < 3000; slot += 3) await source.call('SET', keyOf(slot, 0), 1);
  const trib = startTrib(world(), ['reshard', third.address, '--range=0-2999', '--to', target.id, '--yes']);
  void whenSent(source, /MIGRATE/, () => trib.kill('SIGINT'));
  expect(await trib.exited).toMatchObject({ code: 130 });
  expect(((await third.call('CLUSTER', 'SLOTS')) as unknown[]).length).toBeLessThan(8);
});
