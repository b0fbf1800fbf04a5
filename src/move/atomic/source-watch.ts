/**
 * Notices that the source of an import has failed. A machine that reboots closes no connection, and Redis's target then
 * waits for minutes, because it only reads. It also goes on waiting for a source that is cut off and replaced. When that
 * returns, the target imports its old keys and takes the slots, which undoes the writes on the successor.
 */

import { ifFailed } from '../../client/command.ts';
import { nameOfRef } from '../../plan/steps/step-kind.ts';
import { fetchNodes } from '../../survey/cluster-nodes.ts';
import type { MoveContext } from '../context.ts';
import { EndChanged, type Ends } from '../ends.ts';

const runIdEveryMs = 1000;
/** A replica stands for election half a second after its master was marked as failed, at the earliest. */
const markEveryMs = 100;
const answering = { timeoutMs: 2000, waitMs: 0 };

/** Throws a TribError. */
export async function failureOfSource({ step, target }: Ends): Promise<EndChanged | undefined> {
  const line = (await fetchNodes(target)).find(({ id }) => id === step.source.id);
  return line?.flags.includes('fail') ? new EndChanged(`${nameOfRef(step.source)} has failed.`) : undefined;
}

/** The function takes the time since the migration began. It never waits for the source, which may be busy with its fork. */
export function watchSource(
  ends: Ends,
  { pool }: MoveContext,
): (elapsedMs: number) => Promise<EndChanged | undefined> {
  const { step, sourceInfo } = ends;
  const before = sourceInfo.get('run_id');
  let [runId, askedMs, lookedMs, isAsking] = [before, 0, 0, false];
  const ask = async (): Promise<void> => {
    const info = await pool.at(step.source, 'restart').info('server', answering).catch(ifFailed(undefined));
    runId = info?.get('run_id') ?? runId;
    isAsking = false;
  };
  return async (elapsedMs) => {
    if (!isAsking && elapsedMs - askedMs > runIdEveryMs) {
      [askedMs, isAsking] = [elapsedMs, true];
      void ask();
    }
    if (runId !== before) return new EndChanged(`${nameOfRef(step.source)} has restarted.`);
    if (elapsedMs - lookedMs < markEveryMs) return undefined;
    lookedMs = elapsedMs;
    return failureOfSource(ends);
  };
}
