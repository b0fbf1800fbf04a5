/** Views show the events of an operation. They never change its course. */

import type { TribEvent } from '../../events/events.ts';
import { eventFor } from '../../events/shown-events.ts';
import { readerOf } from '../access/advised-access.ts';
import type { Session } from '../session.ts';
import { withShortLists } from './long-lists.ts';
import type { Output, View } from './output.ts';
import { Repeats } from './repeats.ts';

/** The log of --verbose is brought up to date before these are shown. */
const followsCommands: ReadonlySet<TribEvent['type']> = new Set(['step-finished', 'note', 'finished']);

/**
 * Creates the view for the session. It shows findings with the severities of the session's dialect, and advised
 * commands with its access. `needsPlan`: the operator is asked about the plan, or has asked for it.
 */
export async function viewFor(session: Session, output: Output, needsPlan = false): Promise<View> {
  const view = await viewOfMode(session, output, needsPlan);
  const judge = session.dialect?.judge;
  const isQuiet = session.isQuiet && session.mode === 'human';
  const judged = (event: TribEvent): TribEvent =>
    event.type === 'checked' && judge ? { ...event, findings: judge(event.findings, event.topology) } : event;
  let hidden: TribEvent | undefined;
  const isForScripts = session.mode !== 'human' || (session.dialect !== undefined && !session.isTerminal);
  const repeats = new Repeats(isForScripts ? undefined : output.summaries);
  const sumUp = (): void => {
    for (const summary of repeats.takeSummaries()) view.show(summary);
  };
  return {
    reports: view.reports,
    show(given) {
      if (followsCommands.has(given.type)) session.commandLog?.flush();
      if (repeats.holds(given)) return;
      if (given.type === 'note' || given.type === 'finished') sumUp();
      const event = eventFor(readerOf(session.sides), judged(given));
      if (isQuiet && event.type === 'note' && event.severity === 'note') {
        hidden = event;
        return;
      }
      // If there was nothing to do, the last note is the result.
      if (event.type === 'finished' && event.unchanged && hidden !== undefined) view.show(hidden);
      const hasLists = event.type === 'note' && session.mode === 'human';
      const width = session.isTerminal ? session.width : undefined;
      view.show(hasLists ? { ...event, message: withShortLists(event.message, width) } : event);
    },
    pause() {
      sumUp();
      view.pause();
      session.commandLog?.flush();
    },
  };
}

/** Loads the code for terminals only if needed. */
async function viewOfMode(session: Session, output: Output, needsPlan: boolean): Promise<View> {
  switch (session.mode) {
    case 'json':
      return new (await import('./json-view.ts')).JsonView(session, output);
    case 'events': {
      const { eventLine } = await import('./data.ts');
      return { show: (event) => session.print(eventLine(event)), pause() {} };
    }
    case 'human': {
      if (!session.isTerminal && (!session.isQuiet || output.isAllResult))
        return new (await import('./pipe-view.ts')).PipeView(session, output);
      const { TerminalView } = await import('./terminal/terminal-view.ts');
      const width = session.isTerminal ? session.width : Number.POSITIVE_INFINITY;
      return new TerminalView({ ...session, width }, output, needsPlan || !session.isQuiet);
    }
  }
}
