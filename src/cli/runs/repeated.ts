/**
 * Runs a command that makes a plan. If an earlier run of the same request has left a plan, this passes it to
 * the operation, unless repetition.ts decides otherwise.
 */

import type { Topology } from '../../cluster/model/topology.ts';
import type { OperationOptions } from '../../context/options.ts';
import type { Text } from '../../core/text.ts';
import type { Repeatable } from '../../engine/requests/resume-earlier.ts';
import { type TribEvent, warning } from '../../events/events.ts';
import { isContinued } from '../../plan/earlier/half-done.ts';
import { textWithAccess } from '../access/advised-access.ts';
import { Runner, type Setup } from '../runner.ts';
import type { Session } from '../session.ts';
import { notice } from '../views/terminal/text.ts';
import { outputOfRest, withSlotsLeft } from './output-of-rest.ts';
import { type Answer, answerTo, type RepeatableLine } from './repetition.ts';
import { SavedPlans } from './saved-plans.ts';

export interface PlanningSetup extends Setup {
  /**
   * Called with the first survey, before the operation plans. Without it, the command always makes a new
   * plan.
   */
  readonly request: ((topology: Topology) => RepeatableLine | Promise<RepeatableLine>) | undefined;
}

/** Like `operate` of a command. */
export async function operateOrContinue<Options extends OperationOptions>(
  session: Session,
  setup: PlanningSetup,
  operation: (options: Options) => AsyncIterable<TribEvent>,
  own: NoInfer<Omit<Options, 'seeds'>>,
): Promise<void> {
  const runner = new Runner(session, setup);
  let answer = undefined as Answer | undefined;
  const findEarlier: Repeatable['findEarlier'] = async (topology, { pool, emit }) => {
    const request = await setup.request?.(topology);
    if (request === undefined) return undefined;
    runner.words = request.words;
    answer = await answerTo(request, topology, pool);
    if (answer.is === 'refuse') throw answer.error;
    if (answer.is === 'first-run') {
      for (const event of warnOf(answer.warning, session)) emit(event);
      return undefined;
    }
    const { plan } = answer.run;
    await runner.resumeFrom(answer.run, outputOfRest(setup.output, isContinued(plan) ? plan : undefined));
    tell('note', answer.note, session);
    return plan;
  };
  const repeatable: Repeatable = { findEarlier, planIsRequest: session.dialect !== undefined };
  const options = { ...runner.options, ...repeatable, ...own } as OperationOptions as Options;
  await runner.run(withSlotsLeft(operation(options), () => answer?.is === 'repetition'));
  if (answer?.is === 'first-run' && answer.replaces !== undefined && runner.hasSucceeded)
    new SavedPlans().remove(answer.replaces);
}

/** Programs get it among the notes of the run too. */
function warnOf(text: Text | undefined, session: Session): TribEvent[] {
  if (text === undefined) return [];
  tell('warning', text, session);
  return session.mode === 'human' ? [] : [warning(text)];
}

function tell(severity: 'note' | 'warning', text: Text, session: Session): void {
  const print = severity === 'note' && session.mode === 'human' ? session.print : session.printError;
  print(...notice(severity, textWithAccess(text, session.sides), session));
}
