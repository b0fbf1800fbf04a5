/** Reads the flag --engine of `trib up`. */

import { accessSync, constants, statSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { TribError } from '../../core/errors.ts';
import { unlessSystemError } from '../../core/expected-errors.ts';
import { quotedInput } from '../../core/secrets.ts';
import type { UpRequest } from './run.ts';

/** Throws a TribError ("usage"). */
export function engineOf(word: string): Pick<UpRequest, 'engine' | 'program'> {
  if (word === 'bundled' || word === 'redis-server') return { engine: word };
  if (word === 'valkey-server') return { engine: 'redis-server', program: word };
  if (basename(word) === word)
    throw new TribError(
      'usage',
      `--engine takes bundled, redis-server, valkey-server or a path such as ./redis-server, not ${quotedInput(word)}.`,
    );
  // Each node runs in a folder of its own.
  const program = resolve(word);
  if (!isExecutable(program)) throw new TribError('usage', `--engine: ${program} is not an executable file.`);
  return { engine: 'redis-server', program };
}

function isExecutable(path: string): boolean {
  const isFile = unlessSystemError(() => {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  });
  return isFile === true;
}
