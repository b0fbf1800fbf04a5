/**
 * Lines about inconsistent slots: their owners, open ends and keys on each master. After a search for multiple
 * owners, also redis-cli's lines about those. Source: redis-cli.c clusterManagerCheckCluster.
 */

import { remedyLines } from '../../cli/views/check-lines.ts';
import type { EventOf, Output } from '../../cli/views/output.ts';
import { ownersIn, type SlotReport } from '../../cluster/slots/slot-report.ts';
import { systemClock } from '../../core/clock.ts';
import { groupBy } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import { describeJob } from '../../jobs/job-text.ts';
import { listRanges, rangesOf } from '../../protocol/slots/slot-set.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';

const maxLines = 50;

export const output: Output = {
  findings: 'result',
  pipe: {
    on: { 'slots-examined': slotReportLines, 'slots-moving': jobLines },
    finished: (_, { findings }) => remedyLines(findings),
  },
};

function jobLines({ moves }: EventOf<'slots-moving'>): string[] {
  const jobs = new Map(moves.flatMap(({ job }) => (job === null ? [] : [[job.id, job]])));
  return Array.from(jobs.values(), (job) => `[NOTE] ${describeJob(job, systemClock.nowMs())}`);
}

export function slotReportLines({ slots, searched }: EventOf<'slots-examined'>): string[] {
  const groups = groupsOf(slots);
  const shown = groups.slice(0, maxLines).map(reportLine);
  const more = groups.slice(maxLines).reduce((sum, group) => sum + group.length, 0);
  if (more > 0) shown.push(`and ${more} more slots`);
  const lines = shown.map((line) => `[WARNING] ${line}`);
  return searched ? [...lines, ...ownerLines(slots)] : lines;
}

type Group = readonly [SlotReport, ...SlotReport[]];

/** Groups slots that have the same owners and open ends, whatever their number of keys. */
function groupsOf(slots: readonly SlotReport[]): Group[] {
  const stateOf = ({ masters }: SlotReport): string =>
    masters.map(({ id, owns, state, otherId }) => `${id} ${owns} ${state} ${otherId}`).join();
  return [...groupBy(slots, stateOf).values()];
}

function reportLine(group: Group): string {
  const [{ masters }] = group;
  const them = group.length === 1 ? 'it' : 'them';
  const parts = masters.map(({ node, owns, state, otherId }, index) => {
    const keys = group.reduce((sum, report) => sum + (report.masters[index]?.keys ?? 0), 0);
    const other = masters.find((master) => master.id === otherId)?.node;
    const name = other === undefined ? `${otherId?.slice(0, 8)}...` : formatAddress(other);
    const words = [
      ...(owns ? [`owns ${them}`] : []),
      ...(state === null ? [] : [`${state} ${state === 'migrating' ? 'to' : 'from'} ${name}`]),
      counted(keys, 'key'),
    ];
    return `${formatAddress(node)} ${words.join(', ')}`;
  });
  const owned = masters.some(({ owns }) => owns) ? [] : [`no master that answers owns ${them}`];
  const ranges = listRanges(rangesOf(group.map(({ slot }) => slot)));
  return `${group.length === 1 ? 'Slot' : 'Slots'} ${ranges}: ${[...owned, ...parts].join('; ')}.`;
}

function ownerLines(slots: readonly SlotReport[]): string[] {
  const several = slots.filter((report) => ownersIn(report).length > 1);
  return [
    '>>> Check for multiple slot owners...',
    ...several.flatMap((report) => [
      `[WARNING] Slot ${report.slot} has ${ownersIn(report).length} owners:`,
      ...ownersIn(report).map(({ node }) => `    ${formatAddress(node)}`),
    ]),
    ...(several.length === 0 ? ['[OK] No multiple owners found.'] : []),
  ];
}
