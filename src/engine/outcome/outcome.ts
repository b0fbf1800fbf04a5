/**
 * Follows the events of a run, and completes its last event or its error: what has changed, and what is known
 * of the data.
 */

import type { Finding } from '../../cluster/findings/finding.ts';
import type { DataState } from '../../core/data-state.ts';
import type { RunEnd } from '../../core/errors.ts';
import { rendered } from '../../core/render.ts';
import type { TribEvent } from '../../events/events.ts';
import type { DataFacts, JudgedData } from '../../losses/words/data-state.ts';
import { operationTraits } from '../../plan/operation-traits.ts';
import { Effects } from './effects.ts';
import { Observed } from './observed.ts';

/** What only the command line knows. `isOk`: the run has succeeded. */
export interface Circumstances {
  earlierMove(isOk: boolean): DataFacts['earlierMove'];
  readonly problems: readonly Finding[];
  /** True if repeating the command needs the saved plan of this run, and will find it. */
  readonly isContinuable: boolean;
}

export class RunOutcome {
  readonly observed = new Observed();
  readonly #effects = new Effects();
  readonly #circumstances: Circumstances | undefined;
  #hasBegun = false;
  #isOk = false;

  constructor(circumstances?: Circumstances) {
    this.#circumstances = circumstances;
  }

  /** Returns the event, with the further fields of a last one. Operations that only read get none. */
  saw(event: TribEvent): TribEvent {
    this.observed.saw(event);
    this.#effects.saw(event);
    this.#hasBegun ||= event.type === 'step-started';
    if (event.type !== 'finished' || !(event.operation in operationTraits)) return event;
    this.#isOk = event.ok;
    return this.#effects.complete(event, this.data);
  }

  get data(): DataState {
    const { judged } = this;
    return { ...judged, summary: rendered(judged.summary) };
  }

  get judged(): JudgedData {
    const known = this.#circumstances;
    const problems = this.#isOk ? [] : known?.problems;
    return this.observed.dataState(this.#effects.plan, known?.earlierMove(this.#isOk), problems);
  }

  /** `skipsDoneWork`: the request accepts what an earlier run has done, as with --if-exists. */
  endBy(error: unknown, skipsDoneWork = false): RunEnd {
    const { changed, mayBeRepeated, data } = this.#effects.endBy(error, this.data);
    return {
      changed,
      mayBeRepeated: mayBeRepeated || skipsDoneWork || this.#circumstances?.isContinuable === true,
      data: this.#hasBegun ? data : undefined,
    };
  }
}
