/** Redis's target goes on waiting for a source that has been replaced, and would import its old keys when it returns. */
import { expect, it } from 'vitest';
import { startCluster, type TestNode } from '../../../src/testing/index.ts';
import { slotTags } from '../../helpers/data/slot-tags.ts';
import { signalled, trib } from '../../helpers/programs/run.ts';
import { describeOn, on } from '../../helpers/servers/engines.ts';
import { until } from '../../helpers/servers/servers.ts';
import { infoOf } from '../../sync/scene.ts';

const keyOf = (index: number): string => `{${slotTags()[0]}}${index}`;
const moveOf = (seed: TestNode, target: TestNode): string[] => [
  'reshard',
  seed.address,
  '--range=0',
  '--to',
  target.id,
  '--engine=atomic',
  '--yes',
];

describeOn(['redis-8.8'], (engine) => {
  it.each(['runs', 'is killed, and resumes'])(
    'cancels an import from a source that fails in silence, if trib %s',
    async (fate) => {
      const config = { 'cluster-node-timeout': '2000', 'repl-diskless-sync-delay': '0' };
      await using cluster = await startCluster({ ...on(engine), replicas: 1, config });
      const [source, target] = cluster.masters as [TestNode, TestNode];
      const heir = cluster.replicasOf(source)[0] as TestNode;
      await source.send([...Array.from({ length: 50 }, (_, at) => ['SET', keyOf(at), at]), ['WAIT', 1, 0]]);
      await source.call('CONFIG', 'SET', 'rdb-key-save-delay', 1_000_000);
      await heir.call('CONFIG', 'SET', 'cluster-replica-no-failover', 'yes');
      const isImporting = async () =>
        String(await target.call('CLUSTER', 'MIGRATION', 'STATUS', 'ALL')).includes(
          ',state,accumulate-buffer,',
        );
      const move = moveOf(target, target);
      const moving = fate === 'runs' ? trib(move) : signalled(move, 'SIGKILL', isImporting);
      await (fate === 'runs' ? until(isImporting, 'the snapshot') : moving);
      const pid = Number(await infoOf(source, 'process_id'));
      process.kill(pid, 'SIGSTOP');
      try {
        if (fate === 'runs')
          await until(async () => !(await isImporting()), 'the cancel before any election');
        await heir.call('CONFIG', 'SET', 'cluster-replica-no-failover', 'no');
        await until(async () => (await infoOf(heir, 'role')) === 'master', 'the election');
        if (fate !== 'runs')
          await until(async () => {
            const { stdout } = await trib(['fix', target.address, '--dry-run']);
            return stdout.includes('cancel the failed migration of slots 0');
          }, 'fix to plan the cancel');
        const ran = await (fate === 'runs' ? moving : trib(['resume', target.address, '--yes']));
        expect([ran.code, await target.call('DBSIZE')], ran.stderr).toEqual([0, 50]);
        expect(ran.stdout.includes('has failed. trib has cancelled')).toBe(fate === 'runs');
        expect(String(await target.call('CLUSTER', 'MIGRATION', 'STATUS', 'ALL'))).toMatch(
          new RegExp(`source,${heir.id},[^]*?state,completed`),
        );
      } finally {
        process.kill(pid, 'SIGCONT');
        await source.call('CONFIG', 'SET', 'rdb-key-save-delay', 0);
      }
    },
  );

  it.each([
    ['before', 0],
    ['after', 1],
  ])('judges an import that no run has watched, and that has ended %s an election', async (order, code) => {
    await using cluster = await startCluster({ ...on(engine), replicas: 1 });
    const [source, target] = cluster.masters as [TestNode, TestNode];
    const heir = cluster.replicasOf(source)[0] as TestNode;
    await source.send(Array.from({ length: 5 }, (_, at) => ['SET', keyOf(at), at]));
    await source.call('CONFIG', 'SET', 'rdb-key-save-delay', 200_000);
    const move = moveOf(target, target);
    const has = (node: TestNode, state: string) => async () =>
      String(await node.call('CLUSTER', 'MIGRATION', 'STATUS', 'ALL')).includes(`,state,${state},`);
    await signalled(move, 'SIGKILL', has(target, 'accumulate-buffer'));
    await until(has(source, 'completed'), 'the hand-over');
    await heir.call('CLUSTER', 'FAILOVER', 'TAKEOVER');
    const epochOf = async (node: TestNode) =>
      /cluster_current_epoch:\d+/.exec(String(await node.call('CLUSTER', 'INFO')))?.[0];
    await until(async () => (await epochOf(target)) === (await epochOf(heir)), 'the news of the election');
    // As the target does when it takes slots.
    if (order === 'after') await target.call('CLUSTER', 'BUMPEPOCH');
    const ran = await trib(['resume', target.address, '--yes']);
    expect([ran.code, ran.stderr.includes('whether writes were lost in slot 0')], ran.stderr).toEqual([
      code,
      code === 1,
    ]);
  });

  it('cancels an import whose source has ended its pause, and starts it again', async () => {
    const config = { 'cluster-slot-migration-write-pause-timeout': '300', 'enable-debug-command': 'yes' };
    await using cluster = await startCluster({ ...on(engine), config });
    const [source, target] = cluster.masters as [TestNode, TestNode];
    await source.call('SET', keyOf(0), 'old');
    await target.call('DEBUG', 'ASM-FAILPOINT', 'import-main-channel', 'takeover');
    const moving = trib(moveOf(source, target));
    const status = async () => String(await target.call('CLUSTER', 'MIGRATION', 'STATUS', 'ALL'));
    await until(async () => (await status()).includes(',state,canceled,'), 'the cancel');
    await target.call('DEBUG', 'ASM-FAILPOINT', '', '');
    expect([(await moving).code, await target.call('DBSIZE')]).toEqual([0, 1]);
  });

  it('warns if it stops without having seen the end of a migration', async () => {
    await using cluster = await startCluster(on(engine));
    const [source, target] = cluster.masters as [TestNode, TestNode];
    await source.send(Array.from({ length: 50 }, (_, at) => ['SET', keyOf(at), at]));
    await source.call('CONFIG', 'SET', 'rdb-key-save-delay', 1_000_000);
    const moving = trib(moveOf(source, target));
    const status = async () => String(await target.call('CLUSTER', 'MIGRATION', 'STATUS', 'ALL'));
    await until(async () => (await status()).includes(',state,accumulate-buffer,'), 'the snapshot');
    await target.call('ACL', 'SETUSER', 'default', '-cluster|migration');
    const { code, stdout, stderr } = await moving;
    await source.call('CONFIG', 'SET', 'rdb-key-save-delay', 0);
    expect([code === 0, stdout + stderr]).toEqual([false, expect.stringContaining('has not seen the end')]);
  });
});
