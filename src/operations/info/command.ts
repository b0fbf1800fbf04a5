/** `trib info`: counts the keys, slots and replicas of each master. */

import { TribCommand } from '../../cli/base-command.ts';
import { topologyData } from '../../cli/views/data.ts';
import { clusterInfoLines } from '../../cli/views/node-lines.ts';
import { totalKeys } from '../../cluster/copies.ts';
import { mastersOf } from '../../cluster/topology.ts';
import { lines, type Report, showReport, warnOfSilentMasters } from '../check/report.ts';

const report: Report = {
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

export class Info extends TribCommand {
  static override group = { name: 'inspect', position: 3 } as const;
  static override summary = 'Show the number of keys, slots and replicas of each master.';
  static override usage = 'info HOST:PORT';
  static override examples = ['<%= config.bin %> info 127.0.0.1:7000'];

  override async run(): Promise<void> {
    const { flags, words } = await this.read(Info);
    await showReport(report, await this.readingSession(flags, words));
  }
}
