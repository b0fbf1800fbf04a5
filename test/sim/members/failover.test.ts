/** A machine fails, or only seems to, during a planned failover. */
import { describe, expect, it } from 'vitest';
import { nowMs, stallAt, whenArrives, whenSent, world } from '../moves/faults.ts';
import { keyOf, start } from '../moves/four-slots.ts';
import { atRequest, atStep, endOfSteps, inOrder, strike, when } from '../moves/strikes.ts';
import { slotCount } from '../servers/cluster.ts';
import type { Server } from '../servers/server.ts';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import { currentWorld, type World } from '../world/world.ts';
import { writeTopology } from './jobs.ts';
import { caseNamed, tryCase } from './promotion.ts';

type Scene = Awaited<ReturnType<typeof start>> & { readonly replica: Server };

it('A planned failover hides no undone write if the replica is cut off as it wins', async () => {
  const name = 'replica, is cut off, redis-7.0, 15000, won';
  expect(await tryCase(caseNamed(name)), `npm run test:long -- promotions '${name}'`).toEqual([]);
});

describe.each(['failover', 'replace-node'] as const)('When the new master has just won, %s', (command) => {
  simulated();

  const sleep = (ms: number) => (currentWorld() as World).sleep(ms);
  const key = keyOf(0, 100);

  /** Promotes a replica of the first master, and causes the fault when it has won. */
  async function promote(fault: (scene: Scene) => unknown) {
    const { network, scheduler } = currentWorld() as World;
    const scene = await start({
      spares: 1,
      nodeTimeoutMs: 15_000,
      config: { 'repl-diskless-load': 'disabled' },
    });
    const { cluster, source } = scene;
    const replica = (command === 'failover' ? cluster.replicasOf(source) : cluster.spares)[0] as Server;
    const { owner } = scheduler;
    let over: unknown;
    const unwatch = network.watch(() => {
      if (slotCount(replica) === 0) return;
      unwatch();
      // A listener can run as trib, whose timers end with it.
      const listener = scheduler.owner;
      scheduler.owner = owner;
      over = fault({ ...scene, replica });
      scheduler.owner = listener;
    });
    const nodes = command === 'failover' ? [replica] : [source, replica];
    const exit = await scene.run(command, ...nodes.map(({ address }) => address), '--yes');
    await over;
    return { ...scene, ...exit, replica };
  }

  it('succeeds, and keeps the writes on it, if it is cut off for less than the pause of the old master', async () => {
    const { cluster, code, text } = await promote(async ({ cluster, replica }) => {
      const reconnect = cluster.isolate(replica);
      await sleep(1000);
      await replica.call('SET', key, 'later');
      await sleep(2000);
      reconnect();
      // A real link would deliver its announcement now.
      await replica.call('CLUSTER', 'MEET', '127.0.0.1', cluster.all[0]?.port ?? 0);
    });
    await cluster.untilWell();
    expect([code, await cluster.ownersOf(0)[0]?.call('GET', key)], text).toEqual([0, 'later']);
  });

  it.each([
    ['alone', ({ replica }: Scene) => [replica]],
    ['with another master', ({ replica, target }: Scene) => [replica, target]],
    ['from the old master', ({ source }: Scene) => [source]],
  ])('fails if it is cut off %s, and changes no epoch', async (_, side) => {
    const { cluster, source, replica, code, text } = await promote(
      (scene) => void scene.cluster.isolate(...side(scene)),
    );
    const epochOf = ({ core }: Server) => core.state.myself.configEpoch;
    expect([code, text]).toEqual([1, expect.stringContaining('so both may accept writes')]);
    expect([epochOf(source) < epochOf(replica), cluster.members.includes(source)]).toEqual([true, true]);
  });

  it('says how to keep the writes on the old master if it falls silent, and that works', async () => {
    let reconnect = (): void => {};
    const { cluster, source, replica, code, text } = await promote(({ cluster, replica }) => {
      reconnect = cluster.isolate(replica);
      replica.cutPower();
    });
    expect([code, text]).toEqual([6, expect.stringMatching(/may have won its election.*CLUSTER BUMPEPOCH/)]);
    await source.send([
      ['SET', key, 'later'],
      ['CLUSTER', 'BUMPEPOCH'],
    ]);
    await replica.boot();
    reconnect();
    await cluster.untilWell();
    expect(await cluster.ownersOf(0)[0]?.call('GET', key)).toBe('later');
  });

  it('reports the writes that it undoes when it returns from a stall', async () => {
    const { code, text } = await promote(async ({ cluster, source, replica }) => {
      const reconnect = cluster.isolate(replica);
      replica.pause();
      await source.call('SET', key, 'later');
      await sleep(1000);
      reconnect();
      await replica.call('CLUSTER', 'MEET', '127.0.0.1', source.port);
    });
    expect([code, text]).toEqual([
      1,
      expect.stringContaining('Writes that it has accepted meanwhile may be lost'),
    ]);
  });

  it('has no doubt if the old master restarts', async () => {
    const { code, text } = await promote(({ source }) => source.crash().then(() => source.boot()));
    expect([code, text]).toEqual([0, expect.not.stringContaining('lost')]);
  });

  it('has a doubt if it restarts from its snapshot', async () => {
    const { code, text } = await promote(async ({ replica }) => {
      await replica.crash();
      await replica.boot();
    });
    expect([code, text]).toEqual([1, expect.stringMatching(/cannot tell whether keys.*has restarted/)]);
  });
});

