/** Lists the atomic slot migrations that a survey found. Pure. */

import { counted } from '../../core/counted.ts';
import { say, type Text } from '../../core/text.ts';
import { listRanges } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { versionFrom } from '../../protocol/text/server-replies.ts';
import { isStuck, type SlotMigration } from '../../protocol/text/slot-migrations.ts';
import {
  countSlots,
  lineIn,
  type MeasuredMigration,
  nameOfId,
  type Topology,
  viewsOf,
} from '../model/topology.ts';

/** Each running migration once. Undefined if no server supports atomic migration. */
export function migrationsIn(topology: Topology): readonly MeasuredMigration[] | undefined {
  if (viewsOf(topology).every(({ migrations }) => migrations === undefined)) return undefined;
  return eachOnce(reportedIn(topology)).sort((a, b) => (a.slots[0]?.first ?? 0) - (b.slots[0]?.first ?? 0));
}

/** Redis's target goes on waiting for a source that has been replaced, and would import its old keys. That counts as failed. */
function reportedIn(topology: Topology): MeasuredMigration[] {
  const views = viewsOf(topology);
  const outdatedIds = views.flatMap((view) =>
    (view.migrations ?? []).flatMap(({ id, operation, sourceId }) => {
      const source = lineIn(view, sourceId);
      const isReplaced = source?.flags.includes('fail') === true && source.slots.length === 0;
      return isReplaced && operation === 'import' && versionFrom(view).brand === 'redis' ? id : [];
    }),
  );
  const message = 'its source has been replaced, and its old keys can still overwrite newer ones';
  return views
    .flatMap(({ migrations = [] }) => migrations)
    .map((one) => (outdatedIds.includes(one.id) ? { ...one, progress: 'abandoned', message } : one));
}

/** Failed migrations that an end keeps, unless the target is repeating them right now. */
export function failedMigrationsIn(topology: Topology): SlotMigration[] {
  const byId = new Map<string, SlotMigration>();
  for (const migration of reportedIn(topology))
    if (migration.operation === 'import' || !byId.has(migration.id)) byId.set(migration.id, migration);
  return [...byId.values()].filter(isStuck);
}

export function describeFailedMigration(topology: Topology, migration: SlotMigration): Text {
  const { slots, sourceId, targetId, message } = migration;
  const ends = say`from ${mention(nameOfId(topology, sourceId))} to ${mention(nameOfId(topology, targetId))}`;
  return say`The atomic migration of slots ${listRanges(slots)} ${ends} has failed and was not cancelled: ${message}.`;
}

/** The running migrations. Both ends report one: prefers the source, which knows the progress. */
export function eachOnce(reported: readonly MeasuredMigration[]): MeasuredMigration[] {
  const byId = new Map<string, MeasuredMigration>();
  for (const migration of reported.filter((each) => !isStuck(each)))
    if (migration.operation === 'export' || !byId.has(migration.id)) byId.set(migration.id, migration);
  return [...byId.values()];
}

/** "Slots 0-99 (100) are migrating from a:1 to b:1: snapshotting, 50 of 200 keys sent." */
export function describeMigration(topology: Topology, migration: MeasuredMigration): Text {
  const { slots, sourceId, targetId, state, keys, keysSent, remainingBytes = 0 } = migration;
  const progress = [
    state,
    ...(keys === undefined || keysSent === undefined ? [] : [`${keysSent} of ${counted(keys, 'key')} sent`]),
    ...(remainingBytes === 0 ? [] : [`${remainingBytes} bytes of new writes to send`]),
  ];
  const ends = say`from ${mention(nameOfId(topology, sourceId))} to ${mention(nameOfId(topology, targetId))}`;
  return say`Slots ${listRanges(slots)} (${countSlots(slots)}) are migrating ${ends}: ${progress.join(', ')}.`;
}
