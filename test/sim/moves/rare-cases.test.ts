/** Regression tests for rare orders of events in a move. Each builds its state or strikes on a condition. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { MasterTracker } from '../../../src/engine/failovers/master-tracker.ts';
import { takeOver } from '../../../src/node/cluster/bus/candidacy.ts';
import type { ClusterNode } from '../../../src/node/cluster/bus/cluster-node.ts';
import { followMaster } from '../../../src/node/cluster/bus/roles.ts';
import { parsePlan } from '../../../src/plan/plan-file.ts';
import { stepsOf } from '../../../src/plan/steps/kinds.ts';
import { parseNodes } from '../../../src/protocol/text/nodes.ts';
import { stepContext, testPool } from '../../helpers/fakes/step-context.ts';
import { type Settings, slotCount } from '../servers/cluster.ts';
import type { Server } from '../servers/server.ts';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import { world } from './faults.ts';
import { keyOf, start } from './four-slots.ts';
import { atRequest, endOfSteps, inOrder, strike, when } from './strikes.ts';

simulated();

const nodeTimeoutMs = 2000;
const untilAfterElection = () => world().sleep(2 * nodeTimeoutMs + 3000);
const slotsKnownTo = (node: Server, id: string) => node.core.state.node(id)?.slots.size;

/** The target has a replica, but no slots yet. */
async function startWithNewTarget(settings: Partial<Settings>) {
  const { cluster, source, third, run } = await start({ count: 8, nodeTimeoutMs, ...settings });
  const target = cluster.all[3] as Server;
  const replica = cluster.replicasOf(target)[0] as Server;
  const startMove = (...flags: string[]) =>
    startTrib(world(), ['reshard', third.address, '--range=0-3', '--to', target.address, '--yes', ...flags]);
  const expectAllKeysOn = async (master: Server): Promise<void> => {
    expect(await cluster.untilWell()).toBeUndefined();
    expect([slotCount(master), await master.call('DBSIZE')]).toEqual([4, 80]);
  };
  return { cluster, source, target, replica, run, startMove, expectAllKeysOn };
}