describe('failover', () => {
  simulated();

  it('has a doubt if the master restarts empty before it hands over', async () => {
    const { network, scheduler } = currentWorld() as World;
    const { cluster, source, run } = await start({ nodeTimeoutMs: 15_000 });
    const { owner } = scheduler;
    const restart = async (): Promise<void> => {
      await source.crash();
      await source.boot({ without: 'data' });
    };
    let failovers = 0;
    const unwatch = network.watch((_, packet) => {
      if (packet.includes('\nFAILOVER\r') && ++failovers === 1) scheduler.after(0, restart, owner);
    });
    const { code, text } = await run('failover', `${cluster.replicasOf(source)[0]?.address}`).finally(
      unwatch,
    );
    expect([code, text]).toEqual([1, expect.stringMatching(/were lost in slots 0-5460.*has restarted/)]);
  });

  it('by a topology file has a doubt if the promoted replica restarts', async () => {
    const { cluster, source } = await start({ nodeTimeoutMs: 15_000 });
    const replica = cluster.replicasOf(source)[0] as Server;
    const roles = cluster.members.map((node) => {
      const master = cluster.masterOf(node);
      return [node, master === source ? replica : master] as const;
    });
    const { owner } = world().scheduler;
    const restart = () => replica.crash().then(() => replica.boot());
    void whenArrives(
      () => source.role !== 'master',
      () => world().scheduler.after(0, restart, owner),
    );
    const { code, stderr } = await startTrib(world(), ['apply', writeTopology(world(), roles), '--yes'])
      .exited;
    expect([code, stderr]).toEqual([1, expect.stringMatching(/cannot tell whether keys.*has restarted/)]);
  });

  it('stops waiting for a frozen old master once that is marked as failed', async () => {
    const { cluster, source, run } = await start({ nodeTimeoutMs: 2000 });
    const replica = cluster.replicasOf(source)[0] as Server;
    // The others then list it as a master without slots, like a new target.
    const victory = when(() => slotCount(replica) > 0);
    const struck = strike(victory, () => {
      source.pause();
      return nowMs();
    });
    const { code, text } = await run('failover', replica.address);
    expect(code, text).toBe(0);
    expect(nowMs() - (await struck())).toBeLessThan(4 * cluster.nodeTimeoutMs);
  });

  it.each([
    ['in the last wait', () => atStep('wait-agreement')],
    [
      'while trib asks the others about it',
      (other: Server) => inOrder(endOfSteps, atRequest(other, 'NODES')),
    ],
  ])('fails if the promoted replica falls silent %s', async (_, momentWith) => {
    const { cluster, source, target, run } = await start({ nodeTimeoutMs: 2000 });
    const replica = cluster.replicasOf(source)[0] as Server;
    const struck = strike(momentWith(target), () => replica.cutPower());
    await source.call('CONFIG', 'SET', 'cluster-replica-validity-factor', '0');
    const { code, text } = await run('failover', replica.address);
    await struck();
    expect([code, text]).toEqual([1, expect.stringContaining('was promoted, but cannot be asked any more')]);
  });
});

describe('After Ctrl-C in a planned failover, trib', () => {
  simulated();

  async function interrupt(fault: (scene: Scene) => unknown) {
    const scene = await start({ nodeTimeoutMs: 15_000 });
    const replica = scene.cluster.replicasOf(scene.source)[0] as Server;
    const trib = startTrib(world(), ['failover', scene.third.address, replica.address, '--yes']);
    await whenSent(replica, /\nFAILOVER\r/, () => scene.cluster.isolate(scene.source));
    const beganMs = nowMs();
    await world().sleep(200);
    await fault({ ...scene, replica });
    await world().sleep(1000);
    trib.kill('SIGINT');
    const { code, stdout, stderr } = await trib.exited;
    return { code, text: stdout + stderr, tookMs: nowMs() - beganMs };
  }

  it('still says that a silent replica may have won', async () => {
    const { code, text } = await interrupt(({ replica }) => replica.cutPower());
    expect([code, text]).toEqual([6, expect.stringContaining('It may have won its election')]);
  });

  it('awaits its result, but makes no second attempt', async () => {
    const { code, tookMs } = await interrupt(() => {});
    expect([code, tookMs > 5000 && tookMs < 9000]).toEqual([130, true]);
  });
});

