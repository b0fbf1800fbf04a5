/** Tells whether the full synchronization of a replica advances. */

import { ifFailed } from '../client/command.ts';
import type { ClientPool } from '../client/pool.ts';
import type { NodeRef } from '../plan/plan.ts';
import { infoNumber } from '../protocol/text/info.ts';

/** The result is true if a field of INFO is higher than ever. A copy that fails and starts again makes no progress. */
export function watchCopy(node: NodeRef, pool: ClientPool): () => Promise<boolean> {
  const most: Record<string, number> = { master_sync_read_bytes: 0, loading_loaded_bytes: 0 };
  return async () => {
    const info = await pool
      .at(node)
      .info(undefined, { waitMs: 0 })
      .catch(ifFailed(new Map<string, string>()));
    const higher = Object.keys(most).filter((field) => (infoNumber(info, field) ?? 0) > (most[field] ?? 0));
    for (const field of higher) most[field] = Number(info.get(field));
    return higher.length > 0;
  };
}
