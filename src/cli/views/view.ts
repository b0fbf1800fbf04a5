/** Views show the events of an operation. They never change its course. */

import type { Session } from '../session.ts';
import type { Output, View } from './output.ts';

/** Creates the view for the session. It shows findings with the severities of the session's dialect. */
export async function viewFor(session: Session, output: Output): Promise<View> {
  const view = await viewOfMode(session, output);
  const judge = session.dialect?.judge;
  if (judge === undefined) return view;
  return {
    reports: view.reports,
    show: (event) =>
      view.show(
        event.type === 'checked' ? { ...event, findings: judge(event.findings, event.topology) } : event,
      ),
    pause: () => view.pause(),
  };
}

/** Loads the code for terminals only if needed. */
async function viewOfMode(session: Session, output: Output): Promise<View> {
  switch (session.mode) {
    case 'json':
      return new (await import('./json-view.ts')).JsonView(session, output);
    case 'events': {
      const { eventLine } = await import('./data.ts');
      return { show: (event) => session.write(`${eventLine(event)}\n`), pause() {} };
    }
    case 'human': {
      return session.isTerminal
        ? new (await import('./terminal/terminal-view.ts')).TerminalView(session, output)
        : new (await import('./pipe-view.ts')).PipeView(session, output);
    }
  }
}
