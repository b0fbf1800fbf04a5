/** Slots with hash fields that expire move between bundled nodes and the newer servers, which use other formats. */
import { expect, it } from 'vitest';
import { keySlot } from '../../../src/protocol/slots/key-slot.ts';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { ownerPorts } from '../../helpers/data/dataset.ts';
import { LATER, run } from '../../helpers/data/expiring-hashes.ts';
import { readData } from '../../helpers/data/readable-data.ts';
import { expectDone } from '../../helpers/programs/run.ts';
import { describeOn } from '../../helpers/servers/engines.ts';
import { startServers } from '../../helpers/servers/servers.ts';

/** Makes hashes in all slots, half of them with a field that expires. */
async function fill(seedPort: number): Promise<void> {
  const owners = await ownerPorts(seedPort);
  const keys = Array.from({ length: 600 }, (_, index) => `hash:${index}`);
  for (const port of new Set(owners)) {
    using client = await RawConnection.open(port);
    for (const [index, key] of keys.entries()) {
      if (owners[keySlot(key)] !== port) continue;
      await run(client, [['HSET', key, 'expires', index, 'stays', 2]]);
      if (index % 2 === 0) await run(client, [['HPEXPIREAT', key, LATER, 'FIELDS', 1, 'expires']]);
    }
  }
}

describeOn(['redis-8', 'valkey-9'], (engine) => {
  it('trib moves them there and back', async () => {
    await using servers = await startServers(['bundled', 'bundled', 'bundled', engine]);
    const [first = '', second = '', third = '', added = ''] = servers.addresses;
    const ports = servers.nodes.map(({ port }) => port);
    await expectDone('create', first, second, third, '--yes');
    await fill(ports[0] ?? 0);
    const before = await readData(ports.slice(0, 3));
    expect(before.size).toBe(600);
    await expectDone('add-node', added, first);
    await expectDone('rebalance', first, '--use-empty-masters', '--yes');
    expect((await readData(ports.slice(3))).size).toBeGreaterThan(90);
    expect(await readData(ports)).toEqual(before);
    await expectDone('drain', first, added, '--yes');
    expect(await readData(ports.slice(0, 3))).toEqual(before);
  });
});
