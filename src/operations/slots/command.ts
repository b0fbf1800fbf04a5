/** `trib slots`: shows a map of the slots, by master or by load. */

import { boolean } from '@oclif/core/flags';
import { TribCommand } from '../../cli/base-command.ts';
import { localFlags, seconds } from '../../cli/flags/shared.ts';
import { writeResult } from '../../cli/views/result.ts';
import { lines, showReport } from '../check/report.ts';
import { heatData, heatLines } from './heat-map.ts';
import { report } from './lines.ts';
import { slotHeat } from './run.ts';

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
    ...localFlags,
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
    if (session.isTerminal) session.printError(`Measuring the load of each slot for ${measure} s...`);
    const heat = await slotHeat(session.connection, measure * 1000);
    if (session.mode === 'human') session.write(lines(heatLines(heat, session.paint)));
    else writeResult(session, 'survey', heatData(heat), 'load-measured');
  }
}
