/** `trib export`: prints a cluster as a topology file. */

import { TribCommand } from '../../cli/base-command.ts';
import { eventLine } from '../../cli/views/data.ts';
import { exitCodes } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { asJson, asYaml } from './lines.ts';
import { exportLayout } from './run.ts';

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

  override async run(): Promise<void> {
    const { flags, words } = await this.read(Export);
    const session = await this.readingSession(flags, words);
    for await (const event of exportLayout(session.connection)) {
      if (session.mode === 'events') session.print(eventLine(event));
      else if (event.type === 'exported')
        session.write(session.mode === 'json' ? asJson(event.layout) : asYaml(event.layout));
      else if (event.type === 'note') session.printError(say`[WARNING] ${event.message}`);
      if (event.type === 'finished' && !event.ok) process.exitCode = exitCodes.failed;
    }
  }
}
