/** Explains a failure that a bare number of milliseconds may have caused, as in `--timeout 30`. Pure. */
import type { Command } from '@oclif/core';
import { counted } from '../core/counted.ts';
import type { Failure } from './report-error.ts';

/** From 1 to 999: less than a second. */
const shortNumber = /^[1-9]\d{0,2}$/;

/** Reads the words themselves, because the failure may be that of the parser. */
export function withUnitHint(
  failure: Failure,
  argv: readonly string[],
  flags: Readonly<Record<string, Command.Flag.Any>> = {},
): Failure {
  const hints = argv.flatMap((word, at) => {
    const [, name = '', value = argv[at + 1] ?? ''] = /^--([\w-]+)(?:=(.*))?$/.exec(word) ?? [];
    const flag = flags[name];
    const isShort = flag?.type === 'option' && flag.helpValue === 'MS' && shortNumber.test(value);
    if (!isShort || !mayHaveCaused(failure, name, value)) return [];
    return `--${name} ${value} means ${counted(Number(value), 'millisecond')}. For seconds, write --${name} ${value}s.`;
  });
  return hints.length === 0 ? failure : { ...failure, hint: hints.concat(failure.hint ?? []).join('\n') };
}

function mayHaveCaused({ code, message, hint = '' }: Failure, flag: string, value: string): boolean {
  if (code === 'usage') return message.startsWith(`--${flag} takes`);
  if (code === 'timeout' && flag.endsWith('timeout')) return true;
  return new RegExp(`--${flag}\\b|\\b${value} ?ms\\b`).test(`${message} ${hint}`);
}