describe('If a new target', () => {
  it('fails while its keys are counted, trib counts them on its successor', async () => {
    const { target, replica, startMove } = await startWithNewTarget({ version: 'redis-6.0', hasAof: true });
    const struck = strike(inOrder(endOfSteps, atRequest(target, 'COUNTKEYSINSLOT')), () => target.cutPower());
    const { events } = await startMove().exited;
    await struck();
    expect(replica.role).toBe('master');
    expect(events?.find(({ type }) => type === 'accounted')).toMatchObject({ sent: 80, found: 80 });
  });

  it('fails while it announces its first slot, its replica knows of that slot and is elected', async () => {
    const { target, replica, startMove, expectAllKeysOn } = await startWithNewTarget({
      version: 'redis-6.0',
    });
    const firstSlot = when(() => slotCount(target) > 0);
    // Delay the replica, so that it cannot be the first to know by chance.
    strike(firstSlot, () => {
      replica.pause();
      world().scheduler.after(20, () => replica.resume());
    });
    const meetOfOther = when(
      (_, packet) => packet.includes('\nMEET\r') && !packet.includes(`\n${replica.port}\r`),
    );
    const struck = strike(inOrder(firstSlot, meetOfOther), () => {
      target.cutPower();
      return slotsKnownTo(replica, target.id);
    });
    await startMove().exited;
    expect(await struck()).toBe(1);
    await target.boot();
    await expectAllKeysOn(replica);
  });

  it('reboots before it has saved its last slots, trib leaves no slot unassigned', async () => {
    const { cluster, target, startMove } = await startWithNewTarget({ version: 'redis-6.0', hasAof: true });
    const lastSlot = when(() => target.isUp && slotCount(target) === 4);
    const struck = strike(inOrder(lastSlot, atRequest(target, 'SAVECONFIG')), async () => {
      target.cutPower();
      await world().sleep(1000);
      await target.boot();
      return slotCount(target);
    });
    const { stdout, stderr } = await startMove().exited;
    expect(await struck()).toBeLessThan(4);
    expect(cluster.whyNotWhole, stdout + stderr).toBeUndefined();
  });

  it('fails with keys that only its append only file has, trib reports no loss, and resume moves them', async () => {
    const { source, target, replica, run, startMove, expectAllKeysOn } = await startWithNewTarget({
      version: 'valkey-9.1',
      hasAof: true,
    });
    const struck = strike(atRequest(source, 'MIGRATE'), async () => {
      target.stallReplication();
      await world().sleep(150);
      const state = {
        slots: slotCount(target),
        hasKeys: (await target.call('DBSIZE')) !== 0,
        replicated: await replica.call('DBSIZE'),
      };
      await target.crash();
      return state;
    });
    const { code, stderr } = await startMove('--engine=migrate', '--no-durable').exited;
    expect(await struck()).toEqual({ slots: 0, hasKeys: true, replicated: 0 });
    expect([code, stderr]).toEqual([1, expect.stringContaining('only the former target')]);
    await target.boot();
    await world().sleep(nodeTimeoutMs);
    expect(await run('resume', '--yes')).toMatchObject({ code: 0 });
    await expectAllKeysOn(replica);
  });

  it('fails with trib, and returns with slots that no other node knows, the advice of resume keeps all keys', async () => {
    const { cluster, target, replica, run, startMove, expectAllKeysOn } = await startWithNewTarget({
      version: 'redis-6.0',
    });
    const { id } = target;
    const trib = startMove();
    const struck = strike(
      when(() => target.isUp && slotCount(target) > 1),
      () => {
        target.parts.cluster?.saveConfig();
        trib.kill();
        world().scheduler.after(0, () => void target.crash());
      },
    );
    await trib.exited;
    await struck();
    await world().sleep(100);
    expect(new Set(cluster.members.map((node) => slotsKnownTo(node, id)))).toEqual(new Set([1]));
    await untilAfterElection();
    expect(replica.role).toBe('master');
    await target.boot();
    expect(slotCount(target)).toBeGreaterThan(1);
    await world().sleep(2 * nodeTimeoutMs);
    expect(cluster.members.every(({ core }) => core.state.ok)).toBe(true);
    // It has returned without the keys of these slots, so trib asks what those on its successor are.
    expect(await run('resume', '--yes')).toEqual({
      code: 5,
      text: expect.stringMatching(/only copies.*--search-multiple-owners/),
    });
    await run('fix', '--search-multiple-owners', '--yes');
    await run('resume', '--yes');
    await expectAllKeysOn(replica);
  });

  it('restarts and is failed over after an atomic import while trib is dead, resume has a doubt', async () => {
    const { cluster, target, replica, run, startMove, expectAllKeysOn } = await startWithNewTarget({
      version: 'valkey-9.1',
      hasAof: true,
    });
    const trib = startMove('--engine=atomic');
    const struck = strike(
      when(() => target.isUp && slotCount(target) > 0),
      () => trib.kill(),
    );
    await trib.exited;
    await struck();
    await world().sleep(1000);
    await target.crash();
    await target.boot();
    await cluster.untilQuiet();
    await replica.failover();
    await world().sleep(1000);
    expect(replica.role).toBe('master');
    // Servers count the import like writes of clients, which could have replaced lost keys.
    expect(await run('resume', '--yes')).toEqual({
      code: 1,
      text: expect.stringMatching(/cannot tell whether keys were lost.*found none missing/),
    });
    await expectAllKeysOn(replica);
  });

  it('follows its replica, trib sees the failover although both show the same epoch and no slots', async () => {
    const { target, replica, startMove } = await startWithNewTarget({ version: 'valkey-9.1' });
    const file = join(world().dir, 'plan');
    await startMove('--dry-run', '--plan', file).exited;
    const plan = parsePlan(readFileSync(file, 'utf8'));
    await replica.call('CLUSTER', 'FAILOVER');
    await world().sleep(1000);
    await target.call('CLUSTER', 'REPLICATE', replica.id);
    await world().sleep(nodeTimeoutMs);
    const lines = parseNodes(String(await replica.call('CLUSTER', 'NODES')));
    const [former, successor] = [target, replica].map((node) => lines.find(({ id }) => id === node.id));
    expect([former, successor]).toMatchObject([
      { masterId: replica.id, configEpoch: successor?.configEpoch },
      { slots: [] },
    ]);

    const tracker = new MasterTracker(plan, stepContext(testPool()));
    const onReplaced = vi.fn();
    const stops = stepsOf(plan.steps, 'move-slots').map((step) => tracker.watch(step, [], onReplaced));
    await world().sleep(1000);
    for (const stop of stops) stop();
    await tracker.close();
    expect(onReplaced).toHaveBeenCalled();
  });

  it('becomes a replica just before an atomic hand-over, the source keeps the slots and their keys', async () => {
    const { source, target, replica } = await startWithNewTarget({ version: 'valkey-9.1' });
    const struck = strike(atRequest(target, 'FAILOVER-GRANTED'), () => {
      takeOver(replica.core);
      followMaster(target.core, target.core.state.node(replica.id) as ClusterNode);
    });
    await source.call('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', 0, 3, 'NODE', target.id);
    await world().sleep(1000);
    await struck();
    expect([target.role, slotCount(target), await source.call('DBSIZE')]).toEqual(['replica', 0, 80]);
    expect(String(await target.call('CLUSTER', 'GETSLOTMIGRATIONS'))).not.toContain('success');
  });
});

it('Without a journal, fix does not take the batch of a source that has failed in a MIGRATE for old copies', async () => {
  const { source, target, run } = await start({ version: 'redis-6.0', hasAof: true });
  const keys = Array.from({ length: 12 }, (_, index) => keyOf(0, 4 * index));
  await target.call('CLUSTER', 'SETSLOT', 0, 'IMPORTING', source.id);
  await source.call('MIGRATE', target.host, target.port, '', 0, 1000, 'KEYS', ...keys.slice(0, 2));
  await source.call('MIGRATE', target.host, target.port, '', 0, 1000, 'COPY', 'KEYS', ...keys.slice(2));
  const { text } = await run('fix', '--yes');
  expect(text).toMatch(/has 12 keys of slot 0.* has 10 of them too/);
  expect(text).toMatch(/they are the only copies.*--search-multiple-owners.*--delete-old-copies/s);
});
