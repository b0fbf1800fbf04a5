/**
 * Builds the MIGRATE command, sets its reply timeout and interprets its reply. Source:
 * https://redis.io/commands/migrate, Redis cluster.c migrateCommand.
 */

import { type Command, NotNow, type Reply, ReplyError, refusal } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { isWaitedFor } from '../../client/waiting.ts';
import type { Context } from '../../context/context.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { growing } from '../../core/poll.ts';
import { say, type Text } from '../../core/text.ts';
import { outOfMemory } from '../../guards/stops.ts';
import { type Address, type Credentials, mention } from '../../protocol/text/addresses.ts';
import {
  failsForNow,
  isAccessDenied,
  isBusyKeyError,
  isOutOfMemory,
  replyOfTarget,
} from '../../protocol/text/server-replies.ts';

export interface MigrateEnds {
  readonly source: NodeClient;
  /** It imports or owns the slots. */
  readonly target: NodeClient;
  /** The source has the keys in slots that it imports. */
  readonly sourceImports?: boolean | undefined;
}

export interface MigrateWay {
  /** Address of the target as seen from the source. */
  readonly target: Address;
  /** Credentials for the target. */
  readonly credentials: Credentials | undefined;
  /** Timeout for each read and write between source and target. */
  readonly timeoutMs: number;
  /** Database of the target, default 0. The source database is the one that its connection has selected. */
  readonly database?: number;
  /** Keep the keys on the source. */
  readonly copy?: boolean;
  /** Overwrite keys that the target already has. */
  readonly replace: boolean;
}

export function migrateCommand(way: MigrateWay, keys: readonly Buffer[] = []): Command {
  const { target, credentials, timeoutMs, database = 0, copy, replace } = way;
  return [
    ...['MIGRATE', target.host, target.port, '', database, timeoutMs],
    ...(copy === true ? ['COPY'] : []),
    ...(replace ? ['REPLACE'] : []),
    ...authWords(credentials),
    'KEYS',
    ...keys,
  ];
}

function authWords(credentials: Credentials | undefined): string[] {
  if (credentials === undefined) return [];
  const { username, password } = credentials;
  // AUTH2 requires Redis 6.0.
  return username === undefined || username === 'default'
    ? ['AUTH', password]
    : ['AUTH2', username, password];
}

/** MIGRATE connects and may retry once, each within its timeout, and other commands may be queued before it. */
const replyTimeoutFactor = 4;
const replyMarginMs = 15_000;

export function replyTimeoutMs(timeoutMs: number): number {
  return timeoutMs * replyTimeoutFactor + replyMarginMs;
}

/** "gone": the source no longer has any of the keys. "busy": the target already has some of them. */
export type MigrateOutcome = 'moved' | 'gone' | 'busy';

/** The source has lost its connection to the target, or has given up waiting. The target may still get the keys. */
export function isBroken(reply: Reply | undefined): boolean {
  return reply instanceof ReplyError && reply.code === 'IOERR';
}

export const transferPauseMs = growing(20, 1000);

/**
 * Keys that cannot be sent are given up after this time without progress. `cause`: the reply behind the last failure. A
 * node that loads or is busy has as long as it has for any request.
 */
export function transferTimeoutMs(
  { joinTimeoutMs, pool }: Context,
  cause: unknown,
  usualMs = 30_000,
): number {
  if (!isWaitedFor(cause)) return usualMs;
  return pool.options.waiting?.isLoadAdvancing ? Number.POSITIVE_INFINITY : Math.max(usualMs, joinTimeoutMs);
}

/** Throws NotNow for temporary errors, a TribError for others. */
export function judgeMigrate(reply: Reply, source: Address, target: Address): MigrateOutcome {
  if (!(reply instanceof ReplyError)) return String(reply) === 'NOKEY' ? 'gone' : 'moved';
  const text = reply.message;
  if (isBusyKeyError(text)) return 'busy';
  if (failsForNow(text)) throw new NotNow(text, { cause: new ReplyError(replyOfTarget(text)) });
  if (isAccessDenied(text) && replyOfTarget(text) !== text) {
    throw new TribError('auth', say`${mention(target)} refused the keys sent by MIGRATE: ${text}`, {
      hint: 'Source and target must accept the same user and password, and the user needs the permission to run RESTORE.',
    });
  }
  if (isOutOfMemory(text)) throw outOfMemory(target, text);
  throw refusal(source, ['MIGRATE'], reply);
}

/**
 * The hint for a failure that has lasted. It blames the path to the target only if MIGRATE has failed on
 * that.
 */
export function whatToCheck({ cause }: Error, ifBroken: Text): Text {
  if (cause instanceof ReplyError && isBroken(cause)) return ifBroken;
  return say`Run ${advice`trib check`} to see which node does not serve, and why.`;
}

/** Error for a temporary failure that has lasted too long. `target`: its address as seen from the source. */
export function cannotSend(
  source: Address,
  target: Address,
  waitedMs: number,
  reason: Text,
  hint: Text,
): TribError {
  const [from, to] = [mention(source), mention(target)];
  const waited = Math.round(waitedMs / 1000);
  return new TribError('timeout', say`${from} could not send keys to ${to} for ${waited} s: ${reason}`, {
    hint,
  });
}
