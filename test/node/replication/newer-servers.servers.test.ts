/** Replication of every type between bundled nodes and newer servers, in both directions. */
import { expect, it } from 'vitest';
import { loadAllTypes } from '../../helpers/data/all-types.ts';
import { hashesWithTimes, LATER, run, writesWithTimes } from '../../helpers/data/expiring-hashes.ts';
import { readData } from '../../helpers/data/readable-data.ts';
import { describeOn } from '../../helpers/servers/engines.ts';
import { until } from '../../helpers/servers/servers.ts';
import { replicate, type Standalone, startUndelayed } from '../../helpers/servers/standalone.ts';

/** Lets one server follow the other, and expects the same data afterwards. */
async function expectReplicated(
  master: Standalone,
  replica: Standalone,
  expiringFields: boolean,
): Promise<void> {
  await loadAllTypes(master.client, 100, LATER, 1);
  if (expiringFields) await run(master.client, hashesWithTimes);
  await replicate(replica, master);
  if (expiringFields) {
    await run(master.client, writesWithTimes);
    await until(async () => (await master.client.text('HLEN', 'expires')) === '1', 'the field to expire');
    await until(async () => (await master.client.text('EXISTS', 'gone')) === '0', 'the hash to expire');
  }
  await run(master.client, [['SET', 'last', 'x']]);
  await until(async () => (await replica.client.text('GET', 'last')) === 'x', 'the last write');
  expect(await replica.info('sync_full')).toBe('0');
  expect(await master.info('sync_full')).toBe('1');
  await run(replica.client, [['REPLICAOF', 'NO', 'ONE']]);
  const expected = await readData([master.port]);
  expect(expected.size).toBeGreaterThan(100);
  expect(await readData([replica.port])).toEqual(expected);
}

describeOn(['valkey-8'], (engine) => {
  it('is refused by a bundled node with hash fields that expire, which logs the reason', async () => {
    const master = await startUndelayed('bundled');
    await run(master.client, hashesWithTimes);
    const replica = await startUndelayed(engine);
    await run(replica.client, [['REPLICAOF', '127.0.0.1', master.port]]);
    await until(() => master.log.some((line) => line.includes("Can't synchronize replica")), 'the log line');
    expect(await replica.info('master_link_status')).toBe('down');
    await run(master.client, [['DEL', 'small', 'large', 'expires']]);
    await replica.untilInfo('master_link_status', 'up');
  });
});

describeOn(['redis-server', 'redis-8', 'valkey-8', 'valkey-9'], (engine) => {
  const expiringFields = engine === 'redis-8' || engine === 'valkey-9';

  it.each(['yes', 'no'])('a bundled node follows it, with repl-diskless-sync %s', async (diskless) => {
    const master = await startUndelayed(engine, '--repl-diskless-sync', diskless);
    await expectReplicated(master, await startUndelayed('bundled'), expiringFields);
  });

  it('a bundled node follows it, and parses the data as they arrive', async () => {
    const master = await startUndelayed(engine);
    await expectReplicated(
      master,
      await startUndelayed('bundled', '--repl-diskless-load', 'swapdb'),
      expiringFields,
    );
  });

  it.each(['yes', 'no'])('it follows a bundled node, with repl-diskless-sync %s', async (diskless) => {
    const master = await startUndelayed('bundled', '--repl-diskless-sync', diskless);
    await expectReplicated(master, await startUndelayed(engine), expiringFields);
  });
});
