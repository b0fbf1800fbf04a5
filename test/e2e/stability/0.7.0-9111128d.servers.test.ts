/** The files of commit 9111128d (0.7.0). */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { run, tribScript } from '../../helpers/programs/run.ts';
import { Site } from '../hosts/site.ts';
import {
  at,
  clusterIn,
  copyOf,
  documentsOf,
  fieldsOf,
  output,
  plansOf,
  ports,
  released,
  useSetUp,
} from './data.shared.ts';
import {
  ask,
  clientOf,
  expectReplica,
  expectStrings,
  hideRestart,
  slotsOf,
  startNodes,
  startStoppedMove,
  untilReplicating,
  upTo,
} from './moves.shared.ts';

useSetUp();

const expectDocument = documentsOf('0.7.0-9111128d');
const expectFields = fieldsOf('0.7.0-9111128d');
const applying = plansOf('0.7.0-9111128d');
const password = 'sample';
const keptKeys = ['key', '{key:4}'].flatMap((prefix) => upTo(10).map((number) => `${prefix}:${number}`));

const probe = await run('sh', ['-c', 'unshare -rnm ip link add type bridge']);
const hasNamespaces = probe.code === 0;
const namespaceNote = hasNamespaces ? '' : ' (skipped: needs iproute2 and the right to create namespaces)';

it('up brings back the keys, settings and users of a kept master, and accepts its flags again', async () => {
  const copy = clusterIn(copyOf('0.7.0-9111128d/kept-one'));
  const env = { REDISCLI_AUTH: password };
  onTestFinished(async () => void (await output(['down', '--dir', copy], env)));
  const up = ['up', '--dir', copy, '--detach'];
  await expectDocument('up.json', up, 0, env);
  const client = clientOf(0, { username: 'ops', password });
  const settings = { maxmemory: '104857600', 'cluster-node-timeout': '9000', hz: '20', save: '900 1' };
  for (const setting of Object.entries(settings))
    expect(await client.config('GET', setting[0])).toEqual(setting);
  await client.auth('app', password);
  expect(await Promise.all(keptKeys.map((key) => client.get(key)))).toEqual([...upTo(10), ...upTo(10)]);
  await expect(client.set('key:1', 2)).rejects.toThrow('NOPERM');

  const layout = `--keep --masters 1 --replicas 0 --port ${ports[0]} --user ops`.split(' ');
  const config = ['--config', join(released, '0.7.0-9111128d/redis.conf')];
  const changes = ['--set', 'maxmemory=100mb', '--node-timeout', '9000'];
  await output([...up, ...layout, ...config, ...changes, '--if-not-exists'], env);
});

// The nodes of kept-two listen on all addresses and have saved 192.0.2.1, so their host has only loopback.
it.skipIf(!hasNamespaces)(
  `up starts a kept cluster whose address is gone, and sync continues into it${namespaceNote}`,
  async () => {
    const site = new Site();
    onTestFinished(() => site.close());
    await site.open();
    await site.addHost(1, [], []);
    const onHost = (...words: string[]): string => {
      const ran = site.run(1, ['env', `REDISCLI_AUTH=${password}`, process.execPath, tribScript, ...words]);
      expect(ran.code, ran.output).toBe(0);
      return ran.output;
    };
    for (const name of ['kept-one', 'kept-two']) {
      const copy = clusterIn(copyOf(`0.7.0-9111128d/${name}`));
      onTestFinished(() => void onHost('down', '--dir', copy));
      onHost('up', '--dir', copy, '--detach');
    }
    const slots = onHost('call', at(2), 'CLUSTER', 'SLOTS');
    for (const index of [2, 3]) expect(slots).toContain(`cache.test\n${ports[index]}\n`);

    const source = ['--from', at(0), '--from-user', 'ops', '--from-pass', password];
    const state = copyOf('0.7.0-9111128d/sync-state');
    const synced = onHost('sync', at(2), ...source, '--once', '--yes', '--state-dir', state, '--json');
    await expectFields('sync.json', synced);
    expect(onHost('keys', at(2)).trim().split('\n').sort()).toEqual([...keptKeys, 'later'].sort());
  },
);

