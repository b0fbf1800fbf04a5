import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { type SentinelGroup, startSentinel } from '../../../src/testing/index.ts';
import { trib } from '../../helpers/programs/run.ts';
import { until } from '../../helpers/servers/servers.ts';
import { simulated } from '../../sim/world/vitest.ts';

simulated();

describe('bundled Sentinels', () => {
  let group: SentinelGroup;
  beforeAll(async () => {
    group = await startSentinel();
    // A busy machine must not cause a failover.
    for (const sentinel of group.sentinels)
      await sentinel.call('SENTINEL', 'SET', group.name, 'down-after-milliseconds', 10_000);
  });
  afterAll(() => group?.stop());

  async function outputOf(command: string, ...words: string[]): Promise<string> {
    const { code, stdout, stderr } = await trib([command, group.sentinels[0]?.address ?? '', ...words]);
    expect([code, stderr], stdout).toEqual([0, '']);
    return stdout;
  }

  it('trib wait, check, nodes and watch find the group', async () => {
    expect(await outputOf('wait')).toContain('ready');
    expect(await outputOf('check')).toContain(`mymaster: ${group.master.address}, 1 replica, 3 Sentinels`);
    expect(JSON.parse(await outputOf('nodes', '--json')).nodes).toHaveLength(5);
    expect(await outputOf('watch', '--once')).toContain('sentinels  3 of 3 answer');
  });

  it('trib failover refuses before any change if the old master could not be demoted', async () => {
    const { master, replicas, sentinels } = group;
    for (const node of [master, ...replicas])
      await node.call('ACL', 'SETUSER', 'operator', 'on', '>secret', '~*', '&*', '+@all', '-replicaof');
    const { code, stderr } = await trib([
      'failover',
      sentinels[0]?.address ?? '',
      '--user',
      'operator',
      '--pass',
      'secret',
    ]);
    expect([code, stderr]).toEqual([4, expect.stringContaining('+replicaof')]);
    expect(group.master).toBe(master);
  });

  it('trib failover promotes the replica, with the key that trib call wrote', async () => {
    const [replica] = group.replicas;
    await outputOf('call', '--masters', 'set', 'key', 'value');
    await outputOf('failover');
    expect(group.master.address).toBe(replica?.address);
    expect(await group.master.call('GET', 'key')).toBe('value');
  });
});

it('trib failover does not take the offset of an earlier history for all writes', async () => {
  const group = await startSentinel();
  onTestFinished(() => group.stop());
  const { master, sentinels } = group;
  for (const sentinel of sentinels)
    await sentinel.call('SENTINEL', 'SET', group.name, 'down-after-milliseconds', 60_000);
  await master.call('SET', 'old', 'x'.repeat(100_000));
  await group.ready();
  await group.replicas[0]?.call('CONFIG', 'SET', 'masterauth', 'wrong');
  await master.kill();
  await master.restart({ data: false });
  await until(
    () => master.call('SET', 'new', 'value').then(Boolean, () => false),
    'a write to the restarted master',
  );
  const { code, stderr } = await trib(['failover', sentinels[0]?.address ?? '']);
  expect([code, stderr]).toEqual([5, expect.stringContaining('not continue the data of its replica')]);
});
