/** A target fails right after it has taken slots, and its replica has missed the packet that says so. */
import { expect, it } from 'vitest';
import { until } from '../../helpers/servers/servers.ts';
import type { Server } from '../servers/server.ts';
import { simulated } from '../world/vitest.ts';
import { vanish, world } from './faults.ts';
import { start } from './four-slots.ts';

simulated();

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

it.each([
  ['valkey-8.1', 1],
  ['valkey-9.1', 4],
] as const)(
  'The epochs that a target on %s takes, each of which its replica can miss',
  async (version, count) => {
    const { target, move } = await start({ version });
    const epochs = new Set<number>();
    const unwatch = world().network.watch(() => epochs.add(target.core.state.myself.configEpoch));
    const { code, text } = await move(['--engine=migrate']).finally(unwatch);
    expect([code, epochs.size - 1], text).toEqual([0, count]);
  },
);
