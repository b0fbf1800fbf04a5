/** Only the client decides which failures pass. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { files, folderOf, nameOf } from './folders.ts';

/** The files of the administrator outside these folders whose code matches. */
function matching(pattern: RegExp, ...allowed: string[]): string[] {
  const codeOf = (file: string): string =>
    readFileSync(file, 'utf8').replaceAll(/\/\*.*?\*\/|\/\/.*?\n/gs, '');
  return files
    .filter((file) => !['node', 'testing', ...allowed].includes(folderOf(file)) && pattern.test(codeOf(file)))
    .map((file) => nameOf(file));
}

it('finds the replies LOADING and BUSY in one file', () => {
  expect(matching(/\b(LOADING|BUSY|MASTERDOWN)\b/)).toEqual(['protocol/text/server-replies.ts']);
  expect(matching(/\b(stateIn|isRefusedForNow)\(/, 'protocol')).toEqual(['client/command.ts']);
});

it('has one definition of a temporary failure', () => {
  expect(matching(/\b(?:function|const) is(?:Temporary|Transient|Passing)\w*\b/)).toEqual([
    'client/command.ts',
  ]);
  // The first repeats a job of the servers and not a request; the second stops early after a failover.
  const narrowing = ['move/atomic/run.ts', 'move/migrate/retry-drain.ts'];
  expect(matching(/\bisTemporary:/, 'client', 'core').sort()).toEqual(narrowing);
});

it('makes up no lost connection to get another attempt', () => {
  // These add a hint to a connection that was lost.
  const rewording = [
    'survey/ask-node.ts',
    'transfer/live/find-in-cluster.ts',
    'transfer/live/find-server.ts',
  ];
  expect(matching(/new (?:ConnectionLost|NeedsRoute)\(/, 'client').sort()).toEqual(rewording);
});
