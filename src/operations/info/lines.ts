/** Output of `trib info`. */

import { topologyData } from '../../cli/views/data.ts';
import { clusterInfoLines } from '../../cli/views/node-lines.ts';
import { totalKeys } from '../../cluster/copies.ts';
import { mastersOf } from '../../cluster/topology.ts';
import { lines, type Report, warnOfSilentMasters } from '../check/report.ts';

export const report: Report = {
  async text(topology, session) {
    if (session.isTerminal)
      return lines((await import('../../cli/views/terminal/nodes.ts')).infoLines(topology, session));
    warnOfSilentMasters(topology, session);
    return lines(clusterInfoLines(topology));
  },
  data: (topology) => ({
    keys: totalKeys(topology),
    masters: topologyData({ ...topology, nodes: mastersOf(topology) }),
  }),
};
