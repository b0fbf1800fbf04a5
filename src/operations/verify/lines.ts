/** Output of `trib verify`. */

import type { Session } from '../../cli/session.ts';
import type { Output } from '../../cli/views/output.ts';
import { counted } from '../../core/counted.ts';
import type { DataDifference } from '../../plan/reports.ts';
import type { TribEvent } from '../../runtime/events.ts';
import { keyLines } from '../../transfer/keys-differ.ts';

const maxShown = 100;
const ttlHint =
  'A reshard or an import shifts expiries by some milliseconds. To accept that, use --ttl-tolerance 1s.';

const texts: Record<DataDifference['kind'], string> = {
  missing: 'missing on the target',
  extra: 'only on the target',
  type: 'another type',
  value: 'another value',
  ttl: 'another time to live',
  'field-ttl': 'a field has another time to live',
  groups: 'other consumer groups or pending entries',
  'library-missing': 'function library missing on a master of the target',
  'library-extra': 'function library only on the target',
  'library-code': 'function library with other code',
};

export const output: Output = {
  pipe: { event: (event, session) => resultLines(event, ['[OK]', '[WARNING]', '[ERR]'], session) ?? [] },
  terminal: {
    event: (event, session) => {
      const { done, warning, error } = session.signs;
      return resultLines(event, [done, warning, error], session);
    },
  },
};

function resultLines(
  event: TribEvent,
  [ok, warning, error]: readonly [string, string, string],
  { paint }: Session,
): string[] | undefined {
  if (event.type !== 'verified') return undefined;
  const { keys, differenceCount, differences, changingCount, changing, expiredKeys } = event;
  const undecided = `${counted(changingCount, 'key')} kept changing on both sides, and can be compared only while writes are stopped:`;
  const lines =
    changingCount === 0 ? [] : [`${paint('yellow', warning)} ${undecided}`, ...keyLines(changing)];
  if (expiredKeys !== undefined)
    lines.push(
      `${paint('yellow', warning)} Not compared: ${counted(expiredKeys, 'key')} of the backup, expired by the clock of the target.`,
    );
  const compared = counted(keys, 'key');
  if (differenceCount === 0) return [...lines, `${paint('green', ok)} No difference in ${compared}.`];
  const more = differenceCount - maxShown;
  return [
    ...lines,
    `${paint('red', error)} ${counted(differenceCount, 'difference')} in ${compared}:`,
    ...differences.slice(0, maxShown).map(({ name, kind }) => `    - ${name}: ${texts[kind]}`),
    ...(more > 0 ? [`    and ${more} more; --json lists ${differences.length}`] : []),
    ...(differences.some(({ kind }) => kind === 'ttl') ? [ttlHint] : []),
  ];
}
