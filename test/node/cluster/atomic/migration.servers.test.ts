/** Atomic slot migration between bundled nodes and Valkey 9, in all directions, while clients write. */

import { expect, it } from 'vitest';
import { startTraffic } from '../../../helpers/clients/traffic.ts';
import { loadAllTypesIntoCluster } from '../../../helpers/data/all-types.ts';
import { slotTags } from '../../../helpers/data/slot-tags.ts';
import { describeOn } from '../../../helpers/servers/engines.ts';
import { until } from '../../../helpers/servers/servers.ts';
import { keyCount, move, seed, startMasters } from './migration.shared.ts';

describeOn(['valkey-9'], (server) => {
  it('moves slots in both directions', async () => {
    const mixed = await startMasters(['bundled', server, 'bundled']);
    const [ours, theirs] = [mixed.member(0), mixed.member(1)];
    await loadAllTypesIntoCluster(ours.port, keyCount, Date.now() + 3_600_000, seed);
    const expireAtMs = Date.now() + 3_600_123;
    const fieldKey = `{${slotTags()[1500]}}fields`;
    await ours.call('HSET', fieldKey, 'brief', 1, 'lasting', 2);
    await ours.call('HPEXPIREAT', fieldKey, expireAtMs, 'FIELDS', 1, 'brief');
    const traffic = startTraffic(ours.port, 4, 100);
    await until(() => traffic.writes > 100, 'traffic');
    await move(ours, theirs, 0, 3000);
    await move(theirs, ours, 1000, 2000);
    await move(theirs, ours, 5462, 8000);
    expect(await ours.call('HPEXPIRETIME', fieldKey, 'FIELDS', 2, 'brief', 'lasting')).toEqual([
      expireAtMs,
      -1,
    ]);
    await mixed.untilAgreed();
    const { lostWrites, wrongReads } = await traffic.stop();
    expect({ lostWrites, wrongReads }).toEqual({ lostWrites: 0, wrongReads: 0 });
  });

  it('a bundled replica follows the imports and open slots of its master', async () => {
    const mixed = await startMasters(['bundled', server, 'bundled', 'bundled']);
    const [source, master, replica] = mixed.pick(0, 1, 3);
    await replica.replicate(master);
    await loadAllTypesIntoCluster(source.port, keyCount, Date.now() + 3_600_000, seed);
    await move(source, master, 0, 3000);
    const keys = await master.text('DBSIZE');
    await until(async () => (await replica.text('DBSIZE')) === keys, 'the same keys on the replica');

    const id = await source.id();
    expect(await master.text('CLUSTER', 'SETSLOT', 7, 'MIGRATING', id)).toBe('OK');
    await replica.untilLists(`[7->-${id}]`);
    expect(replica.log.filter((line) => line.includes('CRITICAL'))).toEqual([]);
  });
});
