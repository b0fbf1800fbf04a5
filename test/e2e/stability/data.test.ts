import { join } from 'node:path';
import { Cluster, Redis } from 'ioredis';
import { describe, expect, it, onTestFinished } from 'vitest';
import { startCluster } from '../../helpers/servers/clusters.ts';
import { copyOf, expectDone, ports, released, startKept, useSetUp } from './data.shared.ts';

useSetUp();

describe('files from commit df28756', () => {
  async function expectFourKeys(port = 0): Promise<void> {
    const client = new Cluster([{ host: '127.0.0.1', port }]);
    onTestFinished(() => client.disconnect());
    expect(await client.get('plain')).toBe('value');
    expect(await client.hgetall('fields')).toEqual({ a: '1', b: '2' });
    expect(await client.call('HPEXPIRETIME', 'fields', 'FIELDS', 2, 'a', 'b')).toEqual([
      4_102_444_800_000, -1,
    ]);
    expect(await client.call('VSIM', 'vectors', 'ELE', 'east')).toEqual(['east', 'north']);
    expect(await client.xlen('log')).toBe(1);
  }

  it('up starts a kept cluster with its data; its plans still apply', async () => {
    await startKept(copyOf('0.1.0-df28756/keep-cluster'));
    await expectFourKeys(ports[0]);
    const plans = copyOf('0.1.0-df28756/plans');
    for (const plan of ['drain.json', 'reshard.json'])
      await expectDone(['apply', join(plans, plan), '--dry-run']);
  });

  it('up starts a kept master with its Sentinels', async () => {
    await startKept(copyOf('0.1.0-df28756/keep-sentinel'));
    for (const port of ports.slice(2, 5)) {
      const client = new Redis({ name: 'mymaster', sentinels: [{ host: '127.0.0.1', port }] });
      onTestFinished(() => client.disconnect());
      expect(await client.get('plain')).toBe('value');
    }
  });

  it('restore loads a backup', async () => {
    await using live = await startCluster(3, { engine: 'bundled', nodeTimeoutMs: 15_000 });
    await expectDone(['restore', join(released, '0.1.0-df28756/backup'), live.addresses[0] ?? '', '--yes']);
    await expectFourKeys(live.ports[0]);
  });
});
