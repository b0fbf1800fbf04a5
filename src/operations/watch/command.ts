/** `trib watch`: shows a live view of a cluster. */
import { boolean } from '@oclif/core/flags';
import { TribCommand } from '../../cli/base-command.ts';
import { seconds } from '../../cli/flags.ts';

export class Watch extends TribCommand {
  static override group = { name: 'inspect', position: 2 } as const;
  static override summary = 'Show a live view of nodes, load, slot moves, failovers and problems.';
  static override description =
    'Press q to quit, and the arrow keys to scroll the nodes if they do not fit. Without a terminal the view is printed once. --json prints one JSON object for each interval, --events one for each failover, lost node or slot move. Each node spends less time on the watch than on one INFO a second.';
  static override usage = 'watch HOST:PORT';
  static override examples = [
    '<%= config.bin %> watch 127.0.0.1:7000',
    '<%= config.bin %> watch 127.0.0.1:7000 --once',
    '<%= config.bin %> watch 127.0.0.1:7000 --json --interval 10',
  ];
  static override strict = false;
  static override flags = {
    interval: seconds({
      summary: 'Time between updates.',
      min: 0.5,
      max: 3600,
      default: 1,
    }),
    once: boolean({ summary: 'Print the view once and exit.' }),
  };

  override async run(): Promise<void> {
    const { flags, raw } = await this.parse(Watch);
    const { runWatch } = await import('./cli.ts');
    await runWatch(this.wordsOf(raw), flags, (endpoints) => this.session(flags, endpoints));
  }
}
