/** `trib nodes`: lists the nodes of a cluster. */

import { TribCommand } from '../../cli/base-command.ts';
import { clusterData } from '../../cli/views/data.ts';
import { groupData } from '../../cli/views/group/data.ts';
import { groupTable } from '../../cli/views/group/lines.ts';
import { nodeTable } from '../../cli/views/node-table.ts';
import { tableLines } from '../../cli/views/table.ts';
import { lines, migrationLines, type Report, showReport } from '../check/report.ts';

const report: Report = {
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

export class Nodes extends TribCommand {
  static override group = { name: 'inspect', position: 4 } as const;
  static override summary = 'List all nodes with their roles, slots and keys.';
  static override usage = 'nodes HOST:PORT';
  static override examples = ['<%= config.bin %> nodes 127.0.0.1:7000'];

  override async run(): Promise<void> {
    const { flags, words } = await this.read(Nodes);
    await showReport(report, await this.readingSession(flags, words));
  }
}
