/** Surveys a group of Sentinels and reports its problems. Changes nothing. */

import { hasErrors } from '../../cluster/health.ts';
import { delay } from '../../core/clock.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import type { Context } from '../../runtime/context.ts';
import { finishedWithoutMoves, type TribEvent } from '../../runtime/events.ts';
import { findGroupProblems, mayPass } from '../../sentinel/health.ts';
import { surveyGroup } from '../../survey/sentinels.ts';
import { withWriteStates } from '../../survey/write-states.ts';

/** Sentinels exchange their state every two seconds. */
const settlesWithinMs = 5000;
const pauseMs = 250;

/** Ends with a "finished" event; `ok` if there are no errors. Throws a TribError if no seed answers. */
export async function* checkGroup(
  { pool, clock }: Pick<Context, 'pool' | 'clock'>,
  seeds: readonly Address[],
): AsyncGenerator<TribEvent, void> {
  const startMs = clock.monotonicMs();
  for (let isFirst = true; ; isFirst = false) {
    const group = await withWriteStates(pool, await surveyGroup(pool, seeds));
    const findings = findGroupProblems(group);
    const passing = findings.filter(mayPass);
    const tookMs = clock.monotonicMs() - startMs;
    const [example] = passing;
    if (example !== undefined && (isFirst || tookMs < settlesWithinMs)) {
      yield { type: 'waiting', missing: passing.length, example: example.message.replace(/\.$/, '') };
      await delay(clock, pauseMs);
      continue;
    }
    yield { type: 'group-checked', group, findings };
    yield finishedWithoutMoves('check', !hasErrors(findings), tookMs);
    return;
  }
}
