import { expect, it } from 'vitest';
import { commands, connecting } from './commands.ts';
import { commandOf } from './row.ts';
import { table } from './table.ts';

it('Each command that connects has a plain use', () => {
  // `resume` needs an interrupted run, which only its row prepares.
  expect([...Object.keys(commands), 'resume'].sort()).toEqual(connecting);
});

it('Each command that connects succeeds in a row of the table', () => {
  const succeeding = table.filter(({ exit }) => exit === 0).map(commandOf);
  expect([...new Set(succeeding)].sort()).toEqual(connecting);
});
