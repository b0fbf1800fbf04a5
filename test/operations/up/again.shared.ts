/** What the tests of again.*test.ts share. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach } from 'vitest';
import { readState } from '../../../src/local/state.ts';
import { outputOf, trib, tribScript } from '../../helpers/programs/run.ts';

export let dir: string;

export const succeed = (...words: string[]): Promise<string> =>
  outputOf(process.execPath, [tribScript, ...words]);
export const upWords = (...words: string[]): string[] => [
  'up',
  '-d',
  '--port',
  '0',
  '--dir',
  dir,
  '--node-timeout',
  '2s',
  ...words,
];
export const nodes = () => readState(dir)?.nodes ?? [];

export function useSetUp(): void {
  beforeEach(() => {
    dir = join(mkdtempSync(join(tmpdir(), 'trib-test-')), 'cluster');
  });
  afterEach(async () => {
    if (existsSync(dir)) await trib(['down', '--dir', dir, '--purge']);
    rmSync(dirname(dir), { recursive: true, force: true });
  });
}
