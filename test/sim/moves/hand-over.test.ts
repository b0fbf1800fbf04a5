/** The target of an atomic migration stalls at the hand-over for longer than its source pauses writes. */
import { describe, expect, it } from 'vitest';
import type { ClusterNode } from '../../../src/node/cluster/bus/cluster-node.ts';
import { slowIt } from '../../tiers/slow.ts';
import type { Server } from '../servers/server.ts';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import type { Child } from '../world/world.ts';
import { deny, nowMs, whenArrives, world } from './faults.ts';
import { keyOf, startWithoutCopies } from './four-slots.ts';

simulated();

type Scene = Awaited<ReturnType<typeof startWithoutCopies>>;

interface Stall {
  readonly ms: number;
  readonly range?: string;
  readonly killsTrib?: boolean;
  /** trib dies before it has the reply to the command that starts the migration. */
  readonly killsEarly?: boolean;
  readonly writes?: boolean;
  /** Happens 0.3 s after the target has taken the slots. trib still reaches it then. */
  readonly beside?: (trib: Child, scene: Scene) => unknown;
}

async function stall({ ms, range = '0-3', killsTrib = false, killsEarly, writes = true, beside }: Stall) {
  const scene = await startWithoutCopies({ version: 'valkey-9.1', nodeTimeoutMs: 200_000 });
  const { cluster, source, target, third } = scene;
  const words = [
    'reshard',
    third.address,
    '--range',
    range,
    '--to',
    target.address,
    '--engine=atomic',
    '--yes',
  ];
  const child = startTrib(world(), words);
  if (killsEarly)
    void whenArrives(
      (_, packet) => packet.includes('EXPORT'),
      () => child.kill('SIGKILL'),
    );
  const stalling = whenArrives(
    () => cluster.ownersOf(0).includes(target),
    async () => {
      // It has taken the slots, but no node hears of that.
      const reconnect = cluster.isolate(target);
      if (beside === undefined) target.pause();
      else world().scheduler.after(300, () => void beside(child, scene));
      if (killsTrib) child.kill('SIGKILL');
      const writing = writes && source.call('SET', keyOf(0, 0), 'new').catch(() => 'redirected');
      await world().sleep(ms);
      reconnect();
      await writing;
      await world().sleep(10_000);
    },
  );
  const { code, stdout, stderr } = await child.exited;
  await stalling;
  return { ...scene, first: { code, text: stdout + stderr } };
}

const startMove = (seed: Server, target: Server): Child =>
  startTrib(world(), [
    'reshard',
    seed.address,
    '--range=0-3',
    '--to',
    target.address,
    '--yes',
    '--no-durable',
  ]);

const reportsLoss = { code: 1, text: expect.stringContaining('Writes to slots 0-3 may be lost') };

