/** Reads the commands in what trib has printed, as an operator and a shell do. */

const word = String.raw`(?:[\w./:@%+=,-]|'[^']*'|\\'|\$'(?:\\x[0-9a-f]{2})+')+`;
const line = String.raw`(?:sh -c ${word} \| )?(?:trib|redis-cli|sentinel)(?: ${word})*`;

/** Matches a command between backquotes; group 1 is its line. */
export const advicePattern = `\`(${line})\``;

export function isCommandLine(text: string): boolean {
  return new RegExp(`^${line}$`).test(text);
}

export function adviceIn(text: string): string[] {
  return [...text.matchAll(new RegExp(advicePattern, 'g'))].map(([, found = '']) => found);
}

/** Splits a line into words, and removes their quotes. */
export function wordsOfLine(text: string): string[] {
  return (text.match(new RegExp(word, 'g')) ?? []).map((one) =>
    one.replace(/\$'([^']*)'|'([^']*)'|\\'/g, (_, bytes?: string, single?: string) =>
      bytes === undefined ? (single ?? "'") : Buffer.from(bytes.replaceAll('\\x', ''), 'hex').toString(),
    ),
  );
}
