/** Reads a plan or a YAML file, or standard input for "-", in the encodings that editors use. */

import { TribError } from '../../core/errors.ts';
import { reasonOf } from '../../core/file-errors.ts';
import { type Limit, limits, OverLimit } from '../../core/limits.ts';
import { readLimited } from '../../core/read-limited.ts';
import { foreign } from '../../core/secrets.ts';
import { beginsAsPlan } from '../../plan/plan-file.ts';
import { decode } from './text.ts';

export function isStandardInput(file: string): boolean {
  return file === '-';
}

export function nameOfFile(file: string): string {
  return isStandardInput(file) ? 'standard input' : foreign(file);
}

/** Invalid bytes become U+FFFD. Throws a TribError ("usage"). */
export async function readNamedFile(
  file: string,
  { mayBePlan = false, limit = limits.topologyFile } = {},
): Promise<string> {
  if (isStandardInput(file) && process.stdin.isTTY === true) {
    throw new TribError(
      'usage',
      '"-" reads a file from standard input, but standard input is the terminal.',
      {
        hint: 'Give the name of the file, or redirect it: trib ... - < FILE',
      },
    );
  }
  const source = isStandardInput(file) ? process.stdin : file;
  const text = await readLimited(source, mayBePlan ? planOr(limit) : limit).then(decode, (error: unknown) => {
    const verb = error instanceof OverLimit ? 'use' : 'read';
    throw new TribError('usage', `Cannot ${verb} ${nameOfFile(file)}: ${reasonOf(error)}.`);
  });
  if (!text.includes('\0')) return text;
  throw new TribError(
    'usage',
    `Cannot use ${nameOfFile(file)}: it is not text in UTF-8, or in UTF-16 with a byte order mark. Save it as UTF-8.`,
  );
}

/** Chooses the size limit of a file: that of a plan if the file begins like one, and otherwise `other`. */
function planOr(other: Limit): (chunks: readonly Buffer[], size: number) => Limit {
  let isPlan = false;
  return (chunks, size) => {
    isPlan ||= size > other.most && beginsAsPlan(decode(Buffer.concat(chunks)));
    return isPlan ? limits.plan : { ...other, kind: `it is not a plan, and ${other.kind}` };
  };
}
