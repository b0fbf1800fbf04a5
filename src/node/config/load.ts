/**
 * Loads redis.conf and the command line into a ConfigStore. Throws a ConfigError on the first error,
 * which stops the startup.
 * Source: Redis config.c loadServerConfigFromString, loadServerConfig; server.c main.
 */
import { readdirSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, resolve } from 'node:path';
import { limits } from '../../core/limits.ts';
import { readLimitedSync } from '../../core/read-limited.ts';
import { splitArgs } from '../../protocol/resp/split-args.ts';
import { globMatches } from '../../protocol/text/glob.ts';
import type { Directive } from './directive.ts';
import { checkLaterDirectives } from './later-directives.ts';
import { fromPath, systemErrorText, toPath } from './special.ts';
import type { ConfigStore } from './store.ts';
import { quote, trimLine } from './value.ts';
import { redisVersion } from './version.ts';

/** An invalid configuration. `report` is the message for the operator, several lines in Redis's format. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError';
  /** The message for the operator: several lines in the format of Redis. */
  readonly report: string;

  constructor(message: string, report: string) {
    super(message);
    this.report = report;
  }
}

/** Directives of older versions, ignored if they have exactly one value. */
const retired = ['list-max-ziplist-entries', 'list-max-ziplist-value', 'lua-replicate-commands'];

/** Directives that are accepted although they are not in the table. */
export const otherDirectives: readonly string[] = ['include', 'rename-command', 'user', ...retired];

/** Lines of sentinel.conf with a password. */
const sentinelSecret = /^\s*sentinel\s+(?:auth|sentinel)-pass\s/i;

/** A line "sentinel NAME ARGUMENT..." of sentinel.conf. */
export interface SentinelLine {
  /** Without the first word. */
  readonly words: readonly string[];
  readonly lineNumber: number;
  readonly text: string;
}

export interface LoadedConfig {
  /** rename-command: the old and the new name. An empty new name disables the command. */
  readonly renames: (readonly [from: string, to: string])[];
  /** `user` lines: the name, then the rules. */
  readonly users: (readonly string[])[];
  /** Command names after the renames so far. If undefined, renames are not checked. */
  readonly commands?: Set<string> | undefined;
  readonly checkUser?: UserCheck | undefined;
  /** The names in `users`. */
  readonly userNames?: Set<string> | undefined;
  /** The `sentinel` lines in order; undefined unless the node is a Sentinel. */
  readonly sentinel?: SentinelLine[] | undefined;
}

/**
 * Checks the words of a `user` line, name first, against the lines before it. Returns an error
 * text if they are invalid.
 */
type UserCheck = (words: readonly string[], isKnown: boolean, allChannels: boolean) => string | undefined;

/** Adds the words of a line `user NAME RULE...`, or returns an error text. */
function loadUser(words: readonly string[], store: ConfigStore, loaded: LoadedConfig): string | undefined {
  const [name = ''] = words;
  const isKnown = loaded.userNames?.has(name) === true;
  const refusal = loaded.checkUser?.(words, isKnown, store.text('acl-pubsub-default') === 'allchannels');
  loaded.userNames?.add(name);
  if (refusal === undefined) loaded.users.push(words);
  return refusal;
}

const FATAL = `*** FATAL CONFIG FILE ERROR (Redis ${redisVersion}) ***`;

/** The line for an error message, without passwords. */
function shownLine(line: string, store: ConfigStore | undefined): string {
  const [name = '', value] = line.split(/\s/, 2);
  const known = name.toLowerCase();
  const isSecret =
    known === 'user' || sentinelSecret.test(line) || store?.directive(known)?.sensitive === true;
  return isSecret && value !== undefined ? `${name} (the value is not shown)` : line;
}

/** Throws a ConfigError that shows the line. `store` knows which directives are secret. */
export function failAtLine(message: string, lineNumber: number, line: string, store?: ConfigStore): never {
  const place = `Reading the configuration file, at line ${lineNumber}\n>>> '${shownLine(line, store)}'`;
  const report = `\n${FATAL}\n${place}\n${message}\n`;
  throw new ConfigError(message, report);
}

