/** Records what the masters of a plan have before it changes them, so that a restart from old files shows. */

import { ifFailed } from '../../client/command.ts';
import type { ClusterNode, Topology } from '../../cluster/model/topology.ts';
import { nodeById, replicasOf } from '../../cluster/model/topology.ts';
import type { MasterInventory } from '../../losses/evidence/records.ts';
import { mastersLeftAlone } from '../../plan/replica-order.ts';
import type { Step } from '../../plan/steps/kinds.ts';
import { kindOf, stepsOf } from '../../plan/steps/kinds.ts';
import type { NodeRef } from '../../plan/steps/step-kind.ts';
import { idsOf, refTo } from '../../plan/steps/step-kind.ts';
import { readingOf } from '../../protocol/text/history.ts';
import type { InfoFields } from '../../protocol/text/info.ts';
import { hasAppendOnlyFile, infoKeyCount } from '../../protocol/text/info.ts';
import type { MoveContext } from '../context.ts';

const answering = { timeoutMs: 1000 };

/**
 * Returns the inventories of the masters that the steps affect: both ends of each move, masters that get or lose a
 * replica, and masters that are replaced.
 */
export function inventoriesOf(steps: readonly Step[], topology: Topology): MasterInventory[] {
  const ends = stepsOf(steps, 'move-slots').flatMap(({ source, target }) => [source, target]);
  const copied = stepsOf(steps, 'replicate').filter(
    ({ master }) => nodeById(topology, master.id)?.view?.keyCount,
  );
  const overwritten = steps.flatMap((step) =>
    kindOf(step)
      .discards(step)
      .flatMap((way) => (way.by === 'overwriting' ? way.id : [])),
  );
  const ids = new Set([
    ...idsOf([...ends, ...[...stepsOf(steps, 'take-over'), ...copied].map(({ master }) => master)]),
    ...overwritten.flatMap((id) => nodeById(topology, id)?.masterId ?? []),
  ]);
  return [...ids].flatMap((id) => inventoryOf(nodeById(topology, id), topology) ?? []);
}

/**
 * Marks as unsaved the masters that the plan leaves for a time without a synchronized replica, unless they have an
 * append only file. No replica could replace them, so the plan must report any restart.
 */
export async function markLeftAlone({ plan, restarts, pool, journal }: MoveContext): Promise<void> {
  for (const master of mastersLeftAlone(plan, restarts.topology)) {
    const info = await pool.at(master).info('persistence', answering).catch(ifFailed(undefined));
    if (info === undefined || !hasAppendOnlyFile(info)) journal.markUnsaved(master.id);
  }
}

export function inventoryOf(node: ClusterNode | undefined, topology: Topology): MasterInventory | undefined {
  // Skip a master that imports slots, because its key count includes them. The run that opened them has its inventory.
  if (node?.role !== 'master' || node.importing.length > 0 || node.view?.runId === undefined)
    return undefined;
  const { runId, keyCount, replication } = node.view;
  const reading = { runId, replicationId: replication.id ?? '', offset: replication.offset ?? 0 };
  const replicas = replicasOf(topology, node.id);
  const statistics = [node, ...replicas].flatMap(({ id, view }) =>
    view?.statistics === undefined ? [] : { id, runId: view.runId ?? '', ...view.statistics },
  );
  return {
    ...refTo(node),
    ...reading,
    keys: keyCount,
    slots: node.slots,
    replicas: replicas.map(refTo),
    statistics,
  };
}

export function inventoryInInfo(
  { id, address, busPort }: NodeRef,
  info: InfoFields,
  slots: MasterInventory['slots'],
  replicas: MasterInventory['replicas'],
): MasterInventory {
  return { id, address, busPort, ...readingOf(info), keys: infoKeyCount(info), slots, replicas };
}
