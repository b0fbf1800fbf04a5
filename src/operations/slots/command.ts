/** `trib slots`: shows a map of the slots, by master or by load. */
import { boolean } from '@oclif/core/flags';
import { TribCommand } from '../../cli/base-command.ts';
import { seconds } from '../../cli/flags.ts';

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
  static override strict = false;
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
    const { flags, raw } = await this.parse(Slots);
    const words = this.wordsOf(raw);
    if (flags.heat) {
      const { runHeat } = await import('./heat.ts');
      await runHeat(words, flags.measure ?? 5, (endpoints) => this.session(flags, endpoints));
      return;
    }
    const { runLook } = await import('../check/look.ts');
    const { report } = await import('./lines.ts');
    await runLook(report, words, (endpoints) => this.session(flags, endpoints));
  }
}
