/** `trib del-node`: removes a node from a cluster. */

import { boolean } from '@oclif/core/flags';
import { TribCommand } from '../../cli/base-command.ts';
import { dataLossFlags, guardFlags, planFlags } from '../../cli/flags.ts';
import { moveFlags } from '../../cli/move-flags.ts';

export class DelNode extends TribCommand {
  static override group = { name: 'nodes', position: 3 } as const;
  static override summary = 'Remove a node from a cluster.';
  static override description =
    'The other nodes forget the node, and the node is reset. Its replicas are assigned to other masters, those with the fewest replicas first. Its process keeps running, and you can stop it. A node that is down can be removed if it has no slots.\n\nA master with slots is refused. If it has a replica, promote that first with trib failover: no key has to move. --drain moves the slots to the other masters instead. To put a new node in its place, use trib replace-node.\n\nReturns when no other node knows the removed one.';
  static override usage = 'del-node HOST:PORT NODE [--drain]';
  static override examples = [
    '<%= config.bin %> del-node 127.0.0.1:7000 8f30',
    '<%= config.bin %> del-node 127.0.0.1:7000 127.0.0.1:7006 --drain --yes',
  ];
  static override strict = false;
  static override flags = {
    drain: boolean({ summary: 'First move the slots of the node to the other masters.' }),
    'if-exists': boolean({
      summary: 'Succeed if the node has left already, and finish removing it if needed.',
    }),
    ...moveFlags,
    ...guardFlags,
    ...dataLossFlags,
    ...planFlags,
  };

  override async run(): Promise<void> {
    const { flags, raw } = await this.parse(DelNode);
    const { runDelNode } = await import('./cli.ts');
    await runDelNode(this.wordsOf(raw), flags, (endpoints) => this.session(flags, endpoints));
  }
}
