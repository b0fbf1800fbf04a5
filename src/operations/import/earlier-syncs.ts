/** Keeps a later sync from deleting the keys that an import has moved, because the source no longer has them. */
import { Journal } from '../../cli/journal.ts';
import { note, type TribEvent } from '../../context/events.ts';
import { TribError } from '../../core/errors.ts';
import { reasonOf } from '../../core/file-errors.ts';
import { forgetSyncs } from '../../steps/sync-keys/checkpoint.ts';

/** Without its progress, the sync cannot show that the keys are its copies, and refuses the target. */
export async function* endingEarlierSyncs(events: AsyncIterable<TribEvent>): AsyncGenerator<TribEvent, void> {
  const { syncDir } = new Journal();
  let targetIds: string[] = [];
  for await (const event of events) {
    if (event.type === 'planned') targetIds = event.topology.nodes.map(({ id }) => id);
    if (event.type === 'step-started' && event.step.kind === 'import-keys' && !event.step.copy && syncDir) {
      const { sourceId: id = '', source: address } = event.step;
      let count: number;
      try {
        count = forgetSyncs(syncDir, { id, address }, targetIds);
      } catch (error) {
        throw new TribError(
          'failed',
          `Cannot delete the progress of an earlier sync in ${syncDir}: ${reasonOf(error)}.`,
        );
      }
      if (count > 0)
        yield note(
          'An earlier sync from this source can no longer be continued: it would delete the imported keys.',
        );
    }
    yield event;
  }
}
