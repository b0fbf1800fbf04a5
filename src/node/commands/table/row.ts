/**
 * Defines the row of a command. COMMAND, arity errors, redirections, MULTI and replication
 * all derive from the rows.
 * Source: Redis 7.0 src/commands/*.json, server.h struct redisCommand.
 */

import type { Encoded } from '../../../protocol/resp/reply-writer.ts';
import type { Since } from '../../config/releases.ts';
import type { Context } from '../dispatch/context.ts';
import type { ScriptCalls } from '../node.ts';

/** Flags as in COMMAND INFO. */
export type CommandFlag =
  | 'write'
  | 'readonly'
  | 'denyoom'
  /** Redis implements the command in a module. */
  | 'module'
  | 'admin'
  | 'pubsub'
  | 'noscript'
  | 'blocking'
  | 'loading'
  | 'stale'
  | 'skip_monitor'
  | 'skip_slowlog'
  | 'asking'
  | 'fast'
  | 'no_auth'
  | 'may_replicate'
  | 'no_mandatory_keys'
  | 'no_async_loading'
  | 'no_multi'
  | 'allow_busy'
  | 'movablekeys'
  /** May access any expired key (SCAN): propagate the deletions one by one, not as a transaction. Hidden. */
  | 'touches_arbitrary_keys'
  /** Needs its own enable- directive (DEBUG). Hidden. */
  | 'protected'
  /** Also exists in sentinel mode. Hidden. */
  | 'sentinel';

/** ACL categories without '@'. Some (read, write, admin, dangerous, fast, slow, ...) are derived from flags. */
export type AclCategory =
  | 'keyspace'
  | 'read'
  | 'write'
  | 'set'
  | 'sortedset'
  | 'list'
  | 'hash'
  | 'string'
  | 'bitmap'
  | 'hyperloglog'
  | 'geo'
  | 'stream'
  | 'pubsub'
  | 'admin'
  | 'fast'
  | 'slow'
  | 'blocking'
  | 'dangerous'
  | 'connection'
  | 'transaction'
  | 'scripting';

export type KeySpecFlag =
  | 'RO'
  | 'RW'
  | 'OW'
  | 'RM'
  | 'access'
  | 'update'
  | 'insert'
  | 'delete'
  | 'not_key'
  | 'incomplete'
  | 'variable_flags';

/** Describes where the keys of a command are. Source: Redis "Command key specifications". */
export interface KeySpec {
  readonly flags: readonly KeySpecFlag[];
  readonly notes?: string;
  readonly begin:
    | { readonly type: 'index'; readonly index: number }
    | { readonly type: 'keyword'; readonly keyword: string; readonly startFrom: number }
    | { readonly type: 'unknown' };
  readonly find:
    | { readonly type: 'range'; readonly lastKey: number; readonly step: number; readonly limit: number }
    | {
        readonly type: 'keynum';
        readonly keyNumIndex: number;
        readonly firstKey: number;
        readonly step: number;
      }
    | { readonly type: 'unknown' };
}

/** A key of a command: its index in argv and its access flags. */
export interface KeyReference {
  readonly index: number;
  readonly flags: readonly KeySpecFlag[];
}

/** The command blocks the client: its next requests wait until `client.resume` sends the reply. */
export const BLOCKED = Symbol('blocked');
/** No reply: SUBSCRIBE has written its own, and REPLCONF ACK has none. */
export const NO_REPLY = Symbol('no reply');

/** An encoded reply (protocol/resp/encode.ts, reply-writer.ts). */
export type Reply = Encoded | typeof BLOCKED | typeof NO_REPLY;

/**
 * Runs one command. Handlers are synchronous, which makes commands atomic. `argv[0]` is the name as the client sent
 * it; arguments are latin1 strings with one character per byte. The arity has been checked.
 */
export type Handler<C = Context> = (context: C, argv: readonly string[]) => Reply;

/** `C` is the type of the handler's context: `Context` for data commands, wider types in higher folders. */
export interface CommandRow<C = Context> {
  /** In lower case. For a subcommand, only its own name ("meet"). */
  readonly name: string;
  /**
   * Number of arguments including the name; a negative value is a minimum. For a subcommand,
   * includes the container's name.
   */
  readonly arity: number;
  readonly flags: readonly CommandFlag[];
  /** Categories that the flags do not imply. */
  readonly categories: readonly AclCategory[];
  readonly keySpecs: readonly KeySpec[];
  /** Returns the keys if the key specs cannot find them (MIGRATE, SORT) or their flags vary (SET with GET). */
  readonly getKeys?: ((argv: readonly string[]) => readonly (number | KeyReference)[]) | undefined;
  /** Returns the flags for these arguments if a script declares them (bits of table.ts). */
  readonly bitsOf?: ((scripts: ScriptCalls, argv: readonly string[], bits: number) => number) | undefined;
  readonly summary: string;
  readonly since: Since;
  readonly group: string;
  readonly complexity?: string | undefined;
  /** The module of Redis that has the command. Its name is in upper case there. */
  readonly module?: string | undefined;
  readonly tips?: readonly string[] | undefined;
  /** Undefined for a container that cannot be called without a subcommand. */
  readonly handler?: Handler<C> | undefined;
  readonly subcommands?: readonly CommandRow<C>[] | undefined;
}

/** A row whose handler is not called. */
export type AnyCommandRow = CommandRow<never>;

/** Key spec for the keys after their number, which is at `index`. */
export function countedKeys(flags: readonly KeySpecFlag[], index: number): KeySpec {
  const find = { type: 'keynum', keyNumIndex: 0, firstKey: 1, step: 1 } as const;
  return { flags, begin: { type: 'index', index }, find };
}

/** Key spec for one key or a range of keys at fixed positions. */
export function keys(flags: readonly KeySpecFlag[], index = 1, lastKey = 0, step = 1, limit = 0): KeySpec {
  return { flags, begin: { type: 'index', index }, find: { type: 'range', lastKey, step, limit } };
}
