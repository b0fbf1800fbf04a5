/** The files of commit 53d80c74 (0.9.0). */
import { X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startCluster, type TestNode } from '../../../src/testing/index.ts';
import { trib } from '../../helpers/programs/run.ts';
import { startTrib } from '../../helpers/programs/running-program.ts';
import { Authority } from '../../helpers/servers/certificates.ts';
import { until } from '../../helpers/servers/servers.ts';
import { at, dir, documentsOf, fieldsOf, metricsOf, output, useSetUp } from './data.shared.ts';
import {
  ask,
  clientOf,
  connect,
  expectStrings,
  expectTenKeys,
  hideRestart,
  plansIn,
  slotsOf,
  startStoppedMove,
  startWithState,
  timeInName,
  upTo,
} from './moves.shared.ts';

useSetUp();

const release = '0.9.0-53d80c74';
const expectDocument = documentsOf(release);
const expectFields = fieldsOf(release);
const expectMetrics = metricsOf(release);

const urlOf = (index: number, database: number): string => `redis://${at(index)}/${database}`;

/** Returns the number of keys in each database that has any. */
async function keyCountsOf(index: number): Promise<Record<string, number>> {
  const lines = (await ask(index, 'INFO', 'keyspace')).matchAll(/^db(\d+):keys=(\d+)/gm);
  return Object.fromEntries([...lines].map(([, database, keys]) => [database, Number(keys)]));
}

async function valueIn(index: number, database: number, key: string): Promise<string | null> {
  const client = clientOf(index);
  await client.select(database);
  return client.get(key);
}

/** Starts the source and the target of the import and the restores, and prepares their plans. */
async function startCopies() {
  const { copy, env } = await startWithState(`${release}/copies`);
  await hideRestart(copy, 'saved');
  await output(['wait', at(1)]);
  const state = join(copy, 'state/trib');
  mkdirSync(state, { recursive: true });
  const textOf = (file: string): string =>
    readFileSync(join(copy, file), 'utf8')
      .replaceAll('/COPY', join(copy, '..'))
      // At the recorded rate, the import would take 10 s.
      .replace(/"keysPerSecond": ?\d+/, '"keysPerSecond": 5000');
  const plan = join(copy, 'plan.json');
  writeFileSync(plan, textOf('plan.json'));
  const leaveUnfinished = (name: string): void =>
    writeFileSync(join(state, `${timeInName()}.1.1.${name}.json`), textOf(`saved/${name}.json`));
  return { copy, state, env, plan, leaveUnfinished };
}

/**
 * Starts the cluster of the doubt without its saved plan, and writes 100 keys for each hash tag. The tag
 * "bar" is in slot 5061, and "foo" is in slot 12182.
 */
async function startWithTags(...tags: string[]) {
  const { copy } = await startWithState(`${release}/doubt`);
  const client = connect();
  const keysOf = (tag: string): string[] => upTo(100).map((number) => `{${tag}}:${number}`);
  await Promise.all(tags.flatMap(keysOf).map((key) => client.set(key, 'value')));
  return { copy, keysOf, env: { XDG_STATE_HOME: join(dir, 'no-state') } };
}

/**
 * Runs a move of slot 5061 from the first node and of slot 12182 from the third, both to the second node.
 * A pause holds back MIGRATE on the third node, so that `interfere` always comes between the two slots.
 */
async function moveWith(
  words: readonly string[],
  env: Record<string, string>,
  interfere: () => Promise<void>,
) {
  await ask(0, 'CONFIG', 'SET', 'slowlog-log-slower-than', '0', 'slowlog-max-len', '10000');
  await ask(2, 'CLIENT', 'PAUSE', '60000', 'WRITE');
  const move = startTrib([...words, '--yes', '--json'], { env });
  onTestFinished(() => move.signal('SIGKILL'));
  // The nodes show the new owner before the first step has ended. It has ended when trib has closed the
  // connection that has handed over the slot, and the slow log has the address of that connection.
  const isDone = async (): Promise<boolean> => {
    const mover = /setslot,5061,node,\w+,([\d.:]+)/i.exec(await ask(0, 'SLOWLOG', 'GET', '-1'))?.[1];
    return mover !== undefined && !(await ask(0, 'CLIENT', 'LIST')).includes(` addr=${mover} `);
  };
  await until(async () => move.hasEnded || (await isDone()), 'the end of the first step');
  expect(move.hasEnded, move.stdout + move.stderr).toBe(false);
  await interfere();
  await ask(2, 'CLIENT', 'UNPAUSE');
  return move.ended;
}

