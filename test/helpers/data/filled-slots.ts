/** Keys in the first slots of a cluster's first master: something to move that takes its time. */

import { RawConnection } from '../clients/raw-connection.ts';
import { type LiveCluster, textsOf } from '../servers/clusters.ts';
import { slotTags } from './slot-tags.ts';

const script = "for i = 1, tonumber(ARGV[1]) do redis.call('SET', KEYS[1] .. i, i) end";

/** `keysEach` keys in each of the slots from 0 on. */
export async function fillSlots({ ports }: LiveCluster, slots: number, keysEach: number): Promise<void> {
  using connection = await RawConnection.open(ports[0] ?? 0);
  const tags = slotTags();
  for (let slot = 0; slot < slots; slot++)
    await connection.call('EVAL', script, 1, `{${tags[slot]}}`, keysEach);
}

/** How many slots are open on any node. */
export async function countOpenSlots(live: LiveCluster): Promise<number> {
  const texts = await textsOf(live, 'CLUSTER', 'NODES');
  return texts.flatMap((text) => text.match(/\[\d+-[<>]-/g) ?? []).length;
}
