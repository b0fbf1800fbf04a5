import { expect, it } from 'vitest';
import { commands, connecting } from './commands.ts';
import { commandOf } from './row.ts';
import type { Site } from './site.ts';
import { table } from './table.ts';

it('Each command that connects has a plain use', () => {
  // `resume` needs an interrupted run, which only its row prepares.
  expect([...Object.keys(commands), 'resume'].sort()).toEqual(connecting);
});

it('Each command that connects succeeds in a row of the table', () => {
  const site = { engine: 'redis-server', looksNewer: false } as Site;
  const succeeding = table
    .filter(({ exit }) => String(typeof exit === 'function' ? exit(site) : exit) === '0')
    .map(commandOf);
  expect([...new Set(succeeding)].sort()).toEqual(connecting);
});
