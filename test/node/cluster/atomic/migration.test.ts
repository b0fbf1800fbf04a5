/** Atomic slot migration between bundled nodes and Valkey 9, in all directions, while clients write. */
import { afterEach, describe, expect, it } from 'vitest';
import { startTraffic } from '../../../helpers/clients/traffic.ts';
import { loadAllTypesIntoCluster } from '../../../helpers/data/all-types.ts';
import { compareCopies, copiesOn } from '../../../helpers/data/copies.ts';
import { slotTags } from '../../../helpers/data/slot-tags.ts';
import { describeOn, type TestEngine } from '../../../helpers/servers/engines.ts';
import { type ClusterMember, MixedCluster } from '../../../helpers/servers/mixed-cluster.ts';
import { until } from '../../../helpers/servers/servers.ts';

const seed = 20_261_220;
const keyCount = 600;

let cluster: MixedCluster | undefined;
afterEach(async () => {
  await cluster?.stop();
  cluster = undefined;
});

async function startMasters(engines: readonly TestEngine[]): Promise<MixedCluster> {
  const mixed = await MixedCluster.start(engines, ['--cluster-node-timeout', '3000', '--appendonly', 'no']);
  cluster = mixed;
  await mixed.join(0, 1, 2);
  return mixed;
}

/** The state and the message of the latest migration that the node lists. */
async function latest(member: ClusterMember): Promise<string> {
  const reply = await member.call('CLUSTER', 'GETSLOTMIGRATIONS');
  const words = (reply as unknown[][])[0]?.map(String) ?? [];
  const field = (name: string): string => words[words.indexOf(name) + 1] ?? '';
  return `${field('state')} ${field('message')}`.trim();
}

async function move(from: ClusterMember, to: ClusterMember, first: number, last: number): Promise<void> {
  const command = ['CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', first, last, 'NODE', await to.id()];
  let reply = '';
  // The target may not know yet that an earlier migration has ended.
  await until(async () => {
    reply = String(await from.call(...command).catch((error: unknown) => error));
    return reply === 'OK';
  }, 'the start').catch(() => expect(reply).toBe('OK'));
  await until(async () => /^(?:success|failed|cancelled)/.test(await latest(from)), 'the end');
  expect(await latest(from)).toBe('success');
}

describe('atomic slot migration', () => {
  it('moves slots between bundled nodes without losing a write', async () => {
    const mixed = await startMasters(['bundled', 'bundled', 'bundled']);
    const [first, second] = [mixed.member(0), mixed.member(1)];
    await loadAllTypesIntoCluster(first.port, keyCount, Date.now() + 3_600_000, seed);
    const ports = mixed.members.map(({ port }) => port);
    const before = await copiesOn(ports);
    const traffic = startTraffic(first.port, 4, 100);
    await until(() => traffic.writes > 100, 'traffic');
    await move(first, second, 0, 3000);
    await move(second, first, 1000, 2000);
    await move(second, first, 5462, 8000);
    const written = traffic.writes;
    await until(() => traffic.writes > written + 100, 'further traffic');
    await mixed.untilAgreed();
    const { lostWrites, wrongReads } = await traffic.stop();
    expect({ lostWrites, wrongReads }).toEqual({ lostWrites: 0, wrongReads: 0 });
    const after = await copiesOn(ports);
    expect(compareCopies(before, after).filter((line) => !/traffic/.test(String(line)))).toEqual([]);
  }, 60_000);
});

describe('atomic slot migration to a target that does not read', () => {
  it('ends when the source has buffered too much', async () => {
    const mixed = await MixedCluster.start(
      ['bundled', 'bundled-process'],
      ['--client-output-buffer-limit', 'replica 1mb 0 0', '--repl-backlog-size', '1mb'],
    );
    cluster = mixed;
    await mixed.shareSlots(0, 1);
    const [source, target] = [mixed.member(0), mixed.member(1)];
    await source.meet(target);
    await mixed.untilAgreed();
    const key = `{${slotTags()[0]}}key`;
    await source.call('SET', key, 'a');
    // Keeps the migration running after its snapshot.
    await source.text('DEBUG', 'SLOTMIGRATION', 'PREVENT-PAUSE', 1);
    await source.text('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', 0, 0, 'NODE', await target.id());
    await until(async () => (await latest(source)) === 'waiting-to-pause', 'the snapshot');
    process.kill(Number(await target.infoLine('process_id')), 'SIGSTOP');
    const value = 'x'.repeat(1024 * 1024);
    await until(async () => {
      await source.text('SET', key, value);
      return (await latest(source)).startsWith('failed');
    }, 'the end of the migration');
    expect(await latest(source)).toContain('client-output-buffer-limit replica was exceeded');
    expect(await source.call('STRLEN', key)).toBe(value.length);
  }, 60_000);
});

describeOn(['valkey-9'], (server) => {
  it('moves slots in both directions', async () => {
    const mixed = await startMasters(['bundled', server, 'bundled']);
    const [ours, theirs] = [mixed.member(0), mixed.member(1)];
    await loadAllTypesIntoCluster(ours.port, keyCount, Date.now() + 3_600_000, seed);
    const expireAtMs = Date.now() + 3_600_123;
    const fieldKey = `{${slotTags()[1500]}}fields`;
    await ours.call('HSET', fieldKey, 'brief', 1, 'lasting', 2);
    await ours.call('HPEXPIREAT', fieldKey, expireAtMs, 'FIELDS', 1, 'brief');
    const traffic = startTraffic(ours.port, 4, 100);
    await until(() => traffic.writes > 100, 'traffic');
    await move(ours, theirs, 0, 3000);
    await move(theirs, ours, 1000, 2000);
    await move(theirs, ours, 5462, 8000);
    expect(await ours.call('HPEXPIRETIME', fieldKey, 'FIELDS', 2, 'brief', 'lasting')).toEqual([
      expireAtMs,
      -1,
    ]);
    await mixed.untilAgreed();
    const { lostWrites, wrongReads } = await traffic.stop();
    expect({ lostWrites, wrongReads }).toEqual({ lostWrites: 0, wrongReads: 0 });
  }, 60_000);

  it('a bundled replica follows the imports and open slots of its master', async () => {
    const mixed = await MixedCluster.start(
      ['bundled', server, 'bundled', 'bundled'],
      ['--cluster-node-timeout', '3000', '--appendonly', 'no'],
    );
    cluster = mixed;
    const [source, master, replica] = [0, 1, 3].map((index) => mixed.member(index));
    if (!source || !master || !replica) throw new Error('not started');
    await mixed.join(0, 1, 2);
    await replica.text('CLUSTER', 'REPLICATE', await master.id());
    await until(async () => (await replica.infoLine('master_link_status')) === 'up', 'the link');
    await loadAllTypesIntoCluster(source.port, keyCount, Date.now() + 3_600_000, seed);
    await move(source, master, 0, 3000);
    const keys = await master.text('DBSIZE');
    await until(async () => (await replica.text('DBSIZE')) === keys, 'the same keys on the replica');

    const id = await source.id();
    expect(await master.text('CLUSTER', 'SETSLOT', 7, 'MIGRATING', id)).toBe('OK');
    const open = `[7->-${id}]`;
    await until(async () => (await replica.text('CLUSTER', 'NODES')).includes(open), 'the open slot');
    expect(replica.log.filter((line) => line.includes('CRITICAL'))).toEqual([]);
  }, 60_000);
});
