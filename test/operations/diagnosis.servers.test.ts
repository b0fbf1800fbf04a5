import { expect, it, onTestFinished } from 'vitest';
import { rendered } from '../../src/core/render.ts';
import { fix } from '../../src/index.ts';
import { watch } from '../../src/operations/watch/run.ts';
import { startSentinel, type TestNode } from '../../src/testing/index.ts';
import { eventsOf } from '../helpers/programs/events-of.ts';
import { until } from '../helpers/servers/servers.ts';
import { paused, problems, started } from './diagnosis.shared.ts';

async function watchedOnce(seed: TestNode): Promise<string[]> {
  for await (const { findings } of watch({ seeds: [seed], intervalMs: 1000, checksFirst: true }))
    return findings.filter(({ severity }) => severity !== 'note').map(({ message }) => rendered(message));
  throw new Error('no state');
}

it('check reports a paused master of Sentinels', async () => {
  const group = await startSentinel();
  onTestFinished(() => group.stop());
  await group.master.call('CLIENT', 'PAUSE', 600_000, 'WRITE');
  expect(await problems({ seeds: group.sentinels })).toContainEqual(expect.objectContaining(paused));
  await group.master.call('CLIENT', 'UNPAUSE');
});

it('check finds a pause that INFO does not show', async () => {
  const { owner, other } = await started({ version: 'redis-7.0' });
  await owner.call('CLIENT', 'PAUSE', 600_000, 'WRITE');
  expect(await problems({ seeds: [other] })).toMatchObject([paused]);
});

it('the only state of watch --once has the open slot that check reports', async () => {
  const { cluster, other } = await started({});
  await cluster.openSlot('key', other);
  const [found, watched] = await Promise.all([problems({ seeds: [other] }), watchedOnce(other)]);
  expect(found).toHaveLength(2);
  expect(watched).toEqual(found.map(({ message }) => rendered(message)));
});

it('check advises --search-multiple-owners for keys that a promoted replica has of another slot', async () => {
  const { cluster, owner, other } = await started({ replicas: 1 });
  await owner.call('SET', 'key', 1);
  await cluster.openSlot('key', other, { moved: ['key'] });
  for (const node of [owner, other]) await node.call('CLUSTER', 'SETSLOT', 12539, 'STABLE');
  const advice = { cure: expect.stringMatching(/trib fix \S+ --search-multiple-owners/) };
  expect(await problems({ seeds: [owner], searchOwners: true })).toMatchObject([advice]);
  const [heir] = cluster.replicasOf(other) as [TestNode];
  await heir.call('CLUSTER', 'FAILOVER');
  await until(async () => heir.role === 'master', 'the failover');
  await cluster.ready();
  expect(await problems({ seeds: [owner] })).toMatchObject([advice]);
  await eventsOf(fix({ seeds: [owner], searchOwners: true }));
  expect([await owner.call('GET', 'key'), await problems({ seeds: [owner] })]).toEqual(['1', []]);
});

it('fix warns of a master that refuses writes', async () => {
  const { owner, other } = await started({});
  await owner.call('CONFIG', 'SET', 'min-replicas-to-write', 1);
  expect(await eventsOf(fix({ seeds: [other] }))).toContainEqual(
    expect.objectContaining({
      severity: 'warning',
      message: expect.stringContaining(`${owner.address} refuses writes`),
    }),
  );
});
