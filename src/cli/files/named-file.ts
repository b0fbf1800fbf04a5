/** Reads a plan or a YAML file, or standard input for "-", in the encodings that editors use. */

import { createReadStream } from 'node:fs';
import { TribError } from '../../core/errors.ts';
import { reasonOf } from '../../core/file-errors.ts';
import { foreign } from '../../core/secrets.ts';
import { beginsAsPlan } from '../../plan/plan-file.ts';
import { decode } from './text.ts';

/** Enough for 1000 nodes with long names. The YAML parser needs hundreds of times as much memory. */
const MAX_YAML_KB = 512;
/** Enough for several steps for each slot. */
const MAX_PLAN_MB = 64;

export function isStandardInput(file: string): boolean {
  return file === '-';
}

export function nameOfFile(file: string): string {
  return isStandardInput(file) ? 'standard input' : foreign(file);
}

/** Invalid bytes become U+FFFD. Throws a TribError ("usage"). */
export async function readNamedFile(
  file: string,
  { mayBePlan = false, kind = 'a topology file' } = {},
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
  try {
    return decode(await readWithinLimit(file, mayBePlan, kind));
  } catch (error) {
    if (error instanceof TribError) throw error;
    throw new TribError('usage', `Cannot read ${nameOfFile(file)}: ${reasonOf(error)}.`);
  }
}

/** Stops at the limit: a pipe or a device has no size, and may have no end. */
async function readWithinLimit(file: string, mayBePlan: boolean, kind: string): Promise<Buffer> {
  const tooLarge = (limit: string): TribError =>
    new TribError('usage', `Cannot use ${nameOfFile(file)}: ${limit}.`);
  const chunks: Buffer[] = [];
  let size = 0;
  let isPlan = false;
  for await (const chunk of isStandardInput(file) ? process.stdin : createReadStream(file)) {
    chunks.push(chunk);
    size += chunk.length;
    if (size <= MAX_YAML_KB * 1024) continue;
    isPlan ||= mayBePlan && beginsAsPlan(decode(Buffer.concat(chunks)));
    if (!isPlan)
      throw tooLarge(`${mayBePlan ? 'it is not a plan, and ' : ''}${kind} has at most ${MAX_YAML_KB} KB`);
    if (size > MAX_PLAN_MB * 1024 * 1024) throw tooLarge(`a plan has at most ${MAX_PLAN_MB} MB`);
  }
  return Buffer.concat(chunks);
}
