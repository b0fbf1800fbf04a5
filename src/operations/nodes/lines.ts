/** Output of `trib nodes`. */

import { clusterData } from '../../cli/views/data.ts';
import { groupData } from '../../cli/views/group/data.ts';
import { groupTable } from '../../cli/views/group/lines.ts';
import { writeWarning } from '../../cli/views/marks.ts';
import { nodeTable } from '../../cli/views/node-table.ts';
import { tableLines } from '../../cli/views/table.ts';
import { type SortKey, sortedNodes } from '../../cluster/model/node-order.ts';
import { lines, migrationLines, type Report } from '../check/report.ts';

export const reportBy = (sort: SortKey | undefined): Report => ({
  async text(topology, session) {
    if (session.isTerminal)
      return lines((await import('../../cli/views/terminal/nodes.ts')).nodesLines(topology, session, sort));
    return lines([...tableLines(nodeTable(topology, sort)), ...migrationLines(topology)]);
  },
  data: (topology) => clusterData(topology, sortedNodes(topology, sort)),
  group: {
    async text(group, session) {
      if (sort !== undefined) writeWarning('--sort is ignored for the nodes of a Sentinel.', session);
      if (!session.isTerminal) return lines(tableLines(groupTable(group)));
      return lines((await import('../../cli/views/terminal/group.ts')).groupNodesLines(group, session));
    },
    data: groupData,
  },
});
