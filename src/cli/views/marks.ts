/** Marks a line as a success, a note, a warning or an error: by a word in a pipe, by a coloured sign on a terminal. */
import { say, type Text } from '../../core/text.ts';
import type { Session } from '../session.ts';

const words = { done: '[OK]', note: '[NOTE]', warning: '[WARNING]', error: '[ERR]' };

export const markColours = { done: 'green', note: 'cyan', warning: 'yellow', error: 'red' } as const;

export type Mark = keyof typeof words;

export function labelled(mark: Mark, text: Text): Text {
  return say`${words[mark]} ${text}`;
}

export function paintedSign(mark: Mark, { paint, signs }: Pick<Session, 'paint' | 'signs'>): string {
  return paint(markColours[mark], signs[mark]);
}

export function withNames(mark: Mark, text: Text, { names }: Pick<Session, 'names'>): Text {
  return (mark === 'warning' || mark === 'error' ? names?.inProblem(text) : names?.inText(text)) ?? text;
}

/** The line is not wrapped. */
export function marked(mark: Mark, text: Text, session: Session): Text {
  return session.isTerminal
    ? say`${paintedSign(mark, session)} ${withNames(mark, text, session)}`
    : labelled(mark, text);
}

/** For warnings outside the events of an operation. They go to standard error in every mode. */
export function writeWarning(text: Text, session: Session): void {
  session.printError(marked('warning', text, session));
}
