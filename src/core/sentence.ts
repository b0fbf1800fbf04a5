/** Fits a sentence into another text, whatever it says. */

export function withoutFullStop(sentence: string): string {
  return sentence.replace(/\.$/, '');
}

/** For the middle of another sentence. It must not begin with a name. */
export function asClause(sentence: string): string {
  return withoutFullStop(sentence.charAt(0).toLowerCase() + sentence.slice(1));
}

export function firstLine(text: string): string {
  return text.split('\n', 1)[0] ?? '';
}
