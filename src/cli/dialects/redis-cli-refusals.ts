/**
 * Gives the words of `redis-cli --cluster` for the failures that it has too, since scripts search for them. Pure.
 * Source: the output of redis-cli 8.8.
 */
import type { Refusal } from './dialect.ts';

interface Row {
  /** Undefined: every command. */
  readonly commands?: readonly string[];
  /** Matches the start of trib's message. */
  readonly message: RegExp;
  /** `subject`: the first group of the match. `args`: the arguments of the command. Default: the matched text. */
  readonly text?: (subject: string, args: readonly string[]) => string | undefined;
  /** Default: standard output. */
  readonly stream?: 'stderr';
}

const noMatch = /^No node of the cluster matches "(.*)"/;
const notAMaster = (node: string): string =>
  `*** The specified node (${node}) is not known or not a master, please retry.`;

/** The first row that gives a text wins. */
const rows: readonly Row[] = [
  {
    commands: ['create', 'add-node'],
    message: /^\[ERR\] Node (\S+) is (?:not empty|already in this cluster)/,
    text: (node) =>
      `[ERR] Node ${node} is not empty. Either the node already knows other nodes (check with CLUSTER NODES) or contains some key in database 0.`,
  },
  { commands: ['create'], message: /^\*\*\* ERROR: Invalid configuration for cluster creation.*/s },
  {
    commands: ['create'],
    message: /^"(.*)" is not an address/,
    text: (word) => `Invalid address format: ${word}`,
    stream: 'stderr',
  },
  { commands: ['add-node'], message: noMatch, text: (id) => `[ERR] No such master ID ${id}` },
  {
    commands: ['add-node'],
    message: /^Cannot connect to (\S+?): /,
    text: (node, [added]) => (node === added ? `[ERR] Sorry, can't connect to node ${node}` : undefined),
  },
  {
    commands: ['add-node'],
    message: /^\[ERR\] The new node already contains functions/,
    text: () =>
      '>>> New node already contains functions and can not be added to the cluster. Use FUNCTION FLUSH and try again.',
  },
  { commands: ['del-node'], message: noMatch, text: (id) => `[ERR] No such node ID ${id}` },
  { commands: ['del-node'], message: /^\[ERR\] Node \S+ is not empty!.*/ },
  { commands: ['reshard'], message: noMatch, text: notAMaster },
  { commands: ['reshard'], message: /^(\S+) is a replica;/, text: notAMaster },
  { commands: ['reshard'], message: /^\*\*\* It is not possible to use the target node.*/ },
  { commands: ['rebalance'], message: noMatch, text: (id) => `*** No such master node ${id}` },
  { commands: ['rebalance'], message: /^\*\*\* Please fix your cluster problems.*/ },
  {
    commands: ['fix'],
    message: /^These masters are unreachable[^:]*: (.*)/,
    text: (names) =>
      `*** Fixing slots coverage with ${names.split(', ').length} unreachable masters is dangerous: their keys may be lost. If you really want to proceed use the --cluster-fix-with-unreachable-masters option.`,
  },
  { commands: ['import'], message: /^\[ERR\] The source node should not be a cluster node.*/ },
  {
    commands: ['import'],
    message: /^Missing --from /,
    text: () => "[ERR] Option '--cluster-from' is required for subcommand 'import'.",
    stream: 'stderr',
  },
  { message: /^\[ERR\] Node \S+ is not configured as a cluster node.*/ },
  {
    message: /^(\S+) refused .*: NOAUTH /,
    text: (node) => `[ERR] Node ${node} NOAUTH Authentication required.`,
  },
  {
    message: /^(\S+) refused the password \(WRONGPASS\)/,
    text: (node) =>
      `Node ${node} replied with error:\nWRONGPASS invalid username-password pair or user is disabled.`,
  },
  { message: /^\*\*\* Found \d+ key\(s\) in both source node and target node.*/ },
  {
    message: /^Cannot connect to (\S+): connection refused/,
    text: (node) => `Could not connect to Redis at ${node}: Connection refused`,
    stream: 'stderr',
  },
];

export function refusalOfRedisCli(
  command: string,
  args: readonly string[],
  message: string,
): Refusal | undefined {
  for (const row of rows) {
    const match = row.commands?.includes(command) === false ? null : row.message.exec(message);
    const text =
      match === null ? undefined : row.text === undefined ? match[0] : row.text(match[1] ?? '', args);
    if (text !== undefined) return { text, stream: row.stream ?? 'stdout' };
  }
  return undefined;
}
