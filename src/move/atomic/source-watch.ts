/**
 * Notices that the source of an import has failed or given up. Redis's target only reads, so it waits for minutes if the source's
 * machine reboots, is cut off and replaced, or has ended its pause of writes. When the last packets arrive after all, the target
 * takes the slots with old keys.
 */

import { ifFailed } from '../../client/command.ts';
import { isFailing } from '../../cluster/merge.ts';
import type { TribError } from '../../core/errors.ts';
import { nameOfRef } from '../../plan/steps/step-kind.ts';
import { hasRestarted } from '../../protocol/text/history.ts';
import { parseInfo } from '../../protocol/text/info.ts';
import { hasEndedPause, migrationLists } from '../../protocol/text/server-replies.ts';
import { isStuck, parseMigrations, type SlotMigration } from '../../protocol/text/slot-migrations.ts';
import { fetchNodes } from '../../survey/cluster-nodes.ts';
import type { MoveContext } from '../context.ts';
import { EndChanged, type Ends } from '../ends.ts';
import { stalledHandOver } from './failure.ts';

const askEveryMs = 500;
/** A replica stands for election half a second after its master was marked as failed, at the earliest. */
const markEveryMs = 100;
const answering = { timeoutMs: 2000, waitMs: 0 };

/** `isSilent`: the source does not answer trib. Without a majority, nodes can only suspect it. Throws a TribError. */
export async function failureOfSource(
  { step, target }: Ends,
  isSilent = false,
): Promise<EndChanged | undefined> {
  const line = (await fetchNodes(target)).find(({ id }) => id === step.source.id);
  const hasFailed = line !== undefined && (line.flags.includes('fail') || (isSilent && isFailing(line)));
  return hasFailed ? new EndChanged(`${nameOfRef(step.source)} has failed.`) : undefined;
}

/** The function takes the time since the migration began. It never waits for the source, which may be busy with its fork. */
export function watchSource(
  ends: Ends,
  { id, slots }: SlotMigration,
  { pool }: MoveContext,
): (elapsedMs: number) => Promise<TribError | undefined> {
  const { step, sourceInfo } = ends;
  let obstacle: TribError | undefined;
  let [askedMs, lookedMs, isAsking, isSilent] = [0, 0, false, false];
  const ask = async (): Promise<void> => {
    const questions = [['INFO', 'server'], migrationLists.redis.command];
    const [info, list] = await pool
      .at(step.source, 'restart')
      .pipeline(questions, answering)
      .catch(ifFailed([]));

    const task = parseMigrations('redis', Array.isArray(list) ? list : []).find((one) => one.id === id);
    if (hasRestarted(sourceInfo, parseInfo(String(info))))
      obstacle = new EndChanged(`${nameOfRef(step.source)} has restarted.`);
    else if (task !== undefined && isStuck(task) && hasEndedPause(task.message))
      obstacle = stalledHandOver(ends, slots);
    [isAsking, isSilent] = [false, info === undefined];
  };
  return async (elapsedMs) => {
    if (!isAsking && elapsedMs - askedMs > askEveryMs) {
      [askedMs, isAsking] = [elapsedMs, true];
      void ask();
    }
    if (obstacle !== undefined || elapsedMs - lookedMs < markEveryMs) return obstacle;
    lookedMs = elapsedMs;
    return failureOfSource(ends, isSilent);
  };
}
