/** Without a flag, no command loses keys that trib knows to be at risk, or calls an incomplete result a success. */

import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { apply, deleteKeys, importKeys, restart, restore, sync, verify } from '../../../src/index.ts';
import type { Plan } from '../../../src/plan/plan.ts';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { eventsOf } from '../../helpers/programs/events-of.ts';
import { clusterOf, run, serverOf } from './risks.shared.ts';

/** Returns the RDB file of a server that has the key "a" in database 0, and "config" in database 1. */
async function dumpOfTwoDatabases() {
  const dir = tempDir();
  const source = await serverOf('bundled', '--dir', dir);
  await source.client.pipeline([
    ['SET', 'a', 1],
    ['SELECT', 1],
    ['SET', 'config', 'old'],
    ['SELECT', 0],
    ['SAVE'],
  ]);
  return { source, file: join(dir, 'dump.rdb') };
}

describe('The library', () => {
  it('uses the database in the URL of a target', async () => {
    const [dir, target] = [tempDir(), await serverOf('bundled')];
    const source = await serverOf('bundled', '--dir', dir);
    await source.client.pipeline([['SET', 'a', 1], ['SAVE']]);
    await target.client.call('SET', 'other', 1);
    const into = (db: number) => ({ seeds: `redis://${target.address}/${db}`, standalone: true });
    const from = [{ host: '127.0.0.1', port: source.port }];
    await eventsOf(sync({ ...into(2), source: from, replaceTarget: true, until: 'caught-up' }));
    await eventsOf(restore({ ...into(3), dir, fromDb: 0 }));
    expect((await eventsOf(verify({ ...into(3), source: from }))).at(-1)).toMatchObject({ ok: true });
    expect(await target.client.text('INFO', 'keyspace')).toMatch(/db0:keys=1,.*db2:keys=1,.*db3:keys=1,/s);
    expect(await target.client.text('GET', 'other')).toBe('1');
  });

  it('does not import into database 0 for a URL with another', async () => {
    const [{ seed }, source] = [await clusterOf(), await serverOf('bundled')];
    await source.client.call('SET', 'a', 1);
    const importing = importKeys({
      seeds: `redis://${seed}/2`,
      source: { host: '127.0.0.1', port: source.port },
    });
    await expect(eventsOf(importing)).rejects.toThrow('has no database 2');
  });

  it.each([
    [{ excludes: 'admin' }, 'did you mean "exclude"?'],
    [{ fromDb: 2 }, 'cannot choose its keys with "fromDb"'],
  ])('refuses %o instead of deleting more keys', async (option, message) => {
    const { nodes, seed } = await clusterOf();
    await nodes[0].call('SET', 'admin', 1);
    await expect(eventsOf(deleteKeys({ seeds: seed, match: '*', ...option }))).rejects.toThrow(message);
    expect(await nodes[0].call('DBSIZE')).toBe(1);
  });

  it('does not apply a deletion in all databases to a URL that names one', async () => {
    const { nodes, seed } = await clusterOf();
    await nodes[0].call('SET', 'admin', 1);
    const events = await eventsOf(deleteKeys({ seeds: seed, match: '*', dryRun: true }));
    const [plan] = events.flatMap((event) => (event.type === 'planned' ? event.plan : []));
    const applied = (seeds: string) => eventsOf(apply({ plan: plan as Plan, seeds }));
    await expect(applied(`redis://${seed}/2`)).rejects.toThrow('the URL names database 2');
    expect(await nodes[0].call('DBSIZE')).toBe(1);
    await applied(`redis://${seed}`);
    expect(await nodes[0].call('DBSIZE')).toBe(0);
  });
});

