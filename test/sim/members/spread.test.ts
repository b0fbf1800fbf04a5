/** `trib replicate --spread` from the command line and the library. */
import { describe, expect, it } from 'vitest';
import { replicate } from '../../../src/library/operations.ts';
import { nodeFlag } from '../../../src/protocol/bus/wire.ts';
import { atRequest, endOfSteps, strike } from '../moves/strikes.ts';
import { Cluster } from '../servers/cluster.ts';
import type { Server } from '../servers/server.ts';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import { currentWorld, type World } from '../world/world.ts';
import { crowdReplicas } from './jobs.ts';

describe.each(['REPLICATE', 'yes'])('replicate --spread with uneven numbers, and a kill at %s', (word) => {
  simulated();

  it('asks, continues after a kill, and then changes nothing', async () => {
    const world = currentWorld() as World;
    await using cluster = await Cluster.start(world, {
      count: 8,
      version: 'redis-7.0',
      nodeTimeoutMs: 2000,
      hasAof: false,
      databases: 1,
    });
    await cluster.form(6);
    await crowdReplicas({ world, cluster });
    const { address: seeds } = cluster.all[0] as Server;
    const spread = (...words: string[]) => startTrib(world, ['replicate', seeds, '--spread', ...words]);
    const counts = () => cluster.owners.map((master) => cluster.replicasOf(master).length).sort();
    expect((await spread(seeds).exited).code).toBe(2);
    expect((await spread().exited).code).not.toBe(0);
    const { plan } = JSON.parse((await spread('--dry-run', '--json').exited).stdout);
    expect(counts()).toEqual([1, 1, 3]);

    const { node } = plan.steps.find(({ kind }: { kind: string }) => kind === 'replicate');
    const mover = cluster.all.find(({ id }) => id === node.id) as Server;
    const run = spread('--yes');
    const struck = strike(atRequest(mover, word), () => run.kill('SIGKILL'));
    await run.exited;
    await struck();
    expect(await spread('--yes').exited).toMatchObject({ code: 0 });
    expect([counts(), mover.report?.linkUp]).toEqual([[1, 2, 2], true]);
    for (const one of cluster.all)
      expect(String(await one.call('CLUSTER', 'NODES'))).not.toMatch(/myself\S*nofailover/);

    const events = [];
    for await (const event of replicate({ seeds, spread: true })) events.push(event);
    expect(events.at(-1)).toMatchObject({ type: 'finished', ok: true, unchanged: true });

    for (const one of cluster.all) await one.call('CONFIG', 'SET', 'cluster-replica-no-failover', 'yes');
    const { stdout, stderr } = await spread().exited;
    expect(stdout + stderr).toContain('[WARNING] No replica replaces');
  });
});

describe('replicate --spread beside another tool', () => {
  simulated();

  it('fails if the replicas are crowded again at its end, and its advice spreads them', async () => {
    const world = currentWorld() as World;
    await using cluster = await Cluster.start(world, {
      count: 8,
      version: 'redis-7.0',
      nodeTimeoutMs: 2000,
      hasAof: false,
      databases: 1,
    });
    await cluster.form(6);
    await crowdReplicas({ world, cluster });
    const [{ address: seeds }, crowded] = cluster.all as [Server, Server];
    const before = new Map(cluster.owners.map((master) => [master, cluster.replicasOf(master)]));
    const struck = strike(endOfSteps, () => {
      const grown = cluster.owners.find((one) => one !== crowded && cluster.replicasOf(one).length === 2);
      return before.get(grown as Server)?.[0]?.call('CLUSTER', 'REPLICATE', crowded.id);
    });
    const { code, stderr } = await startTrib(world, ['replicate', seeds, '--spread', '--yes']).exited;
    await struck();
    expect([code, stderr]).toEqual([
      1,
      expect.stringMatching(/not spread yet.*trib replicate \S+ --spread/s),
    ]);
    await cluster.untilQuiet();
    expect((await startTrib(world, ['replicate', seeds, '--spread', '--yes']).exited).code).toBe(0);
    expect(cluster.owners.map((master) => cluster.replicasOf(master).length).sort()).toEqual([1, 2, 2]);
  });
});

describe('replicate --spread with zones', () => {
  simulated();

  it('leaves each master an electable copy while replicas change zones', async () => {
    const world = currentWorld() as World;
    await using cluster = await Cluster.start(world, {
      count: 7,
      version: 'valkey-9.1',
      nodeTimeoutMs: 2000,
      hasAof: false,
      databases: 1,
    });
    await cluster.form(6);
    await crowdReplicas({ world, cluster });
    for (const [at, node] of cluster.all.entries())
      await node.call('CONFIG', 'SET', 'availability-zone', 'abcadce'.charAt(at));
    const canReplace = ({ report, core }: Server) =>
      report?.linkUp && !core.state.myself.has(nodeFlag.nofailover);
    let hadGap = false;
    const unwatch = world.network.watch(() => {
      hadGap ||= cluster.owners.some((master) => !cluster.replicasOf(master).some(canReplace));
    });
    const { code, stdout } = await startTrib(world, [
      'replicate',
      (cluster.all[0] as Server).address,
      '--spread',
      '--yes',
    ]).exited;
    unwatch();
    expect([code, hadGap], stdout).toEqual([0, false]);
    expect(stdout).toContain('3 full synchronizations');
  });
});
