/**
 * Runs the commands of one script and checks whether the script may call them.
 * Source: Redis script.c scriptPrepareForRun, scriptCall.
 */

import type { RespVersion } from '../../protocol/resp/encode.ts';
import type { Client } from '../clients/client.ts';
import type { Dispatcher } from '../commands/dispatch/dispatcher.ts';
import { diskRefusal, goodReplicas, isReadOnly, NOT_ENOUGH_REPLICAS } from '../commands/dispatch/gates.ts';
import { hasMemoryLimit, OUT_OF_MEMORY } from '../commands/dispatch/memory-gate.ts';
import type { WriteTargets } from '../commands/dispatch/write-stream.ts';
import { keysOf } from '../commands/table/keys.ts';
import { type Command, flagBits, hasWrongArity } from '../commands/table/table.ts';
import { slotOf } from '../keyspace/slot-of.ts';
import { scriptFlags } from './flags.ts';
import type { ScriptingNode } from './node.ts';
import type { RunApi } from './redis-api.ts';

export type ScriptKind = 'eval' | 'function';

export interface BusyScript {
  readonly kind: ScriptKind;
  /** The SHA1 of a script, or the name of a function. */
  readonly name: string;
  readonly argv: readonly string[];
  readonly elapsedMs: number;
  /** Error text for commands that cannot run in the meantime. */
  readonly refusal: string;
}

const UNKNOWN_COMMAND = 'Unknown Redis command called from script';

/** Runs the commands of a script. */
export type ScriptCalls = Pick<Dispatcher, 'callFromScript' | 'refusedFromScript'> & {
  /** Returns an error text for pushError if a command is not supported. */
  refusal?(command: Command): string | undefined;
};

export interface RunOptions {
  readonly parts: ScriptingNode;
  /** The session that runs the script's commands. Its output is discarded. */
  readonly session: Client;
  /** The caller of the script. Kept here, since the context is reused while the script is paused. */
  readonly client: Client;
  /** The SHA1 of a script, or the name of a function. */
  readonly name: string;
  readonly kind: ScriptKind;
  readonly flags: number;
  /** EVAL_RO, EVALSHA_RO or FCALL_RO. */
  readonly readOnly: boolean;
  readonly argv: readonly string[];
  readonly keys: readonly string[];
  /** Defaults to the node's dispatcher. */
  readonly calls?: ScriptCalls;
}

/** Returns an error text, with its code, if the script may not run. */
export function refusalToRun({ parts, client, flags, readOnly }: RunOptions): string | undefined {
  const isReplica = parts.replication.role === 'replica';
  const stale = isStale(parts);
  if ((flags & scriptFlags.compatible) !== 0)
    return stale
      ? "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'."
      : undefined;
  if ((flags & scriptFlags.noCluster) !== 0 && parts.cluster !== undefined)
    return "ERR Can not run script on cluster, 'no-cluster' flag is set.";
  if (stale && (flags & scriptFlags.allowStale) === 0)
    return (
      "MASTERDOWN Link with MASTER is down, replica-serve-stale-data is set to 'no' " +
      "and 'allow-stale' flag is not set on the script."
    );
  if ((flags & scriptFlags.noWrites) !== 0) return undefined;
  if (isReadOnly(parts, client)) return 'READONLY Can not run script with write flag on readonly replica';
  const ofDisk = diskRefusal(parts, client);
  if (ofDisk !== undefined && client.kind !== 'master') return withoutWrites(ofDisk);
  if (readOnly) return 'ERR Can not execute a script with write flag using *_ro command.';
  if (!isReplica && !hasGoodReplicas(parts)) return NOT_ENOUGH_REPLICAS;
  const outOfMemory = hasMemoryLimit(parts, client) && parts.eviction.outOfMemory;
  return outOfMemory && (flags & scriptFlags.allowOom) === 0
    ? "OOM allow-oom flag is not set on the script, can not run it when used memory > 'maxmemory'"
    : undefined;
}

/** Rewords the refusal of writes for scripts. */
function withoutWrites(refusal: string): string {
  const advice = "Writable scripts are blocked. Use 'no-writes' flag for read only scripts.";
  const aofError = /^MISCONF Errors writing to the AOF file: (.*)$/.exec(refusal)?.[1];
  return aofError === undefined
    ? `MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to disk. ${advice}`
    : `MISCONF Redis is configured to persist data to AOF, but it's currently unable to persist to disk. ${advice} AOF error: ${aofError}`;
}

/** True for a replica without a link to its master that must not serve its old data. */
function isStale({ replication, config }: ScriptingNode): boolean {
  return replication.role === 'replica' && !replication.linkUp && !config.flag('replica-serve-stale-data');
}

function hasGoodReplicas(parts: ScriptingNode): boolean {
  const wanted = parts.config.number('min-replicas-to-write');
  return wanted === 0 || parts.config.number('min-replicas-max-lag') === 0 || goodReplicas(parts) >= wanted;
}

export class ScriptRun implements RunApi {
  readonly options: RunOptions;
  readonly startedMs: number;
  /** True after a write: the script can no longer be killed. */
  wrote = false;
  killed = false;
  readonly #readOnly: boolean;
  readonly #calls: ScriptCalls;
  #slot = -1;
  #targets: WriteTargets = 3;

