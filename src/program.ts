/** The program `trib`, for bin/run.js and scripts/all-commands.mjs. */
import { main as runMain } from './cli/main.ts';
import { commands } from './operations/index.ts';

export { commands };

/** `root` is the folder of this package. */
export const main = (root: string): Promise<void> => runMain(commands, root);