it('three syncs recognize their own copies in other databases, and verify keeps its fields', async () => {
  const { copy, env } = await startWithState(`${release}/sync`);
  await hideRestart(copy, 'state/trib/sync');
  await output(['wait', at(1)]);
  const syncs = [
    { database: 5, origin: 2, sides: [urlOf(1, 5), '--from', urlOf(0, 2)] },
    { database: 4, origin: 0, sides: [urlOf(1, 4), '--from', at(0), '--from-db', '0'] },
    { database: 0, origin: 1, sides: [at(1), '--from', at(0), '--from-db', '1'] },
  ];
  for (const { database, origin, sides } of syncs) {
    await expectTenKeys(1, database, 'old', origin);
    await output(['sync', ...sides, '--once', '--yes'], env);
  }
  for (const { database, origin } of syncs) await expectTenKeys(1, database, 'new', origin);
  expect(await keyCountsOf(1)).toEqual({ 0: 10, 2: 1, 4: 10, 5: 10 });
  expect(await valueIn(1, 2, 'own')).toBe('value');

  const server = await expectDocument('server.json', ['verify', urlOf(1, 5), '--from', urlOf(0, 2)], 0, env);
  expect(JSON.parse(server).comparedWith).toMatchObject({ kind: 'server', fromDb: 2, toDb: 5 });
  const back = ['verify', urlOf(0, 2), '--from', urlOf(1, 5), '--standalone'];
  const cluster = await expectDocument('cluster.json', back, 0, env);
  expect(JSON.parse(cluster).comparedWith).toMatchObject({ kind: 'cluster', fromDb: 5, toDb: 2 });
});

it('the record of a cutover protects another database, until the source is released', async () => {
  const { env } = await startWithState(`${release}/cutover`);
  const sync = ['sync', urlOf(1, 5), '--from', urlOf(0, 2), '--standalone', '--replace-target', '--yes'];
  const refused = await trib([...sync, '--cutover', '--json'], { env });
  expect([refused.code, JSON.parse(refused.stdout).error?.reason]).toEqual([5, 'data-at-risk']);
  expect(await valueIn(1, 5, 'later')).toBe('value');
  await output(['sync', '--from', at(0), '--release', '--yes'], env);
  await output([...sync, '--once'], env);
  expect(await valueIn(1, 5, 'later')).toBeNull();
  await expectTenKeys(1, 5, 'old', 2);
});

it('resume and apply copy into the databases of their plans', async () => {
  const { state, env, plan, leaveUnfinished } = await startCopies();
  expect(await keyCountsOf(1)).toEqual({ 4: 3 });
  for (const name of ['import', 'restore']) {
    leaveUnfinished(name);
    await output(['resume', at(1), '--yes'], env);
    expect(plansIn(state), name).toEqual([]);
  }
  await output(['apply', plan, '--yes'], env);
  for (const origin of [0, 1, 2]) {
    await expectTenKeys(1, origin + 3, 'old', origin);
    await expectTenKeys(0, origin, 'old');
  }
  expect(await keyCountsOf(1)).toEqual({ 3: 10, 4: 10, 5: 10 });
});

it('the repeated import finishes a killed one in another database, and deletes its plan', async () => {
  const { state, env, leaveUnfinished } = await startCopies();
  leaveUnfinished('import');
  await output(['import', urlOf(1, 4), '--from', urlOf(0, 1), '--copy', '--yes'], env);
  expect(plansIn(state)).toEqual([]);
  await expectTenKeys(1, 4, 'old', 1);
  expect([await keyCountsOf(0), await keyCountsOf(1)]).toEqual([{ 0: 10, 1: 10, 2: 10 }, { 4: 10 }]);
});

it('verify keeps its fields for a file and for a backup', async () => {
  const { copy, env } = await startCopies();
  const [file, backup] = [join(copy, 'keys.rdb'), join(dir, 'backup')];
  await output(['restore', file, urlOf(1, 5), '--from-db', '2', '--yes'], env);
  const words = ['verify', urlOf(1, 5), '--from', file, '--from-db', '2'];
  const withFile = JSON.parse(await expectDocument('file.json', words, 0, env));
  expect(withFile.comparedWith).toMatchObject({ kind: 'file', path: file, fromDb: 2, toDb: 5 });
  await output(['backup', at(1), backup], env);
  const withBackup = await expectDocument('backup.json', ['verify', at(1), '--from', backup], 0, env);
  expect(JSON.parse(withBackup).comparedWith).toMatchObject({ kind: 'backup', path: backup });
});

it('a drain finishes one that was killed twice, and allows replica migration again', async () => {
  const { copy, moves, env } = await startStoppedMove(`${release}/repeated`);
  await hideRestart(copy);
  const migration = () => ask(0, 'CONFIG', 'GET', 'cluster-allow-replica-migration');
  const keysInSlot = (index: number) => ask(index, 'CLUSTER', 'COUNTKEYSINSLOT', '2724');
  expect([await keysInSlot(0), await keysInSlot(2)]).toEqual(['49', '52']);
  expect(await migration()).toBe('cluster-allow-replica-migration,no');
  const printed = await output(['drain', at(1), at(0), '--yes', '--json'], env);
  expect(JSON.parse(printed).data.state).toBe('safe');
  expect(await ask(0, 'CLUSTER', 'NODES')).toMatch(/myself,master .* connected$/m);
  expect(await migration()).toBe('cluster-allow-replica-migration,yes');
  await expectStrings();
  expect(existsSync(moves)).toBe(false);
});

