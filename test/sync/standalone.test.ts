/** A server without cluster mode as the target of restore, sync and verify. */
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { lineWithAccess } from '../../src/cli/access/advised-access.ts';
import { advice } from '../../src/core/advice.ts';
import type { TribEvent } from '../../src/index.ts';
import { restore, sync } from '../../src/index.ts';
import { startServer, type TestServer } from '../../src/testing/index.ts';
import { withChecksum } from '../helpers/data/rdb-file.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import { expectFailure, expectOutput, signalled, trib, wordsToContinue } from '../helpers/programs/run.ts';
import { startTrib } from '../helpers/programs/running-program.ts';
import { until } from '../helpers/servers/servers.ts';
import { type Standalone, startUndelayed } from '../helpers/servers/standalone.ts';
import { simulated } from '../sim/world/vitest.ts';
import { differences } from './contents.ts';
import { clusterOn } from './scene.ts';

const at = ({ port }: { readonly port: number }): string => `127.0.0.1:${port}`;

async function server(options: Parameters<typeof startServer>[0] = {}): Promise<TestServer> {
  const started = await startServer({
    ...options,
    config: { 'repl-diskless-sync-delay': '0', ...options.config },
  });
  onTestFinished(() => started.stop());
  return started;
}

/** Starts a source with keys in the databases 0 and 5, and saves its file. */
async function filled(keys = 10): Promise<{ source: Standalone; file: string }> {
  const dir = tempDir();
  const source = await startUndelayed('bundled', '--dir', dir);
  const pairs = Array.from({ length: keys }, (_, index) => [`key:${index}`, index]);
  await source.client.text('MSET', ...pairs.flat());
  await source.client.text('COPY', 'key:0', 'other', 'DB', 5);
  await source.client.text('SAVE');
  return { source, file: join(dir, 'dump.rdb') };
}

async function follow(replica: TestServer, master: { readonly port: number }): Promise<void> {
  await replica.call('REPLICAOF', '127.0.0.1', master.port);
  await until(async () => /link_status:up/.test(String(await replica.call('INFO'))), 'the link');
}

