/** The program `trib`, for bin/run.js and oclif. It is built as one file, because Node.js loads that fastest. */
import { main as runMain } from './cli/main.ts';
import * as commands from './operations/index.ts';

export { commands };

/** `root` is the folder of this package. */
export const main = (root: string): Promise<void> => runMain(commands, root);
