/** Adds the cluster of this run, with its profile or connection flags, to the commands that trib advises. Pure. */

import { forSeveral } from '../../cluster/remedies/remedy.ts';
import type { TribEvent } from '../../context/events.ts';
import { inMessage, isCommandLine, replaceAdvice } from '../../core/advice.ts';
import type { AdvisedFlag, Advising } from '../../core/hint.ts';
import { advisedFlags, type Hint, type HintPart, partsOf } from '../../core/hint.ts';
import { shellWords } from '../../core/platform/shell.ts';
import { shellLine, wordsOfLine } from '../../core/shell-words.ts';
import { parseEndpoint } from '../../protocol/text/addresses.ts';
import { takesFlag, withOptionNames } from '../dialects/option-names.ts';
import { profileWord } from '../profiles/word.ts';
import type { TypedLine } from '../usage/typed-line.ts';
import { flagNamesIn, lineWith } from '../usage/typed-line.ts';
import type { LiveNodes } from './live-nodes.ts';
import { type Settings, settingWords } from './settings.ts';

/** How this run reaches its cluster, or its source. */
export interface Side {
  readonly addresses: readonly string[];
  /** `besides`: the flags that override it. */
  readonly profile?:
    | { readonly name: string; readonly addresses: readonly string[]; readonly besides: Settings }
    | undefined;
  /** Flags and profile together. */
  readonly settings: Settings;
  /** Another command has to be given the password again, unless it is in REDISCLI_AUTH. */
  readonly password?: 'environment' | 'typed' | undefined;
  /** What the run has found out about the members. */
  readonly live?: LiveNodes | undefined;
}

export interface Sides {
  readonly cluster: Side;
  readonly source?: Side | undefined;
  /** The place of the cluster is taken by a server without cluster mode. */
  readonly standalone?: boolean | undefined;
  readonly typedLine?: TypedLine | undefined;
}

const placeholder = 'HOST:PORT';
const withoutCluster = ['up', 'down', 'status', 'help', 'profile'];
/** The cluster is their second argument. */
const clusterSecond = ['add-node', 'restore', 'apply', 'diff', 'config', 'acl'];
/** The settings that only some commands take. */
const takenBy = {
  zones: ['check', 'nodes', 'failover', 'replicate', 'scale'],
  'separate-volumes': [
    ...['check', 'watch', 'create', 'add-node', 'del-node', 'replace-node', 'replicate', 'scale', 'apply'],
    ...['resume', 'fix', 'reshard', 'rebalance', 'drain', 'config set'],
  ],
} satisfies Partial<Record<keyof Settings, string[]>>;

/** Returns other text than a command line of core/advice.ts unchanged. */
export function commandWithAccess(line: string, sides: Sides): string {
  if (!isCommandLine(line)) return line;
  const [program, ...words] = sides.standalone ? forStandalone(wordsOfLine(line), sides) : wordsOfLine(line);
  if (program === 'redis-cli') return redisCliLine(words, sides);
  const [name] = words;
  if (program !== 'trib' || name === undefined || withoutCluster.includes(name) || words.includes('--help'))
    return line;
  const command = name === 'config' ? `${name} ${words[1]}` : name;
  const taken = {
    cluster: takenOf(sides.cluster, command),
    source: sides.source && takenOf(sides.source, command),
  };
  if (name === 'create') return shellLine([program, name, ...createWords(words.slice(1), taken.cluster)]);
  return shellLine([program, name, ...tribWords(name, words.slice(1), taken)]);
}

/** Adds --standalone to the commands that take it. Those that inspect a cluster would refuse the server. */
function forStandalone(words: string[], sides: Sides): string[] {
  const [program, name = '', first = '', second = ''] = words;
  const [address] = first === '' || first === placeholder ? sides.cluster.addresses : first.split(',');
  const isForSource =
    first === '--from' || [first, second].some((word) => isOfSource(word.split(','), sides));
  if (program !== 'trib' || isForSource) return words;
  if (['restore', 'sync', 'verify'].includes(name)) return [...words, '--standalone'];
  if (!['check', 'nodes'].includes(name) || address === undefined) return words;
  const { host, port } = parseEndpoint(address);
  return ['redis-cli', '-h', host, '-p', String(port), 'INFO'];
}

