/** The false alarms that the search has found. Each test builds its state, and asserts that it got there. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { Server } from '../../servers/server.ts';
import { startTrib } from '../../world/trib.ts';
import { simulated } from '../../world/vitest.ts';
import { whenArrives, world } from '../faults.ts';
import { start } from '../four-slots.ts';

simulated();

const sizeOf = (node: Server): number => node.parts.databases[0]?.size ?? 0;

/** Kills a move of these slots, 20 keys each, as soon as the target has that many keys. */
async function killedAt(keys: number, range: string) {
  const started = await start();
  const { cluster, source, target, third } = started;
  const flags = ['--range', range, '--to', target.address, '--pipeline=10', '--rate=100', '--yes'];
  const trib = startTrib(world(), ['reshard', third.address, ...flags]);
  void whenArrives(
    () => sizeOf(target) >= keys,
    () => trib.kill('SIGKILL'),
  );
  const { code, stdout, stderr } = await trib.exited;
  await world().sleep(2000);
  expect([code, sizeOf(target)], stdout + stderr).toEqual([null, keys]);
  expect(await source.call('CLUSTER', 'NODES')).toContain('->-');
  return {
    ...started,
    async failOver(master: Server): Promise<void> {
      await cluster.replicasOf(master)[0]?.failover();
      await world().sleep(1000);
      await cluster.untilQuiet();
      expect(master.role).toBe('replica');
    },
    /** Runs fix on another machine, which has no journal. */
    async fixElsewhere(...words: string[]): Promise<void> {
      const env = { XDG_STATE_HOME: join(world().dir, 'colleague') };
      const { code } = await startTrib(world(), ['fix', third.address, '--yes', ...words], { env }).exited;
      expect([code, cluster.whyNotWhole]).toEqual([0, undefined]);
    },
  };
}

it.each(['resume', 'fix'])(
  '%s finds the moved keys of a slot that failovers have closed on both masters',
  async (command) => {
    const { cluster, source, target, run, failOver } = await killedAt(10, '0');
    const sizes = () => [source, target].map((node) => sizeOf(cluster.masterOf(node)));
    for (const node of [source, target]) {
      await failOver(node);
      await node.shutDown().then(() => node.boot());
      await cluster.untilQuiet();
      // Masters vote for a shard only once in two node timeouts.
      await world().sleep(10_000);
      await failOver(cluster.masterOf(node));
    }
    expect([cluster.whyNotWhole, sizes()]).toEqual([undefined, [70, 10]]);
    const { code, text } = await run(command, '--yes');
    expect([code, sizes()], text).toEqual([0, command === 'resume' ? [60, 20] : [80, 0]]);
  },
);

describe('The journal of a killed move causes no warning in the next one', () => {
  async function expectCalmMove({ third, run }: Awaited<ReturnType<typeof killedAt>>): Promise<void> {
    expect(await run('reshard', '--range=100', '--to', third.address, '--yes')).toEqual({
      code: 0,
      text: expect.not.stringContaining('did not finish'),
    });
  }

  it('if a colleague has only closed the last slot', async () => {
    const killed = await killedAt(80, '0-3');
    await killed.fixElsewhere();
    expect(sizeOf(killed.target)).toBe(80);
    await expectCalmMove(killed);
  });

  it('if a colleague has rolled back the open slots, but others have moved', async () => {
    const killed = await killedAt(70, '0-3');
    await killed.fixElsewhere('--roll-back');
    expect([20, 40, 60]).toContain(sizeOf(killed.target));
    await expectCalmMove(killed);
  });

  it('if a colleague has rolled it back, and the source has failed over since', async () => {
    const killed = await killedAt(10, '0');
    await killed.fixElsewhere('--roll-back');
    expect(sizeOf(killed.source)).toBe(80);
    await killed.failOver(killed.source);
    await expectCalmMove(killed);
  });
});

it('An eviction on the target raises no doubt about keys that its replica has not confirmed', async () => {
  const { cluster, target, move } = await start();
  await target.call('SET', 'key:1', 1, 'EX', 1000);
  const evicting = whenArrives(
    () => sizeOf(target) > 1,
    () => {
      target.stallReplication();
      return target.send([
        ['CONFIG', 'SET', 'maxmemory-policy', 'volatile-random', 'maxmemory', 1],
        ['PING'],
        ['CONFIG', 'SET', 'maxmemory-policy', 'noeviction', 'maxmemory', 0],
      ]);
    },
  );
  const { text } = await move([]);
  await evicting;
  expect(cluster.replicasOf(target).map(sizeOf)[0]).toBeLessThan(sizeOf(target));
  expect(text).toContain('has evicted 1 key');
  expect(text).not.toContain('cannot tell');
});
