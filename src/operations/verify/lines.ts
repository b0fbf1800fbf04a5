/** Output of `trib verify`. */

import type { Session } from '../../cli/session.ts';
import { marked } from '../../cli/views/marks.ts';
import type { EventOf, Output } from '../../cli/views/output.ts';
import { counted } from '../../core/counted.ts';
import { keyLines } from '../../core/key-lines.ts';
import { shortList } from '../../core/short-list.ts';
import type { Text } from '../../core/text.ts';
import type { ComparedWith, DataDifference } from '../../plan/reports.ts';
import { examplesOfKind } from './findings.ts';

const ttlHint =
  'A reshard or an import shifts expiries by the difference between two clocks. To accept that, raise --ttl-tolerance.';

/** In the order in which they are shown: a missing key matters most. */
const texts: Record<DataDifference['kind'], string> = {
  missing: 'missing on the target',
  extra: 'only on the target',
  type: 'another type',
  value: 'another value',
  ttl: 'another time to live',
  'field-ttl': 'a field has another time to live',
  groups: 'other consumer groups or pending entries',
  rules: 'other compaction rules',
  'library-missing': 'function library missing on a master of the target',
  'library-extra': 'function library only on the target',
  'library-code': 'function library with other code',
};

export const output: Output = {
  pipe: { on: { verified: resultLines } },
  terminal: { on: { verified: resultLines } },
};

function resultLines(event: EventOf<'verified'>, session: Session): Text[] {
  const { keys, differenceCount, differences, changingCount, changing, expiredKeys } = event;
  const undecided = `${counted(changingCount, 'key')} kept changing on both sides, and can be compared only while writes are stopped:`;
  const lines = changingCount === 0 ? [] : [marked('error', undecided, session), ...keyLines(changing)];
  if (expiredKeys !== undefined) {
    const expired = `Not compared: ${counted(expiredKeys, 'key')} of the backup, expired by the clock of the target.`;
    lines.push(marked('warning', expired, session));
  }
  if (event.uncomparedCount !== undefined) {
    const heading = `Not compared: ${counted(event.uncomparedCount, 'key')} whose bytes differ, in a format that trib cannot read. The values may differ or be equal:`;
    lines.push(marked('error', heading, session), ...keyLines(event.uncompared ?? [], event.uncomparedCount));
  }
  if (event.comparedWith !== undefined) lines.push(describeSource(event.comparedWith));
  const compared = counted(keys, 'key');
  if (event.unmatched !== undefined) lines.push(marked('error', event.unmatched, session));
  const undecidedCount = changingCount + (event.uncomparedCount ?? 0);
  if (differenceCount === 0 && event.unmatched !== undefined) return lines;
  if (differenceCount === 0 && undecidedCount > 0) return [...lines, 'The other keys are equal.'];
  if (differenceCount === 0) return [...lines, marked('done', `No difference in ${compared}.`, session)];
  return [
    ...lines,
    marked('error', `${counted(differenceCount, 'difference')} in ${compared}:`, session),
    ...differenceLines(event),
    ...(differences.some(({ kind }) => kind === 'ttl') ? [ttlHint] : []),
    ...(event.evictedOnSource === undefined ? [] : [evictionHint(event.evictedOnSource)]),
  ];
}

/** The count of each kind, and then examples of each. A short list of one kind needs no counts. */
function differenceLines({
  differenceCount,
  differenceKinds = {},
  differences,
}: EventOf<'verified'>): string[] {
  const kinds = (Object.keys(texts) as DataDifference['kind'][]).filter((kind) => kind in differenceKinds);
  const examples = kinds
    .flatMap((kind) => differences.filter((one) => one.kind === kind).slice(0, examplesOfKind))
    .map(({ name, kind }) => `    - ${name}: ${texts[kind]}`);
  const more = differenceCount - examples.length;
  if (kinds.length === 1 && more === 0) return examples;
  const width = String(differenceCount).length;
  return [
    ...kinds.map((kind) => `    ${String(differenceKinds[kind]).padStart(width)}  ${texts[kind]}`),
    more > 0 ? '  For example:' : '  These are:',
    ...examples,
    ...(more > 0 ? [`    and ${more} more; --json lists ${differences.length}`] : []),
  ];
}

function describeSource(source: ComparedWith): string {
  const name = nameOfSource(source);
  if (source.fromDb === undefined) return `Compared with ${name}.`;
  return `Compared database ${source.toDb} with database ${source.fromDb} of ${name}.`;
}

function nameOfSource(source: ComparedWith): string {
  if ('path' in source)
    return source.kind === 'file' ? `the file ${source.path}` : `the backup in ${source.path}`;
  return `the ${source.kind} at ${shortList(source.masters.toSorted())}`;
}

function evictionHint(keys: number): string {
  return `The source has an eviction policy and has evicted ${counted(keys, 'key')} since its start. A key that it evicts after a sync has ended is only on the target.`;
}
