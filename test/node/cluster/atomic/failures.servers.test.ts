/** Atomic slot migrations that do not succeed: the source keeps its slots and keys, and the target deletes its copies. */
import { expect, it } from 'vitest';
import { slotTags } from '../../../helpers/data/slot-tags.ts';
import {
  type ClusterEngine,
  type ClusterMember,
  startJoined,
} from '../../../helpers/servers/mixed-cluster.ts';
import { until } from '../../../helpers/servers/servers.ts';

const KEY_COUNT = 2000;
const script = "for i = 1, tonumber(ARGV[1]) do redis.call('SET', KEYS[1] .. i, string.rep('x', 5000)) end";

/** Three masters, and a replica of the second, which is the target. The keys are in slot 0. */
async function start(ofTarget: ClusterEngine = 'bundled', ...directives: string[]) {
  const engines = ['bundled', ofTarget, 'bundled', 'bundled'] as const;
  const mixed = await startJoined(engines, '--cluster-node-timeout', '1500', ...directives);
  const [source, target, replica] = mixed.pick(0, 1, 3);
  await replica.replicate(target);
  await source.call('EVAL', script, 1, `{${slotTags()[0]}}`, KEY_COUNT);
  return { source, target, replica };
}

const keysOn = async (member: ClusterMember): Promise<number> => Number(await member.text('DBSIZE'));

async function migrate(from: ClusterMember, to: ClusterMember): Promise<void> {
  expect(await from.text('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', 0, 99, 'NODE', await to.id())).toBe('OK');
}

const listed = (member: ClusterMember): Promise<string> => member.text('CLUSTER', 'GETSLOTMIGRATIONS');

it('a cancelled migration leaves nothing on the target and its replica', async () => {
  const { source, target, replica } = await start();
  await migrate(source, target);
  await until(async () => (await keysOn(target)) > 0, 'the first keys');
  const reply = String(await source.call('CLUSTER', 'CANCELSLOTMIGRATIONS'));
  if (reply === 'OK') expect(await listed(source)).toContain('cancelled');
  const [kept, empty] = reply === 'OK' ? [source, target] : [target, source];
  await until(async () => (await keysOn(empty)) === 0, 'the deletion of the copies');
  expect(await keysOn(kept)).toBe(KEY_COUNT);
  const expected = await keysOn(target);
  await until(async () => (await keysOn(replica)) === expected, 'the same keys on the replica');
});

it('FLUSHALL on the source ends a migration', async () => {
  const { source, target } = await start();
  await migrate(source, target);
  await source.text('FLUSHALL');
  await until(async () => /Data was flushed|success/.test(await listed(source)), 'the end');
  await until(async () => (await keysOn(target)) === 0, 'no keys on the target');
});

it('a target that is killed while it imports deletes the copies when it starts again', async () => {
  const directives = ['--appendonly', 'yes', '--cluster-replica-no-failover', 'yes'];
  const { source, target } = await start('bundled-process', ...directives);
  await migrate(source, target);
  await until(async () => (await keysOn(target)) > 0, 'the first keys');
  await target.stop();
  await target.start();
  await until(async () => (await source.info('cluster_state')) === 'ok', 'the cluster ok');
  await until(async () => (await keysOn(source)) + (await keysOn(target)) === KEY_COUNT, 'each key once');
  const nodes = await target.text('CLUSTER', 'NODES');
  expect(nodes).not.toMatch(/\[\d/);
});

it('a replica that takes over for a target deletes the copies', async () => {
  const { source, target, replica } = await start('bundled-process');
  await migrate(source, target);
  await until(async () => (await keysOn(replica)) > 0, 'the first keys on the replica');
  await target.stop();
  await replica.untilInfo('role', 'master');
  await until(async () => (await keysOn(source)) + (await keysOn(replica)) === KEY_COUNT, 'each key once');
});

it('works with a password and several databases', async () => {
  const { source, target } = await start('bundled', '--cluster-databases', '3');
  const key = `{${slotTags()[1]}}`;
  await source.text('SELECT', 2);
  await source.text('SET', key, 'in database 2');
  await source.text('SELECT', 0);
  await target.text('CONFIG', 'SET', 'requirepass', 'secret');
  await migrate(source, target);
  await until(async () => (await listed(source)).includes('NOAUTH'), 'the refusal');
  await source.text('CONFIG', 'SET', 'masterauth', 'secret');
  await migrate(source, target);
  await until(async () => (await listed(source)).includes('success'), 'the end');
  expect(await keysOn(source)).toBe(0);
  await target.text('SELECT', 2);
  expect(await target.text('GET', key)).toBe('in database 2');
});

it('waits for the writes of a slow script', async () => {
  const directives = ['--busy-reply-threshold', '20', '--cluster-node-timeout', '30000'];
  const { source, target } = await start('bundled', ...directives);
  const { cluster: parts, scripts } = source.node.parts;
  if (parts === undefined) throw new Error('no cluster');
  parts.atomic.preventsPause = true;
  await migrate(source, target);
  await until(async () => (await listed(source)).includes('waiting-to-pause'), 'the end of the snapshot');
  const key = `{${slotTags()[0]}}counter`;
  const count = 100_000;
  const slow = "for _ = 1, ARGV[1] do redis.call('INCR', KEYS[1]) end return redis.call('GET', KEYS[1])";
  const reply = source.text('EVAL', slow, 1, key, count);
  await until(() => scripts.busy !== undefined, 'the script to take long');
  parts.atomic.preventsPause = false;
  expect(await reply).toBe(String(count));
  await until(async () => (await listed(source)).includes('success'), 'the end');
  expect(await target.text('GET', key)).toBe(String(count));
});
