/** Follows the advice on a screen word for word, and finds the job done. */

import { expect, it, onTestFinished } from 'vitest';
import { commandToContinue } from '../../../src/cli/endings/continuation.ts';
import type { NextCommand } from '../../../src/core/next.ts';
import { commandLine } from '../../../src/core/render.ts';
import { keySlot } from '../../../src/protocol/slots/key-slot.ts';
import { startCluster, type TestNode } from '../../../src/testing/index.ts';
import { advisedIn } from '../../helpers/programs/advised-commands.ts';
import { wordsOfLine } from '../../helpers/programs/printed-commands.ts';
import { expectFailure, type Ran, trib } from '../../helpers/programs/run.ts';
import { startTrib } from '../../helpers/programs/running-program.ts';
import { until, untilShown } from '../../helpers/servers/servers.ts';
import { simulated } from '../../sim/world/vitest.ts';

simulated();

async function start(options: Parameters<typeof startCluster>[0]) {
  const cluster = await startCluster(options);
  onTestFinished(() => cluster.stop());
  const [a, b, c] = cluster.masters as [TestNode, TestNode, TestNode];
  return { cluster, a, b, c };
}

/** Runs the advised commands that begin like one of `names`, and agrees to their questions. */
async function follow({ stdout, stderr }: Ran, ...names: string[]): Promise<void> {
  const lines = advisedIn(stdout + stderr).map((line) => wordsOfLine(line).slice(1));
  const wanted = lines.filter(([name = '']) => names.includes(name));
  expect(
    wanted.map(([name]) => name),
    stdout + stderr,
  ).toEqual(names);
  for (const words of wanted) expect(await trib(words, { input: 'yes\n' })).toMatchObject({ code: 0 });
}

const membersOf = async (node: TestNode): Promise<string> => String(await node.call('CLUSTER', 'NODES'));

it('trib --cluster del-node gives the whole command that drains the master', async () => {
  const { a, c } = await start({ masters: 4 });
  const { id } = c;
  await follow(await trib(['--cluster', 'del-node', `redis://:secret@${a.address}`, id]), 'del-node');
  expect(await membersOf(a)).not.toContain(id);
});

it('trib --cluster names the options of redis-cli where that has one', async () => {
  const { cluster, a, b } = await start({ masters: 3, spares: 1 });
  const move = ['--cluster-from', a.id, '--cluster-to', b.id, '--cluster-slots', '1'];
  expectFailure(await trib(['--cluster', 'reshard', a.address, ...move]), 2, 'Missing --cluster-yes.');
  await trib(['add-node', `${cluster.spares[0]?.address}`, a.address]);
  const { stdout } = await trib(['--cluster', 'rebalance', a.address]);
  expect(stdout).toContain('gets none without --cluster-use-empty-masters.');
});

it('A reshard of the last slot names the drain that keeps the master', async () => {
  const { a, b } = await start({ masters: 4 });
  const line = ['reshard', a.address, '--from', a.address, '--to', b.address, '--dry-run', '--slots'];
  expect((await trib([...line, '4095'])).stdout).not.toContain('trib drain');
  await follow(await trib([...line, '4096']), 'drain');
  expect([a.role, a.slots]).toEqual(['master', []]);
});

it('A reshard to a replica says how to make it an empty master, and one from a replica does not', async () => {
  const { cluster, a } = await start({ masters: 3, replicas: 1 });
  const replica = cluster.replicas[0] as TestNode;
  const reshard = (from: TestNode, to: TestNode) =>
    trib(['reshard', a.address, '--from', from.address, '--to', to.address, '--slots', '1', '--yes']);
  expect((await reshard(replica, a)).stderr).not.toContain('empty master');
  await follow(await reshard(a, replica), 'del-node', 'add-node');
  expect([(await reshard(a, replica)).code, replica.slots]).toEqual([0, [{ first: 0, last: 0 }]]);
});