/** Leaves out the settings that the command does not take. */
function takenOf({ settings, profile, ...side }: Side, command: string): Side {
  const others = Object.entries(takenBy).filter(([, commands]) => !commands.includes(command));
  const unset = Object.fromEntries(others.map(([setting]) => [setting, undefined]));
  return {
    ...side,
    settings: { ...settings, ...unset },
    profile: profile && { ...profile, besides: { ...profile.besides, ...unset } },
  };
}

function tribWords(name: string, words: readonly string[], { cluster, source }: Sides): string[] {
  if (name === 'sync' && words[0] === '--from') {
    // The locked cluster may also be the target of this run.
    const isSource = words[1] === placeholder || isOfSource(words[1]?.split(',') ?? [], { cluster, source });
    const named = nameCluster(words[1], isSource ? (source ?? cluster) : cluster, 'source');
    return words.toSpliced(1, 1, named.word).toSpliced(-1, 0, ...named.flags);
  }

  // The source of an import is in the plan, and so is its profile.
  const ofSource =
    (name === 'apply' || name === 'resume') && source !== undefined ? sourceOfPlan(source) : [];
  const at = clusterSecond.includes(name) ? 1 : 0;
  const given = words[at]?.startsWith('--') ? undefined : words[at];
  if (given === undefined && (name === 'apply' || name === 'diff') && cluster.profile === undefined)
    return [...words, ...settingWords(cluster.settings, 'cluster'), ...ofSource];
  const side =
    given !== undefined && isOfSource(given.split(','), { cluster, source }) ? (source ?? cluster) : cluster;
  const { word, flags } = nameCluster(given, side, 'cluster');
  const named = words.toSpliced(at, given === undefined ? 0 : 1, word);
  // Everything after the address of `call` belongs to the command.
  return name === 'call' ? [...flags, ...named] : [...named, ...flags, ...ofSource];
}

/** The words begin with all nodes, or with a topology file. */
function createWords(words: readonly string[], cluster: Side): string[] {
  if (cluster.profile === undefined) return [...words, ...settingWords(cluster.settings, 'cluster')];
  const { word, flags } = nameCluster(undefined, cluster, 'cluster');
  return [word, ...words.filter((one) => !cluster.addresses.includes(one)), ...flags];
}

/** `--from` with the flags that reach the source. `hasTls`: the command has TLS flags for it. */
export function sourceWords(source: Side, hasTls: boolean): string[] {
  const { word, flags } = nameCluster(undefined, source, 'source');
  return ['--from', word, ...(hasTls ? flags : sourceOfPlan(source))];
}

function sourceOfPlan({ profile, settings }: Side): string[] {
  const { user, proxy, 'pass-command': command } = profile?.besides ?? settings;
  return settingWords({ user, proxy, 'pass-command': command }, 'source');
}

function isOfSource(addresses: readonly string[], { cluster, source }: Sides): boolean {
  const has = (side: Side | undefined): boolean => addresses.some((one) => side?.addresses.includes(one));
  return has(source) && !has(cluster);
}

/** A profile takes the place of its own addresses. Other nodes get its settings as flags. */
function nameCluster(
  given: string | undefined,
  side: Side,
  of: 'cluster' | 'source',
): { word: string; flags: string[] } {
  const { profile, settings } = side;
  const named = given === undefined || given === placeholder ? side.addresses : given.split(',');
  const addresses = side.live?.complete(named) ?? named;
  if (profile === undefined || !addresses.some((one) => profile.addresses.includes(one)))
    return { word: addresses.join(',') || placeholder, flags: settingWords(settings, of) };
  const further = addresses.filter((one) => !profile.addresses.includes(one));
  return {
    word: [profileWord(profile.name), ...further].join(','),
    flags: settingWords(profile.besides, of),
  };
}

