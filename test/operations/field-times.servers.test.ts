/** Hashes whose fields expire have another format in Redis 8 and Valkey 9. Bundled nodes write both. */
import { expect, it } from 'vitest';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { slotTags } from '../helpers/data/slot-tags.ts';
import { expectDone } from '../helpers/programs/run.ts';
import { startCluster } from '../helpers/servers/clusters.ts';
import { describeOn } from '../helpers/servers/engines.ts';
import { MixedCluster } from '../helpers/servers/mixed-cluster.ts';
import { startStandalone } from '../helpers/servers/standalone.ts';

const key = `{${slotTags()[0]}}hash`;
const expireAtMs = Date.now() + 3_600_000;
const commands = [
  ['HSET', key, 'brief', 1, 'lasting', 2],
  ['HPEXPIREAT', key, expireAtMs, 'FIELDS', 1, 'brief'],
];
const question = ['HPEXPIRETIME', key, 'FIELDS', 2, 'brief', 'lasting'] as const;

describeOn(['redis-8', 'valkey-9'], (server) => {
  it('are imported from a bundled node', async () => {
    await using source = await startStandalone('bundled');
    await using live = await startCluster(3, { engine: server });
    await source.client.pipeline(commands);
    await expectDone('import', live.addresses[0] ?? '', '--from', `127.0.0.1:${source.port}`);
    using owner = await RawConnection.open(live.ports[0] ?? 0);
    expect(await owner.call(...question)).toEqual([expireAtMs, -1]);
  });

  it('arrive when fix completes an interrupted move from a bundled node', async () => {
    await using mixed = await MixedCluster.start(['bundled', server]);
    const [source, target] = [mixed.member(0), mixed.member(1)];
    await mixed.shareSlots(0, 1);
    await source.meet(target);
    await mixed.untilAgreed();
    await source.client.pipeline(commands);
    await target.text('CLUSTER', 'SETSLOT', 0, 'IMPORTING', await source.id());
    await source.text('CLUSTER', 'SETSLOT', 0, 'MIGRATING', await target.id());
    await expectDone('fix', `127.0.0.1:${source.port}`, '--yes');
    expect(await target.call(...question)).toEqual([expireAtMs, -1]);
  });
});
