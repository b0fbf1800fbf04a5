/** `trib nodes`: lists the nodes of a cluster. */
import { TribCommand } from '../../cli/base-command.ts';

export class Nodes extends TribCommand {
  static override group = { name: 'inspect', position: 4 } as const;
  static override summary = 'List all nodes with their roles, slots and keys.';
  static override usage = 'nodes HOST:PORT';
  static override examples = ['<%= config.bin %> nodes 127.0.0.1:7000'];
  static override strict = false;

  override async run(): Promise<void> {
    const { flags, raw } = await this.parse(Nodes);
    const { runLook } = await import('../check/look.ts');
    const { report } = await import('./lines.ts');
    await runLook(report, this.wordsOf(raw), (endpoints) => this.session(flags, endpoints));
  }
}
