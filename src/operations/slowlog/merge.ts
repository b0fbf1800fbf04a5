/** Merges the slow logs of nodes by command and key, and says what they lack. Pure. */

import { foldIdentifiers, setsToSum } from '../../core/alike.ts';
import { counted } from '../../core/counted.ts';
import { roughly } from '../../core/duration.ts';
import { escapeKey } from '../../core/escape.ts';
import { joinText, say, sentences, type Text } from '../../core/text.ts';
import type { SlowCommand, SlowlogReport } from '../../plan/load-reports.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { hostOfClient } from '../../protocol/text/client-list.ts';
import type { LoggedCommand } from '../../protocol/text/command-log.ts';
import { isLoggedArgument } from '../../protocol/text/command-log.ts';
import { type KeyPositions, keysOfCommand, titleOfCommand } from '../../survey/command-keys.ts';

export interface Entry extends LoggedCommand {
  readonly agoSeconds: number;
}

/** How far a node's log reaches. */
export interface Reach {
  readonly node: string;
  /** Undefined if CONFIG is denied. */
  readonly isOff: boolean | undefined;
  /** Set if it has dropped entries: the age of the oldest that is left. */
  readonly fullForSeconds: number | undefined;
  readonly uptimeSeconds: number;
}

interface Sum {
  readonly command: string;
  readonly key: string | undefined;
  count: number;
  microseconds: number;
  longest: { readonly microseconds: number; readonly args?: readonly string[] | null };
  lastAgoSeconds: number;
  readonly nodes: Map<string, number>;
  readonly clients: Map<string, number>;
}

/** Older servers log these with their passwords. */
const withPasswords = /^(?:auth|hello|acl|migrate|sentinel|module|debug)$|config/i;

export class SlowCommands {
  readonly #sums = new Map<string, Sum>();
  readonly #positions: KeyPositions;
  readonly #keepsValues: boolean;

  constructor(positions: KeyPositions, keepsValues: boolean) {
    this.#positions = positions;
    this.#keepsValues = keepsValues;
  }

  add(node: string, { agoSeconds, amount: microseconds, args, address, name }: Entry): void {
    const command = titleOfCommand(args.filter(isLoggedArgument));
    const key = command === 'KEYS' ? args[1] : keysOfCommand(args, this.#positions).find(isLoggedArgument);
    const client = `${hostOfClient(address)}${name === '' ? '' : `/${name}`}`;
    const sum = this.#sums.getOrInsertComputed(JSON.stringify([command, key]), () => emptySum(command, key));
    addTo(sum, {
      count: 1,
      microseconds,
      lastAgoSeconds: agoSeconds,
      longest: { microseconds, ...(this.#keepsValues && { args: this.#valuesOf(args) }) },
      nodes: new Map([[node, microseconds]]),
      clients: new Map([[client, microseconds]]),
    });
  }

  get report(): Pick<SlowlogReport, 'commands' | 'sums'> {
    const all = [...this.#sums.values()];
    const patternOf = ({ key }: Sum): string | undefined => key && foldIdentifiers(key);
    const kindOf = (sum: Sum): string => JSON.stringify([sum.command, patternOf(sum)]);
    const sums = setsToSum(all, kindOf, ({ microseconds }) => microseconds).map((set) => {
      const [first] = set;
      const sum = set.length === 1 ? first : set.reduce(addTo, emptySum(first.command, patternOf(first)));
      return { ...rowOf(sum), keyCount: first.key === undefined ? 0 : set.length };
    });
    const byTime = (a: SlowCommand, b: SlowCommand): number => b.totalMs - a.totalMs;
    return { commands: all.map(rowOf).sort(byTime), sums: sums.sort(byTime) };
  }

  /** A command that is not known to have keys may be a renamed CONFIG. */
  #valuesOf(args: readonly string[]): readonly string[] | null {
    const [name = ''] = args;
    const isKnown = keysOfCommand(args, this.#positions).length > 0 || /^(?:keys|scan|publish)$/i.test(name);
    return isKnown && !withPasswords.test(name) ? args.slice(1) : null;
  }
}

function emptySum(command: string, key: string | undefined): Sum {
  return {
    ...{ command, key, count: 0, microseconds: 0, lastAgoSeconds: Number.POSITIVE_INFINITY },
    ...{ longest: { microseconds: -1 }, nodes: new Map(), clients: new Map() },
  };
}

function addTo(sum: Sum, more: Omit<Sum, 'command' | 'key'>): Sum {
  sum.count += more.count;
  sum.microseconds += more.microseconds;
  sum.lastAgoSeconds = Math.min(sum.lastAgoSeconds, more.lastAgoSeconds);
  if (more.longest.microseconds > sum.longest.microseconds) sum.longest = more.longest;
  for (const field of ['nodes', 'clients'] as const)
    for (const [name, time] of more[field]) sum[field].set(name, (sum[field].get(name) ?? 0) + time);
  return sum;
}

function rowOf({
  command,
  key,
  count,
  microseconds,
  longest,
  lastAgoSeconds,
  nodes,
  clients,
}: Sum): SlowCommand {
  const byTime = (times: ReadonlyMap<string, number>): string[] =>
    [...times].sort((a, b) => b[1] - a[1]).map(([name]) => escapeKey(name));
  return {
    command: escapeKey(command),
    key: key === undefined ? null : escapeKey(key),
    count,
    totalMs: microseconds / 1000,
    longestMs: longest.microseconds / 1000,
    lastAgoSeconds,
    nodes: byTime(nodes),
    clients: byTime(clients),
    ...(longest.args !== undefined && { arguments: longest.args?.map((arg) => escapeKey(arg)) ?? null }),
  };
}

/** A sentence for each way in which the logs miss slow commands. */
export function gapsIn(logs: readonly Reach[], sinceSeconds: number | undefined): Text[] {
  const off = logs.filter(({ isOff }) => isOff === true);
  const on = logs.filter((log) => !off.includes(log));
  const short = on.filter(
    ({ fullForSeconds }) =>
      fullForSeconds !== undefined && fullForSeconds < (sinceSeconds ?? Number.POSITIVE_INFINITY),
  );
  const young = on.filter((log) => !short.includes(log) && log.uptimeSeconds < (sinceSeconds ?? 0));
  const shortest = roughly(1000 * Math.min(...short.map(({ fullForSeconds = 0 }) => fullForSeconds)));
  return [
    [off, 'The slow log is off', 'See slowlog-log-slower-than and slowlog-max-len.'] as const,
    [
      short,
      'The slow log has dropped older entries',
      `The shortest reaches back ${shortest}. To keep more, raise slowlog-max-len.`,
    ] as const,
    [young, 'The slow log covers less than --since', 'A server begins a new log when it starts.'] as const,
  ].flatMap(([nodes, what, remedy]) =>
    nodes.length === 0 ? [] : sentences(say`${what} on ${named(nodes)}.`, remedy),
  );
}

function named(logs: readonly Reach[]): Text {
  const names = joinText(
    logs.slice(0, 3).map(({ node }) => mention(node)),
    ', ',
  );
  return logs.length > 3 ? say`${names} and ${counted(logs.length - 3, 'more node')}` : names;
}
