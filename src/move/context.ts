/** Defines what a move gets from the plan that runs it. */
import type { StepContext } from '../context/context.ts';
import type { Journal } from './journal/journal.ts';
import type { CopyBudget } from './migrate/copy-budget.ts';

export interface MoveContext extends StepContext {
  readonly journal: Journal;
  /** Set if some moves of the plan keep copies of their keys. */
  readonly copyBudget?: CopyBudget | undefined;
  /** Gives restarted nodes the temporary settings of the plan again. */
  readonly renewSettings?: () => Promise<void>;
  /** The waits of leaving nodes for their clients, by node ID. Nodes that leave together share one. */
  readonly redirectWaits?: Map<string, Promise<void>>;
}
