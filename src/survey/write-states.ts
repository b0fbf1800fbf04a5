/** Queries whether the masters of a group of Sentinels accept writes, and their replicas apply them. Only reads. */

import { ifExpected, ifFailed, isTemporary } from '../client/command.ts';
import type { ClientPool } from '../client/pool.ts';
import { growing, poll } from '../core/poll.ts';
import type { Group, Server, WatchedMaster } from '../sentinel/group.ts';
import { askPause } from './pauses.ts';
import { askServer } from './sentinels.ts';

/** A replica that works gets the last writes within this time. */
export const catchUpMs = 1500;

/** Adds to each master that answers what decides whether it accepts writes, and marks its stalled replicas. */
export async function withWriteStates(pool: ClientPool, group: Group): Promise<Group> {
  const ask = async (watched: WatchedMaster): Promise<WatchedMaster> => {
    const { master } = watched;
    if (master.view?.role !== 'master' || master.view.loading) return watched;
    const info = await pool.at(master).info();
    const view = { ...master.view, info, pause: await askPause(pool.at(master, 'pause'), info, pool.clock) };
    const replicas = await Promise.all(watched.replicas.map((one) => withStall(pool, one, master)));
    return { ...watched, master: { ...master, view }, replicas };
  };
  // A master may have failed since it answered.
  const masters = group.masters.map((watched) => ask(watched).catch(ifExpected(isTemporary, watched)));
  return { ...group, masters: await Promise.all(masters) };
}

async function withStall(pool: ClientPool, replica: Server, master: Server): Promise<Server> {
  const { view } = replica;
  const { offset: goal = 0, replicationId } = master.view ?? {};
  if (view?.linkUp !== true || view.replicationId !== replicationId || (view.offset ?? 0) >= goal)
    return replica;
  const hasCaughtUp = async (): Promise<boolean> =>
    ((await askServer(pool, replica, catchUpMs).catch(ifFailed(undefined)))?.offset ?? 0) >= goal;
  const polling = { clock: pool.clock, timeoutMs: catchUpMs, pauseMs: growing(10, 200) };
  return (await poll(hasCaughtUp, polling)) ? replica : { ...replica, view: { ...view, isStalled: true } };
}
