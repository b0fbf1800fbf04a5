import { readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { startNode } from '../../src/node/node.ts';
import { SourceLock } from '../../src/sync/lock.ts';
import { startCluster, startSentinel, startServer, type TestNode } from '../../src/testing/index.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import { listen } from '../helpers/fakes/listen.ts';
import { startTrib } from '../helpers/programs/running-program.ts';
import { until } from '../helpers/servers/servers.ts';
import { simulated } from '../sim/world/vitest.ts';
import { clusterOn, fromCluster, fromServer, release, Scene } from './scene.ts';

const bundled = ['bundled', 'bundled'] as const;
const cutover = { until: 'cutover' } as const;

async function limitOf(node: TestNode): Promise<number> {
  return Number(((await node.call('CONFIG', 'GET', 'min-replicas-to-write')) as string[])[1]);
}

simulated();

describe('the preflight of a cutover', () => {
  it('names a replica that is down, and does not wait for one that goes silent', async () => {
    await using scene = await fromCluster(bundled, { masters: 1, replicas: 2 }, { masters: 1 });
    const [master, down, silent] = scene.source.nodes as [TestNode, TestNode, TestNode];
    await scene.fill(20);
    await scene.source.ready();
    await down.kill();
    await scene.sync({ ...cutover, dryRun: true });
    expect(scene.notes).toContainEqual(
      expect.stringContaining(`cannot lock the replica 127.0.0.1:${down.port}`),
    );
    const { pause } = SourceLock.prototype;
    const spy = vi.spyOn(SourceLock.prototype, 'pause').mockImplementation(function (
      this: SourceLock,
      forMs,
    ) {
      silent.pause();
      return pause.call(this, forMs);
    });
    onTestFinished(() => spy.mockRestore());
    const result = await scene.sync(cutover);
    expect(result?.cutover?.stoppedMs).toBeLessThan(900);
    for (const { port } of [down, silent])
      expect(scene.notes).toContainEqual(expect.stringContaining(`${port} will accept writes if`));
    expect(await limitOf(master)).toBe(1_000_000);
    silent.resume();
  });

  it('names what is locked but not copied, and refuses to copy nothing', async () => {
    await using scene = await fromServer(bundled, [], { masters: 1 });
    const dry = { ...cutover, dryRun: true };
    await scene.sync(dry);
    expect(scene.notes).toContainEqual(expect.stringContaining('The source has no keys.'));
    await scene.fill(1);
    await scene.from.call('MOVE', 'key:0', 2);
    await expect(scene.sync({ ...dry, onlyDb0: true })).rejects.toThrow(
      'stop the writes to 1 key in database 2',
    );
    await scene.fill(12);
    await expect(scene.sync({ ...dry, match: 'typo:*' })).rejects.toThrow('would copy nothing');

    const some = { ...cutover, onlyDb0: true, match: 'key:1*' };
    const uncopied = '1 key in database 2; 9 keys outside the patterns, such as key:';
    await scene.sync({ ...some, dryRun: true });
    expect(scene.notes).toContainEqual(expect.stringContaining(`are not copied: ${uncopied}`));
    await scene.sync(some);
    expect(scene.notes).toContainEqual(expect.stringContaining(`this sync has not copied: ${uncopied}`));
  });

  it('refuses a target whose clock would lose keys, also those written after the plan', async () => {
    const server = await startServer();
    await using scene = new Scene(server, [server], await startCluster({ masters: 1, clock: 'manual' }));
    await scene.target.advance(60_000);
    await server.call('SET', 'lasting', 'x', 'EX', 9000);
    const late = scene.sync({
      ...cutover,
      approve: async () => (await server.call('SET', 'session', 'x', 'EX', 30)) === 'OK',
    });
    await expect(late).rejects.toThrow(/clock of the target.*- session/s);
    await expect(scene.sync({ ...cutover, dryRun: true })).rejects.toThrow('- session');
    await server.call('DEL', 'session');
    expect(await scene.sync(cutover)).toMatchObject({ cutover: {} });
  });
});

describe('--release', () => {
  it('takes the lock out of a configuration file', async () => {
    const dir = tempDir();
    const file = join(dir, 'redis.conf');
    const text = `dir ${dir}\nsave ""\nrepl-diskless-sync-delay 0\n`;
    const withServer = async (
      use: (node: { port: number }, own: Scene<{ stop(): Promise<void> }>) => Promise<void>,
    ) => {
      const node = await startNode({ argv: [file], anyPort: true });
      await using own = new Scene(
        { stop: () => node.close() },
        [node],
        await clusterOn('bundled', { masters: 1 }),
      );
      await use(node, own);
    };
    writeFileSync(file, text);
    await withServer(async (node, own) => {
      await own.sync(cutover);
      expect(readFileSync(file, 'utf8')).toContain('min-replicas-to-write 1000000');
      await release(node);
      expect(readFileSync(file, 'utf8')).not.toContain('1000000');
    });
    writeFileSync(file, `${text}min-replicas-to-write 1000000\n`);
    await withServer(async (node, own) => {
      expect(await release(node)).toEqual([]);
      expect(readFileSync(file, 'utf8')).not.toContain('1000000');
      await own.from.call('CONFIG', 'SET', 'min-replicas-to-write', 1_000_000);
      await own.from.call('ACL', 'SETUSER', 'default', '-config|rewrite');
      expect(await release(node)).toEqual([expect.stringContaining('set min-replicas-to-write 0 there')]);
      await own.from.call('SET', 'a', 1);
    });
  });

  it('releases the other nodes of a cluster whose master is down', async () => {
    await using cluster = await clusterOn('bundled');
    const [down, ...others] = cluster.nodes as [TestNode, ...TestNode[]];
    for (const node of others) await node.call('CONFIG', 'SET', 'min-replicas-to-write', 1_000_000);
    await down.kill();
    await expect(release(...cluster.nodes)).rejects.toThrow(
      new RegExp(`may still refuse.*${down.port}`, 's'),
    );
    expect(await Promise.all(others.map(limitOf))).toEqual([0, 0]);
  });

  it('releases the replicas of a master that is down', async () => {
    await using group = await startSentinel();
    const { master, replicas } = group;
    const [replica] = replicas as [TestNode];
    for (const sentinel of group.sentinels) await sentinel.call('SENTINEL', 'SET', group.name, 'quorum', 9);
    await master.kill();
    for (const seeds of [group.sentinels, [replica]]) {
      await replica.call('CONFIG', 'SET', 'min-replicas-to-write', 1_000_000);
      await expect(release(...seeds)).rejects.toThrow(new RegExp(`may still refuse.*${master.port}`, 's'));
      expect(await limitOf(replica)).toBe(0);
    }
  });
});

it('goes on after SIGHUP without a terminal', async () => {
  await using scene = await fromServer(bundled, [], { masters: 1 });
  const running = startTrib(['sync', ...scene.words, '--yes', '--state-dir', scene.dir]);
  try {
    await until(() => running.stdout.includes('>>> Sync'), 'the start');
    running.signal('SIGHUP');
    await scene.fill(1);
    await until(async () => (await scene.to.call('EXISTS', 'key:0')) === 1, 'the copy');
  } finally {
    running.signal('SIGTERM');
  }
  expect(await running.ended).toMatchObject({ code: 143 });
});

it('refuses at once a source that is too old to follow, or a node without a cluster', async () => {
  const server = await startServer();
  await using scene = new Scene(server, [server], await clusterOn('bundled', { masters: 1, spares: 1 }));
  await expect(scene.sync({ source: scene.target.spares })).rejects.toThrow('belongs to no cluster');
  // Shows the INFO of Redis 3, with the same length.
  await using old = await listen((client) => {
    const upstream = connect(server.port, '127.0.0.1').on('error', () => client.destroy());
    client.on('close', () => upstream.destroy()).pipe(upstream);
    upstream.on('data', (chunk: Buffer) => {
      const text = chunk.toString('latin1').replace(/redis_version:\d/g, 'redis_version:3');
      client.write(text.replaceAll('master_replid', 'unknown_field'), 'latin1');
    });
  });
  const source = [{ host: '127.0.0.1', port: old.port }];
  await expect(scene.sync({ source, until: 'stopped' })).rejects.toThrow('that needs Redis 4.0');
  await scene.fill(3);
  expect(await scene.sync({ source })).toMatchObject({ written: 3 });
});
