/** A machine fails while the members of its shard change. `npm run test:long -- members` tries every moment. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { Lock } from '../../../src/jobs/lock.ts';
import type { MoveContext } from '../../../src/move/context.ts';
import type { NodeRef } from '../../../src/plan/plan.ts';
import { nodeFlag } from '../../../src/protocol/bus/wire.ts';
import { release } from '../../../src/steps/release.ts';
import { replicate } from '../../../src/steps/replicate.ts';
import { stepContext, testPool } from '../../helpers/fakes/step-context.ts';
import { nowMs, suspend } from '../moves/faults.ts';
import { keyOf, start } from '../moves/four-slots.ts';
import { atStep, endOfSteps, type Moment, strike, when } from '../moves/strikes.ts';
import type { Server } from '../servers/server.ts';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import { currentWorld, type World } from '../world/world.ts';
import { caseNamed, tryCase } from './change.ts';
import { type Job, jobs } from './jobs.ts';

interface Scene {
  readonly master: Server;
  readonly replica: Server;
  readonly spare: Server;
  readonly world: World;
}

// Only a node that redirects its clients is asked for NUMPAT.
it.each([
  'replace the replica, new node, reboots, redis-7.0, 2000, NUMPAT 2',
  'replace a master without replicas, new node, stays dead, valkey-8.1, 15000, NUMPAT 2',
  'apply a file that replaces the replica, master, stays dead, valkey-9.1, 15000, NUMPAT 2',
  'start over, replica, reboots, redis-7.0, 2000, SOFT 6',
  // A restart loses keys.
  'remove the replica, master, restarts at once, redis-7.0, 15000, NUMPAT 2, unsaved',
  'replace the master, master, restarts at once, redis-6.0, 15000, REPLICATE 1, unsaved',
  'replace the master, new node, reboots, valkey-9.1, 15000, NUMPAT 2, unsaved',
  // No step waits for a node that is marked as failed.
  'replace a master without replicas, master, stays dead, redis-7.0, 2000, REPLICATE 1',
  'replace the replica, new node, stays dead, redis-7.0, 2000, SAVECONFIG 1',
  'apply a file that replaces the replica, master, stays dead, redis-7.0, 2000, MEET 1',
])('A change of members ends truthfully: %s', async (name) => {
  expect(await tryCase(caseNamed(name)), `npm run test:long -- members '${name}'`).toEqual([]);
});

describe('A change of members', () => {
  simulated();

  /** Only a wait that has run into --join-timeout takes longer. */
  const longestWaitMs = 45_000;

  async function begin({ args }: Job) {
    const world = currentWorld() as World;
    const { cluster, target: master, third } = await start({ spares: 1, nodeTimeoutMs: 2000 });
    const [replica, spare] = [cluster.replicasOf(master)[0], cluster.spares[0]] as [Server, Server];
    await master.call('SET', keyOf(5461, 0), 'unsaved');
    const beganMs = nowMs();
    const trib = startTrib(
      world,
      args({ master, replica, 'new node': spare }, third.address, { world, cluster }),
    );
    const exitAfter = async (moment: Moment, fault: () => unknown) => {
      const struck = strike(moment, fault);
      const { code, stderr } = await trib.exited;
      await struck();
      expect(nowMs() - beganMs, stderr).toBeLessThan(longestWaitMs);
      return [code, stderr];
    };
    return { world, cluster, master, replica, spare, trib, exitAfter };
  }

  it('fails if the new master dies after it has joined', async () => {
    const { spare, exitAfter } = await begin(jobs['add a master']);
    expect(await exitAfter(endOfSteps, () => spare.cutPower())).toEqual([
      1,
      expect.stringContaining('has joined the cluster, but has failed since'),
    ]);
  });

  it('fails if the new node freezes before the last comparison with the file', async () => {
    const { spare, exitAfter } = await begin(jobs['apply a file that replaces the replica']);
    const released = vi.spyOn(Lock.prototype, 'release');
    onTestFinished(() => released.mockRestore());
    const endOfJob = when(() => released.mock.calls.length > 0);
    expect(await exitAfter(endOfJob, () => spare.pause())).toEqual([
      1,
      expect.stringContaining('has joined the cluster, but no longer answers'),
    ]);
  });

  it('is refused if the master restarts with fewer keys between the plan and its first step', async () => {
    const { master, trib, exitAfter } = await begin(jobs['replace the master']);
    const startOfJob = when((_, packet) => packet.includes('\nSETNAME\r'));
    const restart = () => Promise.all([suspend(trib, 100), master.crash().then(() => master.boot())]);
    expect(await exitAfter(startOfJob, restart)).toEqual([
      5,
      expect.stringContaining('has 0 keys, and had 1 before'),
    ]);
  });

  it('stops soon if the master dies when its only replica is forgotten', async () => {
    const { master, replica, exitAfter } = await begin(jobs['remove the replica']);
    expect(await exitAfter(atStep('reset'), () => master.crash())).toEqual([
      6,
      expect.stringContaining('keeps its data'),
    ]);
    expect(await replica.call('DBSIZE')).toBe(1);
  });

  it('stops soon if the new node dies while it joins', async () => {
    const { world, cluster, spare, trib, exitAfter } = await begin(
      jobs['apply a file that replaces the replica'],
    );
    const meet = when((_, packet) => packet.includes('\nMEET\r'));
    const dieOnceKnown = async (): Promise<void> => {
      void suspend(trib, 2100);
      await world.sleep(2000);
      expect(cluster.knowersOf(spare.id)).toHaveLength(cluster.all.length);
      await spare.crash();
    };
    expect(await exitAfter(meet, dieOnceKnown)).toEqual([
      1,
      expect.stringContaining(`${spare.address} has failed.`),
    ]);
  });

  it('lets a replica that it has barred from elections replace its dead master', async () => {
    const { master, replica, exitAfter } = await begin(jobs['apply a file that moves the replica']);
    const barred = when(() => replica.core.settings.replicaNoFailover);
    expect(await exitAfter(barred, () => master.cutPower())).toEqual([
      5,
      expect.stringContaining('has been elected master meanwhile'),
    ]);
    expect(await replica.call('DBSIZE')).toBe(1);
  });
});

