/** Base classes of the commands: flags for output and connections, the session, and error reporting. */

import { Command } from '@oclif/core/command';
import type { Input } from '@oclif/core/interfaces';
import type { OperationOptions } from '../context/options.ts';
import { systemClock } from '../core/clock.ts';
import { hideSecrets } from '../core/secrets.ts';
import type { TribEvent } from '../events/events.ts';
import type { Sides } from './access/advised-access.ts';
import {
  type Access,
  accessOf,
  type ConnectionFlags,
  connectionFlags,
  type Others,
  secretsOfRun,
} from './access/connection.ts';
import { approvesAll } from './access/environment.ts';
import { withMissingHost } from './access/missing-host.ts';
import { clusterIn, clusterOf, type NamedCluster, noCluster } from './access/seeds.ts';
import type { CliDialect } from './dialects/dialect.ts';
import { failureOf, reportFailure } from './endings/report-error.ts';
import {
  type FlagsOf,
  type localFlags,
  outputFlags,
  type standaloneFlags,
  verboseFlags,
} from './flags/shared.ts';
import type { HelpGroup } from './help/help.ts';
import type { Setup } from './runner.ts';
import {
  canAskIn,
  modeOfWords,
  type OutputMode,
  processSession,
  type Session,
  writeCluster,
  writeLog,
} from './session.ts';
import { refuseSecondNumbers } from './usage/split-lists.ts';
import { type Follower, followersIn, warnOfSecondValues } from './usage/stray-words.ts';
import { ownFlagsIn } from './usage/typed-flags.ts';
import { withUnitHint } from './usage/unit-hint.ts';
import { asksForHelp, refusedFlagOf, refuseSwitchValues, translateUsageError } from './usage/usage-error.ts';
import type { CommandLog } from './verbose/command-log.ts';
import { writeWarning } from './views/marks.ts';

type SessionFlags = FlagsOf<typeof outputFlags> &
  Partial<FlagsOf<typeof verboseFlags & typeof standaloneFlags>> &
  ConnectionFlags;

function modeOf({ json, events }: SessionFlags): OutputMode {
  return json ? 'json' : events ? 'events' : 'human';
}

/** Base of commands that choose their own flags. */
export abstract class BareCommand extends Command {
  declare static group?: HelpGroup;
  /** Set by main.ts if the command line was one for redis-cli. */
  declare static dialect: CliDialect | undefined;
  protected readonly dialect = BareCommand.dialect;
  #sides: Sides | undefined;
  #typedLine: Sides['typedLine'];
  #names: Session['names'];
  #commandLog: CommandLog | undefined;
  #followers: readonly Follower[] = [];
  readonly #forgetSecrets = hideSecrets(() => secretsOfRun(this.argv));

