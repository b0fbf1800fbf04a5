/** Repeats the typed command with a flag that a hint advises, and without passwords. */

import { hasFlag } from '../../core/advice.ts';
import { withoutCostlyApproval } from '../../core/next.ts';
import { foreign } from '../../core/secrets.ts';
import type { AdvisedCommand, Flag } from '../../core/text.ts';
import { splitAddresses } from '../../protocol/text/addresses.ts';
import { ownFlagsIn, type Token } from './typed-flags.ts';

type Definitions = Readonly<
  Record<
    string,
    { readonly type: string; readonly multiple?: boolean; readonly helpValue?: string | string[] }
  >
>;

export interface TypedLine {
  /** Such as "reshard" or "acl sync". */
  readonly command: string;
  readonly tokens: readonly Token[];
  /** The flags that only this command defines, and those that it shares with all others. */
  readonly ownFlags: Definitions;
  readonly baseFlags: Definitions;
  /** The operator has typed a line of redis-cli, which trib has translated into this one. */
  readonly isTranslated: boolean;
}

/** The users that the run has logged in as, which may have been typed as part of a URL. */
export type Users = Readonly<Record<'user' | 'from-user', string | undefined>>;

/**
 * The arguments of these commands, and the values of these flags, can hold passwords that trib does not know.
 */
const secretCommands = ['call', 'config set'];
const secretValues = ['exec', 'set'];
const omitted = ['pass', 'from-pass', 'json', 'events'];

/** Undefined if the command lacks one of the `added` flags, or if a password would be left in the line. */
export function lineWith(line: TypedLine, added: readonly Flag[], users: Users): AdvisedCommand | undefined {
  const defined = { ...line.baseFlags, ...line.ownFlags };
  const names = added.map(({ name }) => name.slice(2));
  if (secretCommands.includes(line.command) || !names.every((name) => name in defined)) return undefined;
  const withPlaceholder = (flag: Flag): Flag => {
    const { type, helpValue } = defined[flag.name.slice(2)] ?? {};
    const value = typeof helpValue === 'string' && /^[A-Z_]+$/.test(helpValue) ? helpValue : 'VALUE';
    return type === 'option' ? { ...flag, value } : flag;
  };
  const typed = ownFlagsIn(line.tokens, defined)
    .filter(({ name }) => !omitted.includes(name) && (!names.includes(name) || defined[name]?.multiple))
    .map(({ name, flag }) => (secretValues.includes(name) ? withPlaceholder(flag) : flag));
  const args = line.tokens.flatMap(({ type, input }) => (type === 'arg' ? input : []));
  const words = [...args, ...typed.flatMap(({ value }) => value ?? [])];
  if (words.map(withoutLogin).some((word) => foreign(word) !== word)) return undefined;
  const hasLogin = words.some((word) => withoutLogin(word) !== word);
  const logins = Object.entries(users).flatMap(([name, value]) =>
    value !== undefined && name in defined && hasLogin && !hasFlag({ flags: typed }, `--${name}`)
      ? { name: `--${name}`, value }
      : [],
  );
  const [name = '', ...subcommand] = line.command.split(' ');
  const flags = [
    ...typed.map((flag) => (flag.value === undefined ? flag : { ...flag, value: withoutLogin(flag.value) })),
    ...logins,
    ...added.map((flag) => (flag.value === undefined ? withPlaceholder(flag) : flag)),
  ];
  const command = { program: 'trib', name, operands: [...subcommand, ...args.map(withoutLogin)], flags };
  // Drop --yes beside --separate-volumes too, because only the operator knows whether the volumes are separate.
  return withoutCostlyApproval(command, names.includes('separate-volumes'));
}

function withoutLogin(word: string): string {
  if (!word.includes('://')) return word;
  return splitAddresses(word)
    .map((one) => one.replace(/:\/\/.*@/s, '://'))
    .join();
}
