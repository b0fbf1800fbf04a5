/** Create, reshard, scale-out and scale-in with settings that are not the defaults. test/lives combines many more. */
import { describe, expect, it } from 'vitest';
import type { TestNode } from '../../../src/testing/index.ts';
import { infoOf, runToEnd } from '../../engine/scene.ts';
import { startCluster } from '../../helpers/servers/clusters.ts';
import { needs } from '../../helpers/servers/engines.ts';
import { asOperator, ending, fill, sceneFor, succeed } from './ordinary-settings.shared.ts';

describe('a move', () => {
  const ofRedisCli = '+cluster +migrate +restore +restore-asking +select +info +ping'.split(' ');

  it.each(['auto', 'migrate'] as const)(
    'needs only the rights that redis-cli needs, with the engine %s',
    needs('redis-8.8'),
    async (way) => {
      const scene = await sceneFor('redis-8.8', way, ofRedisCli);
      const { code, text } = await runToEnd(scene.begin(asOperator));
      expect(code, text).toBe(0);
      expect(text.match(/may not run .*MULTI/g) ?? []).toHaveLength(way === 'auto' ? 0 : 1);
      expect(await scene.lostKeys()).toEqual([]);
      expect(await scene.target.call('DBSIZE')).toBe(100);
    },
  );

  it('leaves the last connections of a node to others', needs('valkey-9'), async () => {
    const live = await ending(startCluster(6, { engine: 'valkey-9', replicas: 1, nodeTimeoutMs: 3000 }));
    const [source, target] = live.nodes as [TestNode, TestNode];
    await fill(source);
    for (const node of [source, target]) {
      const used = (await infoOf(node, 'connected_clients')) + (await infoOf(node, 'cluster_connections'));
      await node.call('CONFIG', 'SET', 'maxclients', used + 8);
    }
    const line = `reshard ${source.address} --from ${source.address} --to ${target.address} --slots 100`;
    expect(await succeed(`${line} --engine migrate`)).toContain('near maxclients');
    expect(await target.call('DBSIZE')).toBe(100);
    for (const node of [source, target]) expect(await infoOf(node, 'rejected_connections')).toBe(0);
  });
});
