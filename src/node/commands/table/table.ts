/**
 * The node's command table: compiles the rows for lookup by name, and holds each command's statistics.
 * Source: Redis server.c populateCommandTable, lookupCommandLogic.
 */
import { lacks, type Release, reportedRelease, type Since } from '../../config/releases.ts';
import type { Histogram } from './histogram.ts';
import { likelyKeyIndex, singleKeyIndex } from './keys.ts';
import { movableKeys } from './legacy-range.ts';
import type { AnyCommandRow, CommandFlag } from './row.ts';
import { rowIn } from './row-changes.ts';

/** Flags as bits, for fast checks. */
export const flagBits = {
  write: 1,
  readonly: 2,
  denyoom: 4,
  module: 1 << 23,
  admin: 8,
  pubsub: 16,
  noscript: 32,
  blocking: 64,
  loading: 128,
  stale: 256,
  skip_monitor: 512,
  skip_slowlog: 1024,
  asking: 2048,
  fast: 4096,
  no_auth: 8192,
  may_replicate: 16384,
  no_mandatory_keys: 1 << 15,
  no_async_loading: 1 << 16,
  no_multi: 1 << 17,
  allow_busy: 1 << 18,
  movablekeys: 1 << 19,
  sentinel: 1 << 20,
  protected: 1 << 21,
  touches_arbitrary_keys: 1 << 22,
} as const satisfies Record<CommandFlag, number>;

/** Statistics for commandstats and latencystats of INFO. */
export interface CommandStats {
  calls: number;
  microseconds: number;
  /** Rejected before they ran. */
  rejectedCalls: number;
  /** Ran and returned an error. */
  failedCalls: number;
  /** Durations in microseconds; undefined until the first recorded call. */
  latency: Histogram | undefined;
}

/** A compiled row. */
export interface Command extends AnyCommandRow {
  /** "cluster|meet" for a subcommand, "VADD" for a command of a module. */
  readonly fullName: string;
  readonly bits: number;
  /** Index in argv of the key if the command always has exactly one, else 0. */
  readonly keyIndex: number;
  /** Index in argv where a key can be expected, else 0. */
  readonly likelyKeyIndex: number;
  /** True if the command can have keys, so that a cluster must route it. */
  readonly hasKeys: boolean;
  /**
   * True for commands that are always short: those with the flag `fast`, and SET. Redis does not flag SET only
   * because it may free a large value.
   */
  readonly brief: boolean;
  readonly container: Command | undefined;
  readonly subcommands?: readonly Command[] | undefined;
  /** By name in lower case; undefined without subcommands. */
  readonly subcommandByName: ReadonlyMap<string, Command> | undefined;
  readonly stats: CommandStats;
}

export interface CommandTable {
  /** The release that the node reports. It decides every reply in which releases differ. */
  readonly release: Release;
  /** The release in `compatibility`, if any. It decides only which commands and options exist. */
  readonly limit: Release | undefined;
  /** True if the command or option that `since` introduced exists; always true without a limit. */
  has(since: Since): boolean;
  /** True if the node's release has the reply that `since` changed. */
  answersAs(since: Since): boolean;
  /** Finds a command by name in any case; "config|get" finds a subcommand, "config" the container. */
  find(name: string): Command | undefined;
  /** Finds the command that `argv` calls, which may be a subcommand. */
  lookup(argv: readonly string[]): Command | undefined;
  readonly rows: readonly Command[];
  /** CONFIG RESETSTAT: resets all statistics. */
  resetStats(): void;
}

export function hasWrongArity({ arity }: Command, argc: number): boolean {
  return arity >= 0 ? argc !== arity : argc < -arity;
}

/** Each command, followed by its subcommands. */
export function withSubcommands(commands: readonly Command[]): Command[] {
  return commands.flatMap((command) => [command, ...(command.subcommands ?? [])]);
}

function emptyStats(): CommandStats {
  return { calls: 0, microseconds: 0, rejectedCalls: 0, failedCalls: 0, latency: undefined };
}

/** As in the replies of the servers. */
function nameOf({ name, module }: AnyCommandRow): string {
  return module === undefined ? name : name.toUpperCase();
}

