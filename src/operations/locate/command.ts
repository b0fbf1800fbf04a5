/** `trib locate`: shows where keys are. */
import { TribCommand } from '../../cli/base-command.ts';
import { wholeNumber } from '../../cli/flags.ts';

export class Locate extends TribCommand {
  static override group = { name: 'inspect', position: 9 } as const;
  static override summary = 'Show the slot, master, replicas, type and size of keys.';
  static override description =
    'The size is the memory of the key; the length counts the bytes of a string or the elements of a collection. While a slot moves, the output says which end has the key. A key that does not exist has the type "none". The exit code is 1 only if a key could not be looked up.';
  static override usage = 'locate HOST:PORT KEY...';
  static override examples = [
    "<%= config.bin %> locate 127.0.0.1:7000 user:42 '{user:42}:cart'",
    '<%= config.bin %> locate 127.0.0.1:7000 --json -- -key-with-a-dash',
  ];
  static override strict = false;
  static override flags = {
    database: wholeNumber({
      summary: 'Database of the keys, on Valkey 9; 0 by default.',
      helpValue: 'N',
      min: 0,
      max: 2 ** 31 - 1,
    }),
  };

  override async run(): Promise<void> {
    const { flags, raw } = await this.parse(Locate);
    const { runLocate } = await import('./cli.ts');
    await runLocate(this.wordsOf(raw), flags, (endpoints) => this.session(flags, endpoints));
  }
}
