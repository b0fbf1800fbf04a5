/** Splits commands into arguments. Tests write them as a list, or as a text with spaces. */
import type { Command } from '../compat/compat.ts';

export function wordsOf(command: Command): string[] {
  return typeof command === 'string' ? command.split(' ') : command.map(String);
}
