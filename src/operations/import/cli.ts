/** Runs `trib import`. */

import { type ChangeFlags, runChange } from '../../cli/change.ts';
import { type MoveFlags, moveOptionsOf } from '../../cli/move-flags.ts';
import { seedsOf } from '../../cli/seeds.ts';
import { type DatabaseFlags, fromDbOf } from '../../cli/selection-flags.ts';
import type { Session } from '../../cli/session.ts';
import { TribError } from '../../core/errors.ts';
import { defaultMoveOptions } from '../../plan/plan.ts';
import { type Endpoint, formatAddress, parseEndpoint } from '../../protocol/text/addresses.ts';
import { output } from './lines.ts';
import { importKeys } from './run.ts';

export interface ImportFlags extends ChangeFlags, DatabaseFlags, Omit<MoveFlags, 'engine'> {
  readonly 'from-master'?: string | undefined;
  readonly copy: boolean;
}

export async function runImport(
  words: readonly string[],
  flags: ImportFlags,
  openSession: (endpoints: readonly Endpoint[], source: Endpoint) => Promise<Session>,
): Promise<void> {
  const seeds = seedsOf(words);
  if (flags.from === undefined) {
    throw new TribError('usage', 'Missing --from HOST:PORT, the server to import from.');
  }
  const source = parseEndpoint(flags.from);
  const fromDb = fromDbOf(flags);
  const session = await openSession(seeds, source);
  const [seed] = seeds;
  if (session.mode === 'human' && !session.isTerminal && seed !== undefined) {
    const line = `>>> Importing data from ${formatAddress(source)} to cluster ${formatAddress(seed)}`;
    session.write(`${session.paint('bold', line)}\n`);
  }
  const moveOptions = moveOptionsOf({ ...flags, engine: defaultMoveOptions.engine });
  await runChange(session, { output, flags, question: 'Do you want to import these keys?' }, (options) =>
    importKeys({
      ...options,
      ...{ seeds, source, fromDb, moveOptions },
      fromMaster: flags['from-master'],
      copy: flags.copy,
    }),
  );
}
