/** Finds the program that runs a node of a local cluster. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { TribError } from '../core/errors.ts';

export const engines = ['bundled', 'redis-server'] as const;
export type Engine = (typeof engines)[number];

/** The first words of the command line. */
export function programOf(engine: Engine, program = 'redis-server'): string[] {
  return engine === 'bundled' ? [process.execPath, packageProgram('bin', 'trib-node.js')] : [program];
}

/** Finds a program of this package, both from the built code and from the sources. */
export function packageProgram(...path: readonly string[]): string {
  for (let dir = dirname(fileURLToPath(import.meta.url)); ; dir = dirname(dir)) {
    const program = join(dir, ...path);
    if (existsSync(program) && existsSync(join(dir, 'package.json'))) return program;
    if (dirname(dir) === dir)
      throw new TribError('failed', `This installation of trib lacks ${path.join('/')}.`);
  }
}
