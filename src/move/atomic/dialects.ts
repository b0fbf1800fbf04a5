/**
 * Starts and cancels atomic slot migrations in both dialects: Valkey 9 starts it on the source (CLUSTER
 * MIGRATESLOTS), Redis 8.4 on the target (CLUSTER MIGRATION IMPORT). Source: valkey cluster_migrateslots.c,
 * https://redis.io/commands/cluster-migration.
 */
import type { Command } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import type { Clock } from '../../core/clock.ts';
import { poll } from '../../core/poll.ts';
import type { MoveSlots } from '../../plan/plan.ts';
import type { SlotRange } from '../../protocol/slots/slot-set.ts';
import {
  hasNothingToCancel,
  migrationLists,
  type ServerVersion,
} from '../../protocol/text/server-replies.ts';
import {
  isHandingOver,
  isUnderWay,
  parseMigrations,
  type SlotMigration,
} from '../../protocol/text/slot-migrations.ts';
import { cancelOnBothEnds, type TaskEnds } from './tasks.ts';

export interface AtomicDialect {
  readonly brand: ServerVersion['brand'];
  /** Name in COMMAND INFO of the command that every master must support. */
  readonly command: string;
  /** The node that starts, lists and cancels migrations. */
  readonly starter: 'source' | 'target';
  /** "exclusive": a node takes part in one migration at a time. */
  readonly way: 'atomic' | 'exclusive';
  start(step: MoveSlots, ranges: readonly SlotRange[]): Command;
  /** The migration may just have ended; then there is nothing to cancel. */
  cancel(ends: TaskEnds, migration: SlotMigration, clock: Clock): Promise<unknown>;
}

export const cancelAllExports = ['CLUSTER', 'CANCELSLOTMIGRATIONS'];

const valkey: AtomicDialect = {
  brand: 'valkey',
  command: 'cluster|migrateslots',
  starter: 'source',
  way: 'atomic',
  start: ({ target }, ranges) => [
    'CLUSTER',
    'MIGRATESLOTS',
    'SLOTSRANGE',
    ...bounds(ranges),
    'NODE',
    target.id,
  ],
  cancel: cancelExports,
};

const redis: AtomicDialect = {
  brand: 'redis',
  command: 'cluster|migration',
  starter: 'target',
  way: 'exclusive',
  start: (_, ranges) => ['CLUSTER', 'MIGRATION', 'IMPORT', ...bounds(ranges)],
  cancel: cancelOnBothEnds,
};

export const dialects: readonly AtomicDialect[] = [valkey, redis];

/** Of Valkey's dialect. Empty on any other server. */
export async function runningExports(source: NodeClient): Promise<SlotMigration[]> {
  const [list] = await source.pipeline([migrationLists.valkey.command], { repeatable: true });
  const all = parseMigrations('valkey', Array.isArray(list) ? list : []);
  return all.filter((migration) => migration.operation === 'export' && isUnderWay(migration));
}

/** Returns the exports that run then. */
export function untilNoneHandsOver(source: NodeClient, clock: Clock): Promise<SlotMigration[]> {
  return poll(() => runningExports(source), { clock, until: (running) => !running.some(isHandingOver) });
}

/** Valkey cannot cancel a single migration, only all that the source exports. */
async function cancelExports({ source }: TaskEnds, { id }: SlotMigration, clock: Clock): Promise<void> {
  if ((await untilNoneHandsOver(source, clock)).some((migration) => migration.id === id))
    await source.callUnless(cancelAllExports, hasNothingToCancel);
}

function bounds(ranges: readonly SlotRange[]): number[] {
  return ranges.flatMap(({ first, last }) => [first, last]);
}
