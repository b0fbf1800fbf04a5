/** Base classes of the commands: flags for output and connections, the session, and error reporting. */

import { Command } from '@oclif/core/command';
import { boolean } from '@oclif/core/flags';
import type { Input } from '@oclif/core/interfaces';
import type { Endpoint } from '../protocol/text/addresses.ts';
import { accessOf, type ConnectionFlags, connectionFlags, givenPasswords } from './connection.ts';
import type { Dialect } from './dialects/dialect.ts';
import { secretsOf } from './environment.ts';
import type { FlagsOf } from './flags.ts';
import type { HelpGroup } from './help.ts';
import { failureOf, reportFailure } from './report-error.ts';
import { modeOfWords, processSession, type Session } from './session.ts';
import { translateUsageError } from './usage-error.ts';

export const outputFlags = {
  json: boolean({ summary: 'Print one JSON document.', helpGroup: 'GLOBAL', exclusive: ['events'] }),
  events: boolean({ summary: 'Print each event as a line of JSON as it happens.', helpGroup: 'GLOBAL' }),
  'no-color': boolean({ summary: 'Turn off colours, as NO_COLOR does.', helpGroup: 'GLOBAL' }),
};

/** Base of commands that choose their own flags. */
export abstract class BareCommand extends Command {
  declare static group?: HelpGroup;
  /** Set by main.ts if the command line was one for redis-cli. */
  declare static dialect: Dialect | undefined;
  protected readonly dialect = BareCommand.dialect;

  /** Parses the command line. `words` are its arguments in order; `given` names the flags that are not defaults. */
  protected async read<Own extends object, Base extends object>(
    command: Input<Own, Base, object>,
    argv?: string[],
  ) {
    // oclif would not see an inherited `strict`.
    const { strict, baseFlags } = command;
    const { flags, raw } = await this.parse({ ...command, strict, baseFlags } as typeof command, argv);
    return {
      flags,
      words: raw.flatMap((token) => (token.type === 'arg' ? token.input : [])),
      given: new Set(raw.flatMap((token) => (token.type === 'flag' ? token.flag : []))),
    };
  }

  /** Opens the session of this run. `endpoints` and `sources` are as for `accessOf`. */
  protected async session(
    flags: FlagsOf<typeof outputFlags> & ConnectionFlags,
    endpoints: readonly Endpoint[] = [],
    sources?: readonly Endpoint[],
  ): Promise<Session> {
    const mode = flags.json ? 'json' : flags.events ? 'events' : 'human';
    return processSession(mode, !flags['no-color'], await accessOf(flags, endpoints, sources), this.dialect);
  }

  protected override async catch(error: unknown): Promise<void> {
    const secrets = [...givenPasswords, ...secretsOf(process.env)];
    const failure = failureOf(translateUsageError(error, this.id ?? ''), secrets);
    await reportFailure(failure, modeOfWords(this.argv), this.dialect);
  }
}

/** Base of commands that connect to existing nodes. */
export abstract class TribCommand extends BareCommand {
  static override baseFlags = { ...outputFlags, ...connectionFlags };
  /** Commands read their arguments themselves, as `words`. */
  static override strict = false;
}
