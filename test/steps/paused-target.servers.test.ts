/** A target that hands over to its replica must neither take slots nor take them back from its successor. */
import { expect, it, onTestFinished } from 'vitest';
import { defaultClientOptions } from '../../src/client/node-client.ts';
import { ClientPool } from '../../src/client/pool.ts';
import { systemClock } from '../../src/core/clock.ts';
import type { Ends } from '../../src/steps/move-slots/ends.ts';
import { giveToTarget, retakeLostSlots } from '../../src/steps/move-slots/set-slot.ts';
import type { TestNode } from '../../src/testing/index.ts';
import { describeOn } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { clusterOn, infoOf } from '../sync/scene.ts';

describeOn(['redis-6.2', 'redis-server', 'redis-8.8'], (engine) => {
  it('A target takes no slot during a pause, and none that a third master owns', async () => {
    await using cluster = await clusterOn(engine, { masters: 3 });
    const [source, target, third] = cluster.masters as [TestNode, TestNode, TestNode];
    const pool = new ClientPool(defaultClientOptions, systemClock);
    onTestFinished(() => pool.close());
    const client = pool.at({ id: target.id, address: target });
    const step = { source: { id: source.id }, target: { id: target.id } };
    const ends = { step, target: client, targetInfo: await client.info('server') } as Ends;
    const ownSlots = async () =>
      /myself.* connected ([\d -]*\d)/.exec(String(await target.call('CLUSTER', 'NODES')))?.[1];
    for (const slot of [0, 1]) await target.call('CLUSTER', 'SETSLOT', slot, 'IMPORTING', source.id);
    await giveToTarget(ends, [0]);
    const before = await ownSlots();

    await target.call('CLIENT', 'PAUSE', 60_000, 'WRITE');
    const taking = giveToTarget(ends, [1]);
    await until(async () => (await infoOf(target, 'blocked_clients')) === '1', 'the pause to hold trib back');
    expect(await ownSlots()).toBe(before);
    await target.call('CLIENT', 'UNPAUSE');
    await taking;

    expect(await retakeLostSlots(ends, [third.slots[0]?.first ?? 0])).toEqual([]);
    expect(await ownSlots()).toBe('0-1 5461-10922');
  });
});
