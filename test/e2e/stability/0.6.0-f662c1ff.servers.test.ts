/** The files of commit f662c1ff (0.6.0). */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ConnectionOptions } from 'node:tls';
import { Cluster } from 'ioredis';
import { expect, it, onTestFinished } from 'vitest';
import { run } from '../../helpers/programs/run.ts';
import { until } from '../../helpers/servers/servers.ts';
import { at, clusterIn, copyOf, dir, documentsOf, output, plansOf, ports, useSetUp } from './data.shared.ts';
import {
  ask,
  clientOf,
  expectStrings,
  hideRestart,
  startNodes,
  startStoppedMove,
  untilReplicating,
  upTo,
} from './moves.shared.ts';

useSetUp();

const expectDocument = documentsOf('0.6.0-f662c1ff');
const applying = plansOf('0.6.0-f662c1ff');

async function expectTenKeys(
  index: number,
  redisOptions: { password?: string; tls?: ConnectionOptions },
): Promise<void> {
  const client = new Cluster([at(index)], { redisOptions });
  onTestFinished(() => client.disconnect());
  expect(await Promise.all(upTo(10).map((number) => client.get(`key:${number}`)))).toEqual(upTo(10));
}

it('up brings back the keys, addresses, directives and users of a kept cluster', async () => {
  const copy = clusterIn(copyOf('0.6.0-f662c1ff/kept'));
  const password = 'sample';
  const env = { REDISCLI_AUTH: password };
  onTestFinished(async () => void (await output(['down', '--dir', copy], env)));
  await output(['up', '--dir', copy, '--detach'], env);
  await expectTenKeys(0, { password });
  await expect(ask(1, 'GET', 'key:1')).rejects.toThrow('NOAUTH');
  const client = clientOf(1, { password });
  for (const setting of Object.entries({ bind: '127.0.0.1', maxmemory: '104857600', save: '900 1' }))
    expect(await client.config('GET', setting[0])).toEqual(setting);
  expect(await client.info('server')).toContain('redis_version:7.4.');
  await expect(client.get('key:4')).rejects.toThrow(`MOVED 2724 localhost:${ports[0]}`);
  await expect(client.keys('*')).rejects.toThrow('unknown command');
  await client.auth('app', password);
  expect(await client.get('key:1')).toBe('1');
  await expect(client.set('key:1', 2)).rejects.toThrow('NOPERM');
});

it('up serves the TLS ports and the plain ports of a kept cluster', async () => {
  const copy = clusterIn(copyOf('0.6.0-f662c1ff/kept-tls'));
  const record = join(copy, 'cluster.json');
  writeFileSync(record, readFileSync(record, 'utf8').replaceAll('/COPY', dir));
  const [cert, key] = [join(dir, 'tls.crt'), join(dir, 'tls.key')];
  const request = 'req -x509 -newkey rsa:2048 -nodes -subj /CN=trib -addext subjectAltName=IP:127.0.0.1';
  expect(await run('openssl', [...request.split(' '), '-out', cert, '-keyout', key])).toMatchObject({
    code: 0,
  });
  onTestFinished(async () => void (await output(['down', '--dir', copy])));
  await expectDocument('up.json', ['up', '--dir', copy, '--detach', '--set', 'tls-key-file-pass=sample']);
  await expectTenKeys(3, {
    tls: { ca: readFileSync(cert), cert: readFileSync(cert), key: readFileSync(key) },
  });
  await expectTenKeys(6, {});
});

it('the plans remove a dead node, configure the masters, move slots and give a replica another master', async () => {
  await startNodes(clusterIn(copyOf('0.6.0-f662c1ff/members')));
  await untilReplicating(3);
  await expectDocument('del-node-failed.json', ['del-node', at(0), '--failed', '--dry-run']);
  await output(applying('del-node-failed'));
  expect(await ask(0, 'CLUSTER', 'NODES')).not.toContain(`${at(4)}@`);
  await output(applying('config-masters'));
  for (const index of [0, 1, 2, 3])
    expect(await ask(index, 'CONFIG', 'GET', 'maxmemory')).toBe(`maxmemory,${index < 3 ? 104_857_600 : 0}`);
  await output(applying('emptied'));
  await output(applying('from-json'));
  expect(await ask(1, 'CLUSTER', 'NODES')).toMatch(/myself.* connected 156-158 /);
  await output(applying('replicate'));
  expect(await ask(3, 'INFO', 'replication')).toContain(`master_port:${ports[2]}`);
  await expectDocument('replicate.json', ['replicate', at(0), at(3), at(2), '--yes']);
  await expectStrings();
});

it('the repeated reshard finishes a killed one; a plan with a wipe then empties the cluster', async () => {
  const { copy, moves, env } = await startStoppedMove('0.6.0-f662c1ff/open');
  await hideRestart(copy);
  await output(['reshard', at(0), '--from', at(0), '--to', at(1), '--slots', '4000', '--yes'], env);
  expect(await ask(1, 'CLUSTER', 'NODES')).toMatch(/myself.* connected 0-3999 5461-10922$/m);
  await expectStrings();
  expect(existsSync(moves)).toBe(false);

  await expectDocument('refusal.json', applying('create-reset'), 5, env);
  await output([...applying('create-reset'), '--allow-data-loss'], env);
  await output(['check', at(0)], env);
  for (const index of [0, 1, 2]) expect(await ask(index, 'DBSIZE')).toBe('0');
});

it('resume repeats an earlier verdict, and its list of slots restores the keys', async () => {
  const { copy, state, env } = await startStoppedMove('0.6.0-f662c1ff/lost');
  await hideRestart(copy);
  const { account } = JSON.parse(
    await expectDocument('resume-again.json', ['resume', at(0), '--yes'], 0, env),
  );
  expect(account.earlierFailures).toMatchObject([{ keys: 57, cause: 'target-failed', checked: ['names'] }]);
  const list = join(state, 'lists/eb15197f.slots');
  await output(['restore', join(copy, 'before.rdb'), at(1), '--range-file', list, '--yes'], env);
  await expectStrings();
});

it('resume reports the keys that a target had not saved', async () => {
  const { env } = await startStoppedMove('0.6.0-f662c1ff/unsaved');
  const { account } = JSON.parse(await expectDocument('resume.json', ['resume', at(0), '--yes'], 1, env));
  expect(account.failures).toMatchObject([{ keys: 26 }]);
});

it('the commands that only read keep their fields, also in an outage', async () => {
  await startNodes(clusterIn(copyOf('0.6.0-f662c1ff/unsaved')));
  const client = clientOf(1);
  await client.config('SET', 'slowlog-log-slower-than', '0');
  await client.get('key:1');
  for (const command of ['slowlog', 'clients', 'nodes'])
    await expectDocument(`${command}.json`, [command, at(0)]);
  for (const document of ['top.json', 'top.events']) {
    const traffic = setInterval(() => client.get('key:1'), 50);
    await expectDocument(document, ['top', at(0), '--measure=1']).finally(() => clearInterval(traffic));
  }
  await expectDocument('reshard.events', [
    'reshard',
    at(0),
    '--range=6657',
    '--to',
    at(0),
    '--no-promote',
    '--dry-run',
  ]);
  // The node closes the connection without a reply.
  await ask(2, 'SHUTDOWN', 'NOSAVE').catch(String);
  await until(async () => (await ask(0, 'CLUSTER', 'INFO')).includes('state:fail'), 'the outage');
  await expectDocument('check-outage.json', ['check', at(0)], 1);
});
