/** `trib create`: creates a cluster from empty nodes, listed on the command line or in a topology file. */
import { boolean } from '@oclif/core/flags';
import { TribCommand } from '../../cli/base-command.ts';
import { planFlags, waitForNodesFlags, wholeNumber } from '../../cli/flags.ts';

export class Create extends TribCommand {
  static override group = { name: 'nodes', position: 1 } as const;
  static override summary = 'Create a cluster from empty nodes.';
  static override description =
    'Divides the 16384 slots among the masters and assigns each replica to a master, on another host if possible. Nodes must be empty and not part of a cluster.\n\nReturns when the cluster accepts writes: within a second if every master has a replica and the usual settings, otherwise after the node timeout of the masters, at most 5 s.\n\nWith a topology file (docs/topology-file.md) instead of addresses, nodes get the roles, weights and zones in the file. If the nodes already form that cluster, nothing is changed.';
  static override usage = 'create HOST:PORT HOST:PORT HOST:PORT... [--replicas N] | create FILE';
  static override examples = [
    '<%= config.bin %> create 10.0.0.1:7000 10.0.0.2:7000 10.0.0.3:7000',
    '<%= config.bin %> create 127.0.0.1:7000 127.0.0.1:7001 127.0.0.1:7002 127.0.0.1:7003 127.0.0.1:7004 127.0.0.1:7005 --replicas 1 --yes',
    '<%= config.bin %> create cluster.yaml',
    '<%= config.bin %> create 10.0.0.1:7000 10.0.0.2:7000 10.0.0.3:7000 --yes --wait-for-nodes 60s --if-not-exists',
  ];
  static override strict = false;
  static override flags = {
    replicas: wholeNumber({
      summary: 'Number of replicas for each master; 0 by default.',
      helpValue: 'N',
      min: 0,
      max: 1000,
    }),
    wait: boolean({
      summary:
        'Also wait until every replica is connected to its master. --no-wait: return before the cluster accepts writes.',
      allowNo: true,
    }),
    'allow-few-masters': boolean({
      summary: 'Allow one or two masters. Automatic failover needs at least three.',
    }),
    'if-not-exists': boolean({
      summary: 'Succeed if the nodes form a cluster already, and finish one that is half made.',
    }),
    ...waitForNodesFlags,
    ...planFlags,
  };

  override async run(): Promise<void> {
    const { flags, raw } = await this.parse(Create);
    const { runCreate } = await import('./cli.ts');
    await runCreate(this.wordsOf(raw), flags, (endpoints) => this.session(flags, endpoints));
  }
}
