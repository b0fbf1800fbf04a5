/**
 * Counts the commands that can have deleted the sampled keys that are missing right after an atomic migration. A cleanup
 * job can delete many of them at once and then end, so only the commands that the servers have counted can show it.
 */

import type { NodeClient } from '../../client/node-client.ts';
import type { InfoFields } from '../../protocol/text/info.ts';
import {
  areContinuous,
  askRemovals,
  expiriesBetween,
  importCallsBetween,
  type Removals,
} from '../../survey/removals.ts';

/** The INFO of both masters, with the statistics of commands. It is empty if a master has not answered. */
export type Infos = Readonly<Record<'source' | 'target', InfoFields>>;

/**
 * Counts the commands that may have removed keys since the source last had the sample (`seen`). They include the DEL
 * that the import brings for a key that has expired. If a master has restarted or does not tell, none count.
 */
export async function askDeletions(
  { source, target }: Readonly<Record<keyof Infos, NodeClient>>,
  seen: Infos,
  now: Infos,
): Promise<Removals> {
  if (!areContinuous(seen.source, now.source) || !areContinuous(seen.target, now.target))
    return { counted: 0, isBound: true };
  const [ofSource, ofTarget] = await Promise.all([
    askRemovals(source, seen.source, now.source),
    askRemovals(target, seen.target, now.target),
  ]);
  const onSource = ofSource.counted - expiriesBetween(seen.source, now.source);
  const ofImport = importCallsBetween(seen.target, now.target);
  const onTarget = ofTarget.counted - expiriesBetween(seen.target, now.target) - ofImport;
  return {
    counted: Math.max(0, onSource) + Math.max(0, onTarget),
    isBound: ofSource.isBound && ofTarget.isBound,
  };
}
