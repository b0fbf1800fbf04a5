/** Output of `trib info`. */

import { topologyData } from '../../cli/views/data.ts';
import { labelled } from '../../cli/views/marks.ts';
import { clusterInfoLines } from '../../cli/views/node-lines.ts';
import { totalKeys } from '../../cluster/copies.ts';
import { mastersOf, nameOfNode } from '../../cluster/topology.ts';
import { lines, type Report } from '../check/report.ts';

export const report: Report = {
  async text(topology, session) {
    if (session.isTerminal)
      return lines((await import('../../cli/views/terminal/nodes.ts')).infoLines(topology, session));
    // The lines of redis-cli leave them out.
    for (const node of mastersOf(topology).filter(({ view }) => view === undefined))
      session.writeError(
        `${labelled('warning', `Master ${nameOfNode(node)} does not answer; its keys are not counted.`)}\n`,
      );
    return lines(clusterInfoLines(topology));
  },
  data: (topology) => ({
    keys: totalKeys(topology),
    masters: topologyData({ ...topology, nodes: mastersOf(topology) }),
  }),
};
