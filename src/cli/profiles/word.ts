/** Spells the name of a profile as an argument: @NAME, or +NAME, which PowerShell does not take for a variable. */
import { mayBePowerShell } from '../../core/platform/shell.ts';

/** Keys such as phone numbers begin with a plus too. */
const withPlus = /^\+[a-z]/i;

export function isProfileName(word: string): boolean {
  return word.trimStart().startsWith('@') || withPlus.test(word.trimStart());
}

/** For commands that trib advises. */
export function profileWord(name: string): string {
  return mayBePowerShell() && withPlus.test(`+${name}`) ? `+${name}` : `@${name}`;
}