it('a reshard is refused until resume has reported a doubt; a plan file keeps its options', async () => {
  const { copy, state, env } = await startStoppedMove(`${release}/doubt`);
  await hideRestart(copy, 'state/trib');
  const reshard = ['reshard', at(0), '--range', '2000-3999', '--to', at(1), '--yes', '--json'];
  for (const flags of [['--max-pause', '5', '--fail-on-doubt'], []]) {
    const { code, stdout } = await trib([...reshard, ...flags], { env });
    expect([code, JSON.parse(stdout).error?.reason]).toEqual([5, 'keys-in-doubt']);
  }
  const resumed = await trib(['resume', at(0), '--yes'], { env });
  expect(resumed.code, resumed.stderr).toBe(0);
  expect(resumed.stdout + resumed.stderr).toContain('100 of 131 sampled keys have vanished');
  expect(plansIn(state)).toEqual([]);

  const { plan } = JSON.parse(await output(['apply', join(copy, 'plan.json'), '--dry-run', '--json'], env));
  expect(plan.options).toMatchObject({ maxPauseMs: 5, isPauseFixed: true, failOnDoubt: true });
});

it('a plan with --fail-on-doubt fails if moved keys vanish, and keeps its fields', async () => {
  const { copy, keysOf, env } = await startWithTags('bar', 'foo');
  const { code, stdout } = await moveWith(['apply', join(copy, 'plan.json')], env, async () => {
    expect(await ask(1, 'DEL', ...keysOf('bar'))).toBe('100');
    // Hide the deletions from the statistics, or trib would take them as the reason for the missing keys.
    await ask(1, 'CONFIG', 'RESETSTAT');
  });
  const { account, error } = JSON.parse(stdout);
  expect([account?.doubt, code, error?.reason], stdout).toEqual([expect.any(String), 1, 'keys-in-doubt']);
  await expectFields('doubt.json', stdout);
});

it('a reshard fails if somebody gives a moved slot back, and keeps its fields', async () => {
  const { env } = await startWithTags('foo');
  const [source, target] = [await ask(0, 'CLUSTER', 'MYID'), await ask(1, 'CLUSTER', 'MYID')];
  const reshard = ['reshard', at(0), '--range', '5061,12182', '--to', at(1), '--engine=migrate'];
  const { code, stdout } = await moveWith(reshard, env, async () => {
    await ask(0, 'CLUSTER', 'SETSLOT', '5061', 'IMPORTING', target);
    // The target has had the highest epoch since the start, so the source takes a higher one.
    for (const index of [0, 1, 2]) await ask(index, 'CLUSTER', 'SETSLOT', '5061', 'NODE', source);
  });
  expect(await slotsOf(1), stdout).toBe('2000-3999 5461-10922 12182');
  expect([code, JSON.parse(stdout).error?.reason], stdout).toEqual([1, 'request-unmet']);
  await expectFields('unmet.json', stdout);
});

it('check keeps its metrics for an authority that expires first and for an expired certificate', async () => {
  await using cluster = await startCluster({ masters: 1, replicas: 1, tls: true });
  const authority = new Authority();
  onTestFinished(() => authority.remove());
  const [master, replica] = cluster.nodes as [TestNode, TestNode];
  const [trusted, valid, expired] = [
    authority.reissue(30),
    authority.sign('valid'),
    authority.sign('old', 1),
  ];
  await master.call('CONFIG', 'SET', 'tls-cert-file', valid.cert, 'tls-key-file', valid.key);
  await replica.call('CONFIG', 'SET', 'tls-cert-file', expired.cert, 'tls-key-file', expired.key);
  const endOf = (file: string): number => Date.parse(new X509Certificate(readFileSync(file)).validTo) / 1000;
  const ofReplica = { [replica.address]: endOf(expired.cert) };
  for (const [document, seed, expiries] of [
    ['one-expired.prom', master, { [master.address]: endOf(trusted), ...ofReplica }],
    ['seed-expired.prom', replica, ofReplica],
  ] as const) {
    const { code, stdout } = await trib([
      'check',
      seed.address,
      '--tls',
      '--cacert',
      trusted,
      '--prometheus',
    ]);
    expect(code, document).toBe(4);
    expectMetrics(document, stdout);
    expect(stdout).toContain('trib_findings{kind="expiring-certificate",severity="warning"} 1\n');
    const series = stdout.matchAll(
      /^trib_node_certificate_expiry_timestamp_seconds\{node="(.+?)".* (\d+)$/gm,
    );
    expect(Object.fromEntries([...series].map(([, node, end]) => [node, Number(end)]))).toEqual(expiries);
  }
});
