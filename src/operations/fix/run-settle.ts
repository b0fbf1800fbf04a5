/** Waits until a cluster has absorbed new masters and links, so that the next round of a repair sees lasting problems only. */

import { isPropagating } from '../../cluster/disagreement.ts';
import { isUp } from '../../cluster/node-state.ts';
import { planRecovery } from '../../cluster/recovery.ts';
import { slotsInDoubt } from '../../cluster/slot-facts.ts';
import { nameOfNode, type Topology } from '../../cluster/topology.ts';
import { TribError } from '../../core/errors.ts';
import { type Context, Interrupted, poll } from '../../runtime/context.ts';

/** Throws a TribError ("timeout"). */
export async function untilRecovered(look: () => Promise<Topology>, context: Context): Promise<void> {
  try {
    await poll(
      context,
      async () => {
        const example = whyNotYet(await look());
        if (example !== undefined) context.emit({ type: 'waiting', missing: 1, example });
        return example;
      },
      (reason) =>
        new TribError('timeout', `The cluster has not recovered: ${reason}.`, {
          hint: 'To see why, use trib check.',
        }),
    );
  } catch (error) {
    if (!(error instanceof Interrupted)) throw error;
  }
}

function whyNotYet(topology: Topology): string | undefined {
  const nodes = topology.nodes.filter(isUp);
  const { outages, ghosts, reconnect } = planRecovery(topology);
  // The next round repairs these; until then nodes may refuse clients.
  if (outages.length + ghosts.length > 0 || reconnect !== undefined) return undefined;
  if (nodes.some(({ importing }) => importing.length > 0)) return undefined;
  if (isPropagating(topology)) return 'the nodes disagree about the owners of slots';
  if (slotsInDoubt(topology).size > 0) return undefined;
  const refusing = nodes.find(({ view }) => view?.state === 'fail');
  return refusing && `${nameOfNode(refusing)} still refuses clients`;
}
