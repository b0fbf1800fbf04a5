/** Views show the events of an operation. They never change its course. */
import type { TribEvent } from '../../execute/events.ts';
import type { PlanOperation } from '../../plan/plan.ts';
import type { Session } from '../session.ts';

export interface View {
  /** Fields of the JSON document that are printed after a failure too. */
  readonly reports?: object;
  show(event: TribEvent): void;
  /** Completes the current line, before a question and after the last event or an error. */
  pause(): void;
}

/** The operation that was requested. Views format events depending on it. */
export type Operation = 'check' | 'diff' | 'apply' | 'call' | 'up' | 'backup' | PlanOperation | 'wait';

/** Creates the view for the output mode. Loads the code for terminals only if needed. */
export async function viewFor(session: Session, operation: Operation): Promise<View> {
  switch (session.mode) {
    case 'json':
      return new (await import('./json-view.ts')).JsonView(session);
    case 'events':
      return new (await import('./events-view.ts')).EventsView(session);
    case 'human': {
      return session.isTerminal
        ? new (await import('./terminal/terminal-view.ts')).TerminalView(session, operation)
        : new (await import('./human-view.ts')).HumanView(session, operation);
    }
  }
}
