/** Warns of masters that refuse writes. A repair of slots does not change that, and must not look as if all were well. */

import { ifFailed } from '../../client/command.ts';
import type { ClientPool } from '../../client/pool.ts';
import { isUp } from '../../cluster/node-state.ts';
import { writeRefusalsOf, writeSettings } from '../../cluster/refused-writes.ts';
import { seedsOf } from '../../cluster/remedy.ts';
import { type ClusterNode, nameOfNode, slotHolders, type Topology } from '../../cluster/topology.ts';
import { type TribEvent, warning } from '../../context/events.ts';
import { advice } from '../../core/advice.ts';
import { askSettings } from '../../survey/ask-settings.ts';

export async function refusalNotes(pool: ClientPool, topology: Topology): Promise<TribEvent[]> {
  const seeds = seedsOf(topology);
  const ask = async (master: ClusterNode): Promise<TribEvent[]> => {
    const client = pool.at(master);
    const [info, settings] = await Promise.all([client.info(), askSettings(client, writeSettings)]);
    return writeRefusalsOf(info, settings ?? new Map(), master.address, seeds).map(({ reason }) =>
      warning(`${nameOfNode(master)} refuses writes: ${reason}. See ${advice`trib check ${seeds}`}`),
    );
  };
  const notes = slotHolders(topology)
    .filter(isUp)
    .map((master) => ask(master).catch(ifFailed([])));
  return (await Promise.all(notes)).flat();
}
