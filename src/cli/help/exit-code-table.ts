/** Explains the exit codes, for `trib help exit-codes` and for the tables that scripts/generate.mjs puts into the manual. */

import { exitCodes } from '../../core/errors.ts';
import { signalCodes } from '../process/interrupts.ts';

export const exitCodeTable = [
  {
    codes: [exitCodes.ok],
    meaning: 'Done, and no loss found.',
    remedy: 'Nothing.',
  },
  {
    codes: [exitCodes.failed],
    meaning: 'Failed or found problems; keys may be lost.',
    remedy: 'Follow the printed commands.',
  },
  {
    codes: [exitCodes.usage],
    meaning: 'An argument or file is wrong, or a value or confirmation is missing.',
    remedy: 'Correct it.',
  },
  {
    codes: [exitCodes.connect],
    meaning: 'A needed node or proxy is unreachable, or a connection broke, possibly during a change.',
    remedy: 'Check the address and the node, and resume an unfinished run.',
  },
  {
    codes: [exitCodes.auth],
    meaning: 'Login, TLS or rights refused.',
    remedy: 'Check the credentials.',
  },
  {
    codes: [exitCodes.unsafe],
    meaning: 'All or a part was refused as unsafe, or the plan no longer fits the cluster.',
    remedy: 'Apply the printed remedy.',
  },
  {
    codes: [exitCodes.timeout],
    meaning: 'Timed out.',
    remedy: 'Remove the cause, and resume or repeat the run.',
  },
  {
    codes: [signalCodes.SIGHUP, signalCodes.SIGINT, signalCodes.SIGTERM],
    meaning: 'Interrupted by SIGHUP, SIGINT (Ctrl-C), SIGTERM.',
    remedy: 'Resume an unfinished run.',
  },
];
