/** `trib pace`: shows the jobs that run on a cluster and changes their pace. */

import { boolean } from '@oclif/core/flags';
import { clusterOf } from '../../cli/access/seeds.ts';
import { TribCommand } from '../../cli/base-command.ts';
import { type FlagsOf, milliseconds, percent, wholeNumber } from '../../cli/flags/shared.ts';
import { writeResult } from '../../cli/views/result.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { longestPauseMs, maxKeysPerSecond, type PaceChange } from '../../jobs/messages.ts';
import { linesOf } from './lines.ts';
import { changePace } from './run.ts';

type Flags = FlagsOf<typeof Pace.flags>;

export class Pace extends TribCommand {
  static override group = { name: 'slots', position: 4 } as const;
  static override summary = 'Show, pause or throttle running moves and deletions.';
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
    const { flags, words } = await this.read(Pace);
    const change = changeOf(flags);
    const cluster = await clusterOf(words, { onlyReads: change === undefined, asks: this.mayAsk(flags) });
    const session = await this.session(flags, cluster);
    const jobs = await changePace({ change, ...session.connection });
    if (jobs.length === 0 && change !== undefined) {
      throw new TribError('failed', 'No trib is changing this cluster, so there is no pace to set.', {
        hint: say`Set the pace when you start a job: ${advice`trib reshard --rate N --max-pause MS`}. Jobs whose ACL user has no access to Pub/Sub channels are not found.`,
      });
    }
    if (session.mode !== 'human')
      writeResult(session, 'pace', { ok: true, changed: change !== undefined, jobs }, 'jobs');
    else if (jobs.length === 0) session.write('No trib is changing this cluster.\n');
    else session.print(...jobs.flatMap(linesOf));
  }
}

/** Returns undefined if no flag changes the pace. */
function changeOf(flags: Flags): PaceChange | undefined {
  const { rate, pause } = flags;
  const maxPauseMs = flags['max-pause'];
  const maxLoadPercent = flags['max-load'];
  const change: PaceChange = {
    ...(pause || flags.continue ? { paused: !flags.continue } : {}),
    ...(rate === undefined ? {} : { keysPerSecond: rate === 0 ? null : rate }),
    ...(maxPauseMs === undefined ? {} : { maxPauseMs }),
    ...(maxLoadPercent === undefined ? {} : { maxLoadPercent }),
  };
  return Object.keys(change).length === 0 ? undefined : change;
}
