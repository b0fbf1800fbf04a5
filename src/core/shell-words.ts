/** Quotes arguments for a shell, and reads them back. */

const plain = String.raw`[\w./:@%+=,-]`;

/** Matches one word as `shellWord` writes it. A shell expands nothing in it. */
export const wordPattern = String.raw`(?:${plain}|'[^']*'|\\'|\$'(?:\\x[0-9a-f]{2})+')+`;

const plainWord = new RegExp(`^(?!=)${plain}+$`);

/** Adds single quotes, for sh, bash and zsh. */
export function quoted(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}

/** Adds quotes only if the word needs them. Control characters become $'\xNN', so that the word can be printed. */
export function shellWord(word: string): string {
  if (plainWord.test(word)) return word;
  if (word === '') return "''";
  return word.replace(/(\p{Cc}+)|\P{Cc}+/gu, (part, controls?: string) =>
    controls === undefined ? quoted(part) : `$'${Buffer.from(part).toString('hex').replace(/../g, '\\x$&')}'`,
  );
}

export function shellLine(words: readonly string[]): string {
  return words.map(shellWord).join(' ');
}

/** The inverse of `shellLine`. */
export function wordsOfLine(line: string): string[] {
  return (line.match(new RegExp(wordPattern, 'g')) ?? []).map((word) =>
    word.replace(/\$'([^']*)'|'([^']*)'|\\'/g, (_, bytes?: string, text?: string) =>
      bytes === undefined ? (text ?? "'") : Buffer.from(bytes.replaceAll('\\x', ''), 'hex').toString(),
    ),
  );
}
