/** `trib restart`: restarts all nodes, one at a time, while the cluster serves clients. */

import { clusterOf } from '../../cli/access/seeds.ts';
import { TribCommand } from '../../cli/base-command.ts';
import { restartFlags } from '../../cli/flags/restart.ts';
import { dataLossFlags, evictionFlags, planFlags, riskFlag } from '../../cli/flags/shared.ts';
import { warnOfSecondAddress } from '../../cli/usage/stray-words.ts';
import { TribError } from '../../core/errors.ts';
import { withDetails } from '../../core/text.ts';
import { restartMeansOf } from './exec.ts';
import { output } from './lines.ts';
import { restart } from './run.ts';

export class Restart extends TribCommand {
  static override group = { name: 'nodes', position: 9 } as const;
  static override summary = 'Restart all nodes, one at a time, while clients use them.';
  static override description =
    'For an upgrade in place or a new configuration. Replicas go first. Each master hands over to a replica before its turn, and gets its role back at the end. A node must be back, loaded and in sync before the next one is restarted; it may return at a new address. trib stops at the first node that does not return.\n\nCOMMAND runs in a shell on this machine, once for each node, without a terminal. Put it in single quotes, so that your own shell does not expand the variables. It is never saved: give it again to "trib resume" and "trib apply".';
  static override usage = 'restart HOST:PORT --exec COMMAND';
  static override examples = [
    '<%= config.bin %> restart 10.0.0.1:6379 --dry-run',
    `<%= config.bin %> restart 10.0.0.1:6379 --exec 'ssh "$TRIB_NODE_HOST" sudo systemctl restart redis'`,
    '<%= config.bin %> restart 10.0.0.1:6379 --exec ./upgrade-node.sh --restart-timeout 20m',
  ];
  static override flags = {
    ...restartFlags,
    'allow-downtime': riskFlag('Proceed although clients will get errors, as when a master has no replica.'),
    ...evictionFlags,
    ...dataLossFlags,
    ...planFlags,
  };

  override async run(): Promise<void> {
    const { flags, words } = await this.read(Restart);
    const lacksExec = flags.exec === undefined && !flags['dry-run'];
    const cluster = await clusterOf(words, { asks: this.mayAsk(flags) && !lacksExec });
    if (lacksExec)
      throw new TribError('usage', 'Missing --exec COMMAND, the command that restarts a node.', {
        hint: withDetails('For example:', [
          `--exec 'ssh "$TRIB_NODE_HOST" sudo systemctl restart "redis@$TRIB_NODE_PORT"'`,
        ]),
      });
    const means = restartMeansOf(flags);
    const question = 'Do you want to restart these nodes?';
    const session = await this.session(flags, cluster);
    warnOfSecondAddress(words, 'trib restarts all nodes.', session);
    await this.operate(session, { output, flags, question }, restart, means);
  }
}
