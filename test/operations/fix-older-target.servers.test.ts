import { expect, it, onTestFinished } from 'vitest';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { slotTags } from '../helpers/data/slot-tags.ts';
import { expectDone, trib } from '../helpers/programs/run.ts';
import { describeOn, type RealServer } from '../helpers/servers/engines.ts';
import { startServers } from '../helpers/servers/servers.ts';

/** Servers whose DUMP payloads redis-server 7.0 refuses. */
const newer: readonly RealServer[] = ['redis-8', 'valkey-9'];

describeOn(newer, (engine) => {
  it('trib fix returns a slot whose keys the target cannot read to its source, with all keys', async () => {
    await using servers = await startServers([engine, 'redis-server', 'redis-server'], {
      nodeTimeoutMs: 3000,
    });
    const { nodes, addresses } = servers;
    await expectDone('create', ...addresses, '--yes', '--wait');
    const connections = await Promise.all(nodes.map(({ port }) => RawConnection.open(port)));
    for (const connection of connections) onTestFinished(() => connection.close());
    const [source, target] = connections as [RawConnection, RawConnection];
    const [sourceId, targetId] = [await source.text('CLUSTER', 'MYID'), await target.text('CLUSTER', 'MYID')];
    const [full, shared, empty] = [5, 6, 7].map((slot) => `{${slotTags()[slot]}}`);
    for (const key of [full, shared]) expect(await source.text('SET', `${key}old`, 'kept')).toBe('OK');
    for (const slot of [5, 6, 7]) {
      await target.text('CLUSTER', 'SETSLOT', slot, 'IMPORTING', sourceId);
      await source.text('CLUSTER', 'SETSLOT', slot, 'MIGRATING', targetId);
    }
    // A client was redirected to the target with a new key.
    await target.text('ASKING');
    expect(await target.text('SET', `${shared}new`, 'brought back')).toBe('OK');

    await expectDone('fix', addresses[1] ?? '', '--yes');
    expect(await source.text('GET', `${full}old`)).toBe('kept');
    expect(await source.text('GET', `${shared}old`)).toBe('kept');
    expect(await source.text('GET', `${shared}new`)).toBe('brought back');
    // An empty slot can still move on.
    expect(await target.text('SET', `${empty}new`, 'moved')).toBe('OK');
    expect((await trib(['check', addresses[0] ?? ''])).code).toBe(0);
  });
});
