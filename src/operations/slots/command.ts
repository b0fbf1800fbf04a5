/** `trib slots`: shows a map of the slots, by master or by load. */

import { boolean } from '@oclif/core/flags';
import { TribCommand } from '../../cli/base-command.ts';
import { seconds } from '../../cli/flags.ts';
import { clusterData } from '../../cli/views/data.ts';
import { writeResult } from '../../cli/views/result.ts';
import { slotMapLines } from '../../cli/views/slot-map.ts';
import { mastersOf, slotOwners, type Topology } from '../../cluster/topology.ts';
import { formatRanges, rangesOf } from '../../protocol/slots/slot-set.ts';
import { lines, migrationLines, type Report, showReport, warnOfSilentMasters } from '../check/report.ts';
import { heatData, heatLines } from './heat-map.ts';
import { slotHeat } from './run.ts';

const report: Report = {
  text(topology, session) {
    warnOfSilentMasters(topology, session);
    return lines(slotMapLines(topology, session.paint)) + migrationLines(topology);
  },
  data: slotsData,
};

export class Slots extends TribCommand {
  static override group = { name: 'inspect', position: 5 } as const;
  static override summary = 'Show a map of the slots: owners, uncovered and open slots, load.';
  static override description =
    'With --heat, measures the load of each slot (CLUSTER SLOT-STATS). This needs Valkey 8.0, Redis 8.2 or bundled nodes, with the counters of cluster-slot-stats-enabled turned on.';
  static override usage = 'slots HOST:PORT';
  static override examples = [
    '<%= config.bin %> slots 127.0.0.1:7000',
    '<%= config.bin %> slots 127.0.0.1:7000 --heat',
  ];
  static override flags = {
    heat: boolean({ summary: 'Show which slots use the most processor time and traffic.' }),
    measure: seconds({
      summary: 'How long to measure the load with --heat, 5 seconds by default.',
      min: 1,
      max: 3600,
      dependsOn: ['heat'],
    }),
  };

  override async run(): Promise<void> {
    const { flags, words } = await this.read(Slots);
    const session = await this.readingSession(flags, words);
    if (!flags.heat) return showReport(report, session);

    const { measure = 5 } = flags;
    if (session.isTerminal) session.writeError(`Measuring the load of each slot for ${measure} s...\n`);
    const heat = await slotHeat(session.connection, measure * 1000);
    if (session.mode === 'human') session.write(lines(heatLines(heat, session.paint)));
    else writeResult(session, 'survey', heatData(heat), 'load-measured');
  }
}

function slotsData(topology: Topology): unknown {
  const { migrations } = clusterData(topology);
  const owners = slotOwners(topology);
  const uncovered = owners.flatMap((owner, slot) => (owner === undefined ? [slot] : []));
  const open = topology.nodes.flatMap(({ id, migrating, importing }) => [
    ...migrating.map(({ slot, nodeId }) => ({ slot, state: 'migrating', on: id, other: nodeId })),
    ...importing.map(({ slot, nodeId }) => ({ slot, state: 'importing', on: id, other: nodeId })),
  ]);
  return {
    masters: mastersOf(topology).map(({ id, address, slots, slotCount }) => ({
      id,
      host: address.host,
      port: address.port,
      slots: formatRanges(slots, ','),
      slotCount,
    })),
    uncovered: formatRanges(rangesOf(uncovered), ','),
    open,
    ...(migrations === undefined ? {} : { migrations }),
  };
}
