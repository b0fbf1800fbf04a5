/** `trib resume`: finishes a plan that was interrupted. */

import { boolean } from '@oclif/core/flags';
import { TribCommand } from '../../cli/base-command.ts';
import { changeFlags, dataLossFlags, guardFlags } from '../../cli/flags.ts';
import { restartFlags } from '../../cli/restart-flags.ts';
import { sourceFlags } from '../../cli/source-flags.ts';

export class Resume extends TribCommand {
  static override group = { name: 'repair', position: 2 } as const;
  static override summary = 'Finish an interrupted operation.';
  static override description =
    'trib saves every plan on this machine before the first change and deletes it when it is done. After a crash, a lost connection or Ctrl-C, this command shows when a plan was started and what is left of it, and finishes it. With HOST:PORT, only plans for that cluster count. If there are several plans, you choose one; in a script, they are listed and the exit code is 2.\n\nWith --yes, a plan is refused (exit code 5) if it was started more than 24 hours ago or if other slots have changed owners since, unless it left slots half moved. "trib apply FILE" runs it anyway.\n\nIf a plan no longer fits the cluster, nothing is changed and the exit code is 5.';
  static override usage = 'resume [HOST:PORT]';
  static override examples = [
    '<%= config.bin %> resume',
    '<%= config.bin %> resume 127.0.0.1:7000 --yes',
    '<%= config.bin %> resume 127.0.0.1:7000 --forget',
  ];
  static override strict = false;
  static override flags = {
    ...guardFlags,
    ...dataLossFlags,
    ...changeFlags,
    ...sourceFlags,
    ...restartFlags,
    forget: boolean({
      summary: 'Delete the unfinished plans and leave the cluster as it is.',
      exclusive: ['dry-run', 'join-timeout'],
    }),
  };

  override async run(): Promise<void> {
    const { flags, raw } = await this.parse(Resume);
    const { runResume } = await import('./cli.ts');
    await runResume(this.wordsOf(raw), flags, (endpoints) => this.session(flags, endpoints, { flags }));
  }
}