describe('While a replica redirects its clients before it leaves', () => {
  simulated();

  /** Causes the fault during that wait, and counts the keys of the replica afterwards. */
  async function leave(
    command: 'del-node' | 'replace-node',
    fault: (scene: Scene) => unknown,
    at = 'NUMPAT',
  ) {
    const world = currentWorld() as World;
    const { cluster, source: master, third, run } = await start({ spares: 1, nodeTimeoutMs: 15_000 });
    const [replica, spare] = [cluster.replicasOf(master)[0], cluster.spares[0]] as [Server, Server];
    const client = world.network.connect({ port: replica.port }).on('error', () => {});
    const nodes = [third, replica, ...(command === 'replace-node' ? [spare] : [])].map(
      ({ address }) => address,
    );
    const trib = startTrib(world, [command, ...nodes, '--redirect-time=1', '--yes']);
    const unwatch = world.network.watch((_, packet) => {
      if (!packet.includes(`\n${at}\r`)) return;
      unwatch();
      void fault({ master, replica, spare, world });
    });
    const { code, stdout, stderr } = await trib.exited;
    client.destroy();
    return { code, text: stdout + stderr, keys: await replica.call('DBSIZE'), spare, run };
  }

  it('it stays if its master fails, and is elected', async () => {
    expect(await leave('del-node', ({ master }) => master.cutPower())).toMatchObject({
      code: 5,
      text: expect.stringContaining('has been elected master meanwhile'),
      keys: 80,
    });
  });

  it('it keeps its data if its master fails when the others have forgotten it', async () => {
    const afterwards = ({ master, replica, world }: Scene) =>
      world.network.watch((to, packet) => {
        if (to.localPort === replica.port && packet.includes('\nPING\r') && master.isUp) master.cutPower();
      });
    const { run, ...result } = await leave('del-node', afterwards, 'FORGET');
    expect(result).toMatchObject({
      code: 6,
      text: expect.stringContaining('keeps its data, which may be the only copy'),
      keys: 80,
    });
    const { text } = await run('fix', '--fix-with-unreachable-masters', '--allow-data-loss', '--dry-run');
    expect(text).toContain('which may still have the keys of a master that is down');
  });

  it('it leaves if its master only stalls, and that master forgets it too', async () => {
    const { code, text, keys } = await leave('del-node', ({ master, world }) => {
      master.pause();
      world.scheduler.after(12_000, () => master.resume());
    });
    expect({ code, keys }, text).toEqual({ code: 0, keys: 0 });
    expect(text).not.toContain('is unreachable');
  });

  it('it stays if its replacement fails', async () => {
    expect(await leave('replace-node', ({ spare }) => spare.cutPower())).toMatchObject({
      code: 1,
      text: expect.stringMatching(/stays in the cluster, because its replacement \S+ has failed since/),
      keys: 80,
    });
  });

  it('it stays for as long as the others report its replacement as failed', async () => {
    const { network, scheduler } = currentWorld() as World;
    let [clearedMs, leftMs] = [Number.POSITIVE_INFINITY, 0];
    const unwatch = network.watch((_, packet) => {
      if (packet.includes('\nFORGET\r')) leftMs = scheduler.timeMs;
    });
    const { code } = await leave('replace-node', ({ master, spare }) => {
      const marking = scheduler.every(0.05, () => {
        const seen = master.core.state.node(spare.id);
        if (seen !== undefined) seen.flags |= nodeFlag.fail;
      });
      scheduler.after(1500, () => {
        marking.cancel();
        clearedMs = scheduler.timeMs;
      });
    }).finally(unwatch);
    expect([code, leftMs >= clearedMs]).toEqual([0, true]);
  });

  it('it stays if its replacement is no replica any more', async () => {
    expect(await leave('replace-node', ({ spare }) => spare.call('CLUSTER', 'RESET', 'SOFT'))).toMatchObject({
      code: 1,
      text: expect.stringMatching(/its replacement \S+ is a master without slots now/),
      keys: 80,
    });
  });

  it('it leaves if its replacement reboots, and copies its master again', async () => {
    const reboot = async ({ spare }: Scene) => {
      spare.cutPower();
      await spare.boot();
    };
    const { code, keys, spare } = await leave('replace-node', reboot);
    expect([code, keys, spare.report?.linkUp]).toEqual([0, 0, true]);
  });
});

