/** Adds to a refusal about databases the whole command line that works. */

import type { Remedy } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { withoutCostlyApproval } from '../../core/next.ts';
import { type AdvisedCommand, say } from '../../core/text.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import type { OtherLine } from '../../transfer/live/other-line.ts';
import { otherLineOf } from '../../transfer/live/other-line.ts';
import { flagsOfSource } from '../access/advised-access.ts';
import { sourceFlags, sourceTlsFlags } from '../flags/source.ts';
import type { Session } from '../session.ts';
import type { TypedFlag } from '../usage/typed-flags.ts';
import { withPasswords } from './continuation.ts';

interface Copying {
  readonly command: 'sync' | 'verify' | 'restore' | 'import';
  /** The folder or file, if that is the source. */
  readonly path?: string | undefined;
  readonly typed: readonly TypedFlag[];
}

/** These typed flags are not repeated. The advice builds them anew from the session, without passwords. */
const replaced = [
  'from',
  'from-db',
  'only-db0',
  'standalone',
  ...Object.keys({ ...sourceFlags, ...sourceTlsFlags }),
];

/**
 * These flags are dropped unless the advice keeps the consent, because the operator has given them only for
 * the database that the command line names.
 */
const overwriting = ['replace', 'replace-target', 'allow-data-loss'];

/** Returns other errors as they are. */
export function withWorkingLine(error: unknown, copying: Copying, session: Session): unknown {
  if (!(error instanceof TribError && error.remedies.some(otherLineOf))) return error;
  const hint = error.remedies.map((part): Remedy => {
    const line = otherLineOf(part);
    if (line === undefined) return part;
    const text = say`${withPasswords(line.aim, session)}: ${commandOf(line, copying, session)}`;
    return { ...part, text, isAsTyped: true };
  });
  return new TribError(error.code, error.text, { ...error.asCause, hint });
}

function commandOf(
  { fromDb, toDb, keepsConsent }: OtherLine,
  { command, path, typed }: Copying,
  session: Session,
): AdvisedCommand {
  const { seeds, profile } = session.cluster;
  const urls = seeds.map((seed) => `redis://${formatAddress(seed)}/${toDb}`).join();
  const target = (profile?.database ?? 0) === toDb ? 'HOST:PORT' : urls;
  const { source } = session.sides;
  const from =
    source === undefined
      ? [{ name: '--from', value: path ?? '' }]
      : flagsOfSource(source, command !== 'import');
  const operands = command === 'restore' ? [path ?? '', target] : [target];
  const omitted = keepsConsent ? replaced : [...replaced, ...overwriting];
  const flags = typed.flatMap(({ name, flag }) => (omitted.includes(name) ? [] : flag));
  const chosen = fromDb === undefined ? [] : [{ name: '--from-db', value: String(fromDb) }];
  const all = [...(command === 'restore' ? [] : from), ...chosen, ...flags];
  return withoutCostlyApproval({ program: 'trib', name: command, operands, flags: all });
}