  /** Parses the command line. `words` are its arguments in order; `given` names the flags that are not defaults. */
  protected async read<Own extends object, Base extends object>(
    command: Input<Own, Base, object>,
    argv?: string[],
  ) {
    refuseSwitchValues(argv ?? this.argv, this.ctor);
    // oclif would not see an inherited `strict`.
    const { strict, baseFlags } = command;
    const { flags, raw } = await this.parse({ ...command, strict, baseFlags } as typeof command, argv);
    this.#followers = followersIn(raw);
    const words = raw.flatMap((token) => (token.type === 'arg' ? token.input : []));
    const typed = ownFlagsIn(raw, this.ctor.flags);
    this.#typedLine = {
      command: (this.id ?? '').replaceAll(':', ' '),
      tokens: raw,
      ownFlags: this.ctor.flags ?? {},
      baseFlags: this.ctor.baseFlags ?? {},
      isTranslated: this.dialect !== undefined,
    };
    const wordsAfter = (...names: string[]): string[] =>
      this.#followers.flatMap(({ flag, word }) => (names.includes(flag) ? word : []));
    return {
      flags,
      words,
      given: new Set(raw.flatMap((token) => (token.type === 'flag' ? token.flag : []))),
      /** The flags of this command without the common ones, each with its words. */
      typed,
      /** The arguments right after the values of flags. */
      followers: this.#followers,
      /** The argument right after the value of --from, which may be meant as another value. */
      afterFrom: wordsAfter('from')[0],
      /** The same for the nodes of `trib scale`. */
      afterNodes: wordsAfter('add', 'remove'),
      /** The same for patterns: the name user:42 is also a valid address. */
      afterPatterns: wordsAfter('match', 'exclude'),
    };
  }

  /** Opens the session of this run, and says which cluster it is about if no argument does. */
  protected async session(
    flags: SessionFlags,
    named: NamedCluster = noCluster,
    others?: Others,
  ): Promise<Session> {
    const mode = modeOf(flags);
    if (flags.verbose) {
      const { CommandLog } = await import('./verbose/command-log.ts');
      this.#commandLog = new CommandLog(systemClock, writeLog);
    }
    const reached = await this.#accessOf(flags, named, others);
    const { cluster } = reached;
    const access = { ...reached, sides: { ...reached.sides, typedLine: this.#typedLine } };
    this.#sides = access.sides;
    const session: Session = processSession(
      { mode, colour: !flags['no-color'], isQuiet: flags.quiet, commandLog: this.#commandLog },
      access,
      this.dialect,
    );
    this.#names = session.names;
    if (cluster.origin !== undefined) writeCluster(session);
    if (cluster.passedOver !== undefined) {
      const name = `@${cluster.passedOver.cluster.profile.name}`;
      const text = `TRIB_CLUSTER is not used, because ${name} lists none of these addresses. To use it, add ${name}.`;
      writeWarning(text, session);
    }
    await refuseSecondNumbers(this.#followers, session);
    warnOfSecondValues(this.#followers, session);
    for (const text of this.dialect?.warnings ?? []) writeWarning(text, session);
    return this.advisingFor(session, flags);
  }

  async #accessOf(flags: SessionFlags, cluster: NamedCluster, others: Others | undefined): Promise<Access> {
    if (cluster.passedOver === undefined) return accessOf(flags, cluster, others);
    const { accessByMembership } = await import('./profiles/members.ts');
    return accessByMembership(flags, cluster, cluster.passedOver, others, this.#commandLog?.onRequest);
  }

  /** Fits the advised commands of a session to a single server, if the flags or the plan name one. */
  protected advisingFor(
    session: Session,
    { standalone }: { readonly standalone?: boolean | undefined },
  ): Session {
    if (!standalone) return session;
    this.#sides = { ...session.sides, standalone };
    return { ...session, sides: this.#sides };
  }

  protected override async finally(): Promise<void> {
    this.#commandLog?.flush();
    this.#forgetSecrets();
  }

  protected override async catch(error: unknown): Promise<void> {
    this.#commandLog?.flush();
    // Otherwise oclif adds a warning for developers to a usage error if NODE_ENV is "test".
    this.parsed = true;
    if (asksForHelp(error, this.argv)) {
      const { showHelp } = await import('./help/help.ts');
      await showHelp(this.id, this.config.options.root);
      return;
    }
    const failure = failureOf(
      translateUsageError(error, this.id ?? '', this.ctor, this.argv),
      secretsOfRun(this.argv),
      this.#sides,
    );
    // The flags of redis-cli have other names, and no units.
    const explained =
      this.dialect === undefined
        ? withUnitHint(failure, this.argv, this.ctor.flags, refusedFlagOf(error))
        : failure;
    const mode = modeOfWords(this.argv);
    const isForPerson = mode === 'human' && process.stderr.isTTY && this.dialect === undefined;
    const shown = isForPerson
      ? (await import('./access/bus-port.ts')).withBusPortHint(explained, [
          ...(this.#sides?.cluster.addresses ?? []),
          ...this.argv,
        ])
      : explained;
    await reportFailure(withMissingHost(shown, this.argv), mode, this.dialect, this.#names);
  }
}

/** Base of commands that connect to existing nodes. */
export abstract class TribCommand extends BareCommand {
  static override baseFlags = { ...outputFlags, ...verboseFlags, ...connectionFlags };
  /** Commands read their arguments themselves, as `words`. */
  static override strict = false;

  /** True if a command that changes a cluster may ask which. A script must fail instead of waiting. */
  protected mayAsk(flags: SessionFlags & { readonly yes?: boolean | undefined }): boolean {
    return canAskIn(modeOf(flags)) && this.dialect === undefined && !flags.yes && !approvesAll(process.env);
  }

  /** Opens the session of a command that only reads, and whose arguments all name its cluster. */
  protected async readingSession(
    flags: SessionFlags & Partial<FlagsOf<typeof localFlags>>,
    words: readonly string[],
  ): Promise<Session> {
    const cluster =
      flags.dir === undefined ? clusterOf(words, { onlyReads: true }) : clusterIn(flags.dir, words);
    return this.session(flags, await cluster);
  }

  /** Runs an operation with a Runner, whose options complete those in `own`. */
  protected async operate<Options extends OperationOptions>(
    session: Session,
    setup: Setup,
    operation: (options: Options) => AsyncIterable<TribEvent>,
    own: NoInfer<Omit<Options, 'seeds'>>,
  ): Promise<void> {
    const { Runner } = await import('./runner.ts');
    const runner = new Runner(session, setup);
    await runner.run(operation({ ...runner.options, ...own } as OperationOptions as Options));
  }
}
