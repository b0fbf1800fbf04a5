/**
 * Translates a command line for `redis-cli --cluster` or `valkey-cli --cluster` to arguments of trib. Pure; the
 * tables are in redis-cli-table.ts.
 * Source: redis-cli.c parseOptions and createClusterManagerCommand, whose order of words this follows.
 */

import { judgeBySlots } from '../../cluster/findings/judge-findings.ts';
import { TribError } from '../../core/errors.ts';
import { foreign, quotedInput } from '../../core/secrets.ts';
import { say } from '../../core/text.ts';
import { type Endpoint, formatAddress, parseEndpoint } from '../../protocol/text/addresses.ts';
import type { CliDialect } from './dialect.ts';
import { refusalOfRedisCli } from './redis-cli-refusals.ts';
import {
  type ClusterCommand,
  clusterCommands,
  clusterOptions,
  clusterPrefix,
  commonOptions,
  migrateOptions,
  type Option,
  valkeySpellings,
  weightOption,
} from './redis-cli-table.ts';

/** The arguments to run instead. */
export interface Translation {
  /** Arguments for trib; empty if only help was requested. */
  readonly argv: readonly string[];
  /** Index of the argument to read from standard input. */
  readonly inputAt?: number;
  readonly dialect?: CliDialect;
}

/** True if --cluster appears before any word that is not an option of redis-cli. */
export function isRedisCli(words: readonly string[]): boolean {
  for (let at = 0; at < words.length; at++) {
    const word = words[at] as string;
    if (word === '--cluster') return true;
    if (!word.startsWith('-')) return false;
    const option = optionOf(word);
    if (valuedOptions.includes(word) || option?.valued === true) at++;
    else if (word === weightOption) at += weightsBehind(words, at);
    // An unknown option may have a value, and is refused by name if a cluster command follows.
    else if (!['-x', '-4', '-6'].includes(word) && option === undefined)
      return Object.hasOwn(clusterCommands, words[words.indexOf('--cluster', at) + 1 || words.length] ?? '');
  }
  return false;
}

/** Throws a TribError ("usage") for command lines that redis-cli refuses too. */
export function translateRedisCli(words: readonly string[]): Translation {
  return new Reader(words).read();
}

const hint = 'See: trib --cluster help';

/** Options with a value that do not map to a flag. */
const valuedOptions = ['-d', '-h', '-p', '-u', '-X'];

class Reader {
  readonly #words: readonly string[];
  #at = 0;
  #name: string | undefined;
  #args: readonly string[] = [];
  /** By flag of trib; the last value wins. */
  readonly #flags = new Map<string, string | true>();
  /** By option of the cluster manager; the last value wins. */
  readonly #clusterFlags = new Map<string, string | true>();
  #weights: readonly string[] | undefined;
  #host = '127.0.0.1';
  #port: string | undefined;
  #wantsHelp = false;
  #database = 0;
  #delimiter: string | undefined;
  #addressOrder: CliDialect['addressOrder'];
  /** -x reads the last argument from standard input, -X TAG the argument equal to TAG. */
  #input: 'last' | { readonly tag: string } | undefined;

  constructor(words: readonly string[]) {
    this.#words = words;
  }

