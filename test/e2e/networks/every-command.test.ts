/**
 * Runs the commands that connect in networks where an address is not a node. The tiers run a sample;
 * `npm run test:long -- networks` runs every command in every network.
 */
import { expect, it } from 'vitest';
import manifest from '../../../oclif.manifest.json' with { type: 'json' };
import { commands } from './commands.ts';

it('The table has every command that connects to existing nodes', () => {
  const connecting = Object.entries(manifest.commands).filter(([, { flags }]) => 'proxy' in flags);
  // resume runs a plan as apply does; tunnels.servers.test.ts has it. profile only saves the flag.
  expect(connecting.map(([name]) => name).sort()).toEqual(
    [...Object.keys(commands), 'resume', 'profile'].sort(),
  );
});
