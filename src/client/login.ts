/** Prepares a new connection: AUTH, SELECT and CLIENT NO-TOUCH. */

import { TribError } from '../core/errors.ts';
import { foreign } from '../core/secrets.ts';
import { forEitherSide } from '../core/sides.ts';
import { say } from '../core/text.ts';
import { type Address, type Credentials, formatAddress, mention } from '../protocol/text/addresses.ts';
import { parseInfo } from '../protocol/text/info.ts';
import { hasBug, hasTrait } from '../protocol/text/releases.ts';
import {
  hasNoSuchDatabase,
  isAuthArityError,
  isSentinelInfo,
  needsNoPassword,
  versionOf,
} from '../protocol/text/server-replies.ts';
import { ReplyError, refusal } from './command.ts';
import type { Connection } from './connection.ts';

export interface LoginOptions {
  /** The user and password with which to log in. Undefined: do not log in. */
  readonly credentials: Credentials | undefined;
  /** While the password is being changed: the new one, for nodes that refuse that of `credentials`. */
  readonly nextPassword?: string | undefined;
  /** For operations that create users: go on as the open default user of a server that has no other. */
  readonly createsUsers?: boolean | undefined;
}

/** The database does not exist on the node. */
export class NoSuchDatabase extends TribError {
  constructor(address: Address, database: number) {
    super('failed', say`${mention(address)} has no database ${database}.`, {
      node: formatAddress(address),
      hint: 'Valkey 9 has several databases in a cluster (cluster-databases); other servers have database 0 only.',
    });
  }
}

/** True if the server required the password. Throws a TribError ("auth"). */
export async function authenticate(
  connection: Connection,
  options: LoginOptions,
  timeoutMs: number,
  mayRenew = true,
): Promise<boolean> {
  const node = formatAddress(connection.address);
  const { credentials } = options;
  if (credentials === undefined) return false;
  const { username, password } = credentials;
  // AUTH without a username authenticates as "default", and is the only form before 6.0.
  const command =
    username === undefined || username === 'default' ? ['AUTH', password] : ['AUTH', username, password];
  const [reply] = await connection.send([command], timeoutMs);
  if (!(reply instanceof ReplyError)) return true;
  // The node requires no password, so continue without it.
  if (needsNoPassword(reply.message)) return false;
  // Sentinels often have no users, although their masters do.
  const [info] = await connection.send([['INFO', 'server']], timeoutMs);
  if (Buffer.isBuffer(info) && isSentinelInfo(parseInfo(info.toString()))) return false;
  if (username !== undefined && isAuthArityError(reply.message)) {
    throw new TribError('auth', say`${mention(node)} has no users: it is older than Redis 6.0.`, {
      node,
      hint: forEitherSide(
        ({ flag }) => say`Leave out ${flag('user')}: before Redis 6.0, the password is enough.`,
      ),
    });
  }
  if (Buffer.isBuffer(info) && String(await connection.send([['ACL', 'USERS']], timeoutMs)) === 'default') {
    if (options.createsUsers) return false;
    throw new TribError(
      'auth',
      say`${mention(node)} refused the password (${foreign(reply.code)}): it lacks that user, and has only the open default user.`,
      {
        reason: 'wrong-password',
        node,
        hint: forEitherSide(
          ({ flag }) =>
            say`Check ${flag('user')}. A member that has lost its users gets them with trib acl sync, and a new node with --copy-setup.`,
        ),
      },
    );
  }
  const { nextPassword = password } = options;
  if (nextPassword !== password)
    return authenticate(
      connection,
      { ...options, credentials: { username, password: nextPassword } },
      timeoutMs,
      false,
    );
  if (mayRenew && (await credentials.renew?.(password)))
    return authenticate(connection, options, timeoutMs, false);
  const ofChange = options.nextPassword
    ? ' If only some nodes have the new password, log in with the old one and set the same new one.'
    : '';
  throw new TribError('auth', say`${mention(node)} refused the password (${foreign(reply.code)}).`, {
    reason: 'wrong-password',
    node,
    hint: forEitherSide(({ flag, password: variable }) => {
      const given =
        credentials.renew === undefined ? say`${flag('pass')} or ${variable}` : flag('pass-command');
      return say`Check ${given}, and ${flag('user')}.${ofChange}`;
    }),
  });
}

/** Closes the connection if the server refuses. */
export async function select(connection: Connection, database: number, timeoutMs: number): Promise<void> {
  const command = ['SELECT', database];
  const [reply] = await connection.send([command], timeoutMs);
  if (!(reply instanceof ReplyError)) return;
  connection.close();
  if (hasNoSuchDatabase(reply.message)) throw new NoSuchDatabase(connection.address, database);
  throw refusal(connection.address, command, reply);
}

/** Leaves the connection as it is unless the server names a release that is known to be safe. */
export async function stopTouching(connection: Connection, timeoutMs: number): Promise<void> {
  const [reply] = await connection.send([['INFO', 'server']], timeoutMs);
  const version = versionOf(parseInfo(String(reply)));
  if (hasTrait(version, 'no-touch') && !hasBug(version, 'crashes-with-no-touch'))
    await connection.send([['CLIENT', 'NO-TOUCH', 'ON']], timeoutMs);
}
