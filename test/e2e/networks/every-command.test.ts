/**
 * Runs the commands that connect in networks where an address is not a node. The tiers run a sample;
 * `npm run test:long -- networks` runs every command in every network.
 */
import { expect, it } from 'vitest';
import { commands, connecting } from './commands.ts';

it('The table has every command that connects to existing nodes', () => {
  // resume runs a plan as apply does; tunnels.servers.test.ts has it.
  expect(connecting).toEqual([...Object.keys(commands), 'resume'].sort());
});
