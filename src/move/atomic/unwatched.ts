/**
 * Reports atomic migrations whose end trib has not seen. A target can take the slots long after its source has gone on serving
 * them, or was replaced, and that undoes the writes in between.
 */

import { warning } from '../../context/events.ts';
import { type MoveSlots, nameOfRef } from '../../plan/plan.ts';
import { nameSlots, SlotSet } from '../../protocol/slots/slot-set.ts';
import { migrationLists } from '../../protocol/text/server-replies.ts';
import { parseMigrations, type SlotMigration } from '../../protocol/text/slot-migrations.ts';
import type { MoveContext } from '../context.ts';
import type { Ends } from '../ends.ts';
import { describeLateImport } from '../verdict/words.ts';
import { overlaps } from './tasks.ts';

/** For a new attempt. Records a doubt if Redis's target has completed an import from a former source. Throws a TribError. */
export async function auditUnwatched({ step, target }: Ends, context: MoveContext): Promise<void> {
  const { evidence } = context;
  for (const migration of unwatchedOf(step, context)) {
    const isOfFormerSource = migration.operation === 'import' && migration.sourceId !== step.source.id;
    if (isOfFormerSource && migration.progress !== 'done') {
      const [list] = await target.pipeline([migrationLists.redis.command], { repeatable: true });
      // The migration stays unwatched if the target does not tell.
      if (!Array.isArray(list)) continue;
      const task = parseMigrations('redis', list).find(({ id }) => id === migration.id);
      if (task?.progress === 'done')
        evidence.add({ type: 'damage', damage: describeLateImport(step, migration.slots) });
    }
    evidence.unwatched.delete(migration);
  }
}

/** For a step that has failed. */
export function warnOfUnwatched(step: MoveSlots, context: MoveContext): void {
  const target = nameOfRef(step.target);
  for (const { slots } of unwatchedOf(step, context))
    context.emit(
      warning(
        `trib has not seen the end of the atomic migration of ${nameSlots(SlotSet.fromRanges(slots))}. If ${target} takes or announces them late, that undoes the writes in these slots until then, and trib resume does not notice it. Its log shows when the migration has ended.`,
      ),
    );
}

function unwatchedOf({ target, slots }: MoveSlots, { evidence }: MoveContext): SlotMigration[] {
  const own = SlotSet.fromRanges(slots);
  return [...evidence.unwatched].filter((one) => one.targetId === target.id && overlaps(one, own));
}
