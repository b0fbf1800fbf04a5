/**
 * Finds the moves from a Valkey source that has keys in other databases than 0. An atomic migration would
 * lose writes there. Each move checks that again (move/atomic/failure.ts), so it is atomic once these keys
 * have left.
 */

import { groupBy } from '../core/collections.ts';
import { listOf } from '../core/counted.ts';
import { say, type Text } from '../core/text.ts';
import type { PreflightResult } from '../plan/reports.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { nameSlots, SlotSet } from '../protocol/slots/slot-set.ts';
import { mention } from '../protocol/text/addresses.ts';
import { infoDatabases } from '../protocol/text/info.ts';
import type { Facts, Flow, Server, WithSource } from './facts.ts';
import { hasSource } from './facts.ts';
import { note } from './rule.ts';

type Scope = Pick<Facts, 'dialect' | 'flows'>;

export function movesBesideOtherDatabases({ dialect, flows }: Scope): WithSource<Flow>[] {
  if (dialect !== 'valkey') return [];
  return flows
    .filter(hasSource)
    .filter(({ step, source }) => step.kind === 'move-slots' && otherDatabasesOf(source).length > 0);
}

/**
 * Names the slots that the default engine moves with MIGRATE for that reason. Undefined if there are none.
 */
export function otherDatabaseNotes(scope: Scope): PreflightResult[] | undefined {
  const bySource = groupBy(movesBesideOtherDatabases(scope), ({ source }) => source);
  if (bySource.size === 0) return undefined;
  return Array.from(bySource, ([source, moves]) => {
    const steps = moves.map(({ step }) => step);
    const slots = SlotSet.fromRanges(stepsOf(steps, 'move-slots').flatMap((step) => step.slots));
    return note(say`${describeOtherDatabases(source)} MIGRATE moves ${nameSlots(slots)} instead.`);
  });
}

export function describeOtherDatabases(source: Server): Text {
  return say`${mention(source.name)} has keys in ${listOf('database', otherDatabasesOf(source))}, so writes to database 0 during an atomic migration would be lost.`;
}

export function otherDatabasesOf({ info }: Server): number[] {
  return infoDatabases(info).flatMap(({ database }) => database || []);
}
