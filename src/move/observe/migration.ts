/** Asks both servers how an atomic migration has ended, also one that no run has watched. Changes nothing. */

import { isDeepStrictEqual } from 'node:util';
import { ifFailed } from '../../client/command.ts';
import type { ClientPool } from '../../client/pool.ts';
import type { Context } from '../../context/context.ts';
import { filterAsync } from '../../core/collections.ts';
import type { HandOver } from '../../losses/evidence/records.ts';
import { lists } from '../../losses/judge/assess.ts';
import type { MigrationEnd, OfMigration } from '../../losses/judge/observation.ts';
import type { NodeRef } from '../../plan/plan.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { isSameRun, readingOf } from '../../protocol/text/history.ts';
import { parseNodes } from '../../protocol/text/nodes.ts';
import { migrationLists } from '../../protocol/text/server-replies.ts';
import { parseMigrations, type SlotMigration } from '../../protocol/text/slot-migrations.ts';
import { clusterNodes } from '../../survey/cluster-nodes.ts';
import { askInfo, askWrites } from '../../survey/removals.ts';
import { overlaps } from '../atomic/tasks.ts';
import type { MoveContext } from '../context.ts';

const answering = { timeoutMs: 1000, waitMs: 0, repeatable: true };

export async function observeMigration(
  given: HandOver,
  isLast: boolean,
  { pool, learned }: Pick<Context, 'pool' | 'learned'>,
): Promise<OfMigration> {
  const target = await askEnd(given.target, given, pool);
  const handOver = await withPresentSource(given, target, pool);
  // Skip the source if the target has not taken the slots: it may have failed, and would only cause a delay.
  const isUntaken =
    target?.task === undefined
      ? lists(target, handOver.source.id, handOver)
      : target.task.progress !== 'done';
  const source = isUntaken ? undefined : await askEnd(handOver.source, handOver, pool);
  const mayBeLate = target !== undefined && source !== undefined && source.task?.progress !== 'done';
  return {
    ...{ of: 'migration', handOver, target, source, isLast },
    isSourceReplaced: learned.replaced.has(handOver.source.id),
    hasSourceWritten: mayBeLate ? await hasWritten(handOver.source, pool) : undefined,
  };
}

/**
 * Returns the hand-over with the source that the target lists now. After a failover of the source, a Redis target
 * repeats its import from the promoted replica, under the same ID.
 */
async function withPresentSource(
  handOver: HandOver,
  target: MigrationEnd | undefined,
  pool: ClientPool,
): Promise<HandOver> {
  const promoted = handOver.sourceReplicas.find(({ id }) => id === target?.task?.sourceId);
  if (promoted === undefined) return handOver;
  const info = await askInfo(pool.at(promoted), answering.timeoutMs);
  const sourceReplicas = handOver.sourceReplicas.filter((node) => node !== promoted);
  return {
    ...handOver,
    source: { ...promoted, ...readingOf(info ?? new Map()), counters: {} },
    sourceReplicas,
  };
}

async function hasWritten(source: HandOver['source'], pool: ClientPool): Promise<boolean | undefined> {
  const info = await askInfo(pool.at(source), answering.timeoutMs);
  return (
    info && isSameRun(source, info) && (await askWrites(pool.at(source), source.counters, info)).hasWrites
  );
}

/** Returns the first hand-over whose target has taken the slots and still answers as their master, so that it serves clients. */
export async function findServed(
  handOvers: readonly HandOver[],
  context: MoveContext,
): Promise<HandOver | undefined> {
  using pool = context.pool.withoutRetries();
  const isServed = async (handOver: HandOver): Promise<boolean> => {
    const { target } = handOver;
    if (pool.directory.livenessAt(pool.at(target).address).isOverdue) return false;
    const end = await askEnd(target, handOver, pool);
    return end?.task?.progress === 'done' && lists(end, target.id, handOver);
  };
  return (await filterAsync(handOvers, isServed))[0];
}

/** Asks a node for its record of the migration and its CLUSTER NODES. Undefined if it does not answer, or refuses. */
async function askEnd(
  node: NodeRef,
  { id, brand, slots, source, isUnanswered }: HandOver,
  pool: ClientPool,
): Promise<MigrationEnd | undefined> {
  const asking = pool.at(node).pipeline([migrationLists[brand].command, clusterNodes], answering);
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