describe('restore to a URL that ends in /0', () => {
  it('leaves the other databases of another application alone', async () => {
    const [{ file }, target] = [await dumpOfTwoDatabases(), await serverOf('bundled')];
    await target.client.pipeline([
      ['SELECT', 1],
      ['SET', 'config', 'live'],
    ]);
    const line = `restore ${file} redis://${target.address}/0 --standalone --replace --yes`;
    expect(await run(line)).toEqual({ code: 2, text: expect.stringContaining('--from-db 0') });
    expect(await run(`${line} --from-db 0`)).toMatchObject({ code: 0 });
    expect(await target.client.text('GET', 'config')).toBe('live');
  });

  it('fills an empty server, and can be repeated', async () => {
    const [{ file }, target] = [await dumpOfTwoDatabases(), await serverOf('bundled')];
    const line = `restore ${file} redis://${target.address}/0 --standalone --yes`;
    expect([(await run(line)).code, (await run(line)).code]).toEqual([0, 0]);
    expect(await target.info('db1')).toContain('keys=1,');
  });
});

describe('A new master without persistence', () => {
  async function start(config: Record<string, string> = {}) {
    const started = await clusterOf({ spares: 1, processes: true, config });
    await started.nodes[0].send([
      ['CONFIG', 'SET', 'appendonly', 'yes'],
      ['SET', 'key', 'value'],
    ]);
    await started.nodes[1].call('CONFIG', 'SET', 'appendonly', 'no', 'save', '');
    return {
      ...started,
      scale: `scale ${started.seed} --add ${started.nodes[1].address} --replicas 0 --dry-run`,
    };
  }

  it('gets no slots without --copy-setup or --allow-data-loss', async () => {
    const { scale } = await start();
    expect(await run(scale)).toEqual({
      code: 5,
      text: expect.stringMatching(/--copy-setup.*--allow-data-loss/s),
    });
    for (const flag of ['--copy-setup', '--allow-data-loss'])
      expect(await run(`${scale} ${flag}`)).toMatchObject({ code: 0 });
  });

  it('gets none from a later rebalance either', async () => {
    const { nodes, seed } = await start();
    expect(await run(`add-node ${nodes[1].address} ${seed}`)).toMatchObject({ code: 0 });
    expect(await run(`rebalance ${seed} --use-empty-masters --dry-run`)).toEqual({
      code: 5,
      text: expect.stringContaining('has no persistence'),
    });
  });

  it('may join a cache', async () => {
    const { scale } = await start({ maxmemory: '1gb', 'maxmemory-policy': 'allkeys-lru' });
    expect(await run(scale)).toMatchObject({ code: 0 });
  });
});

describe('restart --allow-downtime', () => {
  async function start(
    prepare: readonly (readonly string[])[],
    beforeRestart: readonly (readonly string[])[] = [],
  ) {
    const { nodes, seed } = await clusterOf({
      processes: true,
      config: { save: '3600 1', appendonly: 'no' },
    });
    const [node] = nodes;
    await node.send([...Array.from({ length: 100 }, (_, index) => ['SET', `key:${index}`, 'x']), ...prepare]);
    const restartNode = async (): Promise<void> => {
      await node.send(beforeRestart);
      await node.restart();
    };
    return eventsOf(restart({ seeds: seed, allowDowntime: true, restartNode })).then(() => 'done', String);
  }

  it('stops at a refused save', async () => {
    expect(await start([['ACL', 'SETUSER', 'default', '-bgsave']])).toContain('refuses BGSAVE');
  });

  it('fails for a few missing keys if no client has ever removed one', async () => {
    expect(await start([], [['DEL', 'key:0'], ['SAVE']])).toContain('had 100 keys');
  });

  it('goes on if clients remove keys from time to time', async () => {
    expect(await start([['DEL', 'key:9']], [['DEL', 'key:0'], ['SAVE']])).toBe('done');
  });
});

it('failover is refused beside the open slot of another tool, unless it is forced', async () => {
  const { cluster, seed } = await clusterOf({ masters: 3, replicas: 1 });
  const master = cluster.masterOf('key');
  await master.call('SET', 'key', 'value');
  await cluster.openSlot('key', cluster.masterOf('b'), { moved: ['key'] });
  const line = `failover ${seed} ${cluster.replicasOf(master)[0]?.address} --dry-run`;
  expect(await run(line)).toEqual({ code: 5, text: expect.stringContaining(`trib fix ${seed}`) });
  expect(await run(`${line} --force`)).toEqual({
    code: 0,
    text: expect.stringContaining('clients miss the moved keys'),
  });
  expect(await run(`fix ${seed} --yes`)).toMatchObject({ code: 0 });
  expect(await run(line)).toMatchObject({ code: 0 });
});

