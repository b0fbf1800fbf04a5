/** `trib reshard`: moves slots of one or more masters to another. */

import { custom, string } from '@oclif/core/flags';
import { clusterOf } from '../../cli/access/seeds.ts';
import { TribCommand } from '../../cli/base-command.ts';
import { moveOptionsOf, movePlanFlags } from '../../cli/flags/move.ts';
import { downtimeFlags, parseWholeNumber } from '../../cli/flags/shared.ts';
import { operateOrContinue } from '../../cli/runs/repeated.ts';
import { withoutSeparators } from '../../cli/usage/habits.ts';
import { refuseSplitList } from '../../cli/usage/split-lists.ts';
import { explainStray, refuseStrayNode, warnOfStray } from '../../cli/usage/stray-words.ts';
import { unlessWrong } from '../../cli/usage/usage-error.ts';
import { TribError } from '../../core/errors.ts';
import { quotedInput } from '../../core/secrets.ts';
import { say } from '../../core/text.ts';
import { parseRanges } from '../../plan/slot-ranges.ts';
import { SLOT_COUNT } from '../../protocol/slots/key-slot.ts';
import { AskedRequest } from './asked-request.ts';
import { output } from './lines.ts';
import { sourcesOf } from './plan.ts';
import { reshard } from './run.ts';

const slotCount = custom<number>({
  parse: async (input) => {
    const isList = /[-,]/.test(input) && unlessWrong(() => parseRanges(input)) !== undefined;
    if (!isList || Number(withoutSeparators(input)) <= SLOT_COUNT)
      return parseWholeNumber(input, { name: 'slots', min: 1, max: SLOT_COUNT });
    throw new TribError('usage', say`--slots takes a number of slots, not ${quotedInput(input)}.`, {
      hint: say`To move the slots with these numbers, use --range ${input} in place of --slots and --from.`,
    });
  },
});

export class Reshard extends TribCommand {
  static override group = { name: 'slots', position: 1 } as const;
  static override summary = 'Move slots and their keys to another master while clients use them.';
  static override description =
    'Each source gives slots in proportion to how many it has, lowest slots first. With --range instead of --from and --slots, exactly those slots move, except those that the target has already. A node is given as its ID, an ID prefix, its name, host:port or its port.\n\nOn a terminal the command asks for missing values; from a pipe it reads them line by line. Ctrl-C finishes the slots in progress and prints the command to continue. After a crash, the same command continues its unfinished plan on this machine, as "trib resume" does.';
  static override usage = 'reshard [HOST:PORT] --from NODE[,NODE]|all --to NODE --slots N';
  static override examples = [
    '<%= config.bin %> reshard --from 7000 --to 7001 --slots 100',
    '<%= config.bin %> reshard 127.0.0.1:7000 --from all --to 127.0.0.1:7003 --slots 4096',
    '<%= config.bin %> reshard 127.0.0.1:7000 --range 100-200,5000 --to 8f30',
  ];
  static override flags = {
    from: string({
      summary: 'Masters to take slots from, or "all".',
      helpValue: 'NODE[,NODE]',
      multiple: true,
      multipleNonGreedy: true,
      delimiter: ',',
    }),
    to: string({ summary: 'Master that receives the slots.', helpValue: 'NODE' }),
    slots: slotCount({ summary: 'Number of slots to move.', helpValue: 'N' }),
    range: string({
      summary: 'Move exactly these slots, such as 100-200,5000.',
      helpValue: 'SLOTS',
      multiple: true,
      multipleNonGreedy: true,
      exclusive: ['from', 'slots'],
    }),
    ...downtimeFlags,
    ...movePlanFlags,
  };

  override async run(): Promise<void> {
    const { flags, words, afterFrom, followers, given } = await this.read(Reshard);
    refuseStrayNode(followers, 'from');
    const stray = flags.from?.includes('all') ? undefined : afterFrom;
    const nodes = [...(flags.from ?? []), flags.to];
    const cluster = await clusterOf(words, { nodes, asks: this.mayAsk(flags) }).catch((error) =>
      explainStray(error, stray),
    );
    const ranges = flags.range?.flatMap(parseRanges);
    const session = await this.session(flags, cluster);
    await refuseSplitList(followers, 'from', nodes, session);
    warnOfStray(stray, session);
    const typed = {
      sourceIds: flags.from && sourcesOf(flags.from),
      targetId: flags.to,
      slots: flags.slots,
      ranges,
    };
    const asked = new AskedRequest(typed, moveOptionsOf(flags, given), session);
    const question = 'Do you want to proceed with the proposed reshard plan?';
    await operateOrContinue(session, { output, flags, question, request: asked.forRepetition }, reshard, {
      request: asked.forPlan,
    });
  }
}
