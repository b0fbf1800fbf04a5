/** Lets a test answer the commands that a bundled node gets, in place of the node. */
import { flagBits } from '../../../src/node/commands/table/table.ts';
import type { InProcessNode } from '../../../src/testing/in-process/node.ts';

/** A server in one of these states refuses all commands that lack a flag. */
export const states = {
  loading: { reply: 'LOADING Redis is loading the dataset in memory', unless: flagBits.loading },
  busy: {
    reply: 'BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.',
    unless: flagBits.allow_busy,
  },
} as const;

/** Refuses the commands of clients and other nodes, as during a long script, until the result is called. */
export function keepBusy({ parts: { dispatch, commands } }: InProcessNode): () => void {
  const { execute } = dispatch;
  dispatch.execute = (session, argv) => {
    const command = commands.lookup(argv);
    const isRefused = session.kind === 'normal' && ((command?.bits ?? 0) & states.busy.unless) === 0;
    return isRefused ? dispatch.fail(session, command, states.busy.reply) : execute(session, argv);
  };
  return () => {
    dispatch.execute = execute;
  };
}
