/**
 * Interface of a client for the dispatcher and the data commands; clients/client.ts implements the rest.
 * Source: Redis server.h struct client.
 */
import type { RespVersion } from '../../../protocol/resp/encode.ts';
import type { Encoded } from '../../../protocol/resp/reply-writer.ts';
import type { Database } from '../../keyspace/database.ts';
import type { AnyCommandRow } from '../table/row.ts';
import type { Command, CommandStats } from '../table/table.ts';

export interface QueuedCommand {
  readonly row: AnyCommandRow;
  readonly argv: readonly string[];
}

/** A command queued between MULTI and EXEC. */
export interface QueuedCall extends QueuedCommand {
  readonly row: Command;
}

/** Permissions of a client's user (clients/acl/user.ts). */
interface Rights {
  /** True if every command, key and channel is allowed. */
  readonly unrestricted: boolean;
  /** True if a selector allows the command and read access to all keys. */
  readsAllKeys(command: Command, argv: readonly string[]): boolean;
}

/** Faults that trib/testing simulates for a client. The gates treat them like real ones. */
export interface SimulatedFaults {
  readonly state: 'loading' | 'out of memory' | 'read only' | 'disk full' | undefined;
  /** The error text, with its code, for a command that a transaction or a script is about to run. */
  takeFailure(command: Command, caller: 'exec' | 'script'): string | undefined;
}

export interface Session {
  /** "ip:port", or "" for an internal client. */
  readonly address: string;
  readonly name: string;
  db: Database;
  resp: RespVersion;
  readonly user: Rights;
  readonly authenticated: boolean;
  /** Kind of client, like Redis's client flags. */
  kind: 'normal' | 'replica' | 'master' | 'pubsub';
  /** READONLY was sent: a replica serves its reads. */
  readonly readonly: boolean;
  /** A replica outside a cluster redirects its commands to the master. */
  readonly takesRedirects: boolean;
  /** Sees expired keys in import mode. */
  readonly importSource: boolean;
  /** ASKING was sent. Applies to the next command only. */
  asking: boolean;
  /** The queued commands between MULTI and EXEC. */
  queue: QueuedCall[] | undefined;
  queuedBytes: number;
  /** Memory used by watched keys and subscriptions. */
  listenBytes: number;
  /** A command was rejected while queueing, so EXEC must fail. */
  queueBroken: boolean;
  /** A watched key has changed. */
  watchBroken: boolean;
  watchCount: number;
  simulated: SimulatedFaults | undefined;
  /**
   * Defined from the first CLIENT TRACKING ON. `caching`: CLIENT CACHING was sent; applies to
   * the next command only.
   */
  readonly tracking: { caching: boolean } | undefined;
  lastCommand: Command | undefined;
  /** The command that blocks the client, if it is not counted yet, with its processor time so far. */
  blockedCall: { readonly stats: CommandStats; microseconds: number } | undefined;
  /** True for the session that runs a script's commands. */
  readonly isScript: boolean;
  /**
   * Set by a command that returns BLOCKED and supports CLIENT UNBLOCK. Unblocks the client and returns its reply.
   * Also called when the connection closes.
   */
  onUnblock: ((withError: boolean) => string) | undefined;
  /** Sends the reply of a command that returned BLOCKED, then continues with the client's next requests. */
  resume(reply: Encoded): void;
  /** Runs the delayed command again, then the next requests. Called when a hold or pause ends. */
  retry(): void;
  /** Closes the connection immediately. */
  destroy(): void;
  /** Calls `fn` once when the connection is closed. */
  onClose(fn: () => void): void;
}

/** The connection to the master. */
export interface MasterConnection {
  readonly address: string;
  readonly localAddress: string;
  close(): void;
}

/** Session of the master's stream or of a replayed AOF file. */
export interface MasterSession extends Session {
  /** Defined while the stream is connected. The session is then listed as a client and can be killed. */
  connection: MasterConnection | undefined;
  /** Unix ms at which the master last sent data. */
  lastInteractionMs: number;
  /** Called once when a command that returned BLOCKED gets its reply. */
  onResume: (() => void) | undefined;
  /** Selects database 0 and discards an open transaction, for a new stream. */
  reset(): void;
}
