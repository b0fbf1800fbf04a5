import { expect, it } from 'vitest';
import { expectFailure, trib } from '../helpers/programs/run.ts';
import { describeOn } from '../helpers/servers/engines.ts';
import { startServers, until } from '../helpers/servers/servers.ts';
import { textAt } from './unfit-servers.shared.ts';

describeOn(['valkey-8', 'valkey-9'], (engine) => {
  it('create and add-node refuse Valkey with Redis 8, and check reports it', async () => {
    await using servers = await startServers(['redis-8', 'redis-8', 'redis-8', engine]);
    const [a = '', b = '', c = '', valkey = ''] = servers.addresses;
    const mixed = await trib(['create', a, b, valkey, '--yes']);
    expectFailure(mixed, 5, /Redis 8\.0 and Valkey \d\.1 cannot be in one cluster/);
    for (const address of servers.addresses)
      expect(await textAt(address, 'CLUSTER', 'INFO')).toContain('cluster_known_nodes:1\r');

    expect((await trib(['create', a, b, c, '--yes'])).code).toBe(0);
    const added = await trib(['add-node', valkey, a]);
    expect([added.code, added.stderr]).toEqual([5, expect.stringContaining('cannot be in one cluster')]);
    expect(await textAt(valkey, 'CLUSTER', 'INFO')).toContain('cluster_known_nodes:1\r');

    await textAt(valkey, 'CLUSTER', 'MEET', '127.0.0.1', a.split(':')[1] ?? '');
    await until(async () => {
      const checked = JSON.parse((await trib(['check', a, '--json'])).stdout);
      return checked.findings.some(({ kind }: { kind: string }) => kind === 'incompatible-servers');
    }, 'check to name the mixture');
  });
});
