/** Fits a sentence into another text, whatever it says. A string stays a string. Pure. */

import { linesOfText, type Text, textOfLines } from './text.ts';

/** Changes the words with which a text begins (0) or ends (-1). A node or a command in that place stays as it is. */
function changeAt(end: 0 | -1, text: Text, change: (words: string) => string): Text {
  const lines = linesOfText(text);
  const line = lines.at(end);
  const words = line?.pieces.at(end);
  if (line === undefined || typeof words !== 'string') return text;
  const pieces = line.pieces.with(end, change(words)).filter((piece) => piece !== '');
  return textOfLines(lines.with(end, { ...line, pieces }));
}

export function withoutFullStop(sentence: string): string;
export function withoutFullStop(sentence: Text): Text;
export function withoutFullStop(sentence: Text): Text {
  return changeAt(-1, sentence, (words) => words.replace(/\.$/, ''));
}

/** For the middle of another sentence. It must not begin with a name that is not a mention. */
export function asClause(sentence: string): string;
export function asClause(sentence: Text): Text;
export function asClause(sentence: Text): Text {
  return withoutFullStop(changeAt(0, sentence, (words) => words.charAt(0).toLowerCase() + words.slice(1)));
}

/** "Move 3 slots": with the first letter in upper case. */
export function capital(text: string): string;
export function capital(text: Text): Text;
export function capital(text: Text): Text {
  return changeAt(0, text, (words) => words.charAt(0).toUpperCase() + words.slice(1));
}

/** Words a question for a pipe, which has no prompt that shows the answers. */
export function withYesOrNo(question: Text): Text {
  return changeAt(-1, question, (words) => words.replace(/\?$/, ' (yes/no)? '));
}

export function firstLine(text: string): string {
  return text.split('\n', 1)[0] ?? '';
}