it('import needs --from-db for a database that the cluster lacks, and --cluster import takes database 0', async () => {
  const [{ source }, { nodes, seed }] = [await dumpOfTwoDatabases(), await clusterOf()];
  const line = `import ${seed} --from ${source.address} --copy --yes`;
  expect(await run(line)).toEqual({
    code: 5,
    text: expect.stringMatching(/1 key in database 1.*--from-db 0/s),
  });
  expect(await run(`--cluster import ${seed} --cluster-from ${source.address} --cluster-copy`)).toEqual({
    code: 0,
    text: expect.stringContaining('takes only database 0'),
  });
  expect(await run(`${line} --from-db 0`)).toMatchObject({ code: 0 });
  expect(await nodes[0].call('KEYS', '*')).toEqual(['a']);
});

describe('verify', () => {
  it('fails if its pattern matches none of the keys, but not on empty servers', async () => {
    const [{ seed }, source] = [await clusterOf(), await serverOf('bundled')];
    const line = `verify ${seed} --from ${source.address} --match usr:*`;
    expect(await run(line)).toMatchObject({ code: 0 });
    await source.client.call('SET', 'user:1', 1);
    expect(await run(line)).toEqual({ code: 1, text: expect.stringContaining('No key matches usr:*') });
  });

  it('accepts the milliseconds by which MIGRATE shifts an expiry', async () => {
    const [{ nodes, seed }, source] = [await clusterOf(), await serverOf('bundled')];
    const atMs = Date.now() + 3_600_000;
    await source.client.call('SET', 'session', 1, 'PXAT', atMs);
    await nodes[0].call('SET', 'session', 1, 'PXAT', atMs + 5);
    const line = `verify ${seed} --from ${source.address} --max-lag 0`;
    expect([(await run(line)).code, (await run(`${line} --ttl-tolerance 0`)).code]).toEqual([0, 1]);
  });
});

describe('sync --once', () => {
  it('is refused if the clock of the target would expire live keys', async () => {
    const [{ cluster, seed }, source] = [await clusterOf({ clock: 'manual' }), await serverOf('bundled')];
    await cluster.advance(7_200_000);
    await source.client.pipeline([
      ['SET', 'lasting', 1, 'EX', 90_000],
      ['SET', 'session', 1, 'EX', 3600],
    ]);
    const line = `sync ${seed} --from ${source.address} --once --yes`;
    expect(await run(line)).toEqual({ code: 5, text: expect.stringContaining('- session') });
    await source.client.call('DEL', 'session');
    expect(await run(line)).toMatchObject({ code: 0 });
  });

  it.each([
    [true, undefined, 'may lack their writes'],
    [true, false, 'done'],
    [false, undefined, 'done'],
  ])('without PSYNC, with writes: %s, and failOnDoubt: %s', async (writes, failOnDoubt, ending) => {
    const [{ seed }, source] = [await clusterOf(), await serverOf('bundled')];
    await source.client.pipeline([
      ['SET', 'a', 1],
      ['ACL', 'SETUSER', 'default', '-psync', '-sync'],
    ]);
    let isDue = false;
    const onRequest = (_: unknown, commands: unknown) => {
      // The scan of the source begins after trib has counted its writes.
      if (writes && isDue && JSON.stringify(commands).includes('"SCAN"'))
        void source.client.call('INCR', 'a');
      return () => {};
    };
    const approve = async () => (isDue = true);
    const from = [{ host: '127.0.0.1', port: source.port }];
    const events = sync({
      seeds: seed,
      source: from,
      until: 'caught-up',
      failOnDoubt,
      approve,
      client: { onRequest },
    });
    expect(await eventsOf(events).then(() => 'done', String)).toContain(ending);
  });
});

it('call prints an integer beyond 53 bits as the server has sent it', async () => {
  const { nodes, seed } = await clusterOf();
  await nodes[0].call('SET', 'id', '1234567890123456788');
  expect((await run(`call ${seed} incr id`)).text).toContain(': 1234567890123456789\n');
  expect((await run(`call ${seed} strlen id --json`)).text).toContain('"reply": 19');
});
