import { expect, it } from 'vitest';
import { startCluster } from '../../src/testing/index.ts';
import { trib } from '../helpers/programs/run.ts';
import { describeOn, on } from '../helpers/servers/engines.ts';
import { simulated } from '../sim/world/vitest.ts';

simulated();

describeOn(['bundled', 'redis-6.2', 'redis-8.8', 'valkey-9'], (engine) => {
  it('create --reset starts over twice in a row', async () => {
    const config = { appendonly: 'yes', 'repl-diskless-sync-delay': '0' };
    await using cluster = await startCluster({ masters: 3, replicas: 1, config, ...on(engine) });
    const { nodes } = cluster;
    const ask = (...command: [string, ...string[]]) =>
      Promise.all(nodes.map((node) => node.call(...command)));
    const ids = await ask('CLUSTER', 'MYID');
    await nodes[0]?.call('SET', 'b', 'old');
    // The second run makes masters of the replicas.
    for (const order of [nodes, nodes.toReversed()]) {
      const words = ['create', ...order.map(({ address }) => address), '--replicas=1', '--reset', '--yes'];
      const made = await trib([...words, '--allow-data-loss', '--wait']);
      expect(made.code, made.stdout + made.stderr).toBe(0);
      expect(await ask('DBSIZE')).toEqual([0, 0, 0, 0, 0, 0]);
      expect(await order[0]?.call('SET', 'b', 'new')).toBe('OK');
      ids.push(...(await ask('CLUSTER', 'MYID')));
    }
    expect(new Set(ids).size).toBe(18);
  });
});
