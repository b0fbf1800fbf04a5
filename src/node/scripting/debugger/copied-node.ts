/**
 * Gives a script that is debugged without SYNC its own copy of the data: a second node without connections, which is
 * dropped with the session. Keys are copied on first use: those named by EVAL at once, others later.
 * Redis forks a child process instead: eval.c ldbStartSession.
 */

import { nextTurn } from '../../../core/real-time.ts';
import { integer } from '../../../protocol/resp/encode.ts';
import { globMatches } from '../../../protocol/text/glob.ts';
import type { Client } from '../../clients/client.ts';
import type { WriteTargets } from '../../commands/dispatch/write-stream.ts';
import { keysOf } from '../../commands/table/keys.ts';
import { type Command, flagBits, hasWrongArity } from '../../commands/table/table.ts';
import type { Database } from '../../keyspace/database.ts';
import type { Entry } from '../../keyspace/entry.ts';
import { typeOf } from '../../keyspace/types/types.ts';
import type { ScriptingNode } from '../node.ts';
import type { ScriptCalls } from '../run.ts';

/** Copying all keys yields to other clients after this time. */
const SLICE_MS = 5;

const NOT_ON_A_COPY =
  '-ERR This command affects the server. Use SCRIPT DEBUG SYNC to call it from a debugged script.';

export class CopiedNode implements ScriptCalls {
  readonly #original: ScriptingNode;
  readonly #copy: ScriptingNode;
  /**
   * Keys that were copied or found missing, by database. They are not copied again: the script may have changed them.
   */
  readonly #known: readonly Set<string>[];
  #complete = false;

  constructor(original: ScriptingNode, copy: ScriptingNode) {
    this.#original = original;
    this.#copy = copy;
    this.#known = copy.databases.map(() => new Set());
    this.updateTime();
  }

  database(index: number): Database {
    return this.#copy.databases[index] as Database;
  }

  /** Updates the time that the script's commands see. */
  updateTime(): void {
    this.#copy.dispatch.begin();
  }

  /** Copies the keys in their current state. */
  copyKeys(keys: readonly string[]): void {
    if (this.#complete) return;
    for (const [index, known] of this.#known.entries())
      for (const key of keys) {
        const entry = known.has(key) ? undefined : this.#original.databases[index]?.peek(key);
        known.add(key);
        if (entry !== undefined) this.#copyEntry(index, entry);
      }
  }

  #copyEntry(index: number, { key, value, expireAtMs, encodingHint }: Entry): void {
    this.database(index).recreate(key, typeOf(value).copy(value), expireAtMs, encodingHint);
  }

  /** Copies everything that a command may read: its keys, or all keys if it does not name them. */
  async prepare(argv: readonly string[]): Promise<void> {
    const command = this.#copy.commands.lookup(argv);
    if (command === undefined || hasWrongArity(command, argv.length) || this.#complete) return;
    if (mayReadOtherKeys(command, argv)) await this.#copyAll();
    else this.copyKeys(keysOf(command, argv));
  }

  async #copyAll(): Promise<void> {
    const { clock, databases } = this.#original;
    let sliceEndMs = clock.monotonicMs() + SLICE_MS;
    for (const [index, known] of this.#known.entries()) {
      const database = databases[index] as Database;
      for (const entry of database.entries()) {
        if (!known.has(entry.key) && !database.isExpired(entry)) this.#copyEntry(index, entry);
        if (clock.monotonicMs() < sliceEndMs) continue;
        await new Promise<void>(nextTurn);
        sliceEndMs = clock.monotonicMs() + SLICE_MS;
      }
      known.clear();
    }
    this.#complete = true;
  }

  callFromScript(session: Client, command: Command, argv: readonly string[], targets: WriteTargets): string {
    const own = this.#copy.commands.lookup(argv) ?? command;
    const { dispatch } = this.#copy;
    if ((command.bits & flagBits.pubsub) !== 0 && command.name.endsWith('publish'))
      return integer(this.#countSubscribers(argv[1] as string, command.name === 'spublish'));
    // Commands that only report on the node run on the original.
    if (command.name === 'info' || command.container?.name === 'cluster') {
      this.#original.dispatch.begin();
      return this.#original.dispatch.callFromScript(session, command, argv, 0);
    }
    return dispatch.callFromScript(session, own, argv, targets);
  }

  refusedFromScript(): void {}

  /** Refuses commands for the node or its files: they would change the real node, or nothing. */
  refusal(command: Command): string | undefined {
    return (command.bits & (flagBits.admin | flagBits.noscript)) !== 0 ? NOT_ON_A_COPY : undefined;
  }

  /** Counts the subscribers that would receive a message, without sending it. */
  #countSubscribers(channel: string, sharded: boolean): number {
    const { pubsub } = this.#original;
    if (sharded) return pubsub.subscriberCount('shard', channel);
    let count = pubsub.subscriberCount('channel', channel);
    for (const pattern of pubsub.names('pattern'))
      if (globMatches(pattern, channel)) count += pubsub.subscriberCount('pattern', pattern);
    return count;
  }
}

/** True if a command may read keys that are not among its arguments. */
function mayReadOtherKeys(command: Command, argv: readonly string[]): boolean {
  if (!command.hasKeys) return (command.bits & (flagBits.readonly | flagBits.write)) !== 0;
  return command.name.startsWith('sort') && argv.some((word) => /^(?:by|get)$/i.test(word));
}
