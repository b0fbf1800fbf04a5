/** `trib add-node`: adds an empty node to a cluster. */
import { boolean, string } from '@oclif/core/flags';
import { TribCommand } from '../../cli/base-command.ts';
import { consentGiven, planFlags, waitForNodesFlags } from '../../cli/flags.ts';

export class AddNode extends TribCommand {
  static override group = { name: 'nodes', position: 2 } as const;
  static override summary = 'Add an empty node to a cluster.';
  static override description =
    'The node joins as a master without slots, or with --replica as a replica. It must be empty and not part of a cluster. A new master gets the function libraries of the cluster.\n\nReturns when all nodes know the new node and its role, so you can add its replica and give it slots at once, with trib rebalance --use-empty-masters. A node that was just removed can be added again without waiting.';
  static override usage = 'add-node NEW_HOST:PORT EXISTING_HOST:PORT [--replica] [--master-id NODE]';
  static override examples = [
    '<%= config.bin %> add-node 127.0.0.1:7006 127.0.0.1:7000',
    '<%= config.bin %> add-node 127.0.0.1:7007 127.0.0.1:7000 --replica',
    '<%= config.bin %> add-node 127.0.0.1:7007 127.0.0.1:7000 --replica --master-id 8f30',
  ];
  static override strict = false;
  static override flags = {
    replica: boolean({
      summary: 'Add the node as a replica; without --master-id, of the master with the fewest replicas.',
      aliases: ['slave'],
    }),
    'master-id': string({
      summary: 'Master of the new replica; needs --replica.',
      helpValue: 'NODE',
      aliases: ['primary-id'],
      dependsOn: ['replica'],
    }),
    'if-not-exists': boolean({
      summary: 'Succeed if the node is a member already, and finish adding it if needed.',
    }),
    ...waitForNodesFlags,
    ...planFlags,
    yes: consentGiven,
  };

  override async run(): Promise<void> {
    const { flags, raw } = await this.parse(AddNode);
    const { runAddNode } = await import('./cli.ts');
    await runAddNode(this.wordsOf(raw), flags, (endpoints) => this.session(flags, endpoints));
  }
}
