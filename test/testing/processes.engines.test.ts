import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { expect, it } from 'vitest';
import { stillRuns } from '../../src/core/platform/processes.ts';
import { describeOn, programOf } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { start } from './processes.shared.ts';

describeOn(['bundled', 'redis-6', 'redis-server', 'valkey-9'], (engine) => {
  const options = engine === 'bundled' ? { processes: true } : { engine: programOf(engine) };

  it('a cluster of processes fails over, moves slots and restores keys', async () => {
    const { cluster, redis } = await start({
      ...options,
      replicas: 1,
      config: { requirepass: 'secret', maxmemory: '100mb' },
    });
    expect([cluster.masters.length, cluster.replicas.length]).toEqual([3, 3]);
    await redis.mset('{user}:1', 'a', '{user}:2', 'b');
    await redis.pexpireat('{user}:2', 4_102_444_800_000);
    const snapshot = await cluster.snapshot();

    await cluster.ready();
    const owner = cluster.masterOf('{user}:1');
    await owner.kill();
    await cluster.ready();
    const successor = cluster.masterOf('{user}:1');
    expect([owner.isRunning, successor !== owner]).toEqual([false, true]);
    await cluster.heal();
    expect([owner.role, cluster.replicasOf(successor)]).toEqual(['replica', [owner]]);
    await owner.failover();
    await until(() => owner.role === 'master', 'the failover');
    await cluster.ready();

    const target = cluster.masters.find((node) => node !== owner) ?? owner;
    const held = await cluster.openSlot('{user}:1', target, { moved: ['{user}:1'] });
    await expect(owner.call('MGET', '{user}:1', '{user}:2')).rejects.toThrow(/^(?:TRYAGAIN|ASK)/);
    await held.finish();
    expect(cluster.masterOf('{user}:1')).toBe(target);
    expect(await redis.mget('{user}:1', '{user}:2')).toEqual(['a', 'b']);

    await redis.set('another', 'x');
    await cluster.restore(snapshot);
    expect(await redis.mget('{user}:1', '{user}:2')).toEqual(['a', 'b']);
    expect([await redis.exists('another'), await redis.pttl('{user}:2')]).toEqual([0, expect.any(Number)]);
  });

  it('ends with a test process that is killed, paused nodes too', async () => {
    const program = `
        const { startCluster } = await import(${JSON.stringify(pathToFileURL('dist/testing.js'))});
        const cluster = await startCluster(${JSON.stringify({ ...options, masters: 1, replicas: 1 })});
        const ask = async (node) => {
          const pid = /process_id:(\\d+)/.exec(await node.call('INFO', 'server'))[1];
          return [Number(pid), (await node.call('CONFIG', 'GET', 'dir'))[1]];
        };
        const nodes = await Promise.all(cluster.nodes.map(ask));
        if (process.platform !== 'win32') cluster.nodes[0].pause();
        console.log(JSON.stringify(nodes));
      `;
    const child = spawn(process.execPath, ['--input-type=module', '-e', program], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    const [line] = await once(child.stdout, 'data');
    const nodes: [number, string][] = JSON.parse(String(line));
    expect(nodes.filter(([pid, dir]) => stillRuns(pid, '') && existsSync(dir))).toHaveLength(2);
    child.kill('SIGKILL');
    await until(() => nodes.every(([pid, dir]) => !stillRuns(pid, '') && !existsSync(dir)), 'the end');
  });
});
