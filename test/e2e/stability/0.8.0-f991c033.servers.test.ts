/** The files of commit f991c033 (0.8.0). */
import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from 'ioredis';
import { expect, it, onTestFinished } from 'vitest';
import { outputOf, trib } from '../../helpers/programs/run.ts';
import { startTrib } from '../../helpers/programs/running-program.ts';
import { until } from '../../helpers/servers/servers.ts';
import {
  at,
  clusterIn,
  copyOf,
  dir,
  documentsOf,
  fieldsOf,
  metricsOf,
  output,
  ports,
  useSetUp,
} from './data.shared.ts';
import {
  ask,
  clientOf,
  expectReplica,
  expectStrings,
  expectTenKeys,
  hideRestart,
  plansIn,
  slotsOf,
  startNodeIn,
  startNodes,
  startStoppedMove,
  startWithState,
  timeInName,
  upTo,
} from './moves.shared.ts';

useSetUp();

const release = '0.8.0-f991c033';
const expectDocument = documentsOf(release);
const expectMetrics = metricsOf(release);

/** Each of the databases 0 to 2 has its ten keys. */
async function expectThirtyKeys(index: number, age: 'old' | 'new'): Promise<void> {
  for (const database of [0, 1, 2]) await expectTenKeys(index, database, age);
}

/** Copies the profile "strict", and makes a self-signed certificate with this alternative name for it. */
async function strictProfile(name: string) {
  const config = copyOf(`${release}/config`);
  const profiles = join(config, 'trib/profiles.yaml');
  writeFileSync(profiles, readFileSync(profiles, 'utf8').replace('/COPY', dir));
  const [cert, key] = [join(dir, 'tls.crt'), join(dir, 'tls.key')];
  const request = `req -x509 -newkey rsa:2048 -nodes -subj /CN=trib -addext subjectAltName=${name}`;
  await outputOf('openssl', [...request.split(' '), '-out', cert, '-keyout', key]);
  return { cert, key, env: { XDG_CONFIG_HOME: config } };
}

/** Starts a master with `maxmemory` and its replica, which serve TLS at the address of the profile. */
async function startWithTls({ cert, key }: { cert: string; key: string }): Promise<void> {
  const tls = [
    `tls-cert-file ${cert}`,
    `tls-key-file ${key}`,
    `tls-ca-cert-file ${cert}`,
    'tls-auth-clients no',
  ];
  const others = [
    'tls-cluster yes',
    'tls-replication yes',
    'cluster-enabled yes',
    'repl-diskless-sync-delay 0',
  ];
  for (const index of [0, 1]) {
    const folder = join(dir, String(ports[index]));
    const listening = ['bind 127.0.0.1', 'port 0', `tls-port ${ports[index]}`];
    mkdirSync(folder);
    writeFileSync(
      join(folder, 'redis.conf'),
      [...listening, ...tls, ...others, 'maxmemory 100mb'].join('\n'),
    );
    startNodeIn(folder);
  }
  const create = ['create', at(0), at(1), '--replicas=1', '--allow-few-masters', '--tls', '--insecure'];
  await output([...create, '--wait-for-nodes=60s', '--wait', '--yes']);
}

it('each of nine commands succeeds beside its unfinished plan, and deletes that plan', async () => {
  const { copy, env } = await startWithState(`${release}/members`);
  await hideRestart(copy, 'saved');
  const state = join(copy, 'state/trib');
  mkdirSync(state, { recursive: true });
  const lines = {
    create: ['create', at(0), at(1), at(2)],
    import: ['import', at(0), '--from', at(9), '--copy'],
    'add-node': ['add-node', at(3), at(0), '--replica', '--master-id', at(0)],
    replicate: ['replicate', at(0), at(3), at(1)],
    failover: ['failover', at(0), at(3)],
    'replace-node': ['replace-node', at(0), at(3), at(4)],
    topology: ['apply', join(copy, 'layout.yaml')],
    drain: ['drain', at(0), at(2)],
    'del-node': ['del-node', at(0), at(2)],
  };
  for (const [name, words] of Object.entries(lines)) {
    copyFileSync(join(copy, `saved/${name}.json`), join(state, `${timeInName()}.1.1.${name}.json`));
    await output([...words, '--yes'], env);
    expect(plansIn(state), name).toEqual([]);
  }
  expect(await ask(0, 'CLUSTER', 'INFO')).toMatch(/known_nodes:4\b/);
  await expectReplica(1, 4);
  expect(await slotsOf(5)).toBe('3277-7645 10923-13106');
  await expectStrings();
});

