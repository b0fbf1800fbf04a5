/** Formats a failure for a terminal: the message, followed by the hint. */

import type { ErrorCode } from '../../../core/errors.ts';
import { plainMessage } from '../../advised-access.ts';
import { usualWidth } from '../../session.ts';
import { paintFor, signsFor } from '../../style.ts';
import { paragraph } from './text.ts';

export function failureLines(code: ErrorCode, message: string, hint = ''): string[] {
  const { env, argv, stderr } = process;
  const session = {
    paint: paintFor(true, !argv.includes('--no-color'), env),
    width: stderr.columns || usualWidth,
  };
  const sign = code === 'interrupted' ? '' : session.paint('red', signsFor(env).error);
  // These marks are for scripts; on a terminal the colour replaces them.
  const [first = '', ...others] = message.replace(/^(?:\*\*\* |\[ERR\] )/, '').split('\n');
  const more = [...others, ...hint.split('\n')].filter((line) => line !== '');
  const indent = sign === '' ? 0 : 2;
  return [
    ...paragraph(first, session, { sign }),
    // Do not wrap indented lines: they are commands to copy, or lists.
    ...more.flatMap((line) =>
      /^\s/.test(line) ? [plainMessage(line)] : paragraph(line, session, { indent }),
    ),
  ];
}
