/** `trib wait`: waits until a cluster is ready. */

import { option } from '@oclif/core/flags';
import { TribCommand } from '../../cli/base-command.ts';
import { milliseconds } from '../../cli/flags/shared.ts';
import type { Output } from '../../cli/views/output.ts';
import { conditions } from '../../cluster/model/readiness.ts';
import { wait, waitDefaults } from './run.ts';

const output: Output = {
  pipe: { success: 'The cluster is ready.' },
  terminal: { ending: () => 'The cluster is ready after' },
};

export class Wait extends TribCommand {
  static override group = { name: 'inspect', position: 6 } as const;
  static override summary = 'Wait until a cluster is available, converged or fully replicated.';
  static override description =
    '- ok: masters that answer serve all slots. Replicas, and masters that were replaced by a replica, may be down.\n- converged: every node answers, knows all others, and agrees with them about slots and roles.\n- replicas: every replica answers, is connected to its master, and has all data that the master had when the wait began.\n- listed: every node that answers lists every healthy replica in CLUSTER SLOTS, where clients look for them.\n\nWith several conditions, all must hold at the same time. The command also waits for a cluster that has not started yet. After --timeout it lists what is missing and exits 6.';
  static override usage = 'wait HOST:PORT [--for CONDITION] [--timeout MS]';
  static override examples = [
    '<%= config.bin %> wait 127.0.0.1:7000',
    '<%= config.bin %> wait 127.0.0.1:7000 --for converged --for replicas --for listed --timeout 30000',
  ];
  static override flags = {
    for: option({
      summary: 'Condition to wait for: ok, converged, replicas or listed. Can be given several times.',
      helpValue: 'CONDITION',
      options: conditions,
      multiple: true,
      multipleNonGreedy: true,
      delimiter: ',',
      default: [...waitDefaults.for],
    })(),
    timeout: milliseconds({
      summary: 'Maximum time to wait.',
      min: 0,
      max: 2_147_483_647,
      default: waitDefaults.timeoutMs,
    }),
  };

  override async run(): Promise<void> {
    const { flags, words } = await this.read(Wait);
    const session = await this.readingSession(flags, words);
    await this.operate(session, { output }, wait, { for: flags.for, timeoutMs: flags.timeout });
  }
}
