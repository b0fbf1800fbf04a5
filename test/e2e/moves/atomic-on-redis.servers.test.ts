/** Atomic slot migration on Redis, where a node has one task at a time and keeps failed ones. */
import { execFileSync } from 'node:child_process';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { startIdOf } from '../../../src/core/platform/processes.ts';
import { startCluster, type TestCluster, type TestNode } from '../../../src/testing/index.ts';
import { slotTags } from '../../helpers/data/slot-tags.ts';
import { expectOutput, signalled, trib } from '../../helpers/programs/run.ts';
import { describeOn, on } from '../../helpers/servers/engines.ts';
import { until } from '../../helpers/servers/servers.ts';
import { infoOf } from '../../sync/scene.ts';

const keyCount = 50;
const tags = slotTags();

describeOn(['redis-8.8'], (engine) => {
  let cluster: TestCluster;
  let a: TestNode;
  let b: TestNode;
  let c: TestNode;
  const everywhere = (...command: (string | number)[]) =>
    Promise.all([a, b, c].map((node) => node.call(...command)));
  const firstSlotOf = (node: TestNode): number => node.slots[0]?.first ?? 0;
  const slowDown = (msPerKey: number) => everywhere('CONFIG', 'SET', 'rdb-key-save-delay', msPerKey * 1000);
  const move = (from: TestNode | 'all', to: TestNode, way: string): string[] => [
    ...['reshard', a.address, '--from', from === 'all' ? from : from.id, '--to', to.id],
    ...['--slots', '4', '--engine', way, '--no-durable', '--yes'],
  ];
  const hasTask = async (node: TestNode, state: string): Promise<boolean> =>
    String(await node.call('CLUSTER', 'MIGRATION', 'STATUS', 'ALL')).includes(`,state,${state},`);

  /** Starts an import as another client would. */
  async function begin(from: TestNode, to: TestNode): Promise<void> {
    await to.call('CLUSTER', 'MIGRATION', 'IMPORT', firstSlotOf(from), firstSlotOf(from));
    await until(() => hasTask(to, 'accumulate-buffer'), 'the snapshot');
  }

  async function leaveFailedTask(): Promise<void> {
    await slowDown(1000);
    await begin(a, b);
    await b.call('CLUSTER', 'MIGRATION', 'CANCEL', 'ALL');
    await until(() => hasTask(a, 'failed'), 'the failed task');
    await slowDown(0);
  }

  async function expectSuccess(words: readonly string[], shares: readonly number[]): Promise<string> {
    const ran = await trib(words);
    expect(ran).toMatchObject({ code: 0, stderr: '' });
    expect(await everywhere('DBSIZE')).toEqual(shares.map((share) => share * keyCount));
    return ran.stdout;
  }

  beforeAll(async () => {
    const config = { 'enable-debug-command': 'yes', 'cluster-node-timeout': '5000' };
    cluster = await startCluster({ ...on(engine), config });
    [a, b, c] = cluster.nodes as [TestNode, TestNode, TestNode];
  });
  afterAll(() => cluster.stop());
  beforeEach(async () => {
    await slowDown(0);
    await everywhere('DEBUG', 'ASM-TRIM-METHOD', 'default', 0);
    await cluster.flush();
    await cluster.ready();
    for (const node of [a, c])
      await node.send(
        Array.from({ length: keyCount }, (_, at) => ['HSET', `{${tags[firstSlotOf(node)]}}${at}`, 'f', at]),
      );
  });

  // First, while the slots that come back are the lowest of their node.
  it.each(['atomic', 'migrate'])('moves slots back after their keys were trimmed (%s)', async (way) => {
    await a.call('DEBUG', 'ASM-TRIM-METHOD', 'active', -1);
    expect(await trib(move(a, b, 'atomic'))).toMatchObject({ code: 0 });
    const back = await signalled(move(b, a, way), 'SIGCONT', async (stdout) => {
      if (!stdout.includes('Waiting until')) return false;
      await a.call('DEBUG', 'ASM-TRIM-METHOD', 'active', 0);
      return true;
    });
    expectOutput(back, 0, `Waiting until ${a.address} has deleted`);
    expect(await everywhere('DBSIZE')).toEqual([keyCount, 0, keyCount]);
  });

  it('queues migrations that share a node', async () => {
    await slowDown(10);
    await expectSuccess(move('all', b, 'atomic'), [0, 2, 0]);
  });

  it('waits for a migration of other slots', async () => {
    await slowDown(30);
    await begin(c, b);
    await expectSuccess(move(a, b, 'atomic'), [0, 2, 0]);
  });

  it('cancels on both ends after Ctrl-C', async () => {
    await slowDown(1000);
    await signalled(move(a, b, 'atomic'), 'SIGINT', () => hasTask(b, 'accumulate-buffer'));
    for (const node of [a, b])
      expect([await hasTask(node, 'canceled'), await hasTask(node, 'failed')]).toEqual([true, false]);
    await expectSuccess(move(a, b, 'migrate'), [0, 1, 1]);
  });

  it('reports a failed task, and fix cancels it', async () => {
    await leaveFailedTask();
    const { stdout } = await trib(['check', a.address]);
    expect(stdout).toContain('has failed and was not cancelled');
    expect(stdout).not.toContain('are migrating');
    await expectSuccess(['fix', a.address, '--yes'], [1, 0, 1]);
    expect(await hasTask(a, 'failed')).toBe(false);
  });

  it.each(['atomic', 'migrate'])('moves the slots of a failed task (%s)', async (way) => {
    await leaveFailedTask();
    await expectSuccess(move(a, b, way), [0, 1, 1]);
  });

  it('starts again if the source has restarted without closing its connections', async () => {
    await until(async () => (await infoOf(a, 'rdb_bgsave_in_progress')) === '0', 'the earlier fork to end');
    await a.call('SAVE');
    await slowDown(1000);
    const moving = expectSuccess(move(a, b, 'auto'), [0, 1, 1]);
    await until(() => hasTask(b, 'accumulate-buffer'), 'the snapshot');
    // Its child process keeps them open.
    const pid = await infoOf(a, 'process_id');
    const child = Number(execFileSync('ps', ['-o', 'pid=', '--ppid', `${pid}`]));
    process.kill(child, 'SIGSTOP');
    try {
      process.kill(Number(pid), 'SIGKILL');
      await until(() => startIdOf(Number(pid)) === undefined, 'the source to end');
      await a.restart();
      await until(async () => !(await hasTask(b, 'accumulate-buffer')), 'trib to cancel the import');
    } finally {
      process.kill(child, 'SIGKILL');
    }
    expect(await moving).toContain(`${a.address} has restarted meanwhile`);
  });

  it('uses MIGRATE without waiting for retries if the target cannot connect', async () => {
    await b.call('DEBUG', 'ASM-FAILPOINT', 'import-main-channel', 'connecting');
    expect(await expectSuccess(move(a, b, 'auto'), [0, 1, 1])).toContain('Using MIGRATE instead');
    expect(String(await b.call('CLUSTER', 'MIGRATION', 'STATUS', 'ALL'))).not.toMatch(/,retries,\d\d/);
  });

  it('advises a value of cluster-slot-stats-enabled that works, and reports a counter that is off', async () => {
    const byNetwork = ['rebalance', a.address, '--by', 'network', '--measure', '1', '--dry-run'];
    await everywhere('CONFIG', 'SET', 'cluster-slot-stats-enabled', 'cpu');
    expect((await trib(['slots', a.address, '--heat', '--measure', '1'])).stdout).toContain(
      'traffic not counted',
    );
    const { stderr } = await trib(byNetwork);
    expect(stderr).toContain('does not count the traffic of its slots');
    await everywhere('CONFIG', 'SET', 'cluster-slot-stats-enabled', /enabled '(.*)'/.exec(stderr)?.[1] ?? '');
    expect(await trib(byNetwork)).toMatchObject({ code: 0 });
  });
});