/** Resolves an include: a plain path must exist; a pattern gives all matching files, sorted. */
function includedFiles(name: string): string[] {
  if (!/[*?[]/.test(name)) return [name];
  const folder = dirname(name);
  const pattern = fromPath(basename(name));
  try {
    const names = readdirSync(folder).filter(
      (entry) => !entry.startsWith('.') && globMatches(pattern, fromPath(entry)),
    );
    return names.sort().map((entry) => join(folder, entry));
  } catch {
    return [];
  }
}

/** Reads redis.conf as latin1. Throws a ConfigError if it cannot be read. */
function readConfigFile(path: string): string {
  let text = '';
  for (const file of includedFiles(path)) {
    try {
      text += readLimitedSync(file, limits.nodeFile).latin1Slice();
    } catch (error) {
      const message = `Fatal error, can't open config file '${file}': ${systemErrorText(error)}`;
      throw new ConfigError(message, `${message}\n`);
    }
  }
  return text;
}

/** Throws a ConfigError if it cannot be read. */
function readStandardInput(): string {
  try {
    return readLimitedSync(0, limits.nodeFile).latin1Slice();
  } catch (error) {
    const message = `Fatal error, can't read config from stdin: ${systemErrorText(error)}`;
    throw new ConfigError(message, `${message}\n`);
  }
}

/** Returns an error text if the command cannot be renamed. */
function loadRename(from: string, to: string, { renames, commands }: LoadedConfig): string | undefined {
  const [oldName, newName] = [from.toLowerCase(), to.toLowerCase()];
  if (commands?.delete(oldName) === false) return 'No such command in rename-command';
  if (commands?.has(newName) === true) return 'Target command name already exists';
  if (newName !== '') commands?.add(newName);
  renames.push([from, to]);
  return undefined;
}

/** Loads a line that is not a directive, such as `include` or `user`. Returns an error text if it is invalid. */
function loadOther(
  words: readonly string[],
  store: ConfigStore,
  loaded: LoadedConfig,
  depth: number,
): string | undefined {
  const [name = '', first = '', second = ''] = words;
  if (retired.includes(name) && words.length === 2) return undefined;
  if (name === 'include' && words.length === 2) {
    if (depth >= 32) return 'Includes go too deep';
    const path = toPath(first);
    // Like Redis, resolve it against the `dir` set so far.
    const base = toPath(store.text('dir'));
    loadConfigText(readConfigFile(isAbsolute(path) ? path : resolve(base, path)), store, loaded, depth + 1);
    return undefined;
  }
  if (name === 'rename-command' && words.length === 3) return loadRename(first, second, loaded);
  if (name === 'user' && words.length >= 2) return loadUser(words.slice(1), store, loaded);
  if (name === 'loadmodule' && words.length >= 2) return 'This node loads no modules';
  if (name === 'sentinel' && words.length > 1) return 'sentinel directive while not in sentinel mode';
  if (name === 'sentinel') return 'This node is no sentinel';
  if (name.includes('.')) return 'This node loads no modules';
  return 'Bad directive or wrong number of arguments';
}

function loadDirective(
  { name, multiArg }: Directive,
  args: readonly string[],
  store: ConfigStore,
): string | undefined {
  const [only = ''] = args;
  if (!multiArg && args.length !== 1) return 'wrong number of arguments';
  // One argument may hold several values, as in "--save '900 1'".
  const isList = multiArg && args.length === 1 && only !== '';
  return store.load(name, isList ? (splitArgs(only) ?? []) : args);
}

/**
 * Loads the text of a redis.conf (latin1) line by line. Throws a ConfigError at the first invalid line; the lines
 * before it stay in effect.
 */
export function loadConfigText(text: string, store: ConfigStore, loaded: LoadedConfig, depth = 0): void {
  for (const [index, raw] of text.split('\n').entries()) {
    const line = trimLine(raw);
    if (line === '' || line.startsWith('#')) continue;
    const words = splitArgs(line);
    if (words === undefined) failAtLine('Unbalanced quotes in configuration line', index + 1, line, store);
    const [first, ...args] = words;
    if (first === undefined) continue;
    const name = first.toLowerCase();
    if (name === 'sentinel' && loaded.sentinel !== undefined) {
      // The option --sentinel is a line without arguments.
      if (args.length > 0) loaded.sentinel.push({ words: args, lineNumber: index + 1, text: line });
      continue;
    }
    const directive = store.directive(name);
    const refusal =
      directive === undefined
        ? loadOther([name, ...args], store, loaded, depth)
        : loadDirective(directive, args, store);
    if (refusal !== undefined) failAtLine(refusal, index + 1, line, store);
  }
}

export interface CommandLine {
  readonly file: string | undefined;
  readonly stdin: boolean;
  /** As lines of redis.conf, latin1. */
  readonly options: string;
}

/** Parses `trib-node [redis.conf | -] [--directive value ...]`; `argv` excludes the program. */
export function parseCommandLine(argv: readonly string[]): CommandLine {
  let options = '';
  let stdin = false;
  // True if the previous directive has a value, so that a word starting with -- is the next directive.
  let complete = true;
  const file = argv[0] !== undefined && !argv[0].startsWith('-') ? argv[0] : undefined;
  const start = file === undefined ? 0 : 1;
  for (let at = start; at < argv.length; at++) {
    const word = fromPath(argv[at] as string);
    const next = argv[at + 1];
    if (word === '-' && (at === 0 || at === argv.length - 1)) {
      stdin = true;
    } else if (complete && word.startsWith('--')) {
      if (options !== '') options += '\n';
      options += `${word.slice(2)} `;
      const alone = splitArgs(word)?.length === 1;
      complete = !alone;
      if (alone && word.toLowerCase() === '--save' && (next === undefined || next.startsWith('--'))) {
        options += '""';
        complete = true;
      } else if (alone && word.toLowerCase() === '--sentinel' && next?.startsWith('--')) {
        complete = true;
      }
    } else {
      options += `${quote(word)} `;
      complete = true;
    }
  }
  return { file, stdin, options };
}

/** An error that concerns no single line. */
export function configFailure(message: string): ConfigError {
  return new ConfigError(message, `\n${FATAL}\n${message}\n`);
}

/** Checks rules that involve several directives. */
function checkTogether(store: ConfigStore): string | undefined {
  if (store.flag('cluster-enabled') && store.text('replicaof') !== '')
    return 'replicaof directive not allowed in cluster mode';
  return checkLaterDirectives(store);
}

export interface LoadOptions {
  readonly readStdin?: () => string;
  /** All command names, to validate rename-command. */
  readonly commands?: ReadonlySet<string>;
  /** If undefined, `user` lines are only checked when the users are created. */
  readonly checkUser?: UserCheck;
  /** Accepts `sentinel` lines. */
  readonly sentinel?: boolean;
}

/** Loads the configuration in Redis's order: file, standard input, options. Throws a ConfigError. */
export function loadConfig(
  commandLine: CommandLine,
  store: ConfigStore,
  { readStdin = readStandardInput, commands, checkUser, sentinel = false }: LoadOptions = {},
): LoadedConfig {
  const loaded: LoadedConfig = {
    renames: [],
    users: [],
    userNames: new Set(),
    commands: commands === undefined ? undefined : new Set(commands),
    checkUser,
    sentinel: sentinel ? [] : undefined,
  };
  let text = '';
  if (commandLine.file !== undefined) {
    store.file = resolve(commandLine.file);
    text += readConfigFile(commandLine.file);
  }
  if (commandLine.stdin) text += readStdin();
  if (commandLine.options !== '') text += `\n${commandLine.options}`;
  loadConfigText(text, store, loaded);
  const refusal = checkTogether(store);
  if (refusal !== undefined) throw configFailure(refusal);
  return loaded;
}