it('A word without a host in a list of addresses is quoted as it was given', async () => {
  const { cluster } = await start({ masters: 1, spares: 3 });
  const addresses = cluster.spares.map(({ address }) => address);
  const refused = await trib(['create', `${addresses.join(' ')} :6379`, '--yes']);
  expectFailure(refused, 3, /Cannot connect to ":6379".*take that word out of the list/s);
  expectFailure(await trib(['check', ':6379']), 3, 'Cannot connect to 127.0.0.1:6379');
  expect(await trib(['create', ...addresses, '--yes'])).toMatchObject({ code: 0 });
});

it('check gives the command that removes a node again when it has returned', async () => {
  const { cluster, a } = await start({ masters: 3, replicas: 1 });
  const replica = cluster.replicas[0] as TestNode;
  const { id } = replica;
  await replica.kill();
  await until(async () => /slave,fail /.test(await membersOf(a)), 'the failure');
  expect(await trib(['del-node', a.address, id])).toMatchObject({ code: 0 });
  await replica.restart();
  await follow(await trib(['check', replica.address]), 'del-node');
  expect([(await membersOf(replica)).trim().split('\n').length, await membersOf(a)]).toEqual([
    1,
    expect.not.stringContaining(replica.address),
  ]);
});

it.each([
  ['may', '&*'],
  ['may not', 'resetchannels'],
])(
  'A second reshard is told of the first before its question if the user %s use Pub/Sub',
  async (_, rule) => {
    const { cluster, a, b, c } = await start({ masters: 3 });
    for (const node of cluster.nodes) await node.call('ACL', 'SETUSER', 'default', rule);
    // One key in each of these slots, so that no slot is open between two of them.
    for (let index = 0; index < 60; index++) await cluster.masterOf(`${index}`).call('SET', index, 1);
    const move = (from: TestNode) => [
      'reshard',
      a.address,
      '--from',
      from.address,
      '--to',
      b.address,
      '--slots',
    ];
    const first = startTrib([...move(a), '5000', '--rate', '2', '--yes']);
    const keys = Number(await b.call('DBSIZE'));
    await until(async () => Number(await b.call('DBSIZE')) > keys, 'the first reshard');
    const second = await trib([...move(c), '1'], { input: 'yes\n' });
    expect([second.code, second.stdout + second.stderr]).toEqual([5, expect.not.stringContaining('yes/no')]);
    expect(second.stderr).toContain('Wait until it ends');
    expect(await first.ended).toMatchObject({ code: 0 });
    expect(await trib([...move(c), '1'], { input: 'yes\n' })).toMatchObject({ code: 0 });
  },
);

it('del-node of a master advises a failover before the drain that would dissolve its shard', async () => {
  const { cluster, a, c } = await start({ masters: 3, replicas: 1 });
  const { id } = c;
  const refused = await trib(['del-node', a.address, c.address, '--yes', '--json']);
  const next: NextCommand[] = JSON.parse(refused.stdout).error.next;
  expect(
    next.map(({ command, alternative }) => [command[1], command.at(-1) === '--drain', alternative]),
  ).toEqual([
    ['failover', false, false],
    ['del-node', false, false],
    ['del-node', true, true],
  ]);
  expect(next.flatMap(({ command }) => command)).not.toContain('--yes');
  for (const { command } of next.slice(0, 2))
    expect(await trib(command.slice(1), { input: 'yes\n' })).toMatchObject({ code: 0 });
  expect(await membersOf(a)).not.toContain(id);
  expect(await cluster.masters[0]?.call('CLUSTER', 'INFO').then(String)).toContain('cluster_size:3');
});

it('create beside a former single server advises the commands that keep its keys', async () => {
  const { cluster } = await start({ masters: 1, spares: 6 });
  const [single, ...empty] = cluster.spares as [TestNode, ...TestNode[]];
  // A server that loads keys without a nodes.conf claims only their slots.
  await single.call('CONFIG', 'SET', 'cluster-require-full-coverage', 'no');
  await single.call('CLUSTER', 'ADDSLOTS', keySlot('a'));
  await untilShown(() => single.call('CLUSTER', 'INFO'), 'cluster_state:ok');
  await single.call('SET', 'a', 'kept');
  const line = ['create', ...[single, ...empty].map(({ address }) => address), '--replicas', '1'];
  await follow(await trib(line), 'fix', 'add-node', 'scale');
  const { stdout } = await trib(['create', ...line.slice(1), '--if-not-exists']);
  expect(stdout).toContain('with 3 masters and 3 replicas');
  expect((await trib(['call', single.address, 'KEYS', 'a'])).stdout).toMatch(/\ba$/m);
});

