/**
 * Transactions: queues commands after MULTI and runs them on EXEC. A suspended script can interrupt EXEC, which
 * continues after it. watches.ts implements WATCH.
 * Source: Redis multi.c.
 */
import { error, nullArray, QUEUED } from '../../../protocol/resp/encode.ts';
import { ReplyWriter } from '../../../protocol/resp/reply-writer.ts';
import { textBytes } from '../../keyspace/types/memory.ts';
import type { CommandNode } from '../node.ts';
import { BLOCKED, NO_REPLY, type Reply } from '../table/row.ts';
import type { Command } from '../table/table.ts';
import type { Caller } from './caller.ts';
import type { Interruption } from './interruption.ts';
import type { QueuedCall, Session } from './session.ts';
import type { WatchTable } from './watches.ts';

export interface TransactionsDeps {
  readonly caller: Caller;
  readonly interruption: Interruption;
  readonly watches: WatchTable;
  readonly acl: () => CommandNode['acl'];
}

export class Transactions {
  readonly #deps: TransactionsDeps;

  constructor(deps: TransactionsDeps) {
    this.#deps = deps;
  }

  /** Skips queueing if the transaction will fail anyway. */
  enqueue(client: Session, queue: QueuedCall[], row: Command, argv: readonly string[]): Reply {
    if (client.queueBroken || client.watchBroken) return QUEUED;
    queue.push({ row, argv });
    for (const arg of argv) client.queuedBytes += textBytes(arg);
    return QUEUED;
  }

  exec(client: Session): Reply {
    const { watches } = this.#deps;
    const queue = client.queue;
    if (queue === undefined) return error('ERR EXEC without MULTI');
    if (watches.anyExpired(client)) client.watchBroken = true;
    if (client.queueBroken) {
      this.discard(client);
      return error('EXECABORT Transaction discarded because of previous errors.');
    }
    if (client.watchBroken) {
      this.discard(client);
      return nullArray(client.resp);
    }
    watches.unwatch(client);
    return this.#runQueue(client, queue, new ReplyWriter());
  }

  /** Runs the queued commands that have no reply yet. */
  #runQueue(client: Session, queue: readonly QueuedCall[], replies: ReplyWriter): Reply {
    const { caller, interruption } = this.#deps;
    while (replies.count < queue.length) {
      const { row, argv } = queue[replies.count] as QueuedCall;
      const reply = this.#refusal(client, row, argv) ?? caller.call(client, row, argv, false);
      if (reply === BLOCKED && interruption.active) {
        interruption.keepTransaction((late) => {
          replies.add(late);
          return this.#runQueue(client, queue, replies);
        });
        return BLOCKED;
      }
      // A handler that returns BLOCKED here has ignored `mayBlock`.
      replies.add(reply === BLOCKED ? nullArray(client.resp) : reply === NO_REPLY ? '' : reply);
    }
    this.discard(client);
    return replies.array();
  }

  /** Checks the ACL again, because it may have changed since the command was queued. */
  #refusal(client: Session, command: Command, argv: readonly string[]): string | undefined {
    const denial = client.user.unrestricted
      ? undefined
      : this.#deps.acl().refusalInExec(client, command, argv);
    const refusal = denial ?? client.simulated?.takeFailure(command, 'exec');
    if (refusal === undefined) return undefined;
    const reply = error(refusal);
    this.#deps.caller.errors.count(client, command, reply);
    return reply;
  }

  discard(client: Session): void {
    client.queue = undefined;
    client.queuedBytes = 0;
    client.queueBroken = false;
    this.unwatch(client);
  }

  unwatch(client: Session): void {
    this.#deps.watches.unwatch(client);
    client.watchBroken = false;
  }
}
