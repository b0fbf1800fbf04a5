/**
 * Judges the end of atomic migrations, also of those that no run has watched. A target can take the slots long after its source has
 * gone on serving them, or was replaced, and that undoes the writes in between. Both servers keep a list of their migrations.
 */

import { isDeepStrictEqual } from 'node:util';
import { ifFailed } from '../../client/command.ts';
import { warning } from '../../context/events.ts';
import { filterAsync } from '../../core/collections.ts';
import type { MoveSlots, NodeRef } from '../../plan/plan.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { isSameRun } from '../../protocol/text/history.ts';
import { type NodeLine, parseNodes } from '../../protocol/text/nodes.ts';
import {
  hasLostSlotsAfterFailure,
  mayHaveLostWrites,
  migrationLists,
} from '../../protocol/text/server-replies.ts';
import { isUnderWay, parseMigrations, type SlotMigration } from '../../protocol/text/slot-migrations.ts';
import { clusterNodes, isMaster, ownLineOf, ownsAll } from '../../survey/cluster-nodes.ts';
import { askInfo, askWrites } from '../../survey/removals.ts';
import type { MoveContext } from '../context.ts';
import type { Damage, HandOver } from '../journal/records.ts';
import { describeLateHandOver, describeLateImport, describeUnseenEnd } from '../verdict/words.ts';
import { overlaps } from './tasks.ts';

const answering = { timeoutMs: 1000, waitMs: 0, repeatable: true };

/** What one end says. `task` is undefined if it has forgotten the migration: after a restart, or when Valkey has become a replica. */
interface Side {
  readonly task: SlotMigration | undefined;
  /** It lists a later migration of some of these slots. */
  readonly isRepeated: boolean;
  readonly lines: readonly NodeLine[];
}

/** "open": it is too early to tell, or the target does not answer. */
type Ruling = 'open' | 'source is silent' | 'harmless' | Damage;

/** Records the damage of those that can be judged now. The others stay in the evidence. `isLast`: the journal is about to end. */
export function auditHandOvers(
  context: MoveContext,
  { handOvers = context.evidence.handOvers, isLast = false } = {},
): Promise<unknown> {
  const { evidence } = context;
  const pool = context.pool.withoutRetries();
  const audit = async (handOver: HandOver): Promise<void> => {
    const found = await judge(handOver, { ...context, pool });
    const withoutSource = isLast && handOver.isInDoubt ? describeLateHandOver(handOver, false) : 'open';
    const ruling = found === 'source is silent' ? withoutSource : found;
    // Another step may have judged it meanwhile.
    if (ruling === 'open' || !evidence.handOvers.some(({ id }) => id === handOver.id)) return;
    if (ruling !== 'harmless') evidence.add({ type: 'damage', damage: ruling });
    evidence.endHandOver(handOver.id);
  };
  return Promise.all(handOvers.map(audit)).finally(() => pool.close());
}

/** For a run that stops. Leaves out targets that were replaced: the verdict on their keys covers them. */
export function leaveHandOvers({ evidence, pool, emit }: MoveContext): void {
  for (const handOver of evidence.handOvers) {
    if (pool.directory.replaced.has(handOver.target.id)) continue;
    evidence.setHandOver({ ...handOver, isInDoubt: true });
    emit(warning(describeUnseenEnd(handOver, evidence.allLegs.length > 0)));
  }
}

/** For slots that the step has moved once more, to the successor of their target. */
export function endOvertakenHandOvers(step: MoveSlots, moved: SlotSet, { evidence }: MoveContext): void {
  for (const { id, target, slots } of evidence.handOvers)
    if (step.formerIds?.includes(target.id) && moved.within(slots).size > 0) evidence.endHandOver(id);
}

/** The first of them whose target has taken the slots, and still answers as their master. Clients that find it there are served. */
export async function findServed(
  handOvers: readonly HandOver[],
  context: MoveContext,
): Promise<HandOver | undefined> {
  const pool = context.pool.withoutRetries();
  const isServed = async (handOver: HandOver): Promise<boolean> => {
    const { target, slots } = handOver;
    if (pool.directory.livenessAt(pool.at(target).address).isOverdue) return false;
    const taker = await askSide(target, handOver, { ...context, pool });
    return taker?.task?.progress === 'done' && ownsAll(taker.lines, target.id, SlotSet.fromRanges(slots));
  };
  return (await filterAsync(handOvers, isServed).finally(() => pool.close()))[0];
}