describe('A replica', () => {
  simulated();

  const refOf = ({ id, port }: Server) => ({
    id,
    address: { host: '127.0.0.1', port },
    busPort: port + 10_000,
  });
  const steps = {
    'gets no other master': (node: NodeRef, master: NodeRef, context: MoveContext) =>
      replicate({ kind: 'replicate', node, master, formerMasterId: '' }, context),
    'does not become an empty master': (node: NodeRef, master: NodeRef, context: MoveContext) =>
      release({ kind: 'release', node, members: [master] }, context),
  };

  it.each(Object.entries(steps))('whose master has failed since the preflight %s', async (_, run) => {
    const { cluster, source, third } = await start({ nodeTimeoutMs: 15_000 });
    const replica = cluster.replicasOf(source)[0] as Server;
    source.cutPower();
    await expect(run(refOf(replica), refOf(third), stepContext(testPool()))).rejects.toThrow(
      'keeps its data',
    );
    expect([replica.report?.masterId, await replica.call('DBSIZE')]).toEqual([source.id, 80]);
  });

  it('is not pointed at a master that has failed since', async () => {
    const { cluster, source, third } = await start({ nodeTimeoutMs: 2000 });
    const replica = cluster.replicasOf(source)[0] as Server;
    third.cutPower();
    const context = stepContext(testPool(), { joinTimeoutMs: 60_000 });
    await expect(steps['gets no other master'](refOf(replica), refOf(third), context)).rejects.toThrow(
      'which has failed',
    );
    expect(replica.report?.masterId).toBe(source.id);
  });
});
