/**
 * Finds the keys that a master had before a plan moved its slots or changed its shard, and has lost by restarting from old files.
 * The plan is not the cause, but must not hide it, nor overwrite the last files that have them.
 */

import { ifFailed } from '../../client/command.ts';
import type { ClientPool } from '../../client/pool.ts';
import { isUp } from '../../cluster/node-state.ts';
import {
  type ClusterNode,
  mastersOf,
  nodeById,
  replicasOf,
  slotOwners,
  type Topology,
} from '../../cluster/topology.ts';
import { sumOf } from '../../core/collections.ts';
import { mastersLeftAlone } from '../../plan/replica-order.ts';
import { kindOf, type Step, stepsOf } from '../../plan/steps/kinds.ts';
import { idsOf, type NodeRef, refTo } from '../../plan/steps/step-kind.ts';
import { rangesOf, type SlotRange, SlotSet } from '../../protocol/slots/slot-set.ts';
import type { Fate } from '../../protocol/text/history.ts';
import {
  changeOf,
  fateOfWrites,
  hasRestarted,
  isSameRun,
  readingOf,
  runIdOf,
} from '../../protocol/text/history.ts';
import { hasAppendOnlyFile, type InfoFields, infoKeyCount } from '../../protocol/text/info.ts';
import { infoOnceLoaded } from '../../survey/once-loaded.ts';
import { countKeys, countKeysBySlot } from '../../survey/slot-keys.ts';
import { survey } from '../../survey/survey.ts';
import type { MoveContext } from '../context.ts';
import type { Evidence } from '../journal/evidence.ts';
import type { Holding } from '../journal/records.ts';
import { judgeCount } from './judge.ts';
import { describeRestart } from './words.ts';

const answering = { timeoutMs: 1000 };

/** What the masters have now whose slots these steps move, that get or lose a replica by them, and that they replace. */
export function holdingsOf(steps: readonly Step[], topology: Topology): Holding[] {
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
  return [...ids].flatMap((id) => holdingOf(nodeById(topology, id), topology) ?? []);
}

/** The plan takes the replicas that would be elected, so it answers for any restart of these masters. */
export async function markLeftAlone({ plan, restarts, pool, evidence }: MoveContext): Promise<void> {
  for (const master of mastersLeftAlone(plan, restarts.topology)) {
    const info = await pool.at(master).info('persistence', answering).catch(ifFailed(undefined));
    if (info === undefined || !hasAppendOnlyFile(info)) evidence.markUnsaved(master.id);
  }
}

/**
 * For a master that is being replaced, its successor, and a target that has not saved. Their snapshots lack what came later, and new
 * keys of clients would hide that. So only an append only file acquits them. `info`: of the one that has restarted.
 */
export function recordRestartInHandOver(
  before: Holding,
  info: InfoFields,
  found: number,
  evidence: Evidence,
): void {
  const fate = found === 0 && changeOf(before, info).is === 'restarted empty' ? 'lost' : 'unknown';
  recordHarm(
    before,
    judgeCount(before, fate, found, { mayHaveRemoved: true, hasWrites: true }),
    info,
    found,
    evidence,
  );
}

/** Returns true if it has recorded a loss or a doubt. */
function recordHarm(
  master: Holding,
  { fate, missing }: ReturnType<typeof judgeCount>,
  info: InfoFields,
  found: number,
  evidence: Evidence,
): boolean {
  // An append only file has all but the latest writes, which any failure can cost.
  if (fate === 'kept' || (hasAppendOnlyFile(info) && found > 0) || master.keys + found === 0) return false;
  evidence.add({ type: 'damage', damage: describeRestart(fate, missing, master) });
  return true;
}

