import { readState } from '../../../src/local/state.ts';
import { outputOf, tribScript } from '../../helpers/programs/run.ts';
import { dir } from './folder.shared.ts';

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
