import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { keySlot } from '../../src/protocol/slots/key-slot.ts';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { ownerPorts } from '../helpers/data/dataset.ts';
import { readData } from '../helpers/data/readable-data.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import { cleanly, trib } from '../helpers/programs/run.ts';
import { type LiveCluster, startCluster, textsOf } from '../helpers/servers/clusters.ts';
import { describeOn } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';

describeOn(['valkey-9'], (engine) => {
  let live: LiveCluster;
  let dir = '';
  beforeAll(async () => {
    dir = tempDir();
    live = await startCluster(3, {
      engine,
      directives: [
        ['cluster-databases', '4'],
        ['enable-debug-command', 'yes'],
      ],
    });
  });
  afterAll(() => live?.stop());

  it('trib backup saves every key once during an atomic migration', async () => {
    const slot = keySlot('a');
    const from = (await ownerPorts(live.ports[0] ?? 0))[slot] ?? 0;
    const to = live.ports.find((port) => port !== from) ?? 0;
    const source = await RawConnection.open(from);
    const target = await RawConnection.open(to);
    const laterMs = Date.now() + 7_200_000;
    for (let n = 0; n < 50; n++) await source.text('SET', `{a}${n}`, n);
    await source.text('HSET', '{a}hash', 'f', 'v', 'g', 'w');
    await source.text('HPEXPIREAT', '{a}hash', laterMs, 'FIELDS', 1, 'f');
    await source.text('SELECT', 2);
    await source.text('SET', '{a}elsewhere', '2');
    const expected = [await readData(live.ports), await readData(live.ports, 2)];

    // Both source and target have the keys now, and the source still receives writes.
    await textsOf(live, 'DEBUG', 'SLOTMIGRATION', 'PREVENT-FAILOVER', '1');
    await source.text('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', slot, slot, 'NODE', live.ids.get(to) ?? '');
    const state = async (): Promise<string> => target.text('CLUSTER', 'GETSLOTMIGRATIONS');
    await until(async () => /failover/.test(await state()), 'the target to have all keys');
    const saved = await cleanly(trib(['backup', live.addresses[0] ?? '', join(dir, 'b'), '--json']));
    expect(await state()).toMatch(/failover/);
    const keys = JSON.parse(saved.stdout).backup.files.map((file: { keys: number }) => file.keys);
    expect(keys.sort()).toEqual([0, 0, 52]);

    await source.text('CLUSTER', 'CANCELSLOTMIGRATIONS');
    await until(async () => !/failover/.test(await state()), 'the migration to end');
    await textsOf(live, 'FLUSHALL');
    await cleanly(trib(['restore', join(dir, 'b'), live.addresses[0] ?? '', '--yes']));
    expect([await readData(live.ports), await readData(live.ports, 2)]).toEqual(expected);
    source.close();
    target.close();
  });
});
