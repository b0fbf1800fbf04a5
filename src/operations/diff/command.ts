/** `trib diff`: compares a topology file with the live cluster. */

import { TribCommand } from '../../cli/base-command.ts';
import { Runner } from '../../cli/runner.ts';
import { TribError } from '../../core/errors.ts';
import { diffOutput } from '../topology/lines.ts';
import { layoutIn } from '../topology/read-file.ts';
import { diff } from '../topology/run.ts';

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

  override async run(): Promise<void> {
    const { flags, words } = await this.read(Diff);
    const [file, ...others] = words;
    if (file === undefined || others.length > 0) throw new TribError('usage', 'Expected one topology FILE.');
    const layout = await layoutIn(file);
    const runner = new Runner(await this.session(flags), { output: diffOutput });
    await runner.run(diff({ ...runner.options, layout }));
  }
}
