/** Runs `trib restore`. */

import { type ChangeFlags, runChange } from '../../cli/change.ts';
import { seedsOf } from '../../cli/seeds.ts';
import { type SelectionFlags, selectionOf } from '../../cli/selection-flags.ts';
import type { OpenSession } from '../../cli/session.ts';
import { TribError } from '../../core/errors.ts';
import type { Endpoint } from '../../protocol/text/addresses.ts';
import { output } from './lines.ts';
import { restore } from './run.ts';

export interface RestoreFlags extends ChangeFlags, SelectionFlags {
  readonly replace: boolean;
  readonly partial: boolean;
  readonly functions: boolean;
}

const usage = 'Usage: trib restore DIR HOST:PORT';

export async function runRestore(
  words: readonly string[],
  flags: RestoreFlags,
  openSession: OpenSession,
): Promise<void> {
  const [dir, ...nodes] = words;
  if (dir === undefined || dir === '' || nodes.length === 0) {
    throw new TribError('usage', 'Expected DIR and HOST:PORT.', { hint: usage });
  }
  const seeds = clusterIn(nodes);
  const selection = selectionOf(flags);
  const session = await openSession(seeds);
  const request = {
    dir,
    replace: flags.replace,
    ...selection,
    functions: flags.functions,
    partial: flags.partial,
  };
  await runChange(session, { output, flags, question: 'Do you want to restore these keys?' }, (options) =>
    restore({ ...options, ...request, seeds }),
  );
}

/** Other commands begin with the address, so the error for a wrong one shows the order. */
function clusterIn(words: readonly string[]): readonly Endpoint[] {
  try {
    return seedsOf(words);
  } catch (error) {
    if (!(error instanceof TribError)) throw error;
    throw new TribError(error.code, error.message, {
      hint: [...(error.hint === undefined ? [] : [error.hint]), usage].join('\n'),
      cause: error,
    });
  }
}
