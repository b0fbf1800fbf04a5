/** `trib status`: shows the state of a cluster that `trib up` started. */
import { string } from '@oclif/core/flags';
import { BareCommand, outputFlags, passwordFlags } from '../../cli/base-command.ts';

export class Status extends BareCommand {
  static override group = { name: 'local', position: 3 } as const;
  static override summary = 'Show the processes, nodes and problems of a local cluster.';
  static override description =
    'Exits 0 if all processes run and the cluster has no errors, otherwise 1. The TLS certificates are found automatically; a password must be given again.';
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --dir ./cluster --json',
  ];
  static override flags = {
    dir: string({ summary: 'Folder that was given to "trib up".', helpValue: 'DIR' }),
    ...outputFlags,
    ...passwordFlags,
  };

  override async run(): Promise<void> {
    const { flags } = await this.parse(Status);
    const { runStatus } = await import('./cli.ts');
    await runStatus(await this.session(flags, []), flags.dir);
  }
}
