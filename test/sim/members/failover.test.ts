/** A machine fails, or only seems to, during a planned failover. */
import { describe, expect, it } from 'vitest';
import { keyOf, start } from '../moves/four-slots.ts';
import { slotCount } from '../servers/cluster.ts';
import type { Server } from '../servers/server.ts';
import { simulated } from '../world/vitest.ts';
import { currentWorld, type World } from '../world/world.ts';
import { caseNamed, tryCase } from './promotion.ts';

type Scene = Awaited<ReturnType<typeof start>>;

it.each(['master, freezes, redis-6.0, 15000, 3', 'replica, is cut off, redis-7.0, 2000, 23'])(
  'A planned failover undoes no write: %s',
  async (name) => {
    expect(await tryCase(caseNamed(name)), `npm run test:long -- promotions '${name}'`).toEqual([]);
  },
);

describe('failover', () => {
  simulated();

  it('undoes no write if only trib has heard of the election when the replica falls silent', async () => {
    const world = currentWorld() as World;
    const { cluster, source, run } = await start({ nodeTimeoutMs: 15_000 });
    const replica = cluster.replicasOf(source)[0] as Server;
    let writing: Promise<unknown> | undefined;
    const silence = async (): Promise<unknown> => {
      const reconnect = cluster.isolate(replica);
      await world.sleep(500);
      replica.pause();
      await world.sleep(7000);
      return source.call('SET', keyOf(0, 100), 'later').finally(reconnect);
    };
    const unwatch = world.network.watch(() => {
      if (slotCount(replica) > 0) writing ??= silence();
    });
    const { code } = await run('failover', replica.address).finally(unwatch);
    await cluster.untilWell();
    const value = await cluster.ownersOf(0)[0]?.call('GET', keyOf(0, 100));
    expect([code, await writing, value]).toEqual([1, 'OK', 'later']);
  });

  it('fails if the promoted replica falls silent before the end', async () => {
    const { cluster, source, run } = await start({ nodeTimeoutMs: 2000 });
    const replica = cluster.replicasOf(source)[0] as Server;
    const { network } = currentWorld() as World;
    let looks = 0;
    const unwatch = network.watch((to, packet) => {
      if (slotCount(replica) === 0 || to.localPort !== replica.port || !packet.includes('\nNODES\r')) return;
      if (++looks === 2) replica.cutPower();
    });
    await source.call('CONFIG', 'SET', 'cluster-replica-validity-factor', '0');
    const { code, text } = await run('failover', replica.address).finally(unwatch);
    expect([code, text]).toEqual([1, expect.stringContaining('was promoted, but cannot be asked any more')]);
  });

  it('keeps a new node that has won its election unheard from undoing later writes', async () => {
    const world = currentWorld() as World;
    const { cluster, source, run } = await start({ spares: 1, config: { 'repl-diskless-load': 'disabled' } });
    const spare = cluster.spares[0] as Server;
    let reconnect = (): void => {};
    const unwatch = world.network.watch(() => {
      if (slotCount(spare) === 0) return;
      unwatch();
      reconnect = cluster.isolate(spare);
      spare.cutPower();
    });
    await run('replace-node', source.address, spare.address, '--yes');
    expect(await source.call('SET', keyOf(0, 100), 'later')).toBe('OK');
    await spare.boot();
    reconnect();
    await cluster.untilWell();
    expect(await cluster.ownersOf(0)[0]?.call('GET', keyOf(0, 100))).toBe('later');
    expect((await run('resume', '--yes')).code).toBe(0);
  });

  /** Promotes the replica of the first master, causes the fault when it has won, and counts the BUMPEPOCH commands. */
  async function failOver(fault: (scene: Scene & { replica: Server }) => unknown, ...flags: string[]) {
    const world = currentWorld() as World;
    const scene = await start({ nodeTimeoutMs: 15_000 });
    const replica = scene.cluster.replicasOf(scene.source)[0] as Server;
    let [bumps, hasWon] = [0, false];
    const unwatch = world.network.watch((_, packet) => {
      if (packet.includes('\nBUMPEPOCH\r')) bumps++;
      if (hasWon || slotCount(replica) === 0) return;
      hasWon = true;
      void fault({ ...scene, replica });
    });
    const exit = await scene.run('failover', replica.address, ...flags, '--yes').finally(unwatch);
    return { ...scene, ...exit, replica, bumps };
  }

  it('undoes no write if the replica answers trib, but is cut off from the cluster when it has won', async () => {
    const world = currentWorld() as World;
    let writing: Promise<unknown> | undefined;
    const { cluster, code } = await failOver(({ cluster, source, replica }) => {
      const reconnect = cluster.isolate(replica);
      writing = world.sleep(12_000).then(() => source.call('SET', keyOf(0, 100), 'later').finally(reconnect));
    });
    expect([code, await writing]).toEqual([1, 'OK']);
    await cluster.untilWell();
    expect(await cluster.ownersOf(0)[0]?.call('GET', keyOf(0, 100))).toBe('later');
  });

  it('undoes no write if the replica is cut off together with a master that has heard of the election', async () => {
    const world = currentWorld() as World;
    let writing: Promise<unknown> | undefined;
    const { cluster, code, text } = await failOver(({ cluster, source, target, replica }) => {
      const reconnect = cluster.isolate(replica, target);
      writing = world.sleep(12_000).then(() => source.call('SET', keyOf(0, 100), 'later').finally(reconnect));
    });
    expect([code, await writing, text.includes('failed over to')]).toEqual([1, 'OK', false]);
    await cluster.untilWell();
    expect(await cluster.ownersOf(0)[0]?.call('GET', keyOf(0, 100))).toBe('later');
  });

  it('raises the epoch after the pause if the master answers no request during it, as Redis 6.0 does', async () => {
    const { code, text, bumps } = await failOver(({ cluster, source, replica }) => {
      cluster.isolate(replica);
      return source.call('CLIENT', 'PAUSE', 5000, 'ALL');
    });
    expect([code, bumps, text]).toEqual([1, 1, expect.stringContaining('is still the master')]);
  });

  it('changes no epoch, and fails, if as many nodes have heard of the election as have not', async () => {
    const { code, text, bumps } = await failOver(({ cluster, target, replica }) =>
      cluster.isolate(replica, target, cluster.replicasOf(target)[0] as Server),
    );
    expect([code, bumps, text]).toEqual([1, 0, expect.stringContaining('too few nodes confirm that')]);
  });

  it('leaves the shard to the replica if it is the master that has not heard of the election', async () => {
    const world = currentWorld() as World;
    const { cluster, replica, bumps } = await failOver(async ({ cluster, source, replica }) => {
      const reconnect = cluster.isolate(source);
      await world.sleep(1000);
      replica.pause();
      await world.sleep(6000);
      reconnect();
    });
    await cluster.untilWell();
    expect([bumps, cluster.ownersOf(0).map(({ address }) => address)]).toEqual([0, [replica.address]]);
  });

  const vanish = ({ cluster, replica }: Scene & { replica: Server }): void => {
    cluster.isolate(replica);
    replica.cutPower();
  };

  it('does not raise the epoch of a master that --force is to depose', async () => {
    expect(await failOver(vanish, '--force')).toMatchObject({ code: 6, bumps: 0 });
  });

  it('does not succeed if BUMPEPOCH is denied, and the replica returns with the shard', async () => {
    const { code, text } = await failOver(async ({ cluster, source, replica }) => {
      const reconnect = cluster.isolate(replica);
      replica.pause();
      (currentWorld() as World).scheduler.after(9000, reconnect);
      await source.call('ACL', 'SETUSER', 'default', '-cluster|bumpepoch');
    });
    expect([code, text]).toEqual([
      1,
      expect.stringContaining('Writes that it has accepted since may be lost'),
    ]);
  });

  it('says what to run if the master denies BUMPEPOCH', async () => {
    const { code, text } = await failOver(async (scene) => {
      vanish(scene);
      await scene.source.call('ACL', 'SETUSER', 'default', '-cluster|bumpepoch');
    });
    expect([code, text.match(/Before it returns, run CLUSTER BUMPEPOCH/g)?.length]).toEqual([6, 1]);
  });
});