export function holdingOf(node: ClusterNode | undefined, topology: Topology): Holding | undefined {
  // The count of a node includes the keys of slots that it imports. The run that opened those has recorded it.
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

export function holdingInInfo(
  { id, address, busPort }: NodeRef,
  info: InfoFields,
  slots: Holding['slots'],
  replicas: Holding['replicas'],
): Holding {
  return { id, address, busPort, ...readingOf(info), keys: infoKeyCount(info), slots, replicas };
}

/** For all masters of the plan that answer. Throws a TribError. */
export async function auditRestarts(context: MoveContext): Promise<void> {
  const { evidence, pool } = context;
  const holdings = evidence.holdings.filter(({ keys }) => keys > 0);
  const infos = await Promise.all(
    holdings.map((node) => pool.at(node).info('default', answering).catch(ifFailed(undefined))),
  );
  for (const [at, { id }] of holdings.entries()) await auditRestart(id, infos[at], context, true);
}

/** `info`: the present INFO of the master. `isFinal`: its slots have moved, so the restart is not examined again. Throws a TribError. */
export async function auditRestart(
  id: string,
  info: InfoFields | undefined,
  context: MoveContext,
  isFinal = false,
): Promise<void> {
  const { evidence, pool } = context;
  const before = evidence.holdings.find((holding) => holding.id === id);
  if (before === undefined || info === undefined || !hasRestarted(before, info)) return;
  const ofReadings = fateOfWrites({ to: before }, changeOf(before, info));
  const isUnsaved = evidence.unsavedIds.has(id);
  const isHandOver = isUnsaved || stepsOf(context.plan.steps, 'take-over').length > 0;
  // A replica has the keys of its master. That may have copied it first, if it has returned as the master.
  const isReplica = info.get('role') === 'slave';
  if (isReplica ? !evidence.returnedIds.has(id) : ofReadings === 'kept' && !isHandOver) {
    if (!isReplica) evidence.restartedIds.add(id);
    if (isFinal) evidence.setHoldings([{ ...before, ...readingOf(info) }]);
    return;
  }
  if (isUnsaved) await context.failovers.deposes(before, runIdOf(info) ?? '');
  const quickPool = pool.withoutRetries();
  const topology = await survey(quickPool, [before.address]).finally(() => quickPool.close());
  const heirs = before.replicas
    .flatMap((replica) => nodeById(topology, replica.id) ?? [])
    .filter(({ role }) => role === 'master');
  if (isSafelyReplaced(before, info, heirs, evidence)) return;
  if (info.get('loading') === '1' && heirs.length === 0)
    return auditRestart(id, await infoOnceLoaded(pool.at(before)), context, isFinal);
  const found = await countWherever(before, evidence, topology, pool);
  // Another step may have examined it meanwhile.
  if (found === undefined || !evidence.holdings.includes(before)) return;
  evidence.restartedIds.add(id);
  if (isHandOver) {
    recordRestartInHandOver(before, info, found, evidence);
    return evidence.setHoldings([{ ...before, ...readingOf(info), keys: found }]);
  }
  judgeFound(before, info, { found, ofReadings, topology, isFinal }, evidence);
}

interface Counted {
  readonly found: number;
  readonly ofReadings: Fate;
  readonly topology: Topology;
  readonly isFinal: boolean;
}

function judgeFound(
  before: Holding,
  info: InfoFields,
  { found, ofReadings, topology, isFinal }: Counted,
  evidence: Evidence,
): void {
  const slots = slotsAtRestart(before, evidence, topology);
  const held = SlotSet.fromRanges(before.slots);
  const told = [...evidence.reported, ...evidence.damage].filter((one) => held.within(one.slots).size > 0);
  const unseen = { mayHaveRemoved: true, hasWrites: false };
  const counted = judgeCount(before, ofReadings, found + sumOf(told, ({ keys }) => keys), unseen);
  const isHarmed = recordHarm({ ...before, slots }, counted, info, found, evidence);
  // Old copies in open slots can hide a small loss, so it is counted again at the end.
  if (isHarmed || isFinal) evidence.setHoldings([{ ...before, ...readingOf(info), keys: found }]);
}

/** False also if its successor had followed it after the restart, and so has only what it had loaded. */
function isSafelyReplaced(
  { id, replicationId }: Holding,
  info: InfoFields,
  heirs: readonly ClusterNode[],
  evidence: Evidence,
): boolean {
  if (heirs.length === 0) return info.get('role') === 'slave';
  const streams = heirs.flatMap(({ view }) => view?.replication.former?.id ?? []);
  return !evidence.returnedIds.has(id) || streams.length === 0 || streams.includes(replicationId);
}

/** Those of the holding, without the ones that had moved by then. */
function slotsAtRestart(
  { id, runId, slots, isReturn }: Holding,
  evidence: Evidence,
  topology: Topology,
): SlotRange[] {
  if (isReturn === true) return [...slots];
  const owners = slotOwners(topology);
  const legs = evidence.allLegs.filter(({ source }) => source.id === id);
  const hadMoved = (slot: number): boolean =>
    owners[slot]?.id !== id &&
    isSameRun({ runId }, legs.findLast((leg) => evidence.stateOf(leg).slots.has(slot))?.source);
  const kept = [...SlotSet.fromRanges(slots)].filter((slot) => !hadMoved(slot));
  return kept.length === 0 ? [...slots] : rangesOf(kept);
}

/** The keys in the slots of a holding, on their present masters. Undefined if one of these does not answer. */
async function countWherever(
  holding: Holding,
  evidence: Evidence,
  topology: Topology,
  pool: ClientPool,
): Promise<number | undefined> {
  const slots = [...SlotSet.fromRanges(holding.slots)];
  if (holding.isReturn === true) {
    const counts = await Promise.all(
      mastersOf(topology)
        .filter(isUp)
        .map((node) => countKeys(pool.at(node), slots)),
    );
    return sumOf(counts.flat());
  }
  const owners = slotOwners(topology);
  const ids = new Set([
    ...slots.map((slot) => owners[slot]?.id),
    ...idsOf(evidence.holdings.flatMap((one) => [one, ...one.replicas])),
  ]);
  const others = mastersOf(topology).filter(
    ({ id, view, slotCount }) => id !== holding.id && ids.has(id) && (view || slotCount > 0),
  );
  if (!others.every(isUp)) return undefined;
  // Keys that are on their way are counted twice rather than never. Old copies in slots that have moved do not count.
  const owned = slots.filter((slot) => owners[slot]?.id === holding.id);
  const here = await countKeysBySlot(pool.at(holding), owned);
  const there = await Promise.all(others.map((node) => countKeysBySlot(pool.at(node), slots)));
  // What has happened to a slot after its move is not the fault of this master.
  return sumOf(slots, (slot) => {
    const keys = sumOf([here, ...there], (counts) => counts.get(slot) ?? 0);
    return owners[slot]?.id === holding.id ? keys : Math.max(keys, evidence.get(slot)?.keys ?? 0);
  });
}
