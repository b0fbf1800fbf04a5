/** Queries masters for moving slots: slots open for MIGRATE with their remaining keys, and atomic migrations. */

import { ifFailed } from '../../../client/command.ts';
import type { ClientPool } from '../../../client/pool.ts';
import { withViews } from '../../../cluster/model/merge.ts';
import {
  type MeasuredMigration,
  mastersOf,
  nodeById,
  type Topology,
  viewsOf,
} from '../../../cluster/model/topology.ts';
import { eachOnce } from '../../../cluster/slots/migrations.ts';
import { versionFrom } from '../../../protocol/text/server-replies.ts';
import { fetchNodes } from '../../../survey/cluster-nodes.ts';
import { withHumanNames } from '../../../survey/human-names.ts';
import { askMigrations, keysInMigration } from '../../../survey/migrations.ts';
import { countKeys } from '../../../survey/slot-keys.ts';
import type { OpenSlotKeys } from './sample.ts';

/** Updates the views of the given nodes. Nodes that do not answer keep their old view. */
export async function refresh(
  pool: ClientPool,
  topology: Topology,
  ids: ReadonlySet<string>,
): Promise<Topology> {
  const views = await Promise.all(
    viewsOf(topology).map(async (view) => {
      if (!ids.has(view.id)) return view;
      const lines = await fetchNodes(pool.at(view)).catch(ifFailed(view.lines));
      return { ...view, lines, kind: undefined };
    }),
  );
  return withHumanNames(pool, withViews(topology, views));
}

/** Open slots as reported by both ends, with the keys left on the source; omitted if the source does not answer. */
export async function askOpenSlots(pool: ClientPool, topology: Topology): Promise<OpenSlotKeys[]> {
  const bySource = new Map<string, Map<number, string>>();
  const openOn = (sourceId: string) => bySource.getOrInsertComputed(sourceId, () => new Map());
  for (const node of mastersOf(topology)) {
    for (const { slot, nodeId } of node.importing) openOn(nodeId).set(slot, node.id);
    for (const { slot, nodeId } of node.migrating) openOn(node.id).set(slot, nodeId);
  }
  const found = await Promise.all(
    [...bySource].map(async ([sourceId, open]) => {
      const source = nodeById(topology, sourceId);
      if (source?.view === undefined) return [];
      const slots = [...open.keys()];
      const counts = await countKeys(pool.at(source), slots).catch(ifFailed([]));
      return slots.flatMap((slot, index) => {
        const keys = counts[index];
        return keys === undefined ? [] : [{ slot, sourceId, targetId: open.get(slot) ?? '', keys }];
      });
    }),
  );
  return found.flat();
}

/**
 * Reads the progress of atomic migrations. Counts the keys of each migration once, since it may have thousands of
 * slots.
 */
export class MigrationReader {
  readonly #pool: ClientPool;
  /** Number of keys by migration ID. */
  readonly #keys = new Map<string, number>();
  readonly #countOnce: typeof keysInMigration = async (client, migration) => {
    const keys = this.#keys.get(migration.id) ?? (await keysInMigration(client, migration));
    this.#keys.set(migration.id, keys);
    return keys;
  };

  constructor(pool: ClientPool) {
    this.#pool = pool;
  }

  async ask(topology: Topology): Promise<MeasuredMigration[]> {
    const reported = await Promise.all(
      mastersOf(topology).map(async ({ view }) => {
        if (view === undefined) return [];
        const client = this.#pool.at(view);
        const found = await askMigrations(client, versionFrom(view), this.#countOnce).catch(ifFailed([]));
        return found ?? [];
      }),
    );
    const migrations = eachOnce(reported.flat());
    for (const id of this.#keys.keys())
      if (!migrations.some((migration) => migration.id === id)) this.#keys.delete(id);
    return migrations;
  }
}
