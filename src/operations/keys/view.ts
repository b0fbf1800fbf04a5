/** Prints the events of `trib keys` as they come. Standard output gets only the result, and its reader sets the pace. */

import { continueDocument, isOutputRead } from '../../cli/process/standard-streams.ts';
import { type Session, writeJson } from '../../cli/session.ts';
import { eventLine } from '../../cli/views/data.ts';
import { type Mark, marked } from '../../cli/views/marks.ts';
import { adviceKey } from '../../core/advice.ts';
import { rendered } from '../../core/render.ts';
import { say, type Text } from '../../core/text.ts';
import type { TribEvent } from '../../events/events.ts';
import type { ListedKey } from '../../plan/key-reports.ts';
import { escapedName } from './names.ts';

type Events = AsyncIterable<TribEvent>;

/** Starts the operation. */
type List = (printLines?: (text: string) => void) => Events;

export function showKeys(list: List, listsNames: boolean, session: Session): Promise<void> {
  if (session.mode === 'human') return showText(list, listsNames, session);
  const events = whileRead(list());
  return session.mode === 'json' ? showJson(events, listsNames, session) : showEvents(events, session);
}

async function* whileRead(events: Events): Events {
  for await (const event of events) {
    yield event;
    if (!(await isOutputRead())) return;
  }
}

async function showEvents(events: Events, session: Session): Promise<void> {
  for await (const event of events) session.print(eventLine(event));
}

async function showJson(events: Events, listsNames: boolean, session: Session): Promise<void> {
  const [report, notes] = [{}, [] as object[]];
  let hasBegun = false;
  try {
    for await (const event of events) {
      if (event.type === 'keys-listed') {
        session.write(hasBegun ? ',\n' : '{\n  "keys": [\n');
        session.write(event.keys.map((key) => `    ${JSON.stringify(key)}`).join(',\n'));
        hasBegun = true;
      }
      if (event.type === 'note') notes.push({ severity: event.severity, message: rendered(event.message) });
      if (event.type === 'keys-counted') Object.assign(report, { ...event, type: undefined });
    }
  } finally {
    if (hasBegun) continueDocument('\n  ],');
  }
  writeJson(session, {
    ok: true,
    ...(listsNames && !hasBegun && { keys: [] }),
    ...report,
    ...(notes.length > 0 && { notes }),
  });
}

async function showText(list: List, listsNames: boolean, session: Session): Promise<void> {
  const line = session.isTerminal && !session.isQuiet ? await progressLine(session) : undefined;
  const said = new Set<string>();
  const tell = (mark: Mark, text: Text): void => {
    if (mark === 'note' && session.isQuiet) return;
    line?.clear();
    if (!said.has(adviceKey(text))) session.printError(marked(mark, text, session));
    said.add(adviceKey(text));
  };
  const write = (text: string): void => {
    line?.clear();
    session.writeData(text);
  };
  const print = (lines: readonly string[]): void => write(`${lines.join('\n')}\n`);
  try {
    for await (const event of whileRead(list(write))) {
      line?.show(event);
      if (event.type === 'keys-listed' && event.keys.length > 0) print(event.keys.map(nameLine));
      if (event.type === 'note') tell(event.severity, event.message);
      if (event.type === 'retrying') tell('warning', say`${event.reason} (trying again)`);
      if (event.type === 'keys-counted' && !listsNames)
        print((await import('./lines.ts')).reportLines(event, session));
    }
  } finally {
    line?.clear();
  }
}

/** An escaped name has no tab. */
function nameLine(key: ListedKey): string {
  return key.database === 0 ? escapedName(key) : `${escapedName(key)}\t(database ${key.database})`;
}

async function progressLine(session: Session) {
  const { TerminalView } = await import('../../cli/views/terminal/terminal-view.ts');
  const view = new TerminalView(session, {}, false);
  return {
    show: (event: TribEvent) =>
      (event.type === 'progress' || event.type === 'giving-way') && view.show(event),
    clear: () => view.pause(),
  };
}
