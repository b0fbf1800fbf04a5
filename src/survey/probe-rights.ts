/**
 * Finds the commands that a server denies, without running any: a server checks permissions before it looks at the
 * arguments, so each command is sent with invalid ones. ACL DRYRUN would itself need a permission, and Redis 7.0.
 */
import { type Command, type Reply, ReplyError } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import { isUnrestricted, parseUsers } from '../cluster/settings/acl-users.ts';
import { TribError } from '../core/errors.ts';
import { formatAddress } from '../protocol/text/addresses.ts';
import {
  isAccessDenied,
  isUnknownCommand,
  isUnknownName,
  lacksKeyPermission,
} from '../protocol/text/server-replies.ts';

export interface DeniedCommand {
  readonly node: string;
  /** As in ACL rules: "cluster|setslot". */
  readonly command: string;
  /**
   * "key": denied for a key of the plan. "pattern": allowed only for some keys, including all that were tried.
   * "not replayable": disabled, although the server would propagate it.
   */
  readonly why: 'command' | 'key' | 'pattern' | 'disabled' | 'not replayable' | 'no reply';
}

const replyTimeoutMs = 2000;
/** As long as a node ID: many releases read 40 bytes of the argument of CLUSTER FORGET (redis#14417). */
const invalid = 'trib-probe'.padEnd(40, '-');
/** Number of arguments that passes the check of the arity, which comes first; default 1. */
const argumentCounts: Readonly<Record<string, number>> = {
  'cluster|setslot': 2,
  'cluster|getkeysinslot': 2,
  'cluster|meet': 2,
  'cluster|migration': 2,
  'cluster|migrateslots': 2,
  'cluster|getslotmigrations': 0,
  'cluster|bumpepoch': 0,
  'config|set': 2,
  'config|rewrite': 0,
  'acl|save': 0,
  'client|unpause': 0,
  asking: 0,
  bgrewriteaof: 0,
  dbsize: 0,
  replicaof: 2,
  exec: 0,
  eval: 2,
  eval_ro: 2,
};
/** These have no invalid form, or are too dangerous to rely on one. The others are queued after MULTI, in a transaction that is never executed. */
const queued = [
  'multi',
  'cluster|bumpepoch',
  'client|unpause',
  'unlink',
  'flushall',
  'bgrewriteaof',
  'config|rewrite',
  'acl|save',
  'acl|setuser',
  'acl|deluser',
  'acl|setrole',
  'acl|delrole',
];

function probeOf(command: string, key: string | Buffer = invalid): Command {
  if (command === 'migrate') return ['MIGRATE', invalid, 0, key, invalid, invalid];
  if (command.startsWith('restore')) return [command, key, invalid, invalid];
  if (command === 'ts.deleterule') return [command, key, key];
  if (command === 'ts.createrule') return [command, key, key, invalid, invalid];
  if (command.startsWith('ts.')) return [command, key, invalid, invalid];
  if (['type', 'exists', 'dump', 'pttl', 'pexpiretime', 'unlink'].includes(command)) return [command, key];
  return [...command.split('|'), ...Array(argumentCounts[command] ?? 1).fill(invalid)];
}

/**
 * Uses up the connection of `client`. `keys`: a sample of those for which the commands are needed.
 * `propagated`: commands that only have to exist.
 */
export async function probeRights(
  client: NodeClient,
  commands: readonly string[],
  keys: readonly Buffer[],
  propagated: readonly string[] = [],
): Promise<DeniedCommand[]> {
  const node = formatAddress(client.address);
  try {
    // A connection, unlike a client, never reconnects: that would execute what was meant to be queued.
    using connection = await client.connect(replyTimeoutMs, Number.POSITIVE_INFINITY);
    connection.isProbe = true;
    const send: Send = (sent) => client.sendOn(connection, sent, replyTimeoutMs);
    const user = client.acceptedCredentials?.username ?? 'default';
    const reasons = await reasonsOf(send, user, commands, keys, propagated);
    return [...reasons].flatMap(([command, why]) => (why === undefined ? [] : [{ node, command, why }]));
  } catch (error) {
    if (!(error instanceof TribError)) throw error;
    return [...commands, ...propagated].map((command) => ({ node, command, why: 'no reply' }));
  }
}

type Send = (commands: readonly Command[]) => Promise<Reply[]>;
type Reason = DeniedCommand['why'] | undefined;

async function reasonsOf(
  send: Send,
  user: string,
  commands: readonly string[],
  keys: readonly Buffer[],
  propagated: readonly string[],
): Promise<Map<string, Reason>> {
  const reasons = new Map<string, Reason>();
  // Probes count as failed calls in the server's statistics, so avoid them if the answer is plain.
  if (await allowsAll(send, user, [...commands, ...propagated])) return reasons;
  for (const command of propagated) {
    // Without arguments it fails the check of the arity, before that of the permissions.
    const [reply] = await send([[command]]);
    if (reply instanceof ReplyError && isUnknownCommand(reply.message))
      reasons.set(command, 'not replayable');
  }
  const direct = commands.filter((command) => !queued.includes(command));
  const replies = await send(direct.map((command) => probeOf(command)));
  for (const [index, command] of direct.entries()) {
    const why = reasonIn(replies[index]);
    const ofKeys = why === 'key' ? await send(keys.map((key) => probeOf(command, key))) : undefined;
    reasons.set(command, ofKeys?.every((reply) => reasonIn(reply) === undefined) ? 'pattern' : why);
  }
  if (direct.length === commands.length) return reasons;
  const [begun] = await send([['MULTI']]);
  for (const command of commands.filter((each) => queued.includes(each))) {
    if (command === 'multi') reasons.set(command, reasonIn(begun));
    else if (String(begun) === 'OK') {
      const why = reasonIn((await send([probeOf(command)]))[0]);
      reasons.set(command, why === 'key' ? 'pattern' : why);
    }
  }
  return reasons;
}

/** True if the user is unrestricted and no command is renamed. The survey has already used CLUSTER. */
async function allowsAll(send: Send, user: string, commands: readonly string[]): Promise<boolean> {
  const names = commands.map((command) => command.replace(/\|.*/, '')).filter((name) => name !== 'cluster');
  const [users, known, config] = await send([
    ['ACL', 'LIST'],
    ['COMMAND', 'INFO', 'ping', ...names],
    ['CONFIG', 'GET', 'port'],
  ]);
  // A hosted service denies commands that its ACL rules and its list of commands allow, and CONFIG is one.
  if (config instanceof ReplyError) return false;
  if (!Array.isArray(users) || !Array.isArray(known) || known.includes(null)) return false;
  return isUnrestricted(parseUsers(users.map(String)).get(user) ?? []);
}

function reasonIn(reply: Reply | undefined): Reason {
  if (!(reply instanceof ReplyError)) return undefined;
  const { message } = reply;
  if (isAccessDenied(message)) return lacksKeyPermission(message) ? 'key' : 'command';
  // Only whole commands can be renamed.
  return isUnknownName(message) ? 'disabled' : undefined;
}
