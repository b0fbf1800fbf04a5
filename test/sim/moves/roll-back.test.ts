/** A roll-back moves keys too, so a failure of their owner gets the same care and the same verdict. */
import { expect, it } from 'vitest';
import { rollBack as runRollBack } from '../../../src/steps/roll-back.ts';
import { stepContext, testPool } from '../../helpers/fakes/step-context.ts';
import type { Server } from '../servers/server.ts';
import { simulated } from '../world/vitest.ts';
import type { Child } from '../world/world.ts';
import { start } from './four-slots.ts';

simulated();

const restart = (node: Server): Promise<void> => node.crash().then(() => node.boot());

/** The target has 15 keys of each slot, and with `saves` all nodes have saved since. */
async function halfMoved(version?: 'valkey-8.1' | 'redis-6.0', saves = true) {
  const started = await start(version && { version });
  const { cluster, source: owner, target, disturb } = started;
  for (const slot of [0, 1, 2, 3]) {
    await target.call('CLUSTER', 'SETSLOT', slot, 'IMPORTING', owner.id);
    await owner.call('CLUSTER', 'SETSLOT', slot, 'MIGRATING', target.id);
    await owner.migrate((await owner.call('CLUSTER', 'GETKEYSINSLOT', slot, 15)) as string[], target);
  }
  if (saves) await cluster.save();
  const replica = cluster.replicasOf(owner)[0] as Server;
  const rollBack = (fault?: (trib: Child) => Promise<unknown>) => disturb(['fix', '--roll-back'], 6, fault);
  return { ...started, owner, replica, rollBack };
}

it('The owner saves the keys that have returned', async () => {
  const { owner, rollBack } = await halfMoved();
  expect(await rollBack()).toMatchObject({
    code: 0,
    text: expect.stringContaining('Ends with BGSAVE.'),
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

it('Old copies in the snapshot of the owner do not pass for returned keys, and --replace is not advised', async () => {
  const { owner, replica, target, rollBack } = await halfMoved('redis-6.0', false);
  for (const key of (await target.call('KEYS', '*')) as string[])
    await target.send([['ASKING'], ['SET', key, 'new']]);
  await replica.kill();
  const { code, text } = await rollBack(() => restart(owner));
  expect([code, text]).toEqual([
    1,
    expect.stringMatching(/cannot tell whether keys were lost|keys were lost in/),
  ]);
  expect(text).not.toMatch(/trib fix.*--replace/);
});

it('It reports the keys that the former target loses before they have returned', async () => {
  const { barReplica, cluster, target, rollBack, run } = await halfMoved(undefined, false);
  await barReplica();
  const { code, text } = await rollBack(() => restart(target));
  expect([code, text]).toEqual([1, expect.stringMatching(/lost in slots 0-3: .*has restarted/)]);
  await cluster.untilQuiet();
  expect((await run('check')).text).not.toContain('did not finish');
});

it('The replica of a former target that restarts is elected, and its keys need a decision', async () => {
  const { owner, target, rollBack, run } = await halfMoved(undefined, false);
  const { code, text } = await rollBack(() => restart(target));
  expect([code, text]).toEqual([5, expect.stringMatching(/only copies.*old copies/s)]);
  const repair = await run('fix', '--search-multiple-owners', '--yes');
  expect([repair.code, await owner.call('DBSIZE')], repair.text).toEqual([0, 80]);
});

it('An owner that is cut off gets no new epoch, with which it could win against its successor', async () => {
  const { owner, rollBack } = await halfMoved();
  const epoch = async () => /cluster_my_epoch:\d+/.exec(String(await owner.call('CLUSTER', 'INFO')))?.[0];
  const before = await epoch();
  expect((await rollBack()).code).toBe(0);
  expect(await epoch()).toBe(before);
});

it('It names the slots that the successor of the owner has served without their keys', async () => {
  const { replica, rollBack } = await halfMoved();
  const { code, text } = await rollBack(() => replica.failover());
  expect([code, await replica.call('DBSIZE')], text).toEqual([0, 80]);
  expect(text).toMatch(/has served slots? [\d,-]+ without the keys that had moved/);
});

it('It does not return keys again with which the former target restarts', async () => {
  const { barReplica, cluster, owner, target, rollBack, run } = await halfMoved();
  await barReplica();
  const deleted = ((await target.call('CLUSTER', 'GETKEYSINSLOT', 0, 1)) as string[])[0] as string;
  const { code, text } = await rollBack(async () => {
    expect(await owner.call('DEL', deleted)).toBe(1);
    await restart(target);
  });
  expect([code === 0, await owner.call('EXISTS', deleted)], text).toEqual([false, 0]);
  const resumed = await run('resume', '--yes');
  await cluster.untilQuiet();
  expect(
    [await owner.call('DBSIZE'), await target.call('DBSIZE'), cluster.whyNotWhole],
    resumed.text,
  ).toEqual([79, 0, undefined]);
});

it('No key returns to an owner that has just given way to its replica', async () => {
  const { owner, target } = await halfMoved();
  const refOf = ({ id, port }: Server) => ({
    id,
    address: { host: '127.0.0.1', port },
    busPort: port + 10_000,
  });
  const context = stepContext(testPool());
  context.failovers.demotes = async ({ id }) => id === owner.id;
  const step = {
    kind: 'roll-back',
    source: refOf(target),
    target: refOf(owner),
    slots: [{ first: 0, last: 3 }],
  } as const;
  await expect(runRollBack(step, context)).rejects.toThrow('has failed over');
  expect(await target.call('DBSIZE')).toBe(60);
});
