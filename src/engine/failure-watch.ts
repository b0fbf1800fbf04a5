/** While a request waits for a node, asks the members in turn whether they have marked that node as failed. That ends the wait. */

import { ifFailed } from '../client/command.ts';
import { type Peer, peerOfLine } from '../client/peer.ts';
import type { ClientPool } from '../client/pool.ts';
import type { Context } from '../context/context.ts';
import { note } from '../context/events.ts';
import type { Timer } from '../core/clock.ts';
import { formatAddress } from '../protocol/text/addresses.ts';
import { fetchNodes } from '../survey/cluster-nodes.ts';

const everyMs = 1000;

export class FailureWatch {
  readonly #members: readonly Peer[];
  readonly #pool: ClientPool;
  readonly #emit: Context['emit'];
  readonly #timer: Timer;
  /** IDs of the failed nodes that the operator has been told of. */
  readonly #awaited = new Set<string>();
  #looks = 0;
  #isClosed = false;

  constructor(members: readonly Peer[], { pool, clock, emit }: Context) {
    this.#members = members;
    this.#pool = pool.withoutRetries();
    this.#emit = emit;
    this.#timer = clock.every(everyMs, () => void this.#look());
  }

  close(): void {
    this.#isClosed = true;
    this.#timer.cancel();
    this.#pool.close();
  }

  async #look(): Promise<void> {
    const { directory } = this.#pool;
    const member = directory.hasOverdueRequest && this.#members[this.#looks++ % this.#members.length];
    if (!member) return;
    // The directory takes the marks from this reply.
    const lines = await fetchNodes(this.#pool.at(member), { timeoutMs: everyMs }).catch(ifFailed([]));
    for (const line of lines.filter(({ id, flags }) => flags.includes('fail') && !this.#awaited.has(id))) {
      const address = this.#pool.addressOf(peerOfLine(line));
      const { isOverdue, isDown } = directory.livenessAt(address);
      if (!isOverdue || isDown || this.#isClosed) continue;
      this.#awaited.add(line.id);
      this.#emit(
        note(`Waiting: ${formatAddress(address)} does not answer, and the cluster has marked it as failed.`),
      );
    }
  }
}
