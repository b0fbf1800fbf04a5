/**
 * Notices that the source of an import has restarted. A machine that reboots closes no connection, and Redis's target then
 * waits for minutes, because it only reads.
 */

import { ifFailed } from '../../client/command.ts';
import { nameOfRef } from '../../plan/steps/step-kind.ts';
import type { MoveContext } from '../context.ts';
import { EndChanged, type Ends } from '../ends.ts';

const everyMs = 1000;
const answering = { timeoutMs: 2000, waitMs: 0 };

/** The function takes the time since the migration began. It never waits for the source, which may be busy with its fork. */
export function watchSource(
  { step, sourceInfo }: Ends,
  { pool }: MoveContext,
): (elapsedMs: number) => EndChanged | undefined {
  const before = sourceInfo.get('run_id');
  let [runId, askedMs, isAsking] = [before, 0, false];
  const ask = async (): Promise<void> => {
    const info = await pool.at(step.source, 'restart').info('server', answering).catch(ifFailed(undefined));
    runId = info?.get('run_id') ?? runId;
    isAsking = false;
  };
  return (elapsedMs) => {
    if (!isAsking && elapsedMs - askedMs > everyMs) {
      [askedMs, isAsking] = [elapsedMs, true];
      void ask();
    }
    return runId === before ? undefined : new EndChanged(`${nameOfRef(step.source)} has restarted.`);
  };
}
