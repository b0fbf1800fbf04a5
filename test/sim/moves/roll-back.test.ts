/** A roll-back moves keys too, so a failure of their owner gets the same care and the same verdict. */
import { expect, it } from 'vitest';
import type { Server } from '../servers/server.ts';
import { simulated } from '../world/vitest.ts';
import type { Child } from '../world/world.ts';
import { start } from './four-slots.ts';

simulated();

const restart = (node: Server): Promise<void> => node.crash().then(() => node.boot());

/** The target has 15 keys of each slot, and the owner has saved without them. */
async function halfMoved(version?: 'valkey-8.1') {
  const started = await start(version && { version });
  const { cluster, source: owner, target, disturb } = started;
  for (const slot of [0, 1, 2, 3]) {
    await target.call('CLUSTER', 'SETSLOT', slot, 'IMPORTING', owner.id);
    await owner.call('CLUSTER', 'SETSLOT', slot, 'MIGRATING', target.id);
    await owner.migrate((await owner.call('CLUSTER', 'GETKEYSINSLOT', slot, 15)) as string[], target);
  }
  await cluster.save();
  const replica = cluster.replicasOf(owner)[0] as Server;
  const rollBack = (fault?: (trib: Child) => Promise<unknown>) => disturb(['fix', '--roll-back'], 6, fault);
  return { ...started, owner, replica, rollBack };
}

it('The owner saves the keys that have returned', async () => {
  const { owner, rollBack } = await halfMoved();
  expect(await rollBack()).toMatchObject({
    code: 0,
    text: expect.stringContaining(`BGSAVE on ${owner.address}`),
  });
  await restart(owner);
  expect(await owner.call('DBSIZE')).toBe(80);
});

it.each([undefined, 'valkey-8.1'] as const)(
  'The replica of an owner that restarts is elected (%s)',
  async (version) => {
    const { cluster, owner, replica, rollBack } = await halfMoved(version);
    const { code, text } = await rollBack(() => restart(owner));
    expect([code, await replica.call('DBSIZE'), cluster.whyNotWhole], text).toEqual([0, 80, undefined]);
  },
);

it('It goes on with the successor of an owner that is silent', async () => {
  const { owner, replica, target, rollBack } = await halfMoved();
  const { text } = await rollBack(async () => owner.cutPower());
  expect([await replica.call('DBSIZE'), await target.call('DBSIZE')], text).toEqual([80, 0]);
  expect(text).not.toMatch(/keys? (was|were) lost|are missing/);
});

it('It reports the keys that an owner has lost', async () => {
  const { owner, replica, target, rollBack } = await halfMoved();
  await replica.call('CONFIG', 'SET', 'cluster-replica-no-failover', 'yes');
  const { code, text } = await rollBack(() => restart(owner));
  const lost = 80 - Number(await owner.call('DBSIZE')) - Number(await target.call('DBSIZE'));
  expect([code, text]).toEqual([1, expect.stringContaining(`${lost} keys were lost`)]);
});

it('resume reports them if trib has died too', async () => {
  const { cluster, owner, rollBack, run } = await halfMoved();
  await rollBack(async (child) => {
    child.kill('SIGKILL');
    await restart(owner);
  });
  await cluster.untilQuiet();
  const { code, text } = await run('resume', '--yes');
  const lost = 80 - Number(await owner.call('DBSIZE'));
  expect([code, text, cluster.whyNotWhole]).toEqual([
    1,
    expect.stringContaining(`${lost} keys were lost`),
    undefined,
  ]);
});

it('resume follows a planned failover of the owner, without an alarm', async () => {
  const { cluster, replica, rollBack, run } = await halfMoved();
  await rollBack(async (child) => child.kill('SIGKILL'));
  await replica.failover();
  const { code, text } = await run('resume', '--yes');
  expect([code, await replica.call('DBSIZE'), cluster.whyNotWhole], text).toEqual([0, 80, undefined]);
});