it('the repeated rebalance finishes a killed one; a stopped reshard then keeps its fields', async () => {
  const { copy, moves, env } = await startStoppedMove(`${release}/open`);
  await hideRestart(copy);
  const printed = await output(['rebalance', at(0), '--weight', `${at(1)}=6`, '--yes', '--json'], env);
  expect(JSON.parse(printed).data.state).toBe('safe');
  expect(await slotsOf(1)).toBe('2048-14335');
  await expectStrings();
  expect(existsSync(moves)).toBe(false);

  const keys = await ask(0, 'DBSIZE');
  const words = ['reshard', at(0), '--from', at(1), '--to', at(0), '--slots=10000', '--rate=5'];
  const reshard = startTrib([...words, '--yes', '--json'], { env });
  await until(async () => (await ask(0, 'DBSIZE')) !== keys, 'the first keys');
  reshard.signal('SIGINT');
  const { code, stdout } = await reshard.ended;
  expect(code, stdout).toBe(130);
  await fieldsOf(release)('stopped.json', stdout);
});

it('a rebalance and its plan file are refused after a possible loss, until resume has reported it', async () => {
  const { copy, state, env } = await startStoppedMove(`${release}/lost`);
  await hideRestart(copy, 'state/trib');
  const [rebalance, file] = [['rebalance', at(0), '--weight', `${at(1)}=1.3`], join(copy, 'plan.json')];
  const restores = ['5187,5288', '10961,10982,11058'].map(
    (slots) => `trib restore FILE ${at(1)} --range ${slots}`,
  );
  for (const words of [[...rebalance, '--plan', file], rebalance, ['apply', file]]) {
    const { error } = JSON.parse(await expectDocument('retry.json', [...words, '--yes'], 5, env));
    expect(error.reason).toBe('keys-in-doubt');
    const advised = error.next.map(({ command }: { command: string[] }) => command.join(' '));
    expect(advised).toEqual(expect.arrayContaining(restores));
  }
  const resumed = await trib(['resume', at(0), '--yes'], { env });
  expect(resumed.code, resumed.stderr).toBe(0);
  for (const slots of ['5187,5288', '10961,10982,11058'])
    expect(resumed.stdout + resumed.stderr).toContain(slots);
  expect(plansIn(state)).toEqual([]);
});

it('resume keeps its fields for a plan that is done, but has reported a possible loss', async () => {
  const { copy, env } = await startStoppedMove(`${release}/lost`);
  await hideRestart(copy, 'state/trib');
  await expectDocument('resume.json', ['resume', at(0), '--yes'], 0, env);
});

it('sync recognizes its own copies in three databases, and overwrites them', async () => {
  const { copy, env } = await startWithState(`${release}/databases`);
  await hideRestart(copy, 'state/trib/sync');
  await output(['wait', at(1)]);
  await expectThirtyKeys(1, 'old');
  await output(['sync', at(1), '--from', at(0), '--once', '--yes'], env);
  await expectThirtyKeys(1, 'new');
});

it('the record of a cutover protects a restarted target, until the source is released', async () => {
  const { env } = await startWithState(`${release}/cutover`);
  const sync = ['sync', at(1), '--from', at(0), '--standalone', '--replace-target', '--yes'];
  const refused = await trib([...sync, '--cutover', '--json'], { env });
  expect([refused.code, JSON.parse(refused.stdout).error?.reason]).toEqual([5, 'data-at-risk']);
  expect(await ask(1, 'GET', 'later')).toBe('value');
  await output(['sync', '--from', at(0), '--release', '--yes'], env);
  await output([...sync, '--once'], env);
  expect(await ask(1, 'EXISTS', 'later')).toBe('0');
});

