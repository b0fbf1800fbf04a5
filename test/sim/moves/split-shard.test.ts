/** A target returns as a master of its last slots, beside its promoted replica. */
import { expect, it, onTestFinished } from 'vitest';
import { MasterTracker } from '../../../src/engine/failovers/master-tracker.ts';
import type { ClusterNode } from '../../../src/node/cluster/bus/cluster-node.ts';
import { plainPlan } from '../../../src/plan/plan.ts';
import { withShards } from '../../../src/plan/shards.ts';
import type { MoveSlots } from '../../../src/plan/steps/move-slots.ts';
import { survey } from '../../../src/survey/survey.ts';
import { stepContext, testPool } from '../../helpers/fakes/step-context.ts';
import { until } from '../../helpers/servers/servers.ts';
import { slotCount } from '../servers/cluster.ts';
import type { Server } from '../servers/server.ts';
import { simulated } from '../world/vitest.ts';
import { currentWorld, type World } from '../world/world.ts';
import { start, startWithoutCopies } from './four-slots.ts';

simulated();

const refOf = ({ id, port }: Server) => ({
  id,
  address: { host: '127.0.0.1', port },
  busPort: port + 10_000,
});

it('The next move of a run that has followed the failover goes to the successor', async () => {
  const { cluster, source, target, third } = await start({ nodeTimeoutMs: 2000 });
  const heir = cluster.replicasOf(target)[0] as Server;
  const moveOf = (from: Server, slot: number): MoveSlots => ({
    kind: 'move-slots',
    source: refOf(from),
    target: refOf(target),
    slots: [{ first: slot, last: slot }],
  });
  const [first, second] = [moveOf(source, 100), moveOf(third, 16_383)];
  const context = stepContext(testPool(), { joinTimeoutMs: 20_000 });
  const seed = refOf(third).address;
  const plan = withShards(plainPlan('drain', seed, [first, second]), await survey(context.pool, [seed]));
  const tracker = new MasterTracker(plan, context);
  onTestFinished(() => tracker.close());

  const reconnect = cluster.isolate(target);
  for (const node of [target, source]) await node.call('CLUSTER', 'SETSLOT', 100, 'NODE', target.id);
  target.pause();
  await until(() => slotCount(heir) > 0, 'the election');
  await tracker.follow(first, context);
  reconnect();
  await until(() => slotCount(target) === 1, 'the split');
  expect((await tracker.follow(second, context))?.target.id).toBe(heir.id);
});

it('On Valkey 9, the source outranks a failed target before it opens slots again, which can take seconds', async () => {
  const { cluster, source, target, move } = await start({ version: 'valkey-9.1', nodeTimeoutMs: 2000 });
  const heir = cluster.replicasOf(target)[0] as Server;
  const sent: string[] = [];
  const unwatch = (currentWorld() as World).network.watch((to, packet) => {
    if (to.localPort === source.port && slotCount(heir) > 0)
      sent.push(...(/(?<=\n)(BUMPEPOCH|MIGRATING)(?=\r)/.exec(String(packet))?.slice(1) ?? []));
  });
  // As if the source had not opened its last slot yet.
  const fail = async (): Promise<void> => {
    await source.call('CLUSTER', 'SETSLOT', 0, 'STABLE');
    await target.call('CLUSTER', 'SETSLOT', 0, 'IMPORTING', source.id);
    target.cutPower();
  };
  await move(['--engine=migrate'], 3, fail).finally(unwatch);
  expect([...new Set(sent)]).toEqual(['BUMPEPOCH', 'MIGRATING']);
});

it('No other target of a drain keeps an epoch that a failed target may have given itself', async () => {
  const { source, target, third, disturb } = await start({ nodeTimeoutMs: 2000 });
  const epochOf = (node: Server): number => node.core.state.myself.configEpoch;
  await source.call('CLUSTER', 'BUMPEPOCH');
  let shared = 0;
  const { code, text } = await disturb(['drain', source.address], 1, async () => {
    target.cutPower();
    await third.call('CLUSTER', 'BUMPEPOCH');
    shared = epochOf(third);
  });
  expect([code, epochOf(third) > shared], text).toEqual([0, true]);
});

async function hideKeys() {
  const { cluster, source, target, third, move, run } = await startWithoutCopies({
    range: '0',
    nodeTimeoutMs: 2000,
  });
  const heir = cluster.replicasOf(target)[0] as Server;
  await move([], 2, async (trib) => trib.kill('SIGKILL'));
  await until(async () => (await heir.call('CLUSTER', 'COUNTKEYSINSLOT', 0)) === 20, 'the last batch');
  const reconnect = cluster.isolate(target);
  const sleep = (ms: number) => (currentWorld() as World).sleep(ms);
  await until(() => slotCount(heir) > 0, 'the election');
  // The successor must not have the epoch that the target gives itself.
  for (const node of [third, heir]) await node.call('CLUSTER', 'BUMPEPOCH').then(() => sleep(2000));
  await target.call('CLUSTER', 'SETSLOT', 0, 'NODE', target.id);
  await target.call('CLUSTER', 'SAVECONFIG');
  await target.crash().then(reconnect);
  await target.boot();
  await sleep(10_000);
  return { cluster, source, target, heir, run };
}

it('fix gathers the keys that a promoted replica hides on request, also while their slot is still open on the source', async () => {
  const { cluster, source, target, run } = await hideKeys();
  // Redis leaves the mark when it loses the slot.
  source.core.state.migrating.set(0, source.core.state.node(target.id) as ClusterNode);
  const { text } = await run('fix', '--search-multiple-owners', '--yes');
  expect(await cluster.ownersOf(0)[0]?.call('CLUSTER', 'COUNTKEYSINSLOT', 0), text).toBe(20);
});

it('The keys that a promoted replica hides are not reported as lost, and the advice brings them back', async () => {
  const { cluster, heir, run } = await hideKeys();
  const { text } = await run('fix', '--yes');
  expect(text).toContain(`or among the keys that its former replica ${heir.address} has`);
  expect(text).not.toContain('keys were lost');
  await run('fix', '--search-multiple-owners', '--yes');
  expect(await cluster.ownersOf(0)[0]?.call('CLUSTER', 'COUNTKEYSINSLOT', 0)).toBe(20);
});
