/** `trib check`: finds what is wrong with a cluster. */

import { boolean } from '@oclif/core/flags';
import { TribCommand } from '../../cli/base-command.ts';
import { exitCodes } from '../../core/errors.ts';

export class Check extends TribCommand {
  static override group = { name: 'inspect', position: 1 } as const;
  static override summary = 'Find problems in a cluster and the commands that fix them.';
  static override description =
    'Queries every node. Reports unreachable nodes, open and uncovered slots, disagreement between nodes, lagging replicas and more. In an outage, follow the remedies from the top: they secure the best copy of the data first. Further addresses name nodes that the cluster no longer knows. Exits 1 if there is an error or a slot is open.\n\nA healthy cluster may still refuse writes, for instance because of maxmemory, min-replicas-to-write or a failed snapshot. "trib call HOST:PORT --masters info errorstats" counts the errors that each master has returned.';
  static override usage = 'check HOST:PORT';
  static override examples = [
    '<%= config.bin %> check 127.0.0.1:7000',
    '<%= config.bin %> check 127.0.0.1:7000 --search-multiple-owners',
    '<%= config.bin %> check 127.0.0.1:7000 --json',
  ];
  static override strict = false;
  static override flags = {
    'search-multiple-owners': boolean({
      summary: 'Also search for slots that several masters own or hold keys of.',
    }),
  };

  override async run(): Promise<void> {
    const { flags, raw } = await this.parse(Check);
    const { seedsOf } = await import('../../cli/seeds.ts');
    const seeds = seedsOf(this.wordsOf(raw));
    const session = await this.session(flags, seeds);
    const [{ play }, { check }] = await Promise.all([import('../../cli/play.ts'), import('./run.ts')]);
    const { output } = await import('./lines.ts');
    let isDenied = false;
    await play(session, { output }, async function* (options) {
      const searchOwners = flags['search-multiple-owners'];
      for await (const event of check({ ...options, seeds, searchOwners, judge: session.dialect?.judge })) {
        if (event.type === 'checked')
          isDenied = event.topology.nodes.some(({ refusal }) => refusal === 'denied');
        yield event;
      }
    });
    if (isDenied) process.exitCode = exitCodes.auth;
  }
}
