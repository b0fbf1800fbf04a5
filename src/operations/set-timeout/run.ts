/** Sets the node timeout of all nodes. */

import type { SeededOptions } from '../../context/options.ts';
import { joinText, say } from '../../core/text.ts';
import { runPlan } from '../../engine/run-plan.ts';
import { withContext } from '../../engine/with-context.ts';
import { type TribEvent, warning } from '../../events/events.ts';
import { formatAddress, mention } from '../../protocol/text/addresses.ts';
import { notSaved } from '../../steps/set-node-timeout.ts';
import { survey } from '../../survey/survey.ts';
import { planSetTimeout } from './plan.ts';

export interface SetTimeoutOptions extends SeededOptions {
  /** The new value of cluster-node-timeout. */
  readonly timeoutMs: number;
}

/** Ends with a "finished" event; `ok` if every node has the new timeout. Throws a TribError ("usage"), and others. */
export function setTimeoutOfNodes(options: SetTimeoutOptions): AsyncGenerator<TribEvent, void> {
  return withContext(options, async function* (context) {
    const topology = await survey(context.pool, options.seeds);
    yield { type: 'surveyed', topology };
    const plan = planSetTimeout(topology, options.timeoutMs);
    const unsaved: string[] = [];
    const emit = (event: TribEvent): void => {
      if (event.type === 'replied' && event.reply === notSaved) unsaved.push(formatAddress(event.node));
      context.emit(event);
    };
    const finished = yield* runPlan(plan, topology, { ...context, emit });
    if (unsaved.length > 0) yield noteOf(unsaved);
    yield finished;
  });
}

function noteOf(names: readonly string[]): TribEvent {
  const who = joinText([...names].sort().map(mention), ', ');
  const message =
    names.length === 1
      ? say`${who} has no configuration file, so it loses the new timeout at the next restart.`
      : say`${who} have no configuration file, so they lose the new timeout at the next restart.`;
  return warning(message);
}