it('create with the nodes of a cluster that has grown advises --if-not-exists', async () => {
  const { a, b, c } = await start({ masters: 4 });
  await follow(await trib(['create', a.address, b.address, c.address]), 'create');
});

it('reshard --to all names drain', async () => {
  const { a, b } = await start({ masters: 3 });
  const refused = await trib(['reshard', a.address, '--from', b.address, '--to', 'all', '--slots', '5']);
  expectFailure(refused, 2, `trib drain ${a.address} NODE`);
});

it('add-node with swapped addresses gives a script the line in the right order', async () => {
  const { cluster, a } = await start({ masters: 3, spares: 1 });
  const [spare] = cluster.spares as [TestNode];
  const refused = await trib(['add-node', a.address, spare.address]);
  expectFailure(refused, 5, 'Please fix your cluster problems before adding a node');
  await follow(refused, 'add-node');
  expect(await membersOf(a)).toContain(spare.id);
});

it('add-node of a replica that the members have forgotten advises finishing its removal', async () => {
  const { cluster, a } = await start({ masters: 3, replicas: 1 });
  const replica = cluster.replicas[0] as TestNode;
  for (const node of cluster.nodes) if (node !== replica) await node.call('CLUSTER', 'FORGET', replica.id);
  const line = ['add-node', replica.address, a.address, '--replica'];
  await follow(await trib(line), 'del-node');
  expect(await trib(line)).toMatchObject({ code: 0 });
});

it('check of two masters advises a new shard, since no empty master could take slots', async () => {
  const { a } = await start({ masters: 2, replicas: 1 });
  expect((await trib(['check', a.address])).stdout).toContain(`trib scale ${a.address} --add NEW_HOST:PORT`);
});

it('add-node of a master that the members have forgotten advises the repair that keeps its keys', async () => {
  const { a, b, c } = await start({ masters: 3 });
  await c.call('SET', 'a', 'kept');
  for (const node of [a, b]) await node.call('CLUSTER', 'FORGET', c.id);
  const refused = await trib(['add-node', c.address, a.address, '--json']);
  const next: NextCommand[] = JSON.parse(refused.stdout).error.next;
  expect(next.map(({ command }) => command)).toEqual([['trib', 'fix', `${a.address},${c.address}`]]);
});

it.each([
  ['-p.json', './-p.json'],
  ['plans/-p.json', 'plans/-p.json'],
])('The plan %s is advised as an operand, and not as a flag', (file, operand) => {
  expect(wordsOfLine(commandLine(commandToContinue('', file, [])))).toEqual([
    'trib',
    'apply',
    operand,
    '--yes',
  ]);
});

it('A master that has returned empty is not advised to be removed while it has slots', async () => {
  const { a, c } = await start({ masters: 3 });
  const { id } = c;
  await c.restart({ data: false, nodesConf: false });
  await until(async () => (await membersOf(a)).includes('noaddr'), 'the address to be dropped');
  const { stderr } = await trib(['del-node', a.address, c.address, '--dry-run']);
  expect(advisedIn(stderr).filter((line) => line.includes(`del-node ${a.address} ${id}`))).toEqual([]);
  expect(advisedIn(stderr)).toContainEqual(expect.stringMatching(/^trib (check|fix) /));
});

it('create advises a check that shows a node which the members have forgotten', async () => {
  const { cluster, a, b, c } = await start({ masters: 3, spares: 1 });
  const [spare] = cluster.spares as [TestNode];
  await trib(['add-node', spare.address, a.address]);
  await cluster.masterOf('key').call('SET', 'key', 'x');
  for (const member of [a, b, c]) await member.call('CLUSTER', 'FORGET', spare.id);
  const { stderr } = await trib(['create', ...[a, b, c, spare].map(({ address }) => address), '--dry-run']);
  expect(advisedIn(stderr)).toContainEqual(expect.stringMatching(`^trib check \\S+,${spare.address}$`));
});
