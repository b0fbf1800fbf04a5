/**
 * Gives the words of `redis-cli --cluster` for the failures that it has too, since scripts search for them. Pure.
 * Source: the output of redis-cli 8.8.
 */

import { MastersUnreachable } from '../../cluster/outages/masters-unreachable.ts';
import { TribError } from '../../core/errors.ts';
import type { Reason } from '../../core/reasons.ts';
import { firstLine } from '../../core/sentence.ts';
import type { Refusal } from './dialect.ts';

interface Row {
  /** Undefined: every command. */
  readonly commands?: readonly string[];
  readonly reasons: readonly Reason[];
  /** `args`: the arguments of the command. Default: the first line of the message, which is in these words already. */
  readonly text?: (error: TribError, args: readonly string[]) => string | undefined;
  /** Default: standard output. */
  readonly stream?: 'stderr';
}

const notAMaster = ({ node }: TribError): string | undefined =>
  node && `*** The specified node (${node}) is not known or not a master, please retry.`;

/** The first row that gives a text wins. */
const rows: readonly Row[] = [
  {
    commands: ['create', 'add-node'],
    reasons: ['not-empty', 'already-member'],
    text: ({ node }) =>
      node &&
      `[ERR] Node ${node} is not empty. Either the node already knows other nodes (check with CLUSTER NODES) or contains some key in database 0.`,
  },
  { commands: ['create'], reasons: ['too-few-nodes'], text: ({ message }) => message },
  {
    commands: ['create'],
    reasons: ['invalid-address'],
    text: ({ node }) => node && `Invalid address format: ${node}`,
    stream: 'stderr',
  },
  {
    commands: ['add-node'],
    reasons: ['unknown-node'],
    text: ({ node }) => node && `[ERR] No such master ID ${node}`,
  },
  {
    commands: ['add-node'],
    reasons: ['connection-refused', 'unreachable'],
    text: ({ node }, [added]) => (node === added ? `[ERR] Sorry, can't connect to node ${node}` : undefined),
  },
  {
    commands: ['add-node'],
    reasons: ['has-functions'],
    text: () =>
      '>>> New node already contains functions and can not be added to the cluster. Use FUNCTION FLUSH and try again.',
  },
  {
    commands: ['del-node'],
    reasons: ['unknown-node'],
    text: ({ node }) => node && `[ERR] No such node ID ${node}`,
  },
  { commands: ['del-node'], reasons: ['has-slots'] },
  {
    commands: ['del-node'],
    reasons: ['masters-unreachable'],
    text: ({ node }) => node && `[ERR] Node ${node} is not empty! Reshard data away and try again.`,
  },
  { commands: ['reshard'], reasons: ['unknown-node'], text: notAMaster },
  { commands: ['reshard'], reasons: ['not-a-master'], text: notAMaster },
  { commands: ['reshard'], reasons: ['source-is-target'] },
  {
    commands: ['rebalance'],
    reasons: ['unknown-node'],
    text: ({ node }) => node && `*** No such master node ${node}`,
  },
  {
    commands: ['rebalance'],
    reasons: ['cluster-unhealthy', 'cluster-unsettled', 'masters-unreachable'],
    text: () => '*** Please fix your cluster problems before rebalancing',
  },
  {
    commands: ['fix'],
    reasons: ['masters-unreachable'],
    text: dangerOfFix,
  },
  { commands: ['import'], reasons: ['source-is-cluster'] },
  {
    commands: ['import'],
    reasons: ['source-missing'],
    text: () => "[ERR] Option '--cluster-from' is required for subcommand 'import'.",
    stream: 'stderr',
  },
  { reasons: ['cluster-disabled'] },
  {
    reasons: ['password-missing'],
    text: ({ node }) => node && `[ERR] Node ${node} NOAUTH Authentication required.`,
  },
  {
    reasons: ['wrong-password'],
    text: ({ node }) =>
      node &&
      `Node ${node} replied with error:\nWRONGPASS invalid username-password pair or user is disabled.`,
  },
  { reasons: ['keys-differ'] },
  {
    reasons: ['connection-refused'],
    text: ({ node }) => node && `Could not connect to Redis at ${node}: Connection refused`,
    stream: 'stderr',
  },
];

function dangerOfFix(error: unknown): string | undefined {
  if (error instanceof MastersUnreachable)
    return `*** Fixing slots coverage with ${error.count} unreachable masters is dangerous: their keys may be lost. If you really want to proceed use the --cluster-fix-with-unreachable-masters option.`;
  return error instanceof TribError ? dangerOfFix(error.cause) : undefined;
}

export function refusalOfRedisCli(
  command: string,
  args: readonly string[],
  error: TribError,
): Refusal | undefined {
  for (const row of rows) {
    if (row.commands?.includes(command) === false || !row.reasons.includes(error.reason)) continue;
    const text = row.text === undefined ? firstLine(error.message) : row.text(error, args);
    const isOwn = [firstLine(error.message), error.message].some((own) => own === text);
    if (text !== undefined) return { text, isOwn, stream: row.stream ?? 'stdout' };
  }
  return undefined;
}
