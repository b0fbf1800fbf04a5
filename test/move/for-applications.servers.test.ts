/** What applications see of their data and their shards after a change. */
import { expect, it } from 'vitest';
import type { TestNode } from '../../src/testing/index.ts';
import { slotTags } from '../helpers/data/slot-tags.ts';
import { expectDone, trib } from '../helpers/programs/run.ts';
import { describeOn } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';
import { clusterOn } from '../sync/scene.ts';

const key = `{${slotTags()[0]}}jobs`;

describeOn(['redis-8.8', 'valkey-9'], (engine) => {
  it('A stream keeps the pending entries of trimmed messages', async () => {
    await using cluster = await clusterOn(engine, { masters: 3 });
    const [source, target] = cluster.masters as [TestNode, TestNode];
    const move = (...flags: string[]) =>
      expectDone('reshard', source.address, '--range=0', '--to', target.address, ...flags);
    await source.send([
      ['XGROUP', 'CREATE', key, 'workers', 0, 'MKSTREAM'],
      ...Array.from({ length: 1200 }, (_, index) => ['XADD', key, index + 1, 'job', index]),
      ['XREADGROUP', 'GROUP', 'workers', 'one', 'COUNT', 300, 'STREAMS', key, '>'],
    ]);
    expect(await move('--dry-run')).not.toContain('pending entries');
    await source.call('XTRIM', key, 'MAXLEN', 1000);
    await expect(move('--dry-run', '--engine=atomic')).rejects.toThrow(/pending entries.*--allow-data-loss/s);
    expect(await move('--yes', '--no-durable')).toContain(`has the trimmed stream ${key}`);
    expect(((await target.call('XPENDING', key, 'workers')) as unknown[])[0]).toBe(300);
  });

  it('A target keeps its own version of a function library', async () => {
    await using cluster = await clusterOn(engine, { masters: 3 });
    const [source, target] = cluster.masters as [TestNode, TestNode];
    const move = (...flags: string[]) =>
      expectDone('reshard', source.address, '--range=0', '--to', target.address, ...flags);
    const load = (node: TestNode, price: number) =>
      node.call(
        'FUNCTION',
        'LOAD',
        'REPLACE',
        `#!lua name=shop\nredis.register_function('price', function() return ${price} end)`,
      );
    await Promise.all([load(source, 1), load(target, 1)]);
    expect(await move('--dry-run')).toContain('Causes at least 1 fork');
    await load(target, 2);
    const forced = await move('--dry-run', '--engine=atomic').catch(String);
    expect(new RegExp(`overwrites that of ${target.address}.*--allow-data-loss`, 's').test(forced)).toBe(
      engine === 'redis-8.8',
    );
    expect((await move('--yes')).includes('Causes at least 1 fork')).toBe(engine === 'valkey-9');
    expect(await target.call('FCALL', 'price', 0)).toBe(2);
  });
});

describeOn(['redis-7.4'], (engine) => {
  const start = async () => {
    const cluster = await clusterOn(engine, { masters: 3, spares: 1 });
    const [seed, spare] = [cluster.masters[0], cluster.spares[0]] as [TestNode, TestNode];
    await expectDone('add-node', spare.address, seed.address, '--replica', '--master-id', seed.address);
    const shardIdOf = (node: TestNode) => node.call('CLUSTER', 'MYSHARDID');
    await until(
      async () => (await shardIdOf(spare)) === (await shardIdOf(seed)),
      'the shard ID of the master',
    );
    return { cluster, seed, spare, shardIdOf, [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose]() };
  };

  it('apply gives a replica that becomes an additional master a shard ID of its own', async () => {
    await using scene = await start();
    const { cluster, seed, spare, shardIdOf } = scene;
    const input = JSON.stringify({
      nodes: [...new Set([...cluster.nodes, spare])].map(({ address }) => address),
    });
    const { code, stdout, stderr } = await trib(['apply', '-', '--yes'], { input });
    expect(code, stdout + stderr).toBe(0);
    expect(await shardIdOf(spare)).not.toBe(await shardIdOf(seed));
    expect(stdout).toContain('The cluster matches the topology file');
  });

  it('check finds masters with one shard ID, and its advice separates them', async () => {
    await using scene = await start();
    const { seed, spare } = scene;
    await spare.call('CLUSTER', 'RESET', 'SOFT');
    await spare.call('CLUSTER', 'MEET', seed.host, seed.port);
    await expectDone('wait', seed.address, '--for', 'converged');
    await expectDone('reshard', seed.address, '--range=0-9', '--to', spare.address, '--yes');
    const findings = async (): Promise<{ kind: string; remedies: { command: string }[] }[]> =>
      JSON.parse((await trib(['check', seed.address, '--json'])).stdout).findings.filter(
        ({ kind }: { kind: string }) => kind === 'shared-shard-id',
      );
    const [found] = await findings();
    expect(found?.remedies).toHaveLength(3);
    for (const { command } of found?.remedies ?? [])
      await expectDone(...command.split(' ').slice(1), '--yes');
    expect(await findings()).toEqual([]);
  });
});

describeOn(['redis-server'], (engine) => {
  it('rebalance names a slot that exceeds a share, and its hash tag', async () => {
    await using cluster = await clusterOn(engine, { masters: 3 });
    const [master] = cluster.masters as [TestNode];
    await master.send(Array.from({ length: 20 }, (_, index) => ['SET', `${key}${index}`, index]));
    expect(await expectDone('rebalance', master.address, '--by', 'keys', '--dry-run')).toContain(
      `Slot 0 alone has 100% of the keys, more than a master's share. Most of its keys have the hash tag {${slotTags()[0]}}.`,
    );
  });
});
