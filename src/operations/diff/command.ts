/** `trib diff`: compares a topology file with the live cluster. */
import { TribCommand } from '../../cli/base-command.ts';

export class Diff extends TribCommand {
  static override group = { name: 'inspect', position: 7 } as const;
  static override summary = 'Compare a topology file with the cluster.';
  static override description =
    'Queries the nodes in the file and all nodes that they know. Exits 1 if there are differences. "trib apply FILE" changes the cluster to match the file. "-" reads the file from standard input.';
  static override usage = 'diff FILE';
  static override examples = [
    '<%= config.bin %> diff cluster.yaml',
    '<%= config.bin %> diff cluster.yaml --json',
  ];
  static override strict = false;

  override async run(): Promise<void> {
    const { flags, raw } = await this.parse(Diff);
    const { runDiff } = await import('../topology/cli.ts');
    await runDiff(this.wordsOf(raw), (endpoints) => this.session(flags, endpoints));
  }
}
