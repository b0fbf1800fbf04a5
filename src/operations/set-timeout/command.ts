/** `trib set-timeout`: sets the node timeout of a cluster. */
import { TribCommand } from '../../cli/base-command.ts';
import { changeFlags, consentGiven } from '../../cli/flags.ts';

export class SetTimeout extends TribCommand {
  static override summary = 'Set the node timeout on every node.';
  static override description =
    'Sets cluster-node-timeout, at least 100 ms, and saves it to the configuration file of each node. Nodes without a configuration file are reported. Exits 1 if a node could not be changed.';
  static override usage = 'set-timeout HOST:PORT MS';
  static override examples = [
    '<%= config.bin %> set-timeout 127.0.0.1:7000 15000',
    '<%= config.bin %> set-timeout 127.0.0.1:7000 5s --dry-run',
  ];
  static override strict = false;
  static override flags = { 'dry-run': changeFlags['dry-run'], yes: consentGiven };

  override async run(): Promise<void> {
    const { flags, raw } = await this.parse(SetTimeout);
    const { runSetTimeout } = await import('./cli.ts');
    await runSetTimeout(this.wordsOf(raw), flags, (endpoints) => this.session(flags, endpoints));
  }
}
