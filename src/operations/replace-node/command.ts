/** `trib replace-node`: replaces a node with a new one. */

import { TribCommand } from '../../cli/base-command.ts';
import { dataLossFlags, evictionFlags, planFlags } from '../../cli/flags.ts';

export class ReplaceNode extends TribCommand {
  static override group = { name: 'nodes', position: 4 } as const;
  static override summary = 'Replace a node with a new, empty node.';
  static override description =
    'The new node first becomes a replica and receives all data. For a replica, that completes the replacement. For a master, the new node then takes over, and the other replicas follow it. Finally the other nodes forget the old node, and it is reset. Its process keeps running, and you can stop it.\n\nTo take a host out of service, replace its nodes one after the other: every master keeps its replicas meanwhile.';
  static override usage = 'replace-node HOST:PORT OLD_NODE NEW_HOST:PORT';
  static override examples = [
    '<%= config.bin %> replace-node 127.0.0.1:7000 8f30 127.0.0.1:7010',
    '<%= config.bin %> replace-node 127.0.0.1:7000 127.0.0.1:7002 127.0.0.1:7010 --yes',
  ];
  static override strict = false;
  static override flags = { ...evictionFlags, ...dataLossFlags, ...planFlags };

  override async run(): Promise<void> {
    const { flags, raw } = await this.parse(ReplaceNode);
    const { runReplaceNode } = await import('./cli.ts');
    await runReplaceNode(this.wordsOf(raw), flags, (endpoints) => this.session(flags, endpoints));
  }
}
