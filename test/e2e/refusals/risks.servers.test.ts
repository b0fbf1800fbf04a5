/** Risks to passwords and data that only real servers, or their files, show. */

import { cpSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { restart } from '../../../src/index.ts';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { eventsOf } from '../../helpers/programs/events-of.ts';
import { expectDone } from '../../helpers/programs/run.ts';
import { needs, on } from '../../helpers/servers/engines.ts';
import { startGroup } from '../../helpers/servers/live-group.ts';
import { startServers, until, untilShown } from '../../helpers/servers/servers.ts';
import { textAt } from '../../operations/unfit-servers.shared.ts';
import { clusterOf, run, serverOf } from './risks.shared.ts';

const latest = '9223372036854775807';

it(
  'import refuses a source whose slow log would show the password',
  needs('redis-6', 'redis-6.2'),
  async () => {
    const { seed } = await clusterOf({ password: 'secret' });
    const [old, newer] = [await serverOf('redis-6'), await serverOf('redis-6.2')];
    for (const { client } of [old, newer]) await client.call('SET', 'a', 1);
    const from = (address: string) =>
      run(`import ${seed} --from ${address} --copy --yes`, { env: { REDISCLI_AUTH: 'secret' } });
    expect(await from(old.address)).toEqual({
      code: 5,
      text: expect.stringMatching(/slow log.*trib sync .* --once/s),
    });
    expect(await from(newer.address)).toMatchObject({ code: 0 });
    await old.client.call('CONFIG', 'SET', 'slowlog-log-slower-than', -1);
    expect(await from(old.address)).toMatchObject({ code: 0 });
  },
);

it('A removed node with an append only file keeps no value in any file', needs('redis-7.4'), async () => {
  const directives = [
    ['appendonly', 'yes'],
    ['rdbcompression', 'no'],
    ['repl-diskless-sync-delay', '0'],
  ] as const;
  await using servers = await startServers(['redis-7.4', 'redis-7.4'], { directives });
  const [master = '', replica = ''] = servers.addresses;
  await expectDone('create', master, '--allow-few-masters', '--yes');
  await textAt(master, 'SET', 'card', 'card-4111');
  await expectDone('add-node', replica, master, '--replica');
  await expectDone('wait', master, '--for', 'replicas');
  const holders = () =>
    readdirSync(servers.dirOf(1), { recursive: true, encoding: 'utf8' }).filter((name) => {
      const file = join(servers.dirOf(1), name);
      return statSync(file).isFile() && readFileSync(file).includes('card-4111');
    });
  expect(holders()).toContain('dump.rdb');
  expect(await run(`del-node ${master} ${replica} --yes`)).toMatchObject({ code: 0 });
  expect(holders()).toEqual([]);
});

it('A failover by Sentinels needs --force on Redis 6.0', needs('redis-6'), async () => {
  await using group = await startGroup({
    servers: ['redis-6', 'redis-6'],
    sentinels: ['redis-6'],
    quorum: 1,
    downAfterMs: 30_000,
  });
  await untilShown(() => group.call(group.servers[1], 'INFO', 'replication'), 'master_link_status:up');
  const line = `failover ${group.at(group.sentinels[0])} --dry-run`;
  expect(await run(line)).toEqual({
    code: 5,
    text: expect.stringMatching(/cannot pause its writes.*--force/s),
  });
  expect(await run(`${line} --force`)).toMatchObject({ code: 0 });
});

it('A failover by Sentinels follows a replica that they do not list', needs('redis-7.4'), async () => {
  await using group = await startGroup({
    servers: ['redis-7.4', 'redis-7.4'],
    sentinels: ['redis-7.4'],
    quorum: 1,
    downAfterMs: 30_000,
  });
  const [[, replica], [sentinel]] = [group.servers, group.sentinels];
  await group.call(replica, 'CONFIG', 'SET', 'replica-announced', 'no');
  await group.call(sentinel, 'SENTINEL', 'DEBUG', 'INFO-PERIOD', '200');
  await until(
    async () => !(await group.call(sentinel, 'SENTINEL', 'REPLICAS', 'mymaster')).includes('flags'),
    'an empty list',
  );
  expect(await run(`failover ${group.at(sentinel)}`)).toEqual({
    code: 0,
    text: expect.stringContaining(`${group.at(replica)} is the master`),
  });
});

it(
  'The lock of a cutover survives a restart of the source, and --release ends it for good',
  needs('redis-7.4'),
  async () => {
    await using group = await startGroup({ servers: ['redis-7.4'], sentinels: [] });
    const [[port], { seed }] = [group.servers, await clusterOf()];
    const writeAfterRestart = async (): Promise<string> => {
      await group.kill(port);
      group.restart(port);
      await untilShown(() => group.call(port, 'PING').catch(String), 'PONG');
      return group.call(port, 'SET', 'late', '1').catch(String);
    };
    await group.call(port, 'SET', 'a', '1');
    const planned = await run(`sync ${seed} --from ${group.at(port)} --cutover --dry-run`);
    expect(planned.text).toContain('CONFIG REWRITE');
    expect(await run(`sync ${seed} --from ${group.at(port)} --cutover --yes`)).toEqual({
      code: 0,
      text: expect.not.stringContaining('after a restart'),
    });
    expect(await writeAfterRestart()).toContain('NOREPLICAS');
    expect(await run(`sync --from ${group.at(port)} --release`)).toMatchObject({ code: 0 });
    expect(await writeAfterRestart()).toBe('OK');
  },
);

it('A cutover writes no password to a file that lacks it', needs('redis-7.4'), async () => {
  await using group = await startGroup({ servers: ['redis-7.4'], sentinels: [] });
  const [[port], { seed }] = [group.servers, await clusterOf()];
  const file = /config_file:(.*)\r/.exec(await group.call(port, 'INFO', 'server'))?.[1] ?? '';
  await group.call(port, 'CONFIG', 'SET', 'requirepass', 'Tr0ub4dor');
  const cutOver = () =>
    run(`sync ${seed} --from ${group.at(port)} --cutover --start-over --yes`, {
      env: { TRIB_FROM_AUTH: 'Tr0ub4dor' },
    });
  expect(await cutOver()).toEqual({
    code: 0,
    text: expect.stringContaining('accept writes again after a restart'),
  });
  // After a reset of the statistics, trib must assume that the file has the lock, so the release would rewrite it.
  using admin = await RawConnection.open(port ?? 0);
  await admin.pipeline([
    ['AUTH', 'Tr0ub4dor'],
    ['CONFIG', 'RESETSTAT'],
  ]);
  const released = await run(`sync --from ${group.at(port)} --release`, {
    env: { TRIB_FROM_AUTH: 'Tr0ub4dor' },
  });
  expect(released).toEqual({ code: 0, text: expect.stringContaining('would write a password') });
  expect(readFileSync(file, 'utf8')).not.toContain('Tr0ub4dor');
});

it('check reports a server that was started from a copy of a running node', needs('redis-7.4'), async () => {
  await using servers = await startServers(['redis-7.4', 'redis-7.4', 'redis-7.4']);
  const [a = '', b = '', copy = ''] = servers.addresses;
  await expectDone('create', a, b, '--allow-few-masters', '--yes');
  await servers.kill(2);
  cpSync(join(servers.dirOf(0), 'nodes.conf'), join(servers.dirOf(2), 'nodes.conf'));
  await servers.restart(2, 'redis-7.4');
  const { code, text } = await run(`check ${a},${copy}`);
  expect([code, text]).toEqual([1, expect.stringMatching(/same node ID.*Stop the copies/s)]);
  expect(text).not.toContain('trib fix');
  await servers.kill(2);
  await expectDone('wait', a, '--for', 'ok,converged');
  expect(await run(`check ${a},${b}`)).toMatchObject({ code: 0 });
});

it('check names a master that has returned with an outdated nodes.conf', needs('redis-7.4'), async () => {
  await using servers = await startServers(Array(4).fill('redis-7.4'), {
    directives: [
      ['appendonly', 'yes'],
      ['appendfsync', 'always'],
    ],
  });
  const [a = '', b = '', c = '', d = ''] = servers.addresses;
  await expectDone('create', a, b, '--allow-few-masters', '--yes');
  await expectDone('create', c, d, '--allow-few-masters', '--yes');
  await textAt(b, 'SET', 'a', 'value');
  for (const index of [1, 2, 3]) await servers.kill(index);
  cpSync(join(servers.dirOf(3), 'nodes.conf'), join(servers.dirOf(1), 'nodes.conf'));
  await servers.restart(1, 'redis-7.4');
  await untilShown(() => textAt(a, 'CLUSTER', 'NODES'), 'noaddr');
  const { code, text } = await run(`check ${a},${b}`);
  expect([code, text]).toEqual([
    1,
    expect.stringMatching(/may have its keys.*move only its nodes.conf away/s),
  ]);
  expect(text).not.toContain('No node that answers has a copy');

  await servers.kill(1);
  rmSync(join(servers.dirOf(1), 'nodes.conf'));
  await servers.restart(1, 'redis-7.4');
  expect(text).toContain(`trib fix ${a},${b}\n`);
  expect(await run(`fix ${a},${b} --yes`)).toMatchObject({ code: 0 });
  await expectDone('wait', a);
  expect(await textAt(b, 'GET', 'a')).toBe('value');
});

it.each([
  [true, 'has loaded only 0'],
  [false, 'done'],
])(
  'restart judges a master whose keys all expire later; its file is lost: %s',
  needs('redis-7.4'),
  async (isLost, ending) => {
    await using servers = await startServers(['redis-7.4'], { directives: [['save', '3600 1']] });
    const [seed = ''] = servers.addresses;
    await expectDone('create', seed, '--allow-few-masters', '--yes');
    for (let index = 0; index < 20; index++) await textAt(seed, 'SET', `session:${index}`, '1', 'EX', '3600');
    await until(async () => /avg_ttl=[1-9]/.test(await textAt(seed, 'INFO', 'keyspace')), 'an average TTL');
    const restartNode = async (): Promise<void> => {
      await servers.kill(0);
      if (isLost) rmSync(join(servers.dirOf(0), 'dump.rdb'));
      await servers.restart(0, 'redis-7.4');
    };
    const events = eventsOf(restart({ seeds: seed, allowDowntime: true, restartNode }));
    expect(await events.then(() => 'done', String)).toContain(ending);
  },
);

it.each([
  ['valkey-9', 'valkey-9'],
  ['valkey-9', 'redis-8.8'],
] as const)(
  'The latest possible expiries go from %s to %s',
  needs('valkey-9', 'redis-8.8'),
  async (from, to) => {
    const dir = tempDir();
    const [source, { nodes, seed }] = [await serverOf(from, '--dir', dir), await clusterOf(on(to))];
    await source.client.pipeline([
      ['SET', 'key', 1, 'PXAT', latest],
      ['HSET', 'hash', 'a', 1, 'b', 2],
      ['HPEXPIREAT', 'hash', latest, 'FIELDS', 1, 'a'],
      ['SAVE'],
    ]);
    for (const line of [
      `restore ${dir} ${seed} --yes`,
      `sync ${seed} --from ${source.address} --once --yes`,
    ]) {
      await nodes[0].call('FLUSHALL');
      expect(await run(line)).toMatchObject({ code: 0 });
      expect([await nodes[0].call('GET', 'key'), await nodes[0].call('HLEN', 'hash')]).toEqual(['1', 2]);
      expect(await run(`verify ${seed} --from ${source.address}`)).toMatchObject({ code: 0 });
    }
  },
);

it('A stream with an empty node goes into Redis 8.8', needs('redis-8.8'), async () => {
  const dir = tempDir();
  const [source, { nodes, seed }] = [
    await serverOf('redis-8.8', '--dir', dir),
    await clusterOf(on('redis-8.8')),
  ];
  const entries = Array.from({ length: 150 }, (_, index) => ['XADD', 'jobs', `${index + 1}-0`, 'f', 'v']);
  await source.client.pipeline([
    ...entries,
    ['XDEL', 'jobs', '100-0'],
    ['XTRIM', 'jobs', 'MINID', '100-0'],
    ['SAVE'],
  ]);
  for (const line of [`restore ${dir} ${seed} --yes`, `sync ${seed} --from ${source.address} --once --yes`]) {
    await nodes[0].call('FLUSHALL');
    expect([await run(line), await nodes[0].call('XLEN', 'jobs')]).toMatchObject([{ code: 0 }, 50]);
    expect(await run(`verify ${seed} --from ${source.address}`)).toMatchObject({ code: 0 });
  }
});