  read(): Translation {
    for (; this.#at < this.#words.length; this.#at++) this.#takeWord(this.#words[this.#at] as string);
    if (this.#wantsHelp || this.#name === 'help') return { argv: [] };
    const name = this.#name ?? '';
    const command = Object.hasOwn(clusterCommands, name) ? clusterCommands[name] : undefined;
    if (command === undefined)
      throw new TribError('usage', `Unknown --cluster subcommand ${quotedInput(name)}.`, { hint });
    const args = this.#withInput(this.#withAddress(command));
    if (args.words.length < command.least || args.words.length > command.most) {
      throw new TribError('usage', '[ERR] Wrong number of arguments for specified --cluster sub command', {
        hint: `Expected: --cluster ${name} ${command.words}`,
      });
    }
    // After "--", every word of `trib call` belongs to the Redis command.
    const [first = '', ...rest] = args.words;
    const tail = name === 'call' ? [first, '--', ...rest] : args.words;
    const head = [name, ...this.#flagWords(command)];
    const argv = [...head, ...tail];
    const dialect: CliDialect = {
      judge: judgeBySlots,
      isApproved: this.#clusterFlags.has('yes'),
      delimiter: this.#delimiter,
      addressOrder: this.#addressOrder,
      warnings: this.#warnings(name),
      refusalFor: (error) => refusalOfRedisCli(name, args.words, error),
    };
    if (args.inputAt === undefined) return { argv, dialect };
    return { argv, dialect, inputAt: argv.length - args.words.length + args.inputAt };
  }

  #warnings(name: string): string[] {
    const warnings: string[] = [];
    if (this.#clusterFlags.has('simulate') && !['rebalance', 'check', 'info'].includes(name))
      warnings.push(`As in redis-cli, --cluster-simulate works only with rebalance: this ${name} is real.`);
    if (this.#database > 0 && name === 'call')
      warnings.push(
        `As in redis-cli, -n is ignored. To use that database, write the address as redis://HOST:PORT/${this.#database}.`,
      );
    return warnings;
  }

  #takeWord(word: string): void {
    const option = optionOf(word);
    if (word === '--cluster') this.#takeCommand();
    else if (word === '--help' || (word === '-h' && this.#isLast())) this.#wantsHelp = true;
    else if (word === '-x') this.#input = 'last';
    else if (word === '-X') this.#input = { tag: this.#value(word) };
    else if (word === '-d') this.#delimiter = this.#value(word);
    else if (word === '-4') this.#addressOrder = 'ipv4first';
    else if (word === '-6') this.#addressOrder = 'ipv6first';
    else if (word === '-h') this.#host = this.#value(word);
    else if (word === '-p') this.#port = this.#value(word);
    else if (word === '-u') this.#takeUrl(parseEndpoint(this.#value(word)));
    else if (word === weightOption) this.#takeWeights();
    else if (option !== undefined) this.#takeOption(word, option);
    else if (!word.startsWith('-') && this.#name !== undefined && this.#args.length === 0) {
      this.#at--;
      this.#args = this.#bareWords();
    } else throw this.#unexpected(word);
  }

  /** redis-cli silently ignores stray arguments. Refuse them: their intent is unknown. */
  #unexpected(word: string): TribError {
    if (word.startsWith('-')) {
      const name = word.replace(/=.*$/s, '');
      return new TribError('usage', `Unrecognized option or bad number of args for: '${foreign(name)}'`, {
        hint: say`${hint}\nFor trib's own flags, such as --drain, use the command without --cluster.`,
      });
    }
    const message = 'Write all arguments of a --cluster command together, before its options.';
    return new TribError('usage', message, { hint });
  }

  #takeOption(word: string, option: Option): void {
    const value = option.valued ? this.#value(word) : true;
    if (word === '-n') this.#database = Number(value);
    const clusterName = clusterNameOf(word);
    if (clusterName !== undefined) this.#clusterFlags.set(clusterName, value);
    else if (option.flag !== undefined) this.#flags.set(option.flag, value);
  }

  #takeCommand(): void {
    if (this.#name !== undefined)
      throw new TribError('usage', '--cluster was given more than once.', { hint });
    if (this.#isLast()) throw new TribError('usage', 'Missing command after --cluster.', { hint });
    this.#name = this.#words[++this.#at] as string;
    this.#args = this.#bareWords();
  }

  #takeUrl({ host, port, credentials, tls }: Endpoint): void {
    this.#host = host;
    this.#port = String(port);
    if (tls) this.#flags.set('tls', true);
    if (credentials === undefined) return;
    this.#flags.set('pass', credentials.password);
    if (credentials.username !== undefined) this.#flags.set('user', credentials.username);
  }

  #takeWeights(): void {
    if (this.#weights !== undefined) {
      throw new TribError('usage', '--cluster-weight was given more than once.', {
        hint: 'Write all weights after one flag: --cluster-weight node1=weight node2=weight',
      });
    }
    const count = weightsBehind(this.#words, this.#at);
    this.#weights = this.#words.slice(this.#at + 1, this.#at + 1 + count);
    this.#at += count;
  }

  #value(option: string): string {
    const value = this.#words[++this.#at];
    if (value === undefined) throw this.#unexpected(option);
    return value;
  }

  /** The following words up to the next option. */
  #bareWords(): readonly string[] {
    const start = this.#at + 1;
    while (this.#words[this.#at + 1]?.startsWith('-') === false) this.#at++;
    return this.#words.slice(start, this.#at + 1);
  }

  #isLast(): boolean {
    return this.#at === this.#words.length - 1;
  }

  /** Uses -h, -p or -u if the address argument is missing. redis-cli requires the argument. */
  #withAddress({ least, most }: ClusterCommand): readonly string[] {
    const isTold = this.#port !== undefined && least === 1 && most === 2 && this.#args.length === 0;
    return isTold ? [formatAddress({ host: this.#host, port: Number(this.#port) })] : this.#args;
  }

  #withInput(words: readonly string[]): { readonly words: readonly string[]; readonly inputAt?: number } {
    if (this.#input === undefined) return { words };
    if (this.#input === 'last') return { words: [...words, ''], inputAt: words.length };
    const inputAt = words.indexOf(this.#input.tag);
    if (inputAt < 0) throw new TribError('usage', 'The tag of -X does not match any argument.');
    return { words, inputAt };
  }

  #flagWords({ options, neverAsks }: ClusterCommand): string[] {
    const words = neverAsks ? ['--yes'] : [];
    for (const [flag, value] of this.#flags) words.push(flagWord(flag, value));
    for (const [name, given] of this.#clusterFlags) {
      const { flag, max } = clusterOptions[name] ?? {};
      const value = max === undefined || given === true ? given : countOf(given, max);
      if (value === undefined) continue;
      // Like redis-cli, ignore the master unless a replica is added.
      if (name === 'master-id' && !this.#clusterFlags.has('slave')) continue;
      if (migrateOptions.includes(name) && this.#clusterFlags.has('use-atomic-slot-migration')) continue;
      if (flag !== undefined && options.includes(name)) words.push(flagWord(flag, value));
    }
    if (options.includes('weight')) words.push(...weightWords(this.#weights ?? []));
    return words;
  }
}

/**
 * Reads a count like redis-cli: without its decimals, and 0 or nothing as the default (undefined). Other text is left
 * to the flag's parser.
 */
function countOf(text: string, max: number): string | undefined {
  if (!/^\s*\d*(\.\d*)?\s*$/.test(text)) return text;
  const count = Math.min(Number.parseInt(text, 10) || 0, max);
  return count === 0 ? undefined : String(count);
}

/** As in redis-cli, the last weight of a node counts, and "1." and "1e0" are numbers. */
function weightWords(weights: readonly string[]): string[] {
  const byNode = new Map<string, string>();
  for (const word of weights) {
    const at = word.indexOf('=');
    const text = word.slice(at + 1);
    byNode.set(
      word.slice(0, at),
      /^[\d.e+-]+$/i.test(text) && Number(text) >= 0 ? String(Number(text)) : text,
    );
  }
  return [...byNode].map(([node, weight]) => `--weight=${node}=${weight}`);
}

function flagWord(flag: string, value: string | true): string {
  return value === true ? `--${flag}` : `--${flag}=${value}`;
}

/** Name of a cluster manager option, in the spelling of Redis. */
function clusterNameOf(word: string): string | undefined {
  if (!word.startsWith(clusterPrefix)) return undefined;
  const name = word.slice(clusterPrefix.length);
  return Object.hasOwn(valkeySpellings, name) ? valkeySpellings[name] : name;
}

function optionOf(word: string): Option | undefined {
  const name = clusterNameOf(word);
  if (name === undefined) return Object.hasOwn(commonOptions, word) ? commonOptions[word] : undefined;
  return Object.hasOwn(clusterOptions, name) ? clusterOptions[name] : undefined;
}

/** Number of weights after the word at `at`. */
function weightsBehind(words: readonly string[], at: number): number {
  const rest = words.slice(at + 1);
  const end = rest.findIndex((word) => word.startsWith('--') || !word.includes('='));
  return end < 0 ? rest.length : end;
}