describe('--standalone', () => {
  simulated();

  it('lets verify fail at once for an address at which nothing listens', async () => {
    const { file } = await filled();
    const ran = await trib(['verify', '127.0.0.1:1', '--standalone', '--from', file]);
    expect([ran.code, ran.stdout + ran.stderr]).toEqual([3, expect.not.stringContaining('trying again')]);
  });

  it('restores a file into its databases, and verifies them', async () => {
    const [{ source, file }, target] = [await filled(), await server()];
    const restored = await trib(['restore', file, at(target), '--standalone', '--yes']);
    expectOutput(restored, 0, '11 keys restored');
    expect(restored.stdout + restored.stderr).not.toMatch(/cluster|replica|slot/i);
    expect(await differences([source], [target])).toEqual([]);
    for (const from of [file, at(source)])
      expectOutput(await trib(['verify', at(target), '--from', from, '--standalone']), 0, 'No difference');
  });

  it('follows, cuts over and goes back with passwords, and does not warn of the rules of a cluster', async () => {
    const [source, target] = [await server({ password: 'one' }), await server({ password: 'two' })];
    const words = ['sync', at(target), '--from', at(source), '--standalone', '--yes'];
    const env = { TRIB_FROM_AUTH: 'one', REDISCLI_AUTH: 'two' };
    expectFailure(await trib(words), 4, 'REDISCLI_AUTH');
    const running = startTrib(words, { env });
    await until(() => /following/i.test(running.stdout), 'the first copy');
    await source.call('MSET', 'a', 1, 'b', 2);
    await until(async () => (await target.call('DBSIZE')) === 2, 'the copies');
    expectFailure(await trib(words, { env }), 5, /Another trib process/);
    running.signal('SIGINT');
    const stopped = await running.ended;
    expect(stopped.stdout + stopped.stderr).not.toContain('CROSSSLOT');

    const cutover = await trib([...words, '--cutover'], { env });
    expectOutput(cutover, 0, `  trib sync --from ${at(source)} --release\n`);
    await expect(source.call('INCR', 'a')).rejects.toThrow('NOREPLICAS');
    await target.call('INCR', 'a');
    expectFailure(await trib([...words, '--once'], { env }), 5, 'is complete');

    expect(await trib([...words, '--release'], { env })).toMatchObject({ code: 0 });
    const back = ['sync', at(source), '--from', at(target), '--standalone', '--yes', '--cutover'];
    const swapped = { TRIB_FROM_AUTH: 'two', REDISCLI_AUTH: 'one' };
    expectOutput(await trib(back, { env: swapped }), 0, 'The cutover is complete');
    expect(String(await source.call('GET', 'a'))).toBe('2');
  });

  it('is named by the refusal without it', async () => {
    const [{ source, file }, target] = [await filled(), await server()];
    for (const words of [
      ['restore', file, at(target)],
      ['sync', at(target), '--from', at(source), '--once'],
    ])
      expectFailure(
        await trib([...words, '--yes']),
        1,
        /not configured as a cluster node.*add --standalone/s,
      );
    expect(await target.call('DBSIZE')).toBe(0);
    expect((await trib(['check', at(target)])).stderr).not.toContain('--standalone');
  });

  it('refuses a replica, a node of a cluster, two servers, the source itself, and too few databases', async () => {
    const [{ source, file }, replica] = [await filled(), await server()];
    const small = await server({ config: { databases: '2' } });
    await using cluster = await clusterOn('bundled', { masters: 1 });
    await follow(replica, source);
    const commands = (target: string) => [
      ['restore', file, target],
      ['sync', target, '--from', at(source), '--once'],
    ];
    const refusals = [
      [at(replica), 5, `is a replica of ${at(source)}`],
      [cluster.nodes.map(at).join(), 2, 'Leave out --standalone'],
      [`${at(small)},${at(source)}`, 2, 'one server'],
      [at(small), 5, 'the directive "databases"'],
    ] as const;
    for (const [target, code, text] of refusals)
      for (const words of commands(target))
        expectFailure(await trib([...words, '--standalone', '--yes']), code, text);
    for (const from of [source, replica]) {
      const words = ['sync', at(source), '--from', at(from), '--standalone', '--replace-target', '--yes'];
      expectFailure(await trib(words), 5, 'The source is the target');
    }
    expectFailure(await trib(['verify', at(replica), '--from', file, '--standalone']), 5, 'is a replica');
    expect(await small.call('DBSIZE')).toBe(0);
  });

  it('advises no command for clusters if the server refuses writes', async () => {
    const [{ file }, target] = [await filled(), await server({ config: { 'min-replicas-to-write': '1' } })];
    const refused = await trib(['restore', file, at(target), '--standalone', '--yes']);
    expectFailure(refused, 5, 'NOREPLICAS');
    expect(refused.stderr).not.toContain('trib add-node');
  });

  it('takes a master that has a replica, and follows no failover to it', async () => {
    const [{ source }, target, replica] = [await filled(), await server(), await server()];
    await follow(replica, target);
    const running = startTrib(['sync', at(target), '--from', at(source), '--standalone', '--yes']);
    await until(() => /following/i.test(running.stdout), 'the first copy');
    expect(running.stdout + running.stderr).toContain('does not wait for the replicas');
    await replica.call('REPLICAOF', 'NO', 'ONE');
    await target.call('REPLICAOF', '127.0.0.1', replica.port);
    await source.client.text('SET', 'late', 1);
    expectFailure(await running.ended, 5, 'follows no failover');
    expect(await replica.call('EXISTS', 'late')).toBe(0);
  });

  it('stops a sync whose target restarts, and says how to go on', async () => {
    const [{ source }, target] = [await filled(), await server()];
    const words = ['sync', at(target), '--from', at(source), '--standalone', '--yes'];
    const running = startTrib(words);
    await until(() => /following/i.test(running.stdout), 'the first copy');
    await target.call('SAVE');
    await target.restart();
    const ended = await running.ended;
    expectFailure(ended, 5, /has restarted.*--replace-target/s);
    expect(ended.stderr).not.toContain('trib check');
    await source.client.text('SET', 'key:1', 'new');
    expectFailure(await trib([...words, '--once']), 5, '--replace-target');
    expectOutput(await trib([...words, '--once', '--replace-target']), 0, 'caught up');
    expect(await differences([source], [target])).toEqual([]);
  });

  it('keeps a cutover final after both servers have restarted, unless the target is empty', async () => {
    const [source, target] = [await server(), await server()];
    await source.call('SET', 'key', 'old');
    const words = ['sync', at(target), '--from', at(source), '--standalone', '--cutover', '--yes'];
    expectOutput(await trib(words), 0, 'The cutover is complete');
    await target.call('SET', 'key', 'new');
    for (const each of [source, target]) {
      await each.call('SAVE');
      await each.restart();
    }
    expectFailure(await trib([...words, '--replace-target']), 5, 'The cutover to this target is complete');
    expect(String(await target.call('GET', 'key'))).toBe('new');
    await target.call('FLUSHALL');
    expectOutput(await trib(words), 0, 'The cutover is complete: 1 key copied');
  });

  it.each([
    ['cuts over other servers at the same addresses after a copy into the empty one', [], 0],
    [
      'keeps the record of a cutover if the new server had keys of another database',
      [
        ['SELECT', 5],
        ['SET', 'a', 1],
      ],
      5,
    ],
  ])('%s', async (_, commands, code) => {
    const [source, target] = [await server(), await server()];
    await source.call('SET', 'first', 1);
    const words = ['sync', at(target), '--from', at(source), '--standalone', '--only-db0', '--yes'];
    expectOutput(await trib([...words, '--cutover']), 0, 'The cutover is complete');
    for (const each of [source, target]) await each.restart();
    await Promise.all([source.call('SET', 'second', 1), target.send([['FLUSHALL'], ...commands])]);
    expectOutput(await trib([...words, '--once']), 0, 'caught up');
    expect((await trib([...words, '--cutover'])).code).toBe(code);
  });

  it('keeps a cutover final for the same running server, even if it is empty', async () => {
    const [source, target] = [await server(), await server()];
    await source.call('SET', 'job', 1);
    const words = ['sync', at(target), '--from', at(source), '--standalone', '--yes'];
    await trib([...words, '--cutover']);
    await target.call('DEL', 'job');
    expectFailure(await trib([...words, '--once']), 5, 'The cutover to this target is complete');
  });

  it('says with what it has compared', async () => {
    const [{ source, file }, target] = [await filled(), await server()];
    await trib(['restore', file, at(target), '--standalone', '--yes']);
    const saidOf = async (from: string, to = at(target)) =>
      (await trib(['verify', to, '--from', from, '--standalone'])).stdout.split('\n')[0];
    expect([
      await saidOf(at(source)),
      await saidOf(dirname(file)),
      await saidOf(`redis://${at(source)}/5`, `redis://${at(target)}/5`),
    ]).toEqual([
      `Compared with the server at ${at(source)}.`,
      `Compared with the file ${file}.`,
      `Compared database 5 with database 5 of the server at ${at(source)}.`,
    ]);
  });

  it.each([
    ['redis-7.2', [], 'cannot hold 2 hashes whose fields expire'],
    ['valkey-8.1', ['--match', 'user:*'], 'cannot hold up to 2 hashes'],
    ['valkey-8.1', ['--match', 'page:*'], undefined],
    ['valkey-8.1', ['--only-db0'], 'cannot hold 1 hash whose'],
    ['redis-7.4', [], undefined],
  ] as const)('a dry run to %s with %j warns of expiring fields: %s', async (version, flags, said) => {
    const [source, target] = [await server({ version: 'redis-7.4' }), await server({ version })];
    const hash = [
      ['HSET', 'user:1', 'token', 1],
      ['HEXPIRE', 'user:1', 3600, 'FIELDS', 1, 'token'],
    ];
    await source.send([['SET', 'page:1', 1], ...hash, ['COPY', 'user:1', 'user:1', 'DB', 3]]);
    const { code, stdout, stderr } = await trib([
      'sync',
      at(target),
      '--from',
      at(source),
      '--standalone',
      '--dry-run',
      ...flags,
    ]);
    expect([code, /cannot hold.*/.exec(stdout + stderr)?.[0]]).toEqual([
      0,
      said && expect.stringContaining(said),
    ]);
  });

  it('names the database of a key that it does not restore', async () => {
    const [{ file }, target] = [await filled(), await server()];
    await target.call('SET', 'other', 'differs');
    await target.call('MOVE', 'other', 5);
    expectFailure(
      await trib(['restore', file, at(target), '--standalone', '--yes']),
      5,
      /other \(database 5\)/,
    );
  });

  describe('with a restore that does not finish', () => {
    const keys = 20_000;
    async function interrupted(signal: NodeJS.Signals) {
      const [{ file }, target] = [await filled(keys), await server()];
      const env = { XDG_STATE_HOME: tempDir() };
      const words = ['restore', file, at(target), '--standalone', '--yes'];
      const ran = await signalled(words, signal, async () => (await target.call('DBSIZE')) !== 0, { env });
      expect(await target.call('DBSIZE')).toBeLessThan(keys);
      return { target, words, ran, env };
    }

    it.each(['SIGINT', 'SIGKILL'] as const)('is resumed after %s', async (signal) => {
      const { target, ran, env } = await interrupted(signal);
      const words = signal === 'SIGINT' ? wordsToContinue(ran) : ['resume', '--yes'];
      expect(await trib(words, { env })).toMatchObject({ code: 0 });
      expect(await target.call('DBSIZE')).toBe(keys);
    });

    it('advises no trib check if the server fails', async () => {
      const [{ file }, target] = [await filled(), await server()];
      target.delay(50);
      const running = startTrib(['restore', file, at(target), '--standalone', '--yes']);
      await until(() => running.stdout.includes('>>> Restore'), 'the first step');
      await target.kill();
      const { code, stderr } = await running.ended;
      expect([code === 0, stderr.includes('trib check')]).toEqual([false, false]);
      expect(stderr).toContain(`trib resume ${at(target)}`);
    });

    it('stops if the server restarts between two batches', async () => {
      const [{ file }, target] = [await filled(keys), await server()];
      target.delay(50);
      const running = startTrib(['restore', file, at(target), '--standalone', '--yes']);
      await until(async () => (await target.call('DBSIZE')) !== 0, 'the first keys');
      await target.restart();
      const ended = await running.ended;
      expectFailure(ended, 5, 'Run the restore or sync again');
      expect(ended.stderr).not.toMatch(/trib (check|resume)/);
    });

    it('says what to do after a restart of the server', async () => {
      const { target, words, env } = await interrupted('SIGKILL');
      await target.restart();
      const advice = `trib resume ${at(target)} --forget`;
      for (const address of [[], [at(target)]])
        expectFailure(await trib(['resume', ...address, '--yes'], { env }), 5, advice);
      expectOutput(await trib(advice.split(' ').slice(1), { env }), 0, 'Deleted plans: restore');
      expectOutput(await trib(words, { env }), 0, 'restored');
    });
  });

  it('is part of the commands that trib advises', async () => {
    const [file, target] = [join(tempDir(), 'newer.rdb'), await server()];
    writeFileSync(file, withChecksum(Buffer.from('REDIS0099\xc8unknown\xff', 'latin1')));
    const { stderr } = await trib(['restore', file, at(target), '--standalone', '--yes']);
    expect(stderr).toMatch(/trib sync .* --once --standalone/);
  });

  it('applies a saved plan', async () => {
    const [{ source, file }, target] = [await filled(), await server()];
    const plan = join(tempDir(), 'plan.json');
    await trib(['restore', file, at(target), '--standalone', '--dry-run', '--plan', plan]);
    expect(await trib(['apply', plan, '--yes'])).toMatchObject({ code: 0 });
    expect(await differences([source], [target])).toEqual([]);
  });

  it('is an option of the library, whose restore stops at once if the server restarts', async () => {
    const [{ source, file }, target] = [await filled(), await server()];
    const options = { seeds: at(target), standalone: true };
    const restarting = async (events: AsyncIterable<TribEvent>): Promise<void> => {
      for await (const event of events) if (event.type === 'plan-saved') await target.restart();
    };
    await expect(
      restarting(restore({ ...options, dir: file, savePlan: async () => 'plan' })),
    ).rejects.toThrow('has restarted');
    await restarting(
      sync({ ...options, source: [{ host: '127.0.0.1', port: source.port }], until: 'caught-up' }),
    );
    expect(await differences([source], [target])).toEqual([]);
  });
});

it('Advised commands fit a single server, unless they are about the source', () => {
  const side = (address: string) => ({ addresses: [address], settings: {} });
  const sides = { cluster: side('a:1'), source: side('b:2'), standalone: true };
  const lines = [
    'restore FILE a:1',
    'verify a:1 --from FILE',
    'check',
    'nodes a:1',
    'check b:2',
    'sync --from a:1 --release',
  ];
  expect(lines.map((line) => lineWithAccess(advice`trib ${line.split(' ')}`, sides))).toEqual([
    'trib restore FILE a:1 --standalone',
    'trib verify a:1 --from FILE --standalone',
    'redis-cli -h a -p 1 INFO',
    'redis-cli -h a -p 1 INFO',
    'trib check b:2',
    'trib sync --from a:1 --release',
  ]);
  const ofResume = { cluster: { addresses: [], settings: {} }, standalone: true };
  expect(lineWithAccess(advice`trib check a:1`, ofResume)).toBe('redis-cli -h a -p 1 INFO');
  expect(lineWithAccess(advice`trib check`, { ...sides, standalone: false })).toBe('trib check a:1');
});
