/**
 * Measures a failover by Sentinels from kill -9 of a master until a client that follows them writes again: bundled
 * servers and Sentinels beside those of Redis, with the same settings.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { trib } from '../test/helpers/programs/run.ts';
import { until } from '../test/helpers/servers/servers.ts';
import { median, milliseconds, type Row } from './measure.ts';

const downAfterMs = 1000;
/** Elections start at random moments, so a single round says little. */
const rounds = 7;
const retryMs = 10;

interface Group {
  readonly sentinels: readonly string[];
  readonly processes: readonly { readonly pid: number }[];
}

async function failover(engine: 'bundled' | 'redis-server'): Promise<number> {
  const dir = mkdtempSync(join(tmpdir(), 'trib-bench-'));
  const place = ['--dir', join(dir, 'group')];
  const layout = ['--sentinel', '--replicas', '2', '--port', '0', '--node-timeout', String(downAfterMs)];
  const made = await trib(['up', ...layout, '--engine', engine, ...place, '--detach', '--json']);
  const { sentinels, processes } = JSON.parse(made.stdout) as Group;
  const client = new Redis({
    sentinels: sentinels.map((address) => ({ host: '127.0.0.1', port: Number(address.split(':')[1]) })),
    name: 'mymaster',
    retryStrategy: () => retryMs,
    sentinelRetryStrategy: () => retryMs,
    maxRetriesPerRequest: null,
  });
  client.on('error', () => {});
  try {
    await until(async () => (await client.set('key', 0)) === 'OK', 'the first write');
    const startMs = performance.now();
    process.kill(processes[0]?.pid ?? 0, 'SIGKILL');
    await client.set('key', 1);
    return performance.now() - startMs;
  } finally {
    client.disconnect();
    await trib(['down', ...place]);
    rmSync(dir, { recursive: true, force: true });
  }
}

export async function sentinelRows(): Promise<Row[]> {
  const times: [number[], number[]] = [[], []];
  for (let round = 0; round < rounds; round++) {
    times[0].push(await failover('bundled'));
    times[1].push(await failover('redis-server'));
  }
  const [ours, peer] = [median(times[0]), median(times[1])];
  return [
    {
      name: `Sentinel: from kill -9 of a master to the next write, down after ${downAfterMs} ms; redis-server`,
      ours: milliseconds(ours),
      peer: milliseconds(peer),
      figure: `${(ours / peer).toFixed(2)} x`,
      goal: '<= 1 x',
      met: ours <= peer,
    },
  ];
}
