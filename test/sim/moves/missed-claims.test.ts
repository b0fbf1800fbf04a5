/** A target fails right after it has taken slots, and its replica has missed the packet that says so. */
import { describe, expect, it } from 'vitest';
import { until } from '../../helpers/servers/servers.ts';
import { slotCount } from '../servers/cluster.ts';
import type { Server } from '../servers/server.ts';
import { startTrib } from '../world/trib.ts';
import { simulated } from '../world/vitest.ts';
import { vanish, whenArrives, world } from './faults.ts';
import { start, startWithoutCopies } from './four-slots.ts';

simulated();

type Scene = Awaited<ReturnType<typeof start>>;

/** From now on, the replica hears nothing on the cluster bus from this run of its master. Replication goes on. */
function missPackets(replica: Server, master: Server): void {
  const { machine } = replica.parts.cluster as NonNullable<Server['parts']['cluster']>;
  const { received } = machine;
  const { parts } = master;
  machine.received = (link, message) => {
    if (message.header.sender !== master.id || master.parts !== parts) received.call(machine, link, message);
  };
}

/** As on Redis 7.0.13 to 7.2.3, only a claim on the cluster bus clears the mark of a slot that its owner has given up. */
function keepMarks({ parts: { dispatch }, core: { state } }: Server): void {
  const [{ execute }, { addSlot }] = [dispatch, state];
  state.addSlot = (owner, slot) => {
    state.notClaimed.delete(slot);
    return addSlot.call(state, owner, slot);
  };
  dispatch.execute = (session, argv) => {
    const marked = [...state.notClaimed];
    const reply = execute(session, argv);
    for (const slot of marked) state.notClaimed.add(slot);
    return reply;
  };
}

const keysOf = async (node: Server) => Number(await node.call('DBSIZE'));

it.each(['that run', 'resume', 'fix'])(
  'The successor keeps the keys of these slots when the target returns after %s',
  async (finisher) => {
    const { cluster, source, target, move, run } = await start({ nodeTimeoutMs: 2000, hasAof: true });
    const heir = cluster.replicasOf(target)[0] as Server;
    keepMarks(heir);
    // Its epoch must stay the same, or other nodes would tell the replica.
    await target.call('CLUSTER', 'BUMPEPOCH');
    await cluster.untilQuiet();
    const first = await move([], 1, async (trib) => {
      missPackets(heir, target);
      await until(() => heir.core.state.notClaimed.size > 0, 'a slot that the source has given up');
      await target.call('CLUSTER', 'SAVECONFIG');
      target.cutPower();
      if (finisher !== 'that run') await vanish(trib);
    });
    await until(() => heir.role === 'master', 'the election');
    const flags = finisher === 'fix' ? ['--fix-with-unreachable-masters', '--fix-moving-slots'] : [];
    const last = finisher === 'that run' ? first : await run(finisher, ...flags, '--yes');
    await target.boot();
    await until(() => target.role === 'replica', `the return as a replica after:\n${last.text}`);
    await cluster.untilQuiet();
    expect((await keysOf(heir)) + (await keysOf(source)), last.text).toBe(80);
  },
);

/** Valkey 8 does not tell a replica of a newer epoch of its master. */
function missUpdates(replica: Server): void {
  const { machine } = replica.parts.cluster as NonNullable<Server['parts']['cluster']>;
  const { received } = machine;
  machine.received = (link, message) => {
    if (message.body.type !== 'update') received.call(machine, link, message);
  };
}

describe('A replica on Valkey 8 that has missed the last epoch of the target', () => {
  async function missEpoch(hasAof: boolean, meanwhile: (scene: Scene, heir: Server) => unknown = () => {}) {
    const scene = await start({ version: 'valkey-8.1', nodeTimeoutMs: 2000, hasAof });
    const { cluster, target, third, move } = scene;
    const heir = cluster.replicasOf(target)[0] as Server;
    const epochOn = (node: Server) => node.core.state.node(target.id)?.configEpoch ?? 0;
    const { text } = await move(['--join-timeout=20'], 1, async () => {
      missPackets(heir, target);
      missUpdates(heir);
      await until(() => epochOn(third) > epochOn(heir), 'a new epoch');
      target.cutPower();
      await meanwhile(scene, heir);
    });
    return { ...scene, heir, text };
  }

  it.each([false, true])('takes over, since it gets no votes (append only file: %s)', async (hasAof) => {
    const { source, heir, text } = await missEpoch(hasAof);
    expect([heir.role, (await keysOf(heir)) + (await keysOf(source))], text).toEqual(['master', 80]);
    expect(text).toContain('the voters refuse its replicas');
  });

  it('stays a replica if it is barred from elections', async () => {
    const { heir } = await missEpoch(false, ({ barReplica }) => barReplica());
    expect(heir.role).toBe('replica');
  });

  it('stays a replica if it does not stand for election, as when its data is too old', async () => {
    const { heir } = await missEpoch(true, (_, replica) =>
      Object.defineProperty(replica.core.host, 'lacksData', { value: true }),
    );
    expect(heir.role).toBe('replica');
  });

  it('stays a replica if too few voters answer', async () => {
    const { heir } = await missEpoch(false, async ({ third, target }, replica) => {
      await until(() => replica.core.state.node(target.id)?.failed === true, 'the mark of the failure');
      third.cutPower();
    });
    expect(heir.role).toBe('replica');
  });
});

async function missFirstSlot() {
  const { cluster, third, run } = await start({ nodeTimeoutMs: 2000, spares: 2 });
  const [target, heir] = cluster.spares as [Server, Server];
  const add = (node: Server, ...flags: string[]) =>
    startTrib(world(), ['add-node', node.address, third.address, ...flags]).exited;
  await add(target);
  await add(heir, '--replica', '--master-id', target.id);
  await cluster.untilQuiet();
  missPackets(heir, target);
  missUpdates(heir);
  return { target, heir, third, run };
}

it('A replica without keys does not take over if it has missed several slots of the target', async () => {
  const { target, heir, third, run } = await missFirstSlot();
  const failing = whenArrives(
    () => (third.core.state.node(target.id)?.slots.size ?? 0) > 1,
    () => target.cutPower(),
  );
  const { text } = await run(
    'reshard',
    '--range=4-9',
    '--to',
    target.address,
    '--ignore-lagging-replicas',
    '--yes',
  );
  await failing;
  expect(heir.role, text).toBe('replica');
});

it('A replica without keys takes over if it has missed the first slot of the target', async () => {
  const { target, heir, third, run } = await missFirstSlot();
  void whenArrives(
    () => third.core.state.owner(4)?.id === target.id,
    () => target.cutPower(),
  );
  const { code, text } = await run('reshard', '--range=0-4', '--to', target.address, '--yes');
  expect([code, await keysOf(heir)], text).toEqual([0, 80]);
});

it('A drained master keeps a slot, and so its vote, until its other migrations have ended', async () => {
  const { source, run } = await startWithoutCopies({ version: 'valkey-9.1' });
  const counts: number[] = [];
  const unwatch = world().network.watch((to, packet) => {
    if (to.localPort === source.port && packet.includes('\nMIGRATESLOTS\r')) counts.push(slotCount(source));
  });
  const { code, text } = await run('drain', source.address, '--yes').finally(unwatch);
  expect([code, counts.length, counts.at(-1)], text).toEqual([0, 3, 1]);
});