  constructor(options: RunOptions) {
    this.options = options;
    const { parts, session, client, flags } = options;
    this.startedMs = parts.clock.monotonicMs();
    this.#calls = options.calls ?? parts.dispatch;
    this.#readOnly =
      options.readOnly || (flags & (scriptFlags.compatible | scriptFlags.noWrites)) === scriptFlags.noWrites;
    session.db = client.db;
    session.resp = 2;
    session.kind = client.kind === 'master' ? 'master' : 'normal';
    session.readonly = client.readonly;
    session.asking = client.asking;
    session.name = client.name;
    session.user = client.user;
    const first = options.keys[0];
    if (parts.cluster !== undefined && first !== undefined) this.#slot = slotOf(first);
  }

  get elapsedMs(): number {
    return this.options.parts.clock.monotonicMs() - this.startedMs;
  }

  /** Set by redis.setresp. */
  get resp(): RespVersion {
    return this.options.session.resp;
  }

  setResp(version: RespVersion): void {
    this.options.session.resp = version;
  }

  setReplication(targets: WriteTargets): void {
    this.#targets = targets;
  }

  mayRun(argv: readonly string[]): boolean | undefined {
    const { parts, client } = this.options;
    const command = parts.commands.lookup(argv);
    return command && client.user.denial(command, argv) === undefined;
  }

  call(argv: readonly string[]): { readonly reply: string } | { readonly refused: string } {
    const { parts, session } = this.options;
    const command = parts.commands.lookup(argv);
    const refused = command === undefined ? UNKNOWN_COMMAND : this.#refusal(command, argv);
    if (refused === undefined)
      return { reply: this.#calls.callFromScript(session, command as Command, argv, this.#targets) };
    this.#calls.refusedFromScript(session, command, refused);
    return { refused };
  }

  /** Returns an error text for pushError if the script may not call the command. */
  #refusal(command: Command, argv: readonly string[]): string | undefined {
    const { parts, client } = this.options;
    if (hasWrongArity(command, argv.length)) return 'Wrong number of args calling Redis command from script';
    if (command.handler === undefined) return UNKNOWN_COMMAND;
    const failure = client.simulated?.takeFailure(command, 'script');
    if (failure !== undefined) return `-${failure}`;
    const { bits } = command;
    if ((bits & flagBits.noscript) !== 0 && !parts.scripts.allowsAnyCommand)
      return 'This Redis command is not allowed from script';
    if ((bits & flagBits.stale) === 0 && isStale(parts))
      return 'Can not execute the command on a stale replica';
    if (!client.user.unrestricted) {
      const refused = parts.acl.refusalInScript(client, command, argv);
      if (refused !== undefined) return refused;
    }
    if (this.#readOnly && (bits & (flagBits.write | flagBits.may_replicate)) !== 0)
      return 'Write commands are not allowed from read-only scripts.';
    if ((bits & flagBits.write) !== 0) {
      const refused = this.wrote ? undefined : this.#writeRefusal();
      if (refused !== undefined) return refused;
    }
    if ((bits & flagBits.denyoom) !== 0 && this.#isOutOfMemory()) return `-${OUT_OF_MEMORY}`;
    const refused = this.#calls.refusal?.(command);
    if (refused !== undefined) return refused;
    if ((bits & flagBits.write) !== 0) this.wrote = true;
    return parts.cluster === undefined || !command.hasKeys ? undefined : this.#clusterRefusal(command, argv);
  }

  #writeRefusal(): string | undefined {
    const { parts, client } = this.options;
    if (isReadOnly(parts, client)) return "-READONLY You can't write against a read only replica.";
    const ofDisk = diskRefusal(parts, client);
    if (ofDisk !== undefined) return `-${ofDisk}`;
    return parts.replication.role === 'replica' || hasGoodReplicas(parts)
      ? undefined
      : `-${NOT_ENOUGH_REPLICAS}`;
  }

  /**
   * A script that has written may exceed maxmemory, so that it does not stop halfway.
   * Source: script.c scriptVerifyOOM.
   */
  #isOutOfMemory(): boolean {
    const { parts, client, flags } = this.options;
    if (!hasMemoryLimit(parts, client) || !parts.eviction.outOfMemory) return false;
    const allowed = (flags & scriptFlags.compatible) === 0 && (flags & scriptFlags.allowOom) !== 0;
    return !allowed && !this.wrote && client.kind !== 'master';
  }

  #clusterRefusal(command: Command, argv: readonly string[]): string | undefined {
    const { parts, session, client, flags } = this.options;
    if (client.kind === 'master') return undefined;
    const writes = (command.bits & flagBits.write) !== 0;
    const redirection = parts.cluster?.route(session, [{ row: command, argv }], writes);
    if (redirection !== undefined) {
      if (redirection.startsWith('-CLUSTERDOWN The cluster is down and only'))
        return 'Script attempted to execute a write command while the cluster is down and readonly';
      if (redirection.startsWith('-CLUSTERDOWN The cluster is down'))
        return 'Script attempted to execute a command while the cluster is down';
      return 'Script attempted to access a non local key in a cluster node';
    }
    if ((flags & (scriptFlags.compatible | scriptFlags.allowCrossSlotKeys)) !== 0) return undefined;
    const key = keysOf(command, argv)[0];
    if (key === undefined) return undefined;
    const slot = slotOf(key);
    if (this.#slot === -1) this.#slot = slot;
    return this.#slot === slot
      ? undefined
      : 'Script attempted to access keys that do not hash to the same slot';
  }
}
