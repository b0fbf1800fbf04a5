/** `trib check`: finds what is wrong with a cluster. */

import { boolean } from '@oclif/core/flags';
import { TribCommand } from '../../cli/base-command.ts';
import { localFlags, volumeFlags } from '../../cli/flags/shared.ts';
import { Runner } from '../../cli/runner.ts';
import { exitCodes } from '../../core/errors.ts';
import { withZonesFile, zonesFlags } from '../topology/zones-flag.ts';
import { output } from './lines.ts';
import { check } from './run.ts';

export class Check extends TribCommand {
  static override group = { name: 'inspect', position: 1 } as const;
  static override summary = 'Find problems in a cluster and the commands that fix them.';
  static override description =
    'Queries every node. Says first whether the cluster will heal by itself. Reports unreachable nodes, open and uncovered slots, disagreement between nodes, lagging replicas and more. In an outage, follow the remedies from the top: they secure the best copy of the data first. Further addresses name nodes that the cluster no longer knows. Exits 1 if there is an error or a slot is open.\n\nA master that refuses writes because of maxmemory, min-replicas-to-write or a failed save is an error. The check writes no key, so clients can get errors that it does not see. "trib call HOST:PORT --masters info errorstats" counts the errors that each master has returned.';
  static override usage = 'check HOST:PORT';
  static override examples = [
    '<%= config.bin %> check 127.0.0.1:7000',
    '<%= config.bin %> check 127.0.0.1:7000 --search-multiple-owners',
    '<%= config.bin %> check 127.0.0.1:7000 --json',
    '<%= config.bin %> check 127.0.0.1:7000 --prometheus',
  ];
  static override flags = {
    ...localFlags,
    ...zonesFlags,
    ...volumeFlags,
    'search-multiple-owners': boolean({
      summary: 'Also search for slots that several masters own or hold keys of.',
    }),
    prometheus: boolean({
      summary: 'Print the result as metrics, in the text format of Prometheus.',
      exclusive: ['json', 'events'],
    }),
  };

  override async run(): Promise<void> {
    const { flags, words } = await this.read(Check);
    const metrics = flags.prometheus ? await import('./prometheus.ts') : undefined;
    const session = await this.readingSession(flags, words)
      .then((opened) => withZonesFile(opened, flags))
      .catch((error: unknown) => {
        metrics?.printUnchecked(words);
        throw error;
      });
    // With metrics, standard output has nothing else.
    const silent = { ...session, isTerminal: false, write() {}, print() {} };
    const runner = new Runner(flags.prometheus ? silent : session, { output });
    const searchOwners = flags['search-multiple-owners'];
    const events = check({ ...runner.options, searchOwners, judge: session.dialect?.judge });
    await runner.run(metrics?.withMetrics(events, session) ?? events);
    if (runner.checked?.nodes.some(({ refusal }) => refusal === 'denied')) process.exitCode = exitCodes.auth;
  }
}
