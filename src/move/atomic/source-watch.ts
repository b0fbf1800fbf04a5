/**
 * Notices that the source of an import has failed or given up. Redis's target only reads, so it waits for minutes if the source's
 * machine reboots, is cut off and replaced, or has ended its pause of writes. When the last packets arrive after all, the target
 * takes the slots with old keys.
 */

import { isFailing } from '../../cluster/model/merge.ts';
import type { Watch } from '../../context/observer.ts';
import type { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { hasRestarted } from '../../protocol/text/history.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { hasEndedPause } from '../../protocol/text/server-replies.ts';
import { isStuck, type SlotMigration } from '../../protocol/text/slot-migrations.ts';
import type { MoveContext } from '../context.ts';
import { EndChanged, type Ends } from '../ends.ts';
import { stalledHandOver } from './failure.ts';

const askEveryMs = 500;
/** A replica stands for election half a second after its master was marked as failed, at the earliest. */
const flagEveryMs = 100;

/** `lines`: the view of the target. `isSilent`: the source does not answer trib. Without a majority, nodes can only suspect it. */
export function failureOfSource(
  { step }: Ends,
  lines: readonly NodeLine[],
  isSilent = false,
): EndChanged | undefined {
  const line = lines.find(({ id }) => id === step.source.id);
  const hasFailed = line !== undefined && (line.flags.includes('fail') || (isSilent && isFailing(line)));
  return hasFailed ? new EndChanged(say`${mention(step.source)} has failed.`) : undefined;
}

/** Passes each reason to cancel the import to `report`. */
export function watchSource(
  ends: Ends,
  { id, slots }: SlotMigration,
  { observer }: MoveContext,
  report: (obstacle: TribError | undefined) => void,
): Watch[] {
  const { step, sourceInfo } = ends;
  let isSilent = false;
  return [
    observer.watch(step.source, 'migrations', {
      pauseMs: () => askEveryMs,
      saw(answer) {
        isSilent = answer === undefined;
        const task = answer?.tasks.find((one) => one.id === id);
        if (hasRestarted(sourceInfo, answer?.info))
          report(new EndChanged(say`${mention(step.source)} has restarted.`));
        else if (task !== undefined && isStuck(task) && hasEndedPause(task.message))
          report(stalledHandOver(ends, slots));
      },
    }),
    observer.watch(step.target, 'view', {
      pauseMs: () => flagEveryMs,
      saw: (lines) => report(failureOfSource(ends, lines, isSilent)),
    }),
  ];
}