function compile(base: AnyCommandRow, container: Command | undefined, limit: Release | undefined): Command {
  const fullName = container ? `${container.name}|${base.name}` : nameOf(base);
  const row = rowIn(base, fullName, limit);
  let bits = movableKeys(row) ? flagBits.movablekeys : 0;
  for (const flag of row.flags) bits |= flagBits[flag];
  if (row.module !== undefined) bits |= flagBits.module;
  const subcommands: Command[] = [];
  const { subcommands: children } = row;
  // Lists every field, so that all commands have one shape in V8. With a spread, each access would be a lookup.
  const command: Required<Command> = {
    name: row.name,
    arity: row.arity,
    flags: row.flags,
    categories: row.categories,
    keySpecs: row.keySpecs,
    getKeys: row.getKeys,
    bitsOf: row.bitsOf,
    summary: row.summary,
    since: row.since,
    group: row.group,
    complexity: row.complexity,
    module: row.module,
    tips: row.tips,
    handler: row.handler,
    fullName,
    bits,
    keyIndex: singleKeyIndex(row),
    likelyKeyIndex: likelyKeyIndex(row),
    hasKeys: row.keySpecs.length > 0 || (bits & flagBits.movablekeys) !== 0,
    brief: (bits & flagBits.fast) !== 0 || (row.name === 'set' && container === undefined),
    container,
    subcommandByName: children && new Map(),
    stats: emptyStats(),
    subcommands: children && subcommands,
  };
  if (children) {
    const byName = command.subcommandByName as Map<string, Command>;
    for (const child of children) {
      const compiled = compile(child, command, limit);
      subcommands.push(compiled);
      byName.set(compiled.name, compiled);
    }
  }
  return command;
}

/**
 * `renames` contains the rename-command lines of redis.conf; an empty new name disables the command. Throws an
 * Error in Redis's words if a rename is invalid.
 */
export function createCommandTable(
  rows: readonly AnyCommandRow[],
  renames: readonly (readonly [from: string, to: string])[] = [],
  limit?: Release,
): CommandTable {
  const commands = rows.map((row) => compile(row, undefined, limit));
  // Store names in lower and upper case, so that most lookups need no conversion.
  const byName = new Map<string, Command>();
  for (const command of commands) {
    if (byName.has(command.name)) throw new Error(`command ${command.name} is defined twice`);
    byName.set(command.name, command);
    byName.set(command.name.toUpperCase(), command);
  }
  for (const [from, to] of renames) {
    const command = byName.get(from.toLowerCase());
    if (command === undefined) throw new Error('No such command in rename-command');
    byName.delete(from.toLowerCase());
    byName.delete(from.toUpperCase());
    if (byName.has(to.toLowerCase())) throw new Error('Target command name already exists');
    if (to === '') continue;
    byName.set(to.toLowerCase(), command);
    byName.set(to.toUpperCase(), command);
  }
  const top = (name: string): Command | undefined => byName.get(name) ?? byName.get(name.toLowerCase());

  const release = limit ?? reportedRelease;
  const answered = new Map<Since, boolean>();
  const answersAs = (since: Since): boolean => {
    const known = answered.get(since) ?? !lacks(since, release);
    answered.set(since, known);
    return known;
  };

  return {
    release,
    limit,
    has: (since) => limit === undefined || answersAs(since),
    answersAs,
    rows: commands,
    find(name) {
      const bar = name.indexOf('|');
      if (bar < 0) return top(name);
      return top(name.slice(0, bar))?.subcommandByName?.get(name.slice(bar + 1).toLowerCase());
    },
    lookup(argv) {
      const name = argv[0] as string;
      const command = byName.get(name) ?? byName.get(name.toLowerCase());
      const children = command?.subcommandByName;
      if (children === undefined || argv.length === 1) return command;
      // Undefined for an unknown subcommand. The caller distinguishes it from an unknown command.
      return children.get((argv[1] as string).toLowerCase());
    },
    resetStats() {
      const reset = (command: Command): void => {
        Object.assign(command.stats, emptyStats());
        command.subcommands?.forEach(reset);
      };
      commands.forEach(reset);
    },
  };
}