/** The words begin with -h HOST -p PORT. With --askpass, redis-cli reads the password from a pipe too. */
function redisCliLine(words: readonly string[], sides: Sides): string {
  const isSource = isOfSource([`${words[1]}:${words[3]}`], sides);
  const { settings, password } = isSource ? (sides.source ?? sides.cluster) : sides.cluster;
  const command = settings['pass-command'];
  const asks = command !== undefined || password === 'typed' || (isSource && password !== undefined);
  const flags = [...settingWords(settings, 'redisCli'), ...(asks ? ['--askpass'] : [])];
  const line = shellLine(['redis-cli', ...words.toSpliced(4, 0, ...flags)]);
  return command === undefined ? line : `${shellLine([...shellWords, command])} | ${line}`;
}

export function messageWithAccess(text: string, sides: Sides): string {
  const line = sides.typedLine;
  const named = line?.isTranslated ? withOptionNames(text, line.command) : text;
  return replaceAdvice(named, (advised) => inMessage(commandWithAccess(advised, sides)));
}

export function hintWithAccess(hint: Hint, sides: Sides): HintPart[] {
  return partsOf(hint).map((part) => ({
    ...part,
    text: messageWithAccess(part.text, sides) + plainCommands(part.flags, sides),
    ...(part.brief && { brief: hintWithAccess(part.brief, sides) }),
    ...(part.flags && { flags: part.flags.map((flag) => ({ ...flag, line: lineOf(flag, sides) })) }),
  }));
}

function lineOf({ words }: AdvisedFlag, { typedLine, cluster, source }: Sides): string | undefined {
  const users = { user: cluster.settings.user, 'from-user': source?.settings.user };
  return typedLine && lineWith(typedLine, words, users);
}

/**
 * Returns a sentence with the plain trib commands for advised flags that `trib --cluster` does not take. It
 * is empty unless the operator has typed a command line of redis-cli.
 */
function plainCommands(flags: readonly AdvisedFlag[] | undefined, sides: Sides): string {
  const line = sides.typedLine;
  if (flags === undefined || !line?.isTranslated) return '';
  const isLacking = (name: string): boolean => name in line.ownFlags && !takesFlag(line.command, name);
  const commands = flags
    .filter(({ words }) => flagNamesIn(words).some(isLacking))
    .flatMap((flag) => lineOf(flag, sides) ?? []);
  if (commands.length === 0) return '';
  return ` That needs the command without --cluster: ${commands.map(inMessage).join(' or ')}`;
}

/** For pipes and JSON: a command that ends its line loses its backquotes, so that the line can be copied to its end. */
export function plainMessage(text: string): string {
  return replaceAdvice(text, (line, isLast) => (isLast ? line : inMessage(line)));
}

const messageFields = ['message', 'cure', 'text', 'remedy', 'doubt'];
const listFields = ['findings', 'remedies', 'results'];

/** Returns a finding, a report or an event, with access in each of its commands. */
export function withAccess<Value extends object>(value: Value, sides: Sides): Value {
  const changed = Object.entries(value).map(([name, field]: [string, unknown]) => {
    if (Array.isArray(field) && listFields.includes(name))
      return [name, field.map((each) => withAccess(each, sides))];
    if (typeof field !== 'string') return [name, field];
    if (name === 'command') return [name, commandWithAccess(field, sides)];
    if (!messageFields.includes(name)) return [name, field];
    const flags = name === 'message' ? undefined : (value as Advising)[advisedFlags];
    return [name, messageWithAccess(field, sides) + plainCommands(flags, sides)];
  });
  const plural = forSeveral in value && value[forSeveral];
  return Object.fromEntries(plural ? [...changed, [forSeveral, withAccess(plural, sides)]] : changed);
}

const advising: readonly TribEvent['type'][] = ['checked', 'group-checked', 'preflight', 'accounted', 'note'];

export function eventWithAccess(event: TribEvent, sides: Sides): TribEvent {
  return advising.includes(event.type) ? withAccess(event, sides) : event;
}