describe('A hand-over that has undone writes is reported', () => {
  slowIt('by the run that sees it', async () => {
    const { first, target } = await stall({ ms: 12_000 });
    expect([first, await target.call('GET', keyOf(0, 0))]).toEqual([reportsLoss, '0']);
  });

  slowIt('although the target has restarted, and forgotten it', async () => {
    const { cluster, source, target, third } = await startWithoutCopies({
      version: 'valkey-9.1',
      nodeTimeoutMs: 30_000,
      hasAof: true,
    });
    const trib = startMove(third, target);
    const reconnect = await whenArrives(
      () => cluster.ownersOf(0).includes(target),
      () => cluster.isolate(target),
    );
    await world().sleep(2000);
    target.cutPower();
    await source.call('SET', keyOf(0, 0), 'new');
    await world().sleep(1000);
    await target.boot();
    reconnect();
    const { code, stderr } = await trib.exited;
    await cluster.untilQuiet();
    expect([{ code, text: stderr }, await target.call('GET', keyOf(0, 0))]).toEqual([reportsLoss, '0']);
  });

  slowIt('also after Ctrl-C', async () => {
    const { source, target, third } = await startWithoutCopies({
      version: 'valkey-9.1',
      nodeTimeoutMs: 30_000,
    });
    const trib = startMove(third, target);
    const writing = whenArrives(
      (_, packet) => packet.includes('REQUEST-FAILOVER'),
      async () => {
        // The grant arrives after the pause has ended.
        for (const socket of world().network.sockets)
          if (socket.remotePort === target.port && socket.owner !== trib.owner)
            socket.holdUntil(nowMs() + 13_000);
        await world().sleep(1000);
        trib.kill('SIGINT');
        await source.call('SET', keyOf(0, 0), 'new');
      },
    );
    const [{ code, stderr }] = await Promise.all([trib.exited, writing]);
    expect({ code, text: stderr }).toEqual(reportsLoss);
  });

  slowIt('by resume after a kill, and shown once more', async () => {
    const { run } = await stall({ ms: 12_000, killsTrib: true });
    expect(await run('resume', '--yes')).toEqual(reportsLoss);
    expect(await run('resume', '--yes')).toEqual({ code: 0, text: expect.stringContaining('has reported') });
    expect((await run('resume', '--yes')).text).toContain('nothing to resume');
  });

  slowIt('by resume although trib had not learnt the ID of the migration', async () => {
    const { run } = await stall({ ms: 12_000, killsEarly: true });
    expect(await run('resume', '--yes')).toEqual(reportsLoss);
  });

  slowIt.each(['resume', 'fix'])('by %s after the first run has given up', async (command) => {
    const { first, run } = await stall({ ms: 150_000 });
    expect(first).toEqual({ code: 6, text: expect.stringMatching(/has not seen the end.*resume checks/) });
    expect(await run(command, '--yes')).toEqual(reportsLoss);
  });

  it('by resume although the target has become a replica since', async () => {
    const { cluster, target, run } = await stall({ ms: 12_000, killsTrib: true });
    await cluster.replicasOf(target)[0]?.failover();
    await world().sleep(1000);
    expect(await run('resume', '--yes')).toEqual(reportsLoss);
  });

  slowIt('by a move that replaces the journal', async () => {
    const { run, source } = await stall({ ms: 12_000, killsTrib: true });
    expect(await run('reshard', '--range=0-3', '--to', source.address, '--yes')).toEqual(reportsLoss);
  });

  slowIt('as a doubt if the source does not tell', async () => {
    const { source, run } = await stall({ ms: 150_000 });
    await deny(source, 'cluster|getslotmigrations');
    expect(await run('resume', '--yes')).toEqual({
      code: 1,
      text: expect.stringContaining('whether writes were lost'),
    });
  });

  slowIt('although the source has forgotten it with its last slots', async () => {
    const { run } = await stall({ ms: 150_000, range: '0-5460' });
    expect(await run('resume', '--yes')).toEqual({
      code: 1,
      text: expect.stringMatching(/writes were lost in slots 0-5460|Writes to slots 0-5460/),
    });
  });
});

slowIt.each<[string, NonNullable<Stall['beside']>, number]>([
  ['Ctrl-C', (trib) => trib.kill('SIGINT'), 130],
  ['a replica that stops following', (_, { target }) => target.call('SET', keyOf(6000, 0), 'x'), 0],
])('%s cancels no migration that is handing over', async (_, beside, code) => {
  const { first, target } = await stall({ ms: 4000, beside });
  // The write of the client has waited, and was redirected.
  expect([first.code, first.text, await target.call('GET', keyOf(0, 0))]).toEqual([
    code,
    expect.not.stringMatching(/may be lost|0 slots moved|Using MIGRATE/),
    '0',
  ]);
});

slowIt('A cancel by another client that ends the pause of the source is no success', async () => {
  const beside: Stall['beside'] = (_, { source }) =>
    source.send([
      ['CLUSTER', 'CANCELSLOTMIGRATIONS'],
      ['SET', keyOf(0, 0), 'new'],
    ]);
  const { first, run } = await stall({ ms: 4000, writes: false, beside });
  expect([first.code, await run('resume', '--yes')]).toEqual([1, reportsLoss]);
});

slowIt('A target that has lost its claim to the source has undone no write', async () => {
  const beside: Stall['beside'] = (trib, { source }) => {
    trib.kill('SIGKILL');
    source.core.state.myself.configEpoch = 100;
    source.core.state.currentEpoch = 100;
  };
  const { run, target } = await stall({ ms: 12_000, beside });
  expect(await run('resume', '--yes')).toMatchObject({ code: 0 });
  expect(await target.call('GET', keyOf(0, 0))).toBe('new');
});

