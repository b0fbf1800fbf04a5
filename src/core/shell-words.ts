/** Quotes arguments for a shell. */
import { isWindows } from './platform/shell.ts';

/** cmd.exe, PowerShell and Git Bash agree only on double quotes, and only without these characters. */
const inDoubleQuotes = '[^"$`%!\u201c-\u201e]';

const plainWord = /^(?!=)[\w./:@%+=,-]+$/;

/** Adds single quotes, for sh, bash and zsh. */
export function quoted(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}

/** Adds quotes only if the word needs them. Control characters become $'\xNN', so that the word can be printed. */
export function shellWord(word: string): string {
  if (isWindows) return windowsWord(word);
  if (plainWord.test(word)) return word;
  if (word === '') return "''";
  return word.replace(/(\p{Cc}+)|\P{Cc}+/gu, (part, controls?: string) =>
    controls === undefined ? quoted(part) : inHex(part),
  );
}

/** A word that the shells of Windows would read differently is written so that only Git Bash understands it, and none expands it. */
export function windowsWord(word: string): string {
  // PowerShell splits a word at its commas, and at the dot of -a.b.
  if (/^(?:--[\w-]+|-\w+|[\w./:+][\w./:+-]*)$/.test(word)) return word;
  if (new RegExp(`^${inDoubleQuotes}*$`).test(word) && !/\p{Cc}|\\$|\\\\/u.test(word)) return `"${word}"`;
  return word.replace(/[^\w./:-]+/g, inHex);
}

function inHex(text: string): string {
  return `$'${Buffer.from(text).toString('hex').replace(/../g, '\\x$&')}'`;
}

export function shellLine(words: readonly string[]): string {
  return words.map(shellWord).join(' ');
}
