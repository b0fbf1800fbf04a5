// The classes of all built commands by name. oclif reads them when scripts/generate.mjs writes the manifest.
import program from '../dist/programs/trib.cjs';

export const commands = {};
for (const [name, load] of Object.entries(program.commands)) commands[name] = await load();
