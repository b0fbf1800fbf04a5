/** `trib info`: counts the keys, slots and replicas of each master. */

import { TribCommand } from '../../cli/base-command.ts';
import { showReport } from '../check/report.ts';
import { report } from './lines.ts';

export class Info extends TribCommand {
  static override group = { name: 'inspect', position: 3 } as const;
  static override summary = 'Show the number of keys, slots and replicas of each master.';
  static override usage = 'info HOST:PORT';
  static override examples = ['<%= config.bin %> info 127.0.0.1:7000'];

  override async run(): Promise<void> {
    const { flags, words } = await this.read(Info);
    await showReport(report, await this.readingSession(flags, words));
  }
}
