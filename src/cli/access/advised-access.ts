/** Adds the cluster of this run, with its profile or connection flags, to the commands that trib advises. Pure. */

import { redisCli } from '../../cluster/remedies/remedy.ts';
import { hasFlag, plusFlags } from '../../core/advice.ts';
import { commandLine, type Reader, textFor } from '../../core/render.ts';
import type { AdvisedCommand, Flag, Text } from '../../core/text.ts';
import { parseEndpoint } from '../../protocol/text/addresses.ts';
import { optionFor, takesFlag } from '../dialects/option-names.ts';
import { profileWord } from '../profiles/word.ts';
import type { TypedLine } from '../usage/typed-line.ts';
import { lineWith } from '../usage/typed-line.ts';
import type { LiveNodes } from './live-nodes.ts';
import { type Settings, settingFlags } from './settings.ts';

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
const withoutCluster = ['', 'up', 'down', 'status', 'help', 'profile'];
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

function commandWithAccess(given: AdvisedCommand, sides: Sides): AdvisedCommand {
  const command = sides.standalone ? forStandalone(given, sides) : given;
  const { program, name, operands, flags } = command;
  if (program === 'redis-cli') return redisCliWithAccess(command, sides);
  if (program !== 'trib' || withoutCluster.includes(name) || hasFlag(command, '--help')) return command;
  const id = name === 'config' ? `${name} ${operands[0]}` : name;
  const taken = { cluster: takenOf(sides.cluster, id), source: sides.source && takenOf(sides.source, id) };
  if (name === 'create') return createWithAccess(command, taken.cluster);
  const [from, ...others] = flags;
  if (name !== 'sync' || operands.length > 0 || from?.name !== '--from')
    return tribWithAccess(command, taken);
  // The command releases a source from its lock. That cluster may be the source or the target of this run.
  const isSource = from.value === placeholder || isOfSource(from.value?.split(',') ?? [], taken);
  const named = nameCluster(from.value, (isSource && taken.source) || taken.cluster, 'source');
  return { ...command, flags: [{ ...from, value: named.word }, ...others.toSpliced(-1, 0, ...named.flags)] };
}

/** Adds --standalone to the commands that take it. Those that inspect a cluster would refuse the server. */
function forStandalone(command: AdvisedCommand, sides: Sides): AdvisedCommand {
  const { program, name, operands } = command;
  const [first = placeholder] = operands;
  const [address] = first === placeholder ? sides.cluster.addresses : first.split(',');
  const isForSource =
    hasFlag(command, '--release') || operands.slice(0, 2).some((word) => isOfSource(word.split(','), sides));
  if (program !== 'trib' || isForSource) return command;
  if (['restore', 'sync', 'verify'].includes(name)) return plusFlags(command, '--standalone');
  if (!['check', 'nodes'].includes(name) || address === undefined) return command;
  return redisCli({ address: parseEndpoint(address) }, 'INFO');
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

function tribWithAccess(command: AdvisedCommand, { cluster, source }: Sides): AdvisedCommand {
  const { name, operands, flags } = command;
  // The source of an import is in the plan, and so is its profile.
  const ofSource =
    (name === 'apply' || name === 'resume') && source !== undefined ? sourceOfPlan(source) : [];
  const at = clusterSecond.includes(name) ? 1 : 0;
  const given = operands[at];
  if (given === undefined && (name === 'apply' || name === 'diff') && cluster.profile === undefined)
    return { ...command, flags: [...flags, ...settingFlags(cluster.settings, 'cluster'), ...ofSource] };
  const side =
    given !== undefined && isOfSource(given.split(','), { cluster, source }) ? (source ?? cluster) : cluster;
  const named = nameCluster(given, side, 'cluster');
  const all = [...flags, ...named.flags, ...ofSource];
  return { ...command, operands: operands.toSpliced(at, 1, named.word), flags: all };
}

/** Adds the connection flags or the profile to `trib create`, whose operands are nodes or a topology file. */
function createWithAccess(command: AdvisedCommand, cluster: Side): AdvisedCommand {
  if (cluster.profile === undefined)
    return { ...command, flags: [...command.flags, ...settingFlags(cluster.settings, 'cluster')] };
  const { word, flags } = nameCluster(undefined, cluster, 'cluster');
  const others = command.operands.filter((one) => !cluster.addresses.includes(one));
  return { ...command, operands: [word, ...others], flags: [...command.flags, ...flags] };
}

/** `--from` with the flags that reach the source. `hasTls`: the command has TLS flags for it. */
export function flagsOfSource(source: Side, hasTls: boolean): Flag[] {
  const { word, flags } = nameCluster(undefined, source, 'source');
  return [{ name: '--from', value: word }, ...(hasTls ? flags : sourceOfPlan(source))];
}

function sourceOfPlan({ profile, settings }: Side): Flag[] {
  const { user, proxy, 'pass-command': command } = profile?.besides ?? settings;
  return settingFlags({ user, proxy, 'pass-command': command }, 'source');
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
): { word: string; flags: Flag[] } {
  const { profile, settings } = side;
  const named = given === undefined || given === placeholder ? side.addresses : given.split(',');
  const addresses = side.live?.complete(named) ?? named;
  if (profile === undefined || !addresses.some((one) => profile.addresses.includes(one)))
    return { word: addresses.join(',') || placeholder, flags: settingFlags(settings, of) };
  const further = addresses.filter((one) => !profile.addresses.includes(one));
  return {
    word: [profileWord(profile.name), ...further].join(','),
    flags: settingFlags(profile.besides, of),
  };
}

/**
 * Adds the connection flags to a redis-cli command, after -h and -p, which come first. --askpass also works with
 * --pass-command, because redis-cli reads the password from a pipe too.
 */
function redisCliWithAccess(command: AdvisedCommand, sides: Sides): AdvisedCommand {
  const [host, port] = command.flags;
  const isSource = isOfSource([`${host?.value}:${port?.value}`], sides);
  const { settings, password } = isSource ? (sides.source ?? sides.cluster) : sides.cluster;
  const passwordFrom = settings['pass-command'];
  const asks = passwordFrom !== undefined || password === 'typed' || (isSource && password !== undefined);
  const added = [...settingFlags(settings, 'redisCli'), ...(asks ? [{ name: '--askpass' }] : [])];
  return { ...command, flags: command.flags.toSpliced(2, 0, ...added), passwordFrom };
}

/**
 * Returns the Reader of this run. It adds connection flags to advised commands, and under --cluster it uses the
 * option names of redis-cli.
 */
export function readerOf(sides: Sides): Reader {
  const { typedLine: line, cluster, source } = sides;
  const users = { user: cluster.settings.user, 'from-user': source?.settings.user };
  return {
    command: (command) => commandWithAccess(command, sides),
    flag: (name) => (line?.isTranslated ? optionFor(line.command, name.slice(2)) : undefined),
    again: (flags) => line && lineWith(line, flags, users),
    lacks: ({ name }) =>
      line?.isTranslated === true &&
      name.slice(2) in line.ownFlags &&
      !takesFlag(line.command, name.slice(2)),
  };
}

export function textWithAccess(text: Text, sides: Sides): Text {
  return textFor(readerOf(sides), text);
}

export function lineWithAccess(command: AdvisedCommand, sides: Sides): string {
  return commandLine(commandWithAccess(command, sides));
}
