import { existsSync } from 'node:fs';
import { Redis } from 'ioredis';
import { expect, it } from 'vitest';
import { expectDone, trib } from '../../helpers/programs/run.ts';
import { textAt } from '../../helpers/servers/clusters.ts';
import { describeOn } from '../../helpers/servers/engines.ts';
import { dir, useSetUp } from '../up/folder.shared.ts';

useSetUp();

interface UpData {
  readonly masterName: string;
  readonly sentinels: readonly string[];
  readonly addresses: readonly string[];
  readonly processes: readonly { readonly pid: number; readonly port: number }[];
}

async function up(engine: string, ...words: string[]): Promise<UpData> {
  const all = ['up', '--sentinel', '--engine', engine, '--dir', dir, '--detach', '--json', ...words];
  const { code, stdout, stderr } = await trib(all);
  expect([code, stderr]).toEqual([0, '']);
  return JSON.parse(stdout) as UpData;
}

const addressOf = (address = ''): { host: string; port: number } => ({
  host: '127.0.0.1',
  port: Number(address.split(':')[1]),
});

describeOn(['bundled', 'redis-server'], (engine) => {
  it('trib up --sentinel starts a group that replaces its master, and keeps its data and roles', async () => {
    const made = await up(engine, '--port', '0', '--node-timeout', '1000', '--keep');
    expect([made.masterName, made.addresses.length, made.sentinels.length]).toEqual(['mymaster', 2, 3]);
    const client = new Redis({ sentinels: made.sentinels.map(addressOf), name: 'mymaster' });
    client.on('error', () => {});
    try {
      await client.set('name', 'trib');
      await client.wait(1, 5000);
      // On a busy machine the Sentinels may split their votes, and by default they try again after six minutes.
      for (const address of made.sentinels)
        await textAt(addressOf(address).port, 'SENTINEL', 'SET', 'mymaster', 'failover-timeout', 5000);
      process.kill(made.processes[0]?.pid ?? 0, 'SIGKILL');
      const [seed = ''] = made.sentinels;
      expect(await expectDone('wait', seed, '--timeout', '60000')).toContain('ready');
      expect(await client.get('name')).toBe('trib');
    } finally {
      client.disconnect();
    }
    const status = await trib(['status', '--dir', dir, '--json']);
    expect(status.code).toBe(1);
    expect(JSON.parse(status.stdout)).toMatchObject({
      masters: [{ port: made.processes[1]?.port }],
      findings: [{ kind: 'no-candidate' }, { kind: 'stale-replica' }],
    });

    expect((await trib(['down', '--dir', dir])).stdout).toContain('the data is kept');
    const again = await up(engine);
    expect(again.sentinels).toEqual(made.sentinels);
    const nodes = await trib(['nodes', again.sentinels[0] ?? '', '--json']);
    expect(JSON.parse(nodes.stdout).masters).toMatchObject([{ port: made.processes[1]?.port }]);
    expect((await trib(['status', '--dir', dir])).code).toBe(0);
    expect((await trib(['down', '--dir', dir, '--purge'])).code).toBe(0);
    expect(existsSync(dir)).toBe(false);
  });
});
