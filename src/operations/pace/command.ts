/** `trib pace`: shows the jobs that run on a cluster and changes their pace. */
import { boolean } from '@oclif/core/flags';
import { TribCommand } from '../../cli/base-command.ts';
import { milliseconds, percent, wholeNumber } from '../../cli/flags.ts';
import { longestPauseMs, maxKeysPerSecond } from '../../runtime/jobs/messages.ts';

export class Pace extends TribCommand {
  static override group = { name: 'slots', position: 4 } as const;
  static override summary = 'Show, pause or throttle running slot moves.';
  static override description =
    'Finds every trib that is changing the cluster, on any machine. Without flags it shows these jobs; with flags it changes how fast they move keys.\n\nOn the terminal of the job, keys do the same: p pauses and continues, + and - change the rate, > and < the maximum pause.\n\nAn atomic migration that has begun cannot be slowed down: --pause and --max-load apply between migrations.';
  static override usage = 'pace HOST:PORT';
  static override examples = [
    '<%= config.bin %> pace 127.0.0.1:7000',
    '<%= config.bin %> pace 127.0.0.1:7000 --rate 2000 --max-pause 2',
    '<%= config.bin %> pace 127.0.0.1:7000 --max-load 50',
    '<%= config.bin %> pace 127.0.0.1:7000 --pause',
    '<%= config.bin %> pace 127.0.0.1:7000 --continue --rate 0',
  ];
  static override strict = false;
  static override flags = {
    rate: wholeNumber({
      summary: 'Maximum number of keys per second; 0: no limit.',
      helpValue: 'KEYS',
      min: 0,
      max: maxKeysPerSecond,
    }),
    'max-pause': milliseconds({
      summary: 'Limit on the time of one batch of keys; clients can wait two or three times as long.',
      min: 1,
      max: longestPauseMs,
    }),
    'max-load': percent({ summary: "Largest share of a busy master's time that trib takes; 100: no limit." }),
    pause: boolean({ summary: 'Pause the moves until --continue.', exclusive: ['continue'] }),
    continue: boolean({ summary: 'Continue after --pause.' }),
  };

  override async run(): Promise<void> {
    const { flags, raw } = await this.parse(Pace);
    const { runPace } = await import('./cli.ts');
    await runPace(this.wordsOf(raw), flags, (endpoints) => this.session(flags, endpoints));
  }
}
