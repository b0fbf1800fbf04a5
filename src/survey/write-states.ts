/** Queries whether the masters of a group of Sentinels accept writes. Only reads. */
import type { ClientPool } from '../client/pool.ts';
import { parseInfo } from '../protocol/text/info.ts';
import type { Group, WatchedMaster } from '../sentinel/group.ts';
import { askPause } from './pauses.ts';
import { isPassingFailure } from './sentinels.ts';

/** Adds to each master that answers what decides whether it accepts writes. */
export async function withWriteStates(pool: ClientPool, group: Group): Promise<Group> {
  const ask = async (watched: WatchedMaster): Promise<WatchedMaster> => {
    const { master } = watched;
    if (master.view?.role !== 'master' || master.view.loading) return watched;
    const client = pool.at(master);
    try {
      const info = parseInfo(String(await client.demand(['INFO'])));
      const view = { ...master.view, info, pause: await askPause(client, info, pool.clock) };
      return { ...watched, master: { ...master, view } };
    } catch (error) {
      // It has failed since it answered.
      if (isPassingFailure(error)) return watched;
      throw error;
    }
  };
  return { ...group, masters: await Promise.all(group.masters.map(ask)) };
}
