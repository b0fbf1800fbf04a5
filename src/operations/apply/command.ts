/** `trib apply`: runs a saved plan, or changes a cluster to match a topology file. */

import { boolean } from '@oclif/core/flags';
import { TribCommand } from '../../cli/base-command.ts';
import { dataLossFlags, guardFlags, planFlags, waitForNodesFlags } from '../../cli/flags.ts';
import { moveFlags } from '../../cli/move-flags.ts';
import { restartFlags } from '../../cli/restart-flags.ts';
import { sourceFlags } from '../../cli/source-flags.ts';

export class Apply extends TribCommand {
  static override group = { name: 'nodes', position: 6 } as const;
  static override summary = 'Run a saved plan, or change a cluster to match a topology file.';
  static override description =
    'FILE is a plan that was saved with --plan, or a topology file (docs/topology-file.md).\n\nPlan: steps that are done are skipped, so applying a plan again finishes it. If the plan no longer fits the cluster, nothing is changed and the exit code is 5. HOST:PORT lists the present addresses of its nodes, such as other forwarded ports.\n\nTopology file: new nodes join, replicas take over, slots move and replicas are assigned to their masters where the cluster differs from the file. Nodes that are not in the file are reported; --prune removes them.';
  static override usage = 'apply FILE [HOST:PORT]';
  static override examples = [
    '<%= config.bin %> reshard 127.0.0.1:7000 --from all --to 8f30 --slots 100 --plan move.json --yes',
    '<%= config.bin %> apply move.json',
    '<%= config.bin %> apply cluster.yaml',
    '<%= config.bin %> apply cluster.yaml --prune --dry-run',
  ];
  static override strict = false;
  static override flags = {
    prune: boolean({ summary: 'Remove nodes that are not in the topology file.' }),
    'allow-few-masters': boolean({ summary: 'Allow a new cluster with one or two masters.' }),
    ...moveFlags,
    ...guardFlags,
    ...dataLossFlags,
    ...waitForNodesFlags,
    ...planFlags,
    ...sourceFlags,
    ...restartFlags,
  };

  override async run(): Promise<void> {
    const { flags, raw } = await this.parse(Apply);
    const { runApply } = await import('./cli.ts');
    await runApply(this.wordsOf(raw), { ...flags, given: this.givenFlags(raw) }, (endpoints) =>
      this.session(flags, endpoints, { flags }),
    );
  }
}