slowIt('Keys that clients delete on the target during a stalled hand-over are no loss', async () => {
  const keys = Array.from({ length: 1500 }, (_, index) => keyOf(index % 100, index));
  const { cluster, source, target, run } = await startWithoutCopies({
    version: 'valkey-9.1',
    nodeTimeoutMs: 30_000,
  });
  await source.send(keys.map((key) => ['SET', key, 1]));
  const stalling = whenArrives(
    () => cluster.ownersOf(0).includes(target),
    () => {
      world().scheduler.after(8000, cluster.isolate(source));
      return world().scheduler.every(100, () => void target.call('DEL', keys.pop() ?? ''));
    },
  );
  const { code, text } = await run('reshard', '--range=0-99', '--to', target.address, '--yes');
  (await stalling).cancel();
  expect(code, text).toBe(0);
});

slowIt('A run that stops with only waits left advises resume if it has not checked everything', async () => {
  const { third, source, runAt } = await stall({ ms: 150_000 });
  await third.crash();
  const { code, text } = await runAt(source, 'resume', '--yes', '--join-timeout=1');
  expect([code, text]).toEqual([
    1,
    expect.stringMatching(/1 step left\..*To continue[^\n]*\n +trib resume/s),
  ]);
});

slowIt('After Ctrl-C, a run that has not seen the end of a hand-over advises resume', async () => {
  const { cluster, source, target, third } = await startWithoutCopies({
    version: 'valkey-9.1',
    nodeTimeoutMs: 2000,
  });
  const trib = startMove(third, target);
  await whenArrives(
    () => cluster.ownersOf(0).includes(target),
    () => {
      source.cutPower();
      trib.kill('SIGINT');
    },
  );
  const { stdout, stderr } = await trib.exited;
  expect(stdout + stderr).toMatch(/resume checks that.*To continue:\n +trib resume/s);
});

slowIt.each<[string, Stall]>([
  ['the pause has lasted', { ms: 3000 }],
  ['the pause has lasted, and the source has forgotten the migration', { ms: 3000, range: '0-5460' }],
  ['the pause has lasted, and trib had not learnt the ID', { ms: 3000, killsEarly: true }],
  ['no client has written', { ms: 12_000, writes: false }],
])('resume reports nothing if %s', async (_, how) => {
  const { run } = await stall({ ...how, killsTrib: true });
  expect(await run('resume', '--yes')).toMatchObject({ code: 0 });
});

