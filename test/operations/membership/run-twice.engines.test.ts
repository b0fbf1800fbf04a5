import { afterEach, expect, it } from 'vitest';
import { startTrib } from '../../helpers/programs/running-program.ts';
import { callOwner, type LiveCluster, startAlone, startCluster } from '../../helpers/servers/clusters.ts';
import { describeOn, runsSlowTests } from '../../helpers/servers/engines.ts';
import { until } from '../../helpers/servers/servers.ts';
import { simulated } from '../../sim/world/vitest.ts';
import { expectRefusal, expectUnchanged, replicaCounts, succeed, topologyFile } from './run-twice.shared.ts';

simulated();

let live: LiveCluster;
afterEach(() => live?.stop());
const at = (index: number): string => live.addresses[index] ?? '';
const named = (index: number): string => `localhost:${live.ports[index]}`;

describeOn(['bundled', 'redis-server'], (engine) => {
  const calm = { engine, nodeTimeoutMs: 5000 };
  const quick = { engine, nodeTimeoutMs: 1000 };

  if (runsSlowTests(engine))
    it('add-node --replica spreads simultaneous runs, and del-node --if-exists removes a node once', async () => {
      live = await startCluster(3, { ...calm, spares: 3 });
      await Promise.all([3, 4, 5].map((index) => succeed(`add-node ${named(index)} ${at(0)} --replica`)));
      expect(await replicaCounts(live)).toEqual([1, 1, 1]);
      await expectUnchanged(`add-node ${named(5)} ${at(0)} --replica --if-not-exists`);
      const outputs = await Promise.all(
        [0, 1].map((seed) => succeed(`del-node ${at(seed)} ${named(5)} --if-exists`)),
      );
      expect(outputs.filter((text) => text.includes('The node has left'))).toHaveLength(1);
      expect(await live.linesOf(0)).toHaveLength(5);
    });

  it('apply waits for its nodes, and returns when the new cluster accepts writes', async () => {
    live = await startAlone(3, quick);
    await live.kill(2);
    const stderr = await expectRefusal(`apply ${topologyFile(live, 0)} -y --wait-for-nodes 100ms`, 6, at(2));
    expect(stderr).toContain('after 100ms');
    const applying = startTrib(['apply', topologyFile(live, 0), '-y', '--wait-for-nodes', '1m']);
    await until(() => applying.stdout.includes('Waiting up to 1m'), 'the wait');
    await live.nodes[2]?.restart();
    expect(await applying.ended).toMatchObject({ code: 0 });
    for (const key of 'abc') expect(await callOwner(live, 'SET', key, '1')).toBe('OK');
  });
});
