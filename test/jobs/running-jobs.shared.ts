/** What the tests of running-jobs.*test.ts share. */

import type { TribEvent } from '../../src/index.ts';
import { defaultMoveOptions, reshard } from '../../src/index.ts';
import type { Credentials } from '../../src/protocol/text/addresses.ts';
import type { Pace } from '../../src/throttle/pace.ts';
import { fillSlots } from '../helpers/data/filled-slots.ts';
import type { LiveCluster } from '../helpers/servers/clusters.ts';

export const slots = 20;
export const keysOfSlot = 5;

/** Keys in the first slots of the first master. */
export const fill = (live: LiveCluster): Promise<void> => fillSlots(live, slots, keysOfSlot);

interface Run {
  readonly events: TribEvent[];
  readonly ended: Promise<unknown>;
}

/** Moves the slots with keys from the first master to the second at the given pace. */
export function startReshard(cluster: LiveCluster, pace: Pace, credentials?: Credentials): Run {
  const seeds = [{ host: '127.0.0.1', port: cluster.ports[0] ?? 0 }];
  const request = {
    ...{ slots, targetId: cluster.idOf(1), sourceIds: [cluster.idOf(0)] },
    options: { ...defaultMoveOptions, engine: 'migrate' as const },
  };
  const events: TribEvent[] = [];
  const run = async (): Promise<void> => {
    for await (const event of reshard({ seeds, request: () => request, pace, credentials }))
      events.push(event);
  };
  return { events, ended: run().catch((error: unknown) => error) };
}