it('sync keeps its fields for a source that denies PSYNC, and verify for one that has evicted keys', async () => {
  await startNodes(clusterIn(copyOf(`${release}/cutover`)));
  const env = { XDG_STATE_HOME: join(dir, 'no-state') };
  const sides = [at(1), '--from', at(0), '--standalone'];
  await ask(1, 'FLUSHALL');
  await ask(0, 'ACL', 'SETUSER', 'default', '-psync', '-sync');
  const synced = await expectDocument('sync.json', ['sync', ...sides, '--once', '--yes'], 0, env);
  expect(JSON.parse(synced)).toMatchObject({ unfollowed: true, plan: { standalone: true } });

  await ask(0, 'CONFIG', 'SET', 'maxmemory-policy', 'allkeys-random', 'maxmemory', '1');
  await until(async () => !(await ask(0, 'INFO', 'keyspace')).includes('keys='), 'the evictions');
  await ask(0, 'CONFIG', 'SET', 'maxmemory', '100mb');
  const verified = await expectDocument('verify.json', ['verify', ...sides], 1, env);
  expect(JSON.parse(verified).evictedOnSource).toBe(30);
});

it('resume restores a packed file into a single server', async () => {
  const { copy, env } = await startStoppedMove(`${release}/single`);
  await hideRestart(copy, 'state/trib');
  await output(['resume', at(0), '--yes'], env);
  await expectThirtyKeys(0, 'old');
});

it('a node announces the client ports of its nodes.conf, and saves them again', async () => {
  const folder = join(clusterIn(copyOf(`${release}/ports`)), String(ports[0]));
  startNodeIn(folder);
  await until(async () => (await ask(0, 'PING').catch(String)) === 'PONG', 'the node');
  const slots = (await clientOf(0).cluster('SLOTS')).map(([first, , master]) => [first, master?.[1]]);
  expect(slots).toEqual([
    [0, ports[4]],
    [8192, ports[5]],
  ]);
  const file = join(folder, 'nodes.conf');
  writeFileSync(file, '');
  await ask(0, 'CLUSTER', 'SAVECONFIG');
  for (const index of [4, 5]) {
    expect(readFileSync(file, 'utf8')).toContain(`client-tcp-port=${ports[index]}`);
    expect(readFileSync(file, 'utf8')).toContain(`client-tls-port=${ports[index + 2]}`);
  }
});

it('up sends clients to the ports of a kept cluster, although its nodes.conf has others', async () => {
  const copy = clusterIn(copyOf(`${release}/kept`));
  onTestFinished(async () => void (await output(['down', '--dir', copy])));
  await output(['up', '--dir', copy, '--detach']);
  for (const index of [0, 1]) {
    const slots = await clientOf(index).cluster('SLOTS');
    expect(slots.map(([, , master]) => master?.[1])).toEqual([ports[0], ports[1]]);
  }
  const client = new Cluster([at(0)]);
  onTestFinished(() => client.disconnect());
  expect(await Promise.all(upTo(10).map((number) => client.get(`key:${number}`)))).toEqual(upTo(10));
});

it('a profile accepts a certificate for its address, and check keeps its metrics', async () => {
  const { env, ...files } = await strictProfile('IP:127.0.0.1');
  const shown = await expectDocument('profile.json', ['profile', 'show', 'strict'], 0, env);
  expect(JSON.parse(shown)).toMatchObject({ 'verify-name': true, 'separate-volumes': true });
  expectMetrics('down.prom', (await trib(['check', '@strict', '--prometheus'], { env })).stdout);
  await startWithTls(files);
  await output(['check', '@strict'], env);
  expectMetrics('cluster.prom', await output(['check', '@strict', '--prometheus'], env));
});

it('a profile with verify-name refuses a certificate for another name', async () => {
  const { env, ...files } = await strictProfile('DNS:other.test');
  await startWithTls(files);
  const { code, stderr } = await trib(['check', '@strict'], { env });
  expect(code, stderr).toBe(4);
});

it('check keeps its metrics for a group of Sentinels', async () => {
  const group = join(dir, 'group');
  onTestFinished(async () => void (await output(['down', '--dir', group])));
  const { sentinels } = JSON.parse(
    await output(['up', '--sentinel', '--port=0', '--dir', group, '--detach', '--json']),
  );
  expectMetrics('sentinel.prom', await output(['check', sentinels[0], '--prometheus']));
});