async function judge(handOver: HandOver, context: MoveContext): Promise<Ruling> {
  const { source, target, isInDoubt } = handOver;
  const taker = await askSide(target, handOver, context);
  if (taker === undefined) return (await mayStillTake(handOver, context)) ? 'open' : 'harmless';
  if (taker.task !== undefined && isUnderWay(taker.task)) return 'open';
  if (taker.task === undefined) return judgeForgotten(handOver, taker, context);
  if (taker.task.progress !== 'done') return 'harmless';
  if (isAfterElection(handOver, taker.lines, context)) return describeLateImport(handOver);
  const giver = await askSide(source, handOver, context);
  if (giver === undefined) return 'source is silent';
  if (giver.task?.progress === 'done' || (giver.task === undefined && !isInDoubt)) return 'harmless';
  if (giver.task !== undefined && isUnderWay(giver.task)) return 'open';
  return unlessTaken(handOver, taker, giver) ?? judgeWrites(handOver, giver, context);
}

/** A target that restarts keeps the slots that it has taken, but perhaps not their keys, and no node may have heard of its claim before. */
async function judgeForgotten(handOver: HandOver, taker: Side, context: MoveContext): Promise<Ruling> {
  const { source, slots } = handOver;
  const moved = SlotSet.fromRanges(slots);
  if (ownsAll(taker.lines, source.id, moved)) return 'harmless';
  const giver = await askSide(source, handOver, context);
  if (giver?.task === undefined || giver.isRepeated) return 'harmless';
  if (isUnderWay(giver.task)) return 'open';
  const untaken = unlessTaken(handOver, taker, giver);
  if (untaken !== undefined) return untaken;
  const unjudged = context.evidence.markSent([...moved]);
  if (unjudged.length > 0) context.evidence.add({ type: 'unclaimed', slots: new SlotSet(unjudged).ranges() });
  const { message } = giver.task;
  return mayHaveLostWrites(message) || hasLostSlotsAfterFailure(message)
    ? judgeWrites(handOver, giver, context)
    : 'harmless';
}

/** Undefined if the source has yielded the slots to the shard of the target. */
function unlessTaken({ source, target, slots }: HandOver, taker: Side, giver: Side): Ruling | undefined {
  const sees = ({ lines }: Side, id: string): boolean => ownsAll(lines, id, SlotSet.fromRanges(slots));
  const heirId = ownLineOf(taker.lines)?.masterId;
  if (sees(giver, heirId ?? target.id)) return undefined;
  // A target that is cut off has taken the slots only for itself. One that has become a replica or lost its claim takes no more.
  return heirId === undefined && !sees(taker, source.id) ? 'open' : 'harmless';
}

async function judgeWrites(handOver: HandOver, giver: Side, context: MoveContext): Promise<Ruling> {
  const { source } = handOver;
  const client = context.pool.at(source);
  const info = await askInfo(client, answering.timeoutMs);
  if (info === undefined) return 'source is silent';
  if (!isSameRun(source, info)) return 'harmless';
  const { hasWrites } = await askWrites(client, source.counters, info);
  return hasWrites ? describeLateHandOver(handOver, giver.task !== undefined) : 'harmless';
}

/** For a silent target. False once it has been removed, or the slots have gone to another master. */
async function mayStillTake(handOver: HandOver, context: MoveContext): Promise<boolean> {
  const { source, target, slots } = handOver;
  const lines = (await askSide(source, handOver, context))?.lines;
  if (lines === undefined) return true;
  const ends = lines.filter(({ id }) => id === source.id || id === target.id);
  return ends.length === 2 && SlotSet.fromRanges(ends.flatMap((line) => line.slots)).within(slots).size > 0;
}

/** Undefined if the node does not answer, or denies the list. */
async function askSide(
  node: NodeRef,
  { id, brand, slots, source, isUnanswered }: HandOver,
  context: MoveContext,
): Promise<Side | undefined> {
  const asking = context.pool.at(node).pipeline([migrationLists[brand].command, clusterNodes], answering);
  const [list, nodes] = await asking.catch(ifFailed([]));
  if (!Array.isArray(list) || !Buffer.isBuffer(nodes)) return undefined;
  // Servers list the latest first.
  const isMeant = (task: SlotMigration): boolean =>
    isUnanswered ? task.sourceId === source.id && isDeepStrictEqual(task.slots, slots) : task.id === id;
  const tasks = parseMigrations(brand, list);
  const at = tasks.findIndex(isMeant);
  const isRepeated = tasks
    .slice(0, Math.max(at, 0))
    .some((later) => overlaps(later, SlotSet.fromRanges(slots)));
  return { task: tasks[at], isRepeated, lines: parseNodes(String(nodes)) };
}

/**
 * True if the target has taken the slots from a source that had a successor already. Both that and an election take the highest
 * epoch, so the epochs show their order. Valkey ends an import when its slots change their owner.
 */
function isAfterElection(
  { brand, source, sourceReplicas }: HandOver,
  lines: readonly NodeLine[],
  { pool }: MoveContext,
): boolean {
  if (brand !== 'redis') return false;
  const heir = lines.find((line) => isMaster(line) && sourceReplicas.some(({ id }) => id === line.id));
  // A successor that has lost its last slots is a replica again.
  if (heir === undefined) return pool.directory.replaced.has(source.id);
  return heir.configEpoch < (ownLineOf(lines)?.configEpoch ?? 0);
}
