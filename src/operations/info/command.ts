/** `trib info`: counts the keys, slots and replicas of each master. */
import { TribCommand } from '../../cli/base-command.ts';

export class Info extends TribCommand {
  static override group = { name: 'inspect', position: 3 } as const;
  static override summary = 'Show the number of keys, slots and replicas of each master.';
  static override usage = 'info HOST:PORT';
  static override examples = ['<%= config.bin %> info 127.0.0.1:7000'];
  static override strict = false;

  override async run(): Promise<void> {
    const { flags, raw } = await this.parse(Info);
    const { runLook } = await import('../check/look.ts');
    const { report } = await import('./lines.ts');
    await runLook(report, this.wordsOf(raw), (endpoints) => this.session(flags, endpoints));
  }
}
