/** Shows a group of Sentinels on a terminal: its problems, its nodes, and a summary. */

import { describeRemedy } from '../../../core/advice.ts';
import { counted } from '../../../core/counted.ts';
import type { Text } from '../../../core/text.ts';
import type { GroupFinding } from '../../../sentinel/finding.ts';
import type { Group } from '../../../sentinel/group.ts';
import type { Session } from '../../session.ts';
import { groupRows, masterSummary } from '../group/lines.ts';
import { columns } from './columns.ts';
import { spaced, verdict } from './health.ts';
import { stateColour } from './nodes.ts';
import type { Problem } from './problems.ts';

/** Output of `trib check`. */
export function groupCheckLines(group: Group, findings: readonly GroupFinding[], session: Session): Text[] {
  const problems: Problem[] = findings.map(({ severity, message, cure }) => ({
    severity,
    lines: [message],
    remedies: cure?.map(describeRemedy) ?? [],
  }));
  return [
    ...spaced(problems, session),
    verdict(problems, 'The Sentinels agree, and can replace a master that fails', session),
    ...summaryLines(group).map((line) => session.paint('dim', `  ${line}`)),
  ];
}

/** Output of `trib nodes`. */
export function groupNodesLines(group: Group, session: Session): string[] {
  return [
    ...groupColumns(group, session),
    '',
    ...summaryLines(group).map((line) => session.paint('dim', line)),
  ];
}

/** `pidOf`: for an additional column with the process ID of an address. */
export function groupColumns(
  group: Group,
  session: Session,
  pidOf: (address: string) => string = () => '',
): string[] {
  const rows = groupRows(group);
  const several = group.masters.length > 1;
  const branch = (role: string): string => (role === 'replica' ? `${session.signs.branch} ` : '');
  return columns(
    [
      { head: 'node', cells: rows.map(({ address, role }) => branch(role) + address) },
      { head: 'role', cells: rows.map(({ role }) => role) },
      { head: 'master', cells: rows.map(({ master }) => (several ? master : '')) },
      { head: 'keys', cells: rows.map(({ keys }) => keys), align: 'right' },
      { head: 'state', cells: rows.map(({ state }) => state), colour: stateColour },
      { head: 'pid', cells: rows.map(({ address }) => pidOf(address)), align: 'right' },
      { head: 'priority', cells: rows.map(({ priority }) => priority), align: 'right', spare: 1 },
      { head: 'version', cells: rows.map(({ version }) => version), spare: 2 },
    ],
    session,
    0,
  );
}

/** "mymaster: 127.0.0.1:6379, 2 replicas, 3 Sentinels, 1200 keys" */
function summaryLines(group: Group): string[] {
  return group.masters.map((watched) => {
    const { view } = watched.master;
    return `${masterSummary(group, watched)}${view === undefined ? '' : `, ${counted(view.keyCount, 'key')}`}`;
  });
}
