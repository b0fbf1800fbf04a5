/** Explains a failure that a bare number of milliseconds may have caused, as in `--timeout 30`. Pure. */

import type { Command } from '@oclif/core';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { mentionFlag, say } from '../../core/text.ts';
import type { Failure } from '../endings/report-error.ts';

/** From 1 to 999: less than a second. */
const shortNumber = /^[1-9]\d{0,2}$/;

/** Reads the words themselves, because the failure may be that of the parser. */
export function withUnitHint(
  failure: Failure,
  argv: readonly string[],
  flags: Readonly<Record<string, Command.Flag.Any>> = {},
  refusedFlag?: string,
): Failure {
  const { error } = failure;
  const hints = argv.flatMap((word, at) => {
    const [, name = '', value = argv[at + 1] ?? ''] = /^--([\w-]+)(?:=(.*))?$/.exec(word) ?? [];
    const flag = flags[name];
    const isShort = flag?.type === 'option' && flag.helpValue === 'MS' && shortNumber.test(value);
    if (!isShort || !(name === refusedFlag || mayHaveCaused(error, name))) return [];
    return say`${mentionFlag(`--${name}`)} ${value} means ${counted(Number(value), 'millisecond')}. For seconds, write ${mentionFlag(`--${name}`)} ${value}s.`;
  });
  if (hints.length === 0) return failure;
  const hint = [...hints, ...error.remedies];
  return { ...failure, error: new TribError(error.code, error.text, { ...error.asCause, hint }) };
}

/** A step that has run out of time can also end as a plain failure. */
function mayHaveCaused({ code }: TribError, flag: string): boolean {
  return flag.endsWith('timeout') && (code === 'timeout' || code === 'failed');
}
