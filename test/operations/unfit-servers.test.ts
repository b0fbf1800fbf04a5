import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { trib } from '../helpers/programs/run.ts';
import { describeOn } from '../helpers/servers/engines.ts';
import { type Servers, startServers, until } from '../helpers/servers/servers.ts';

let servers: Servers | undefined;
afterEach(async () => {
  await servers?.stop();
  servers = undefined;
});

async function textAt(address: string, ...words: string[]): Promise<string> {
  const connection = await RawConnection.open(Number(address.split(':')[1]));
  try {
    return await connection.text(...words);
  } finally {
    connection.close();
  }
}

describeOn(['valkey-8', 'valkey-9'], (engine) => {
  it('create and add-node refuse Valkey with Redis 8, and check reports it', async () => {
    servers = await startServers(['redis-8', 'redis-8', 'redis-8', engine]);
    const [a = '', b = '', c = '', valkey = ''] = servers.addresses;
    const mixed = await trib(['create', a, b, valkey, '--yes']);
    expect([mixed.code, mixed.stderr]).toEqual([
      5,
      expect.stringMatching(/Redis 8\.0 and Valkey \d\.1 cannot be in one cluster/),
    ]);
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

describeOn(['bundled', 'redis-server'], (engine) => {
  it('create and add-node refuse nodes with the same nodes.conf and show the cure', async () => {
    servers = await startServers(Array(5).fill(engine));
    const { dirOf } = servers;
    const addresses = await servers.restartElsewhere(() =>
      copyFile(join(dirOf(0), 'nodes.conf'), join(dirOf(4), 'nodes.conf')),
    );
    const [a = '', b = '', c = '', d = '', clone = ''] = addresses;
    const refused = await trib(['create', a, b, c, clone, '--yes']);
    expect(refused.code).toBe(5);
    expect(refused.stderr).toContain(`Nodes ${a} and ${clone} have the same node ID`);
    expect(refused.stderr).toContain('CLUSTER RESET HARD');
    expect(await textAt(a, 'CLUSTER', 'INFO')).toContain('cluster_slots_assigned:0\r');
    const twice = await trib(['create', a, b, c, a.replace('127.0.0.1', 'localhost'), '--yes']);
    expect([twice.code, twice.stderr]).toEqual([2, expect.stringContaining('are the same node')]);

    expect((await trib(['create', a, b, c, '--yes'])).code).toBe(0);
    const added = await trib(['add-node', clone, b]);
    expect([added.code, added.stderr]).toEqual([
      5,
      expect.stringContaining(`Nodes ${a} and ${clone} have the same node ID`),
    ]);
    await textAt(clone, 'CLUSTER', 'RESET', 'HARD');
    const cured = await trib(['add-node', clone, b]);
    expect([cured.code, cured.stderr]).toEqual([0, '']);
    const known = await trib(['add-node', clone, b]);
    expect([known.code, known.stderr]).toEqual([5, expect.stringContaining('is already in this cluster')]);
    expect((await trib(['add-node', d, b])).code).toBe(0);
  });
});
