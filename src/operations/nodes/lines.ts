/** Output of `trib nodes`. */

import { clusterData } from '../../cli/views/data.ts';
import { groupData } from '../../cli/views/group/data.ts';
import { groupTable } from '../../cli/views/group/lines.ts';
import { nodeTable } from '../../cli/views/node-table.ts';
import { tableLines } from '../../cli/views/table.ts';
import { lines, migrationLines, type Report } from '../check/report.ts';

export const report: Report = {
  async text(topology, session) {
    if (session.isTerminal)
      return lines((await import('../../cli/views/terminal/nodes.ts')).nodesLines(topology, session));
    return lines(tableLines(nodeTable(topology))) + migrationLines(topology);
  },
  data: clusterData,
  group: {
    async text(group, session) {
      if (!session.isTerminal) return lines(tableLines(groupTable(group)));
      return lines((await import('../../cli/views/terminal/group.ts')).groupNodesLines(group, session));
    },
    data: groupData,
  },
};
