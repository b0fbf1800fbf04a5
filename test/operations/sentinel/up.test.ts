import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { trib } from '../../helpers/programs/run.ts';
import { describeOn, needs } from '../../helpers/servers/engines.ts';

let parent: string;
let dir: string;
beforeEach(() => {
  parent = mkdtempSync(join(tmpdir(), 'trib-test-'));
  dir = join(parent, 'group');
});
afterEach(async () => {
  if (existsSync(join(dir, 'cluster.json'))) await trib(['down', '--dir', dir, '--purge']);
  rmSync(parent, { recursive: true, force: true });
});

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
  it(
    'trib up --sentinel starts a group that replaces its master, and keeps its data and roles',
    needs('time'),
    async () => {
      const made = await up(engine, '--port', '0', '--node-timeout', '1000', '--keep');
      expect([made.masterName, made.addresses.length, made.sentinels.length]).toEqual(['mymaster', 2, 3]);
      const client = new Redis({ sentinels: made.sentinels.map(addressOf), name: 'mymaster' });
      client.on('error', () => {});
      try {
        await client.set('name', 'trib');
        await client.wait(1, 5000);
        process.kill(made.processes[0]?.pid ?? 0, 'SIGKILL');
        const [seed = ''] = made.sentinels;
        expect((await trib(['wait', seed, '--timeout', '30000'])).stdout).toContain('ready');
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
    },
  );
});

describe('trib up --sentinel', () => {
  it('refuses flags that do not fit', async () => {
    const refusals = [
      [['--sentinel', '--masters', '3'], '--sentinel and --masters cannot be used together.'],
      [['--sentinels', '3'], '--sentinels needs --sentinel.'],
    ] as const;
    for (const [words, message] of refusals) {
      const { code, stderr } = await trib(['up', '--dir', dir, ...words]);
      expect([code, stderr]).toEqual([2, expect.stringContaining(message)]);
    }
    expect(existsSync(dir)).toBe(false);
  });
});
