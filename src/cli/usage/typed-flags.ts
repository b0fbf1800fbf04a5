/** Keeps the flags of a command line as they were typed, so that advice can repeat them. Pure. */

import type { Flag } from '../../core/text.ts';

/** A part of a command line, as oclif has parsed it. */
export type Token =
  | { readonly type: 'arg'; readonly input: string }
  | { readonly type: 'flag'; readonly flag: string; readonly input: string };

export interface TypedFlag {
  readonly name: string;
  readonly flag: Flag;
}

/** `own`: the flags that the command defines. Others are left out. */
export function ownFlagsIn(
  tokens: readonly Token[],
  own: Readonly<Record<string, { readonly type: string }>> = {},
): TypedFlag[] {
  return tokens.flatMap((token) => {
    if (token.type !== 'flag' || own[token.flag] === undefined) return [];
    const { flag: name, input } = token;
    return {
      name,
      flag: own[name]?.type === 'boolean' ? { name: input } : { name: `--${name}`, value: input },
    };
  });
}
