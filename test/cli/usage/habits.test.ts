/** Types command lines with the habits of other tools, for every command and flag to which a habit applies. */
import type { Command } from '@oclif/core/command';
import { describe, expect, it } from 'vitest';
import { commands } from '../../../src/operations/index.ts';
import { startCluster } from '../../../src/testing/index.ts';
import { expectFailure, trib } from '../../helpers/programs/run.ts';
import { simulated } from '../../sim/world/vitest.ts';

simulated();

const typed = (line: string, env = {}) => trib(line.split(' '), { env });

// The arguments of trib node are those of redis-server.
describe.each(Object.entries(commands).filter(([name]) => name !== 'node'))('trib %s', (name, load) => {
  async function flags() {
    const command: Command.Class = await load();
    return Object.entries({ ...command.baseFlags, ...command.flags });
  }

  it('is the same after "cluster"', async () => {
    const plain = await typed(`${name} --nonsense`);
    expect(await typed(`cluster ${name} --nonsense`)).toEqual(plain);
    expect(await typed(`--nonsense cluster ${name}`)).toEqual(plain);
  });

  it('refuses a value for each flag that takes none', async () => {
    for (const [flag, { type }] of await flags())
      if (type === 'boolean')
        expectFailure(await typed(`${name} --${flag}=false`), 2, `--${flag} takes no value.`);
  });

  it('names --json for the output flags of other tools', async () => {
    if (!(await flags()).some(([flag]) => flag === 'json')) return;
    const action = { acl: ['diff'], config: ['diff'], profile: ['list'] }[name] ?? [];
    for (const form of ['-o json', '-ojson', '--output=json', '--format json'])
      expectFailure(await typed([name, ...action, form].join(' ')), 2, 'use --json');
  });

  it('reads no number with a comma as another number', async () => {
    for (const [flag, definition] of await flags())
      if ('max' in definition) expectFailure(await typed(`${name} --${flag} 1,000`), 2, 'not "1,000"');
  });
});

it.each([
  ['status 127.0.0.1:7000', 'trib check HOST:PORT'],
  ['status @prod', 'trib check @prod'],
  ['status @prod', 'trib nodes @prod'],
  ['node 127.0.0.1:7000', 'trib nodes HOST:PORT'],
  ['node @prod', 'trib check @prod'],
  ['import 127.0.0.1:7000 --from 127.0.0.1:6379 --match a*', 'trib sync --match'],
  ['down 127.0.0.1:7000', 'takes no arguments'],
  ['node list', '`trib nodes`'],
  ['node status', '`trib check`'],
  ['nodes list', '`trib nodes`'],
  ['get nodes', '`trib nodes`'],
  ['delete node 7000', 'mean `trib del-node`?'],
  ['list keys', '`trib keys`'],
  ['config get 7000 maxmemory', 'trib call HOST:PORT config get NAME'],
  ['acl list', 'trib call HOST:PORT acl list'],
  ['profile rm prod', 'trib profile remove'],
  ['apply -f cluster.yaml', 'Give FILE as an argument'],
  ['create --file cluster.yaml', 'Give FILE as an argument'],
  ['backup 7000 -o out', 'Give DIR as an argument'],
  ['sync --from 6379 --to 7000', 'TARGET --from SOURCE'],
  ['sync 6379 7000', 'An address without --from is taken as the target'],
  ['import 6379 7000', 'An address without --from is taken as the target'],
  ['backup 7000 s3://bucket/redis', 'a folder on this machine'],
  ['backup 7000 user@host:/backups', 'a folder on this machine'],
  ['restore 7000 --from dir', 'trib restore DIR HOST:PORT'],
  ['stop', 'deletes its data unless it was started with --keep'],
  ['delete cluster', 'delete its data: trib down --purge'],
  ['node stop 7001', 'with its supervisor'],
  ['node ls', '`trib nodes`'],
  ['reshard 7000 --slot 100', 'use --range N'],
  ['export 7000 -o yaml', 'It prints YAML'],
  ['keys 127.0.0.1:7000 k1', 'put --match'],
  ['add-node 7001 7000 --replica-of 7002', '--master-id'],
  ['-p 7000 --scan', 'with redis-cli itself'],
  ['-p 7000 config set hz 20', 'without -h, -p or -u'],
  ['config set 7000 hz=20', 'taken as the NAME'],
  ['drain 7000 --node 7001', 'Give NODE as an argument'],
  ['rebalance 7000 --dry-run=client', 'write --dry-run alone'],
  ['check 7000 -json', 'Did you mean --json?'],
  ['call 7000 del key --dry-run', 'has no dry run'],
  ['reshard 7000 --slots 1,000', 'without separators: 1000'],
  ['reshard 7000 --slots 5,461', 'without separators: 5461'],
  ['sync 7000 --rate 10_000', 'without separators: 10000'],
  ['reshard 7000 --range 1,000-2,000', 'without thousands separators'],
  ['restore dir 7000 --range 1,000', 'without thousands separators'],
])('trib %s names the right form', async (line, text) => {
  expectFailure(await typed(line), 2, text);
});