describe('The target is replaced while its source still hands over', () => {
  async function replaced() {
    const scene = await startWithoutCopies({ version: 'valkey-9.1', nodeTimeoutMs: 2000 });
    const { cluster, target, third } = scene;
    const heir = cluster.replicasOf(target)[0] as Server;
    const trib = startMove(third, target);
    const reconnect = await whenArrives(
      () => cluster.ownersOf(0).includes(target),
      () => cluster.isolate(target),
    );
    const untilElected = async (): Promise<void> => {
      while (heir.role !== 'master') await world().sleep(50);
    };
    return { ...scene, heir, trib, reconnect, untilElected };
  }
  const epochOf = (node: Server): number => node.core.state.myself.configEpoch;

  slowIt.each([200, 3000])(
    'trib ends the hand-over, so that a target which returns after %i ms cannot take the slots without their keys',
    async (ms) => {
      const { target, heir, trib, reconnect, untilElected } = await replaced();
      await target.call('CLUSTER', 'SAVECONFIG');
      target.cutPower();
      await untilElected();
      await world().sleep(ms);
      await target.boot();
      reconnect();
      const { code, stderr } = await trib.exited;
      expect([code, await heir.call('DBSIZE')], stderr).toEqual([0, 80]);
    },
  );

  slowIt(
    'trib raises no epoch of a source that refuses to end it, which would cost both copies',
    async () => {
      const { source, target, heir, trib, untilElected } = await replaced();
      await deny(source, 'cluster|cancelslotmigrations');
      target.pause();
      const before = epochOf(source);
      await untilElected();
      await world().sleep(3000);
      expect(epochOf(source)).toBe(before);
      expect([(await trib.exited).code, await heir.call('DBSIZE')]).toEqual([0, 80]);
    },
  );

  slowIt('trib reports the keys if the target does return before that', async () => {
    const { source, target, trib, reconnect, untilElected } = await replaced();
    await deny(source, 'cluster|cancelslotmigrations');
    await target.call('CLUSTER', 'SAVECONFIG');
    target.cutPower();
    await untilElected();
    await world().sleep(3000);
    await target.boot();
    reconnect();
    const { code, stderr } = await trib.exited;
    expect([code, stderr]).toEqual([1, expect.stringMatching(/slots 0-3.*80 keys|80 keys.*slots 0-3/)]);
  });

  slowIt.each([
    ['the target', 'on the target'],
    ['the source', '0'],
  ])(
    'trib stops while that target still serves the slots, and the operator can keep the writes on %s',
    async (side, value) => {
      const { cluster, source, target, heir, trib, reconnect, run } = await replaced();
      const before = epochOf(source);
      await target.call('SET', keyOf(0, 0), 'on the target');
      const { code, stderr } = await trib.exited;
      expect([code, stderr, epochOf(source)]).toEqual([
        5,
        expect.stringContaining('Each of the two'),
        before,
      ]);
      expect(epochOf(heir)).toBeGreaterThan(epochOf(target));
      if (side === 'the source') await target.crash();
      else reconnect();
      await world().sleep(2 * cluster.nodeTimeoutMs);
      const { text } = await run('resume', '--yes');
      expect([await heir.call('GET', keyOf(0, 0)), await heir.call('DBSIZE')], text).toEqual([value, 80]);
    },
  );

  it('a shard that has split before trib saw the election is reunited', async () => {
    const { cluster, target, heir, trib, reconnect } = await replaced();
    target.pause();
    await whenArrives(() => heir.role === 'master', reconnect);
    const { code, stderr } = await trib.exited;
    await cluster.untilQuiet();
    expect([target.role, heir.role].sort(), stderr).toEqual(['master', 'replica']);
    expect(code, stderr).toBe(heir.role === 'master' ? 0 : 1);
  });

  slowIt('trib also raises the successor after Ctrl-C', async () => {
    const { target, heir, trib, untilElected } = await replaced();
    target.pause();
    await world().sleep(500);
    trib.kill('SIGINT');
    await Promise.all([trib.exited, untilElected()]);
    expect(epochOf(heir)).toBeGreaterThan(epochOf(target));
  });

  slowIt(
    'slots that have moved to the successor are no late hand-over when the former target returns',
    async () => {
      const { cluster, source, target, third, trib, reconnect, heir } = await replaced();
      target.pause();
      await source.call('SET', keyOf(0, 0), 'new');
      await whenArrives(
        () => cluster.ownersOf(0).includes(heir),
        async () => {
          // trib waits for this node meanwhile.
          const lagging = cluster.replicasOf(third)[0] as Server;
          lagging.pause();
          await world().sleep(300);
          reconnect();
          await world().sleep(600);
          lagging.resume();
        },
      );
      const { code, stderr } = await trib.exited;
      expect([code, target.role, await heir.call('GET', keyOf(0, 0))], stderr).toEqual([0, 'replica', 'new']);
    },
  );

  /** As if the claim of the former target had reached the source alone, after the election and before trib has ended the hand-over. */
  async function yielded(beforeThat: (target: Server) => void = () => {}) {
    const scene = await replaced();
    const { state } = scene.source.core;
    await deny(scene.source, 'cluster|cancelslotmigrations');
    scene.target.pause();
    await scene.untilElected();
    await world().sleep(1000);
    beforeThat(scene.target);
    for (const slot of [0, 1, 2, 3]) {
      state.deleteSlot(slot);
      state.addSlot(state.node(scene.target.id) as ClusterNode, slot);
    }
    const { code, stderr } = await scene.trib.exited;
    return { code, stderr, isClaimed: scene.heir.core.state.myself.slots.has(0) };
  }

  slowIt.each([0, 4000])(
    'the successor does not claim slots whose only copy is on a former target that answers after %i ms',
    async (ms) => {
      const stallFor = (target: Server) => world().scheduler.after(ms, () => target.resume());
      expect(await yielded(stallFor)).toEqual({
        code: 5,
        stderr: expect.stringContaining('has the only copy of their 80 keys'),
        isClaimed: false,
      });
    },
  );

  slowIt('trib reports the keys if that target is dead', async () => {
    expect(await yielded((target) => target.cutPower())).toEqual({
      code: 1,
      stderr: expect.stringContaining('80 keys'),
      isClaimed: true,
    });
  });
});
