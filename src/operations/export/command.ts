/** `trib export`: prints a cluster as a topology file. */
import { TribCommand } from '../../cli/base-command.ts';

export class Export extends TribCommand {
  static override group = { name: 'inspect', position: 8 } as const;
  static override summary = 'Print a cluster as a topology file.';
  static override description =
    'The file has the nodes, their roles and zones, and each master\'s share of the slots, for "trib diff", "trib apply" and "trib create". It is YAML, or JSON with --json. It has no keys: "trib backup" saves those. If a node does not answer, the file is printed with a warning and the exit code is 1.';
  static override usage = 'export HOST:PORT';
  static override examples = [
    '<%= config.bin %> export 127.0.0.1:7000 > layout.yaml',
    '<%= config.bin %> export 127.0.0.1:7000 --json',
  ];
  static override strict = false;

  override async run(): Promise<void> {
    const { flags, raw } = await this.parse(Export);
    const { runExport } = await import('./cli.ts');
    await runExport(this.wordsOf(raw), (endpoints) => this.session(flags, endpoints));
  }
}