it('a profile has its zones, and the plans spread replicas, move slots and scale out and in', async () => {
  const copy = copyOf('0.7.0-9111128d');
  const env = { XDG_CONFIG_HOME: join(copy, 'config') };
  const profiles = join(copy, 'config/trib/profiles.yaml');
  writeFileSync(profiles, readFileSync(profiles, 'utf8').replace('/COPY', copy));
  await startNodes(clusterIn(join(copy, 'members')));
  for (const index of [3, 4]) await untilReplicating(index);
  const [listed] = await Promise.all([
    expectDocument('nodes.json', ['nodes', '@zoned'], 0, env),
    expectDocument('profile.json', ['profile', 'show', 'zoned'], 0, env),
    expectDocument('check.json', ['check', '@zoned'], 0, env),
  ]);
  const nodes: { port: number; zone: string }[] = JSON.parse(listed).nodes;
  const zones = nodes.sort((one, other) => one.port - other.port).map(({ zone }) => zone);
  expect(zones).toEqual(['a', 'b', 'c', 'a', 'b']);
  await expectDocument('refusal.json', ['del-node', '@zoned', at(0), '--yes'], 5, env);
  await expectDocument('spread.json', ['replicate', '@zoned', '--spread', '--dry-run'], 0, env);

  await output(applying('spread'), env);
  await expectReplica(3, 1);
  await output(applying('reshard-all'), env);
  expect(await slotsOf(1)).toBe('0-4 5461-10927');
  await output(applying('reshard-range'), env);
  expect(await slotsOf(2)).toBe('156-158 10928-16383');
  const adding = ['scale', '@zoned', '--add', at(5), '--add', at(6), '--replicas=1', '--dry-run'];
  await expectDocument('scale.events', adding, 0, env);
  await output(applying('scale-add'), env);
  expect(await slotsOf(5)).toBe('0-1370 5461-6823 10928-12289');
  await expectReplica(6, 5);
  await output(applying('scale-remove'), env);
  const members = await ask(0, 'CLUSTER', 'NODES');
  for (const index of [5, 6]) expect(members).not.toContain(`${at(index)}@`);
  await expectStrings();
});

it('the repeated scale finishes a killed one; fix keeps its fields for an unjournaled slot', async () => {
  const { copy, moves, env } = await startStoppedMove('0.7.0-9111128d/scaling');
  await hideRestart(copy);
  await expectDocument('scale.json', ['scale', at(0), '--add', at(3), '--yes'], 0, env);
  expect(await slotsOf(3)).toBe('4096-6826 10923-12287');
  await expectStrings();
  expect(existsSync(moves)).toBe(false);

  // Another tool has moved one key of slot 2724.
  await ask(1, 'CLUSTER', 'SETSLOT', '2724', 'IMPORTING', await ask(0, 'CLUSTER', 'MYID'));
  await ask(0, 'CLUSTER', 'SETSLOT', '2724', 'MIGRATING', await ask(1, 'CLUSTER', 'MYID'));
  await ask(0, 'MIGRATE', '127.0.0.1', String(ports[1]), '{key:4}:1', '0', '60000');
  await expectDocument('fix.json', ['fix', at(0), '--fix-moving-slots', '--yes'], 0, env);
});

it('the repeated reshard moves nothing after a possible loss, and advises restoring its slots', async () => {
  const { env } = await startStoppedMove('0.7.0-9111128d/lost');
  const before = await Promise.all([0, 1, 2].map(slotsOf));
  const reshard = ['reshard', at(0), '--from', at(0), '--to', at(1), '--slots', '1000', '--yes'];
  const { changed, error } = JSON.parse(await expectDocument('retry.json', reshard, 5, env));
  expect([changed, error.reason]).toEqual([false, 'keys-in-doubt']);
  expect(error.next[0].command.join(' ')).toBe(`trib restore FILE ${at(1)} --range 119,156,243,272,404`);
  expect(await Promise.all([0, 1, 2].map(slotsOf))).toEqual(before);
});
