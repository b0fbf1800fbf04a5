/** A target loses a slot that it has taken, without a failure of its own. */
import { expect, it } from 'vitest';
import { until } from '../../helpers/servers/servers.ts';
import type { Server } from '../servers/server.ts';
import type { SimSocket } from '../world/socket.ts';
import { simulated } from '../world/vitest.ts';
import type { Child } from '../world/world.ts';
import { keyOf, start, startWithoutCopies } from './four-slots.ts';
import { strike, when } from './strikes.ts';

simulated();

/** A master does this when it loses a slot, and counts no command for it. */
async function dropKeys(master: Server, slot: number): Promise<void> {
  for (const key of (await master.call('CLUSTER', 'GETKEYSINSLOT', slot, 100)) as string[])
    master.parts.databases[0]?.delete(key);
}

/** As when a claim arrives whose sender then turns out to be a replica. */
async function loseClaim(flags: string[], fault?: (trib: Child) => unknown) {
  const scene = await startWithoutCopies({ range: '0-499' });
  const { cluster, source, target } = scene;
  await source.send(Array.from({ length: 496 }, (_, at) => ['SET', keyOf(at + 4, 0), 1]));
  const exit = await scene.move(flags, 1, async (trib) => {
    const hasMoved = () => cluster.all.every(({ core }) => core.state.owner(0)?.id === target.id);
    await until(hasMoved, 'the first slot');
    fault?.(trib);
    await dropKeys(target, 0);
    for (const node of new Set([target, ...cluster.all])) await node.call('CLUSTER', 'DELSLOTS', 0);
  });
  return { ...scene, ...exit };
}

it('The move reports the keys of that slot', async () => {
  const { code, text } = await loseClaim([]);
  expect([code, text]).toEqual([
    1,
    expect.stringMatching(/About 20 moved keys may be lost: \S+ has lost its claim to slot 0,/),
  ]);
});

it('After a kill, fix reports them', async () => {
  const { run } = await loseClaim([], (trib) => trib.kill('SIGKILL'));
  expect(await run('fix', '--yes')).toEqual({
    code: 1,
    text: expect.stringMatching(/lost in slot 0: the target \S+ had lost its claim/),
  });
});

it('With --durable, the advised commands put them back', async () => {
  const { cluster, text, run } = await loseClaim(['--durable']);
  expect(text).toContain('This machine has copies');
  const exits = [await run('fix', '--yes'), await run('resume', '--yes')];
  expect(await cluster.ownersOf(0)[0]?.call('CLUSTER', 'COUNTKEYSINSLOT', 0), JSON.stringify(exits)).toBe(20);
});

it.each([
  ['puts back the keys of a slot that its target has dropped', true, [0, 20]],
  ['puts back no deleted key if its target has lost only the claim', false, [1, 19]],
])('Beside clients that delete, the run %s', async (_, drops, expected) => {
  // The empty slot moves last.
  const { target, move } = await start({ range: '0-4' });
  const isLast = (to: SimSocket, packet: Buffer) =>
    to.localPort === target.port && packet.includes('\n4\r\n$9\r\nIMPORTING');
  const dropped = strike(when(isLast), async () => {
    const keys = target.parts.databases[0];
    for (let index = 1; drops && index < 80; index += 4) keys?.delete(keyOf(1, index));
    await target.send([
      ['DEL', keyOf(1, drops ? 1001 : 1)],
      ['CLUSTER', 'DELSLOTS', 1],
    ]);
  });
  const { code, text } = await move([]);
  await dropped();
  expect([code, await target.call('CLUSTER', 'COUNTKEYSINSLOT', 1)], text).toEqual(expected);
});
