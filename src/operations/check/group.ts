/** Surveys a group of Sentinels and reports its problems. Changes nothing. */

import { hasErrors } from '../../cluster/findings/health.ts';
import { type Context, stillWaiting } from '../../context/context.ts';
import { poll } from '../../core/poll.ts';
import { withoutFullStop } from '../../core/sentence.ts';
import type { Text } from '../../core/text.ts';
import { finishedWithoutMoves, type TribEvent } from '../../events/events.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { findGroupProblems, mayPass } from '../../sentinel/health.ts';
import { surveyGroup } from '../../survey/sentinels.ts';
import { withWriteStates } from '../../survey/write-states.ts';

/** Sentinels exchange their state every two seconds. */
const settlesWithinMs = 5000;
const pauseMs = 250;

/** Ends with a "finished" event; `ok` if there are no errors. Throws a TribError if no seed answers. */
export async function* checkGroup(
  context: Pick<Context, 'pool' | 'clock' | 'emit'>,
  seeds: readonly Address[],
): AsyncGenerator<TribEvent, void> {
  const { pool, clock } = context;
  const startMs = clock.monotonicMs();
  const check = async () => {
    const group = await withWriteStates(pool, await surveyGroup(pool, seeds));
    const findings = findGroupProblems(group);
    return {
      group,
      findings,
      passing: findings.filter(mayPass).map(({ message }) => withoutFullStop(message)),
    };
  };
  const { group, findings } = await poll(check, {
    clock,
    pauseMs,
    until: ({ passing }, { count, elapsedMs }) =>
      passing.length === 0 || (count > 1 && elapsedMs >= settlesWithinMs),
    onWait: ({ passing }) => stillWaiting(context, passing[0] as Text, passing.length),
  });
  yield { type: 'group-checked', group, findings };
  yield finishedWithoutMoves('check', !hasErrors(findings), clock.monotonicMs() - startMs);
}
