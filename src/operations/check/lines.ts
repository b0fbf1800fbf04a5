/**
 * Lines about inconsistent slots: their owners, open ends and keys on each master. After a search for multiple
 * owners, also redis-cli's lines about those. Source: redis-cli.c clusterManagerCheckCluster.
 */

import type { Session } from '../../cli/session.ts';
import { remedyLines } from '../../cli/views/check-lines.ts';
import type { Output } from '../../cli/views/output.ts';
import { ownersIn, type SlotReport } from '../../cluster/slot-report.ts';
import { formatRanges, rangesOf } from '../../protocol/slots/slot-set.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import type { TribEvent } from '../../runtime/events.ts';

const maxLines = 50;

export const output: Output = {
  findings: 'result',
  pipe: {
    event: (event, session) => (event.type === 'slots-examined' ? slotReportLines(event, session) : []),
    finished: (_, session, { findings }) => remedyLines(findings, session),
  },
};

export function slotReportLines(
  { slots, searched }: TribEvent & { type: 'slots-examined' },
  { paint }: Session,
): string[] {
  const groups = groupsOf(slots);
  const shown = groups.slice(0, maxLines).map(reportLine);
  const more = groups.slice(maxLines).reduce((sum, group) => sum + group.length, 0);
  if (more > 0) shown.push(`and ${more} more slots`);
  const lines = shown.map((line) => paint('yellow', `[WARNING] ${line}`));
  return searched ? [...lines, ...ownerLines(slots, paint)] : lines;
}

type Group = readonly [SlotReport, ...SlotReport[]];

/** Groups slots that have the same owners and open ends, whatever their number of keys. */
function groupsOf(slots: readonly SlotReport[]): Group[] {
  const groups = new Map<string, [SlotReport, ...SlotReport[]]>();
  for (const report of slots) {
    const key = report.masters.map(({ id, owns, state, otherId }) => `${id} ${owns} ${state} ${otherId}`);
    const group = groups.get(key.join());
    if (group === undefined) groups.set(key.join(), [report]);
    else group.push(report);
  }
  return [...groups.values()];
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
      `${keys} ${keys === 1 ? 'key' : 'keys'}`,
    ];
    return `${formatAddress(node)} ${words.join(', ')}`;
  });
  const owned = masters.some(({ owns }) => owns) ? [] : [`no master that answers owns ${them}`];
  const ranges = formatRanges(rangesOf(group.map(({ slot }) => slot)), ',');
  return `${group.length === 1 ? 'Slot' : 'Slots'} ${ranges}: ${[...owned, ...parts].join('; ')}.`;
}

function ownerLines(slots: readonly SlotReport[], paint: Session['paint']): string[] {
  const several = slots.filter((report) => ownersIn(report).length > 1);
  return [
    paint('bold', '>>> Check for multiple slot owners...'),
    ...several.flatMap((report) => [
      paint('yellow', `[WARNING] Slot ${report.slot} has ${ownersIn(report).length} owners:`),
      ...ownersIn(report).map(({ node }) => `    ${formatAddress(node)}`),
    ]),
    ...(several.length === 0 ? [paint('green', '[OK] No multiple owners found.')] : []),
  ];
}
