/** A replica replaces a restarted target only if the servers prove that it has more. Redis 6 does not show the offset of a snapshot. */
import { expect, it } from 'vitest';
import type { TestNode } from '../../src/testing/index.ts';
import { trib } from '../helpers/programs/run.ts';
import { describeOn } from '../helpers/servers/engines.ts';
import { until, untilShown } from '../helpers/servers/servers.ts';
import { clusterOn } from '../sync/scene.ts';

describeOn(['redis-6.2', 'redis-server'], (engine) => {
  it.concurrent.each(['', '3600 1'])(
    'A target restarts without the moved keys, with save "%s"',
    async (save) => {
      const config = {
        save,
        appendonly: 'no',
        'repl-diskless-sync': 'yes',
        'repl-diskless-sync-delay': '2',
        'cluster-node-timeout': '15000',
      };
      await using cluster = await clusterOn(engine, { masters: 3, replicas: 1, config });
      const [source, target] = cluster.masters as [TestNode, TestNode];
      const replica = cluster.replicasOf(target)[0] as TestNode;
      await source.send(Array.from({ length: 300 }, (_, at) => ['SET', `{b}${at}`, at]));
      // A master notices the end of the fork for its replica only with its next timer tick.
      await untilShown(() => target.call('INFO', 'persistence'), 'rdb_bgsave_in_progress:0');
      if (save !== '') await target.call('SAVE');
      const args = ['--range=3300', '--to', target.address, '--pipeline=10', '--rate=200', '--yes'];
      const moving = trib(['reshard', source.address, ...args]);
      await until(async () => Number(await replica.call('DBSIZE')) > 0, 'the first keys');
      await target.restart({ data: save !== '' });
      const { stdout, stderr } = await moving;
      expect(stdout.includes('Promoting'), stderr).toBe(engine !== 'redis-6.2' || save === '');
    },
  );
});