it.each([
  ['reshard --slots 1,000', '--range'],
  ['reshard --slots 200-100', '--range'],
  ['resume --force', '--forget'],
  ['reshard --replica', '--replace'],
  ['restore --rate 5', '--range'],
  ['sync --replace', '--replace-target'],
  ['resize', 'resume'],
  ['status redis://:geheim@127.0.0.1:7000', 'geheim'],
  ['config redis://:geheim@127.0.0.1:7000', 'geheim'],
])('the refusal of trib %s does not say %s', async (line, text) => {
  const { code, stderr } = await typed(line);
  expect([code, stderr]).toEqual([2, expect.not.stringContaining(text)]);
});

it.each(['drain', 'del-node', 'replace-node', 'backup', 'set-timeout'])(
  'trib %s says that its only argument was taken as the cluster',
  async (name) => {
    const ran = await typed(`${name} 127.0.0.1:7002`, { TRIB_CLUSTER: '127.0.0.1:7000' });
    expectFailure(
      ran,
      2,
      '127.0.0.1:7002 was taken as the address of the cluster, in place of TRIB_CLUSTER.',
    );
  },
);

it('trib call uses the database of a URL', async () => {
  await using cluster = await startCluster({ masters: 1, config: { 'cluster-databases': '2' } });
  const [node] = cluster.nodes;
  await node?.call('SET', 'stays', 1);
  expect((await typed(`call redis://${node?.address}/1 flushdb`)).code).toBe(0);
  expect(await node?.call('DBSIZE')).toBe(1);
});

it('trib call needs the database of a URL only for commands that use it', async () => {
  await using cluster = await startCluster({ masters: 1 });
  const [node] = cluster.nodes;
  await node?.call('SET', 'stays', 1);
  expect((await typed(`call redis://${node?.address}/1 config get hz`)).code).toBe(0);
  expect((await typed(`call redis://${node?.address}/1 flushdb`)).code).toBe(1);
  expect(await node?.call('DBSIZE')).toBe(1);
});

it('a profile keeps the database of a URL, and is also named with a plus', async () => {
  await using cluster = await startCluster({ masters: 1, config: { 'cluster-databases': '2' } });
  const [node] = cluster.nodes;
  await node?.call('SET', 'stays', 1);
  expect((await typed(`profile add one redis://${node?.address}/1`)).code).toBe(0);
  expect((await typed('call +one flushdb')).code).toBe(0);
  expect((await typed('delete-keys +one --match s* --yes')).code).toBe(0);
  expect((await typed('keys @one --database 0')).stdout).toBe('stays\n');
  for (const name of ['import', 'sync'])
    expectFailure(await typed(`${name} ${node?.address} --from +one`), 2, 'add --from-db 1');
  expectFailure(await typed('apply missing.json +one'), 2, 'missing.json');
});

it.each(['config', 'acl'])('trib %s diff refuses the addresses of two clusters', async (name) => {
  await using one = await startCluster({ masters: 1 });
  await using other = await startCluster({ masters: 1 });
  const ran = await typed(`${name} diff ${one.nodes[0]?.address} ${other.nodes[0]?.address}`);
  expectFailure(ran, 2, 'are in different clusters');
});

it.each([
  ['config set A,SPARE hz 20 --dry-run', 'is left out'],
  ['acl diff A SPARE', 'is left out'],
  ['reshard A --range 100 --to B A --dry-run', '--to takes one argument'],
  ['import A B --from SPARE', 'imports all keys'],
  ['restore dir A B', 'use --match'],
  ['call A del key --master one', '--master follows the command'],
  ['keys A B', 'use --match'],
  ['-n 1 --cluster call A ping', '-n is ignored'],
  ['--cluster set-timeout A 5000 --cluster-simulate', 'this set-timeout is real'],
  ['restart A B --dry-run', 'trib restarts all nodes'],
  ['delete-keys A B --match k* --dry-run', 'use --node'],
])('trib %s says how it is understood', async (line, text) => {
  await using cluster = await startCluster({ masters: 3, spares: 1 });
  const nodes = { A: cluster.nodes[0], B: cluster.nodes[1], SPARE: cluster.spares[0] };
  const { stdout, stderr } = await typed(line.replace(/[A-Z]+/g, (name) => Reflect.get(nodes, name).address));
  expect(stdout + stderr).toContain(text);
});
