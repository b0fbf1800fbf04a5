/** `trib locate`: shows where keys are. */

import { impliedCluster, takeCluster } from '../../cli/access/seeds.ts';
import { TribCommand } from '../../cli/base-command.ts';
import { wholeNumber } from '../../cli/flags/shared.ts';
import { writeJson } from '../../cli/session.ts';
import { wrongWords } from '../../cli/usage/words.ts';
import { eventLine } from '../../cli/views/data.ts';
import { exitCodes } from '../../core/errors.ts';
import { unescapeKey } from '../../core/escape.ts';
import type { KeyLocation } from '../../survey/key-location.ts';
import { beginsWithKey, withKeyHint } from './first-word.ts';
import { locationsText } from './lines.ts';
import { locate } from './run.ts';

export class Locate extends TribCommand {
  static override group = { name: 'inspect', position: 9 } as const;
  static override summary = 'Show the slot, master, replicas, type and size of keys.';
  static override description =
    'Give a key as trib prints it: \\xNN is a byte, and \\\\ a backslash. The size is the memory of the key; the length counts the bytes of a string or the elements of a collection. While a slot moves, the output says which end has the key. A key that does not exist has the type "none". The exit code is 1 only if a key could not be looked up.\n\nWith a default cluster, HOST:PORT may be left out. A first key such as user:6379 can then pass for an address: name the cluster before it.';
  static override usage = 'locate HOST:PORT KEY...';
  static override examples = [
    "<%= config.bin %> locate 127.0.0.1:7000 user:42 '{user:42}:cart'",
    '<%= config.bin %> locate 127.0.0.1:7000 --json -- -key-with-a-dash',
  ];
  static override flags = {
    database: wholeNumber({
      summary: 'Database of the keys, on Valkey 9; 0 by default.',
      helpValue: 'N',
      min: 0,
      max: 2 ** 31 - 1,
    }),
  };

  override async run(): Promise<void> {
    const { flags, words } = await this.read(Locate);
    const implied = beginsWithKey(words) ? await impliedCluster({ onlyReads: true }) : undefined;
    const { cluster, rest: keys } =
      implied === undefined
        ? await takeCluster(words, 1, { onlyReads: true })
        : { cluster: implied, rest: words };
    if (keys.length === 0) throw wrongWords('Missing KEY, the key to locate.', Locate.usage, cluster);
    const session = await this.session(flags, cluster);
    const request = { keys: keys.map(unescapeKey), database: flags.database };
    const locations: KeyLocation[] = [];
    try {
      for await (const event of locate({ ...request, ...session.connection })) {
        if (session.mode === 'events') session.print(eventLine(event));
        if (event.type === 'key-located') locations.push(event.location);
      }
    } catch (error) {
      throw keys.length < words.length ? withKeyHint(error, words[0] ?? '') : error;
    }
    const errors = new Set(locations.flatMap(({ error }) => error ?? []));
    if (errors.size > 0) process.exitCode = exitCodes.failed;
    if (session.mode === 'json') writeJson(session, { ok: errors.size === 0, keys: locations });
    if (session.mode !== 'human') return;
    const asTyped = locations.map((location, index) => ({ ...location, key: keys[index] ?? '' }));
    session.write(await locationsText(asTyped, session));
    for (const error of errors) session.printError(`[ERR] ${error}`);
  }
}
