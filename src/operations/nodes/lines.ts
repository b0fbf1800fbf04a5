/** Output of `trib nodes`. */
import type { Session } from '../../cli/session.ts';
import { clusterData, eventLine } from '../../cli/views/data.ts';
import { groupData } from '../../cli/views/group/data.ts';
import { groupTable } from '../../cli/views/group/lines.ts';
import { nodeTable } from '../../cli/views/node-table.ts';
import { renderTable } from '../../cli/views/table.ts';
import type { TribEvent } from '../../runtime/events.ts';
import { lines, migrationLines, type Report } from '../check/look.ts';

export const report: Report = {
  async text(topology, session) {
    if (session.isTerminal)
      return lines((await import('../../cli/views/terminal/nodes.ts')).nodesLines(topology, session));
    return (await renderTable(nodeTable(topology), session)) + migrationLines(topology);
  },
  data: clusterData,
  groupText,
};

async function groupText(event: TribEvent & { type: 'group-surveyed' }, session: Session): Promise<string> {
  const { group } = event;
  if (session.mode === 'events') return `${eventLine(event)}\n`;
  if (session.mode === 'json') return `${JSON.stringify(groupData(group), undefined, 2)}\n`;
  if (!session.isTerminal) return renderTable(groupTable(group), session);
  const { groupNodesLines } = await import('../../cli/views/terminal/group.ts');
  return lines(groupNodesLines(group, session));
}
