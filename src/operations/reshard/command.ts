/** `trib reshard`: moves slots of one or more masters to another. */

import { string } from '@oclif/core/flags';
import { TribCommand } from '../../cli/base-command.ts';
import { guardFlags, planFlags, wholeNumber } from '../../cli/flags.ts';
import { moveFlags } from '../../cli/move-flags.ts';

export class Reshard extends TribCommand {
  static override group = { name: 'slots', position: 1 } as const;
  static override summary = 'Move slots and their keys to another master while clients use them.';
  static override description =
    'Each source gives slots in proportion to how many it has, lowest slots first. With --range instead of --from and --slots, exactly those slots move, except those that the target has already. A node is given as its ID, an ID prefix or host:port.\n\nOn a terminal the command asks for missing values; from a pipe it reads them line by line. Ctrl-C finishes the slots in progress and prints the command to continue. If a crash left a slot open, run the same command again: it finishes that slot first.';
  static override usage = 'reshard HOST:PORT --from NODE[,NODE]|all --to NODE --slots N';
  static override examples = [
    '<%= config.bin %> reshard 127.0.0.1:7000 --from all --to 127.0.0.1:7003 --slots 4096',
    '<%= config.bin %> reshard 127.0.0.1:7000 --from 5b2c,10a4 --to 8f30 --slots 100 --yes',
    '<%= config.bin %> reshard 127.0.0.1:7000 --range 100-200,5000 --to 8f30',
  ];
  static override strict = false;
  static override flags = {
    from: string({
      summary: 'Masters to take slots from, or "all".',
      helpValue: 'NODE[,NODE]',
      multiple: true,
      multipleNonGreedy: true,
      delimiter: ',',
    }),
    to: string({ summary: 'Master that receives the slots.', helpValue: 'NODE' }),
    slots: wholeNumber({ summary: 'Number of slots to move.', helpValue: 'N', min: 1, max: 16384 }),
    range: string({
      summary: 'Move exactly these slots, such as 100-200,5000.',
      helpValue: 'SLOTS',
      multiple: true,
      multipleNonGreedy: true,
      exclusive: ['from', 'slots'],
    }),
    ...moveFlags,
    ...guardFlags,
    ...planFlags,
  };

  override async run(): Promise<void> {
    const { flags, raw } = await this.parse(Reshard);
    const { runReshard } = await import('./cli.ts');
    await runReshard(this.wordsOf(raw), flags, (endpoints) => this.session(flags, endpoints));
  }
}
