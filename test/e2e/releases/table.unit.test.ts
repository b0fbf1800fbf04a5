import { expect, it } from 'vitest';
import { connecting } from '../networks/commands.ts';
import { commandOf } from './row.ts';
import { table } from './table.ts';

it('The table for all releases has a row in which each command that connects succeeds', () => {
  const succeeding = table.filter(({ exit }) => exit === 0).map(commandOf);
  expect([...new Set(succeeding)].sort()).toEqual(connecting);
});
