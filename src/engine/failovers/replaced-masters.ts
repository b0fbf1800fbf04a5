/** Lets the node that replaces a master answer for its keys: judges the restarts of both, and has it save if it has no file. */

import { ifFailed } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { nodeById } from '../../cluster/model/topology.ts';
import { disklessLoad, keepsCopyOnDisk } from '../../cluster/settings/persistence.ts';
import type { StepOutcome } from '../../context/context.ts';
import type { MasterInventory } from '../../losses/evidence/records.ts';
import { assess } from '../../losses/judge/assess.ts';
import { doubtOfElection } from '../../losses/judge/verdict.ts';
import type { MoveContext } from '../../move/context.ts';
import { inventoryInInfo, inventoryOf } from '../../move/journal/inventories.ts';
import type { Journal } from '../../move/journal/journal.ts';
import { restartOfUnsaved } from '../../move/observe/master.ts';
import { recordVerdicts } from '../../move/recovery/review.ts';
import { operationTraits } from '../../plan/operation-traits.ts';
import type { StepOf } from '../../plan/steps/kinds.ts';
import { cutOf, hasRestarted } from '../../protocol/text/history.ts';
import {
  commandStats,
  hasAppendOnlyFile,
  type InfoFields,
  infoKeyCount,
  infoNumber,
} from '../../protocol/text/info.ts';
import { askSettings } from '../../survey/ask-settings.ts';
import { fetchOwnNode } from '../../survey/cluster-nodes.ts';
import { infoOnceLoaded } from '../../survey/once-loaded.ts';
import { askInfo } from '../../survey/removals.ts';

const answering = { timeoutMs: 1000 };

/** `run` calls its argument right before the promotion: an earlier restart of the new node costs nothing. Throws a TribError. */
export async function handingOver<Result>(
  { node, master, refusedSyncs = 0 }: StepOf<'take-over'>,
  { journal, pool, options: { allowDataLoss } }: MoveContext,
  run: (beforePromotion: () => Promise<void>) => Promise<Result>,
): Promise<Result> {
  const inventoryById = (id: string) => journal.inventories.find((inventory) => inventory.id === id);
  const successor = pool.at(node);
  const result = await run(async () => {
    journal.beginInventories([inventoryInInfo(node, await successor.info('default'), [], [])]);
  });
  const [ofFormer, now, own, settings] = await Promise.all([
    pool.at(master).info('default', answering).catch(ifFailed(undefined)),
    infoOnceLoaded(successor),
    fetchOwnNode(successor),
    askSettings(successor, [disklessLoad]),
  ]);
  const [former, copy] = [inventoryById(master.id), inventoryById(node.id)];
  const [keys, slots] = [infoKeyCount(now), own?.slots ?? []];
  if (copy !== undefined && hasRestarted(copy, now)) recordRestart({ ...copy, slots }, now, keys, journal);
  else reviewFormer(former, ofFormer, now, journal);
  if (
    result === 'already' &&
    allowDataLoss !== true &&
    (await hasRefusedFormerStream(successor, refusedSyncs))
  )
    recordVerdicts(journal, [doubtOfElection('unseen-election', { master, replica: node, slots })]);
  const replicas = [master, ...(former?.replicas ?? [])].filter(({ id }) => id !== node.id);
  journal.setInventories([
    ...(former === undefined ? [] : [{ ...former, keys: 0 }]),
    inventoryInInfo(node, now, slots, replicas),
  ]);
  if (keys > 0 && !hasAppendOnlyFile(now)) journal.markUnsaved(node.id);
  // The reset of the former master empties its files.
  if (keys > 0 && !hasAppendOnlyFile(now) && !keepsCopyOnDisk(settings)) journal.addEarlierTargets(node);
  return result;
}

/** After a clean hand-over, the former master continues the stream of its successor. After a restart of that, no replica can. */
async function hasRefusedFormerStream(successor: NodeClient, refusedBefore: number): Promise<boolean> {
  const info = (await askInfo(successor)) ?? new Map();
  return (
    commandStats(info).has('cluster|failover') && (infoNumber(info, 'sync_partial_err') ?? 0) > refusedBefore
  );
}

/** The snapshot of a replica can be much older than its promotion, so any restart after that is a doubt. Throws a TribError. */
export async function promoting(
  step: StepOf<'failover'>,
  context: MoveContext,
  run: () => Promise<StepOutcome>,
): Promise<StepOutcome> {
  const { pool, restarts, journal } = context;
  const info = await infoOnceLoaded(pool.at(step.replica));
  const slots = nodeById(restarts.topology, step.master.id)?.slots ?? [];
  // A move answers for its own masters.
  if (info.get('role') === 'slave' && !journal.inventories.some(({ id }) => id === step.replica.id)) {
    journal.setInventories([inventoryInInfo(step.replica, info, slots, [])]);
    if (!hasAppendOnlyFile(info)) journal.markUnsaved(step.replica.id);
  }
  const outcome = await run();
  if (outcome === 'done') await reviewFailover(step, context);
  return outcome;
}

async function reviewFailover(
  { replica, master, way }: StepOf<'failover'>,
  { plan, pool, restarts, journal }: MoveContext,
): Promise<void> {
  if (way !== 'manual' || !operationTraits[plan.operation].reviewsFailovers) return;
  const before = inventoryOf(nodeById(restarts.topology, master.id), restarts.topology);
  const info = before && (await pool.at(master).info('default', answering).catch(ifFailed(undefined)));
  if (hasRestarted(before, info)) reviewFormer(before, info, await infoOnceLoaded(pool.at(replica)), journal);
}

/**
 * A master that restarts before it hands over gives its old data to its successor, with a new replication ID. A restart after the
 * hand-over costs nothing.
 */
function reviewFormer(
  before: MasterInventory | undefined,
  former: InfoFields | undefined,
  successor: InfoFields,
  journal: Journal,
): void {
  if (before === undefined || former === undefined || !hasRestarted(before, former)) return;
  if (cutOf(successor)?.replicationId !== before.replicationId)
    recordRestart(before, former, infoKeyCount(successor), journal);
}

function recordRestart(before: MasterInventory, info: InfoFields, found: number, journal: Journal): void {
  recordVerdicts(journal, assess(journal, restartOfUnsaved(before, info, found)).verdicts);
}
