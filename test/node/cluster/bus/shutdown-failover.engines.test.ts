/** SHUTDOWN FAILOVER: a replica takes over from a master that stops, long before the node timeout. */
import { expect, it } from 'vitest';
import { slotTags } from '../../../helpers/data/slot-tags.ts';
import { describeOn } from '../../../helpers/servers/engines.ts';
import { type ClusterEngine, startJoined } from '../../../helpers/servers/mixed-cluster.ts';
import { until } from '../../../helpers/servers/servers.ts';

/** Starts three masters, and a replica of the first one. */
async function start(master: ClusterEngine, replica: ClusterEngine) {
  const mixed = await startJoined([master, 'bundled', 'bundled', replica], '--cluster-node-timeout', '60000');
  const [old, successor] = mixed.pick(0, 3);
  await successor.replicate(old);
  await until(async () => (await old.infoLine('slave0')).includes('state=online'), 'the replica');
  return { old, successor };
}

async function expectHandover(master: ClusterEngine, replica: ClusterEngine): Promise<void> {
  const key = `{${slotTags()[0]}}key`;
  const { old, successor } = await start(master, replica);
  await until(async () => String(await old.call('SET', key, 'value')) === 'OK', 'the slot to be served');
  // The connection closes without a reply.
  await old.call('SHUTDOWN', 'NOSAVE', 'FAILOVER').catch(() => undefined);
  await successor.untilInfo('role', 'master');
  expect(String(await successor.call('GET', key))).toBe('value');
}

describeOn(['bundled'], () => {
  it('from a bundled node to a bundled node', () => expectHandover('bundled-process', 'bundled'));

  it('SHUTDOWN SAFE stops no master with slots', async () => {
    const { old } = await start('bundled', 'bundled');
    expect(String(await old.call('SHUTDOWN', 'SAFE'))).toContain('Errors trying to SHUTDOWN');
    expect(String(await old.call('PING'))).toBe('PONG');
  });
});

describeOn(['valkey-9'], (server) => {
  it('from a bundled node', () => expectHandover('bundled-process', server));
  it('to a bundled node', () => expectHandover(server, 'bundled'));
});