describe.each(['--force', '--takeover'])('Beside a master that runs, failover %s', (flag) => {
  simulated();

  const key = keyOf(0, 100);

  async function prepare() {
    const scene = await start({ nodeTimeoutMs: 15_000 });
    const replica = scene.cluster.replicasOf(scene.source)[0] as Server;
    const force = (...flags: string[]) => scene.run('failover', replica.address, flag, ...flags);
    return { ...scene, replica, force };
  }

  it('promotes a replica that follows, without a warning', async () => {
    const { source, replica, force } = await prepare();
    await source.call('SET', key, 'later');
    expect(await force()).toEqual({ code: 0, text: expect.not.stringContaining('WARNING') });
    expect(await replica.call('GET', key)).toBe('later');
  });

  it('promotes a replica whose link has stalled only with --allow-data-loss, also by resume', async () => {
    const { source, replica, force, run } = await prepare();
    source.stallReplication();
    await source.call('SET', key, 'later');
    const refusal = { code: 5, text: expect.stringContaining('has not confirmed the latest writes') };
    expect([await force(), await run('resume', '--yes')]).toEqual([refusal, refusal]);
    expect([replica.role, await source.call('GET', key)]).toEqual(['replica', 'later']);
    expect([(await force('--allow-data-loss')).code, replica.role]).toEqual([0, 'master']);
  });

  it('gives up soon if the replica does not answer it', async () => {
    const { replica, force } = await prepare();
    stallAt(replica, 'FAILOVER', 6000);
    expect(await force()).toEqual({
      code: 6,
      text: expect.stringContaining('within 2000 ms. It is unknown whether it takes over'),
    });
  });

  it('warns if the master does not hear of it', async () => {
    const { cluster, source, replica, force } = await prepare();
    void whenSent(replica, /\nFAILOVER\r/, () => cluster.isolate(source));
    expect((await force()).text).toContain('The writes that it accepts until then will be lost');
  });

  it('warns if the command arrives so late that it undoes writes', async () => {
    const { cluster, source, replica, force } = await prepare();
    stallAt(replica, 'FAILOVER', 1500);
    const { owner } = world().scheduler;
    const write = async (): Promise<void> => {
      source.stallReplication();
      await source.call('SET', key, 'later');
    };
    void whenSent(replica, /\nFAILOVER\r/, () => world().scheduler.after(100, write, owner));
    const { text } = await force();
    await cluster.untilQuiet();
    expect([await replica.call('GET', key), text]).toEqual([
      null,
      expect.stringContaining('heard only after 1.'),
    ]);
  });

  it('fails if the replica is cut off from the cluster', async () => {
    const { cluster, replica, force } = await prepare();
    cluster.isolate(replica);
    await world().sleep(2 * cluster.nodeTimeoutMs);
    expect((await force('--allow-data-loss', '--join-timeout=5000')).code).not.toBe(0);
  });

  it('waits only once for a master that is silent, but not marked as failed yet', async () => {
    const { source, replica, force } = await prepare();
    source.cutPower();
    const beginMs = nowMs();
    const sentMs = whenSent(replica, /\nFAILOVER\r/, nowMs);
    expect((await force()).code).toBe(0);
    expect((await sentMs) - beginMs).toBeLessThan(7000);
  });

  it('waits for a busy replica once the master is down', async () => {
    const { source, replica, force } = await prepare();
    await source.crash();
    stallAt(replica, 'FAILOVER', 3000);
    expect([(await force()).code, replica.role]).toEqual([0, 'master']);
  });
});

describe('A replica that has moved to another shard', () => {
  simulated();

  it('does not get the second command of its failover', async () => {
    const { cluster, source, third, run } = await start({ nodeTimeoutMs: 2000 });
    const replica = cluster.replicasOf(source)[0] as Server;
    void whenSent(replica, /\nFAILOVER\r/, async () => {
      // The first attempt times out.
      const reconnect = cluster.isolate(replica);
      await world().sleep(5500);
      await replica.call('CLUSTER', 'REPLICATE', third.id);
      reconnect();
    });
    const { code, text } = await run('failover', replica.address, '--yes');
    expect([code, third.role, text]).toEqual([5, 'master', expect.stringContaining('of another shard now')]);
  });
});
