/** Commands warn beforehand of settings and layouts that would surprise the operator later. */
import { describe, expect, it, onTestFinished } from 'vitest';
import type { TestNode } from '../../../src/testing/index.ts';
import { infoOf, limit, runToEnd, Scene } from '../../engine/scene.ts';
import { trib } from '../../helpers/programs/run.ts';
import { slotCountsOf, startAlone, startCluster, textsOf } from '../../helpers/servers/clusters.ts';
import { until } from '../../helpers/servers/servers.ts';
import { asOperator, ending, sceneFor, succeed } from './ordinary-settings.shared.ts';

describe('create', () => {
  it('assigns the slots directly without cluster-require-full-coverage', async () => {
    const directives = [['cluster-require-full-coverage', 'no']] as const;
    const live = await ending(startAlone(6, { engine: 'bundled', directives }));
    const line = `create ${live.addresses.join(' ')} --replicas 1`;
    expect(await succeed(`${line} --dry-run --json`)).not.toContain('activate-masters');
    await succeed(line);
    expect(await slotCountsOf(live)).toEqual([5461, 5462, 5461, 0, 0, 0]);
  });

  it('names min-replicas-to-write before, if there are too few replicas', async () => {
    const directives = [['min-replicas-to-write', '1']] as const;
    const live = await ending(startAlone(3, { engine: 'bundled', nodeTimeoutMs: 500, directives }));
    expect(await succeed(`create ${live.addresses.join(' ')}`)).toMatch(
      /min-replicas-to-write will refuse every write.*Performing hash slots/s,
    );
  });

  it('advises one fix with all nodes that have loaded the files of an earlier cluster', async () => {
    const directives = [['appendonly', 'yes']] as const;
    const live = await ending(startCluster(3, { engine: 'bundled', processes: true, directives }));
    for (const [index, key] of ['b', 'c', 'a'].entries()) await live.call(index, 'SET', key, 'value');
    for (const node of live.nodes) await node.kill();
    for (const node of live.nodes) await node.restart({ data: true, nodesConf: false });
    const { code, stderr } = await trib(['create', ...live.addresses, '--yes']);
    expect(code).toBe(5);
    const advised = /trib (fix .*)/.exec(stderr)?.[1] ?? '';
    expect(advised).toBe(`fix ${live.addresses.join(' ')}`);
    await succeed(advised);
    expect(String(await live.call(0, 'CLUSTER', 'INFO'))).toContain('cluster_size:3');
    expect(await textsOf(live, 'DBSIZE')).toEqual(['1', '1', '1']);
  });
});

describe('a move', () => {
  it('says beforehand that it cannot fall back to MIGRATE', async () => {
    const scene = await sceneFor('bundled', 'auto', ['+@all', '-migrate']);
    const { code, text } = await runToEnd(scene.begin(asOperator));
    expect(code, text).toBe(0);
    expect(text).toMatch(/may not run MIGRATE on .*, so the move stops if the servers refuse/);
  });

  it('treats a master that gets its keys from a full cache as a cache', async () => {
    const scene = await Scene.start(
      { engine: 'bundled', command: 'reshard', way: 'migrate' },
      onTestFinished,
    );
    const { source, target } = scene;
    await limit(source, -50_000, 'allkeys-lru');
    await source.call('SET', scene.keyOf(0), 'evicts others');
    await until(async () => (await infoOf(source, 'evicted_keys')) > 0, 'evictions');
    await limit(target, 1_500_000, 'allkeys-lru');
    const { code, text, account } = await runToEnd(scene.begin());
    expect(code, text).toBe(0);
    expect(account?.evicted).toBeGreaterThan(0);
  });

  it('says beforehand that it takes away a master', async () => {
    const live = await ending(startCluster(3, { engine: 'bundled' }));
    const [a, b, c] = live.addresses;
    expect(await succeed(`reshard ${a} --from ${c} --to ${b} --slots 5461`)).toMatch(
      /will become a replica.*Only 2 masters will have slots.*Moving slot \d+ from [\d.]+:/s,
    );
  });
});

it('warns of a new replica without masterauth', async () => {
  const live = await ending(startCluster(1, { engine: 'bundled', spares: 1, password: 'secret' }));
  const [master, added] = live.nodes as [TestNode, TestNode];
  await added.call('CONFIG', 'SET', 'masterauth', '');
  const said = await succeed(`add-node ${added.address} ${master.address} --replica -a secret`);
  expect(said).toContain(`Set masterauth on ${added.address}.`);
});

it('warns before del-node leaves a master below min-replicas-to-write', async () => {
  const live = await ending(startCluster(3, { engine: 'bundled', replicas: 2 }));
  await live.call(0, 'CONFIG', 'SET', 'min-replicas-to-write', 2);
  expect(await succeed(`del-node ${live.addresses[0]} ${live.addresses[1]}`)).toMatch(
    /will refuse every write.*CLUSTER FORGET/s,
  );
});
