/** `trib down`: stops a cluster that `trib up` started. */
import { boolean, string } from '@oclif/core/flags';
import { BareCommand, outputFlags } from '../../cli/base-command.ts';

export class Down extends BareCommand {
  static override group = { name: 'local', position: 2 } as const;
  static override summary = 'Stop a local cluster and delete its files.';
  static override description =
    'Data of a cluster that was started with "trib up --keep" is kept; --purge deletes it.';
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --dir ./cluster',
  ];
  static override flags = {
    dir: string({ summary: 'Folder that was given to "trib up".', helpValue: 'DIR' }),
    purge: boolean({ summary: 'Also delete the data of a cluster that was started with --keep.' }),
    'if-exists': boolean({ summary: 'Succeed if the folder has no cluster.' }),
    ...outputFlags,
  };

  override async run(): Promise<void> {
    const { flags } = await this.parse(Down);
    const { runDown } = await import('./cli.ts');
    await runDown(await this.session(flags, []), flags);
  }
}
