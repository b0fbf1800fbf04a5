/** Emits the events of the steps that a failure adds to a running plan. */
import type { Step } from '../plan/steps/kinds.ts';
import type { StepContext, StepOutcome } from './context.ts';

export class AddedSteps {
  readonly #emit: StepContext['emit'];
  readonly #count: number;
  #added = 0;

  constructor({ plan, emit }: Pick<StepContext, 'plan' | 'emit'>) {
    this.#emit = emit;
    this.#count = plan.steps.length;
  }

  /** The result reports the end of the step. */
  start(step: Step): (outcome: StepOutcome) => void {
    const shown = { index: this.#count + this.#added++, count: this.#count, step };
    this.#emit({ type: 'step-started', ...shown });
    return (outcome) => this.#emit({ type: 'step-finished', ...shown, outcome });
  }
}
