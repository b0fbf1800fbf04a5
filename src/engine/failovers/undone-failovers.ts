/**
 * Notices that a replaced master has won its shard back with its old data, by an epoch that it had given itself. In a failover
 * the successor begins a new replication stream, so the old one can only return if that is undone. Pure.
 */

import { nodeById, type Topology } from '../../cluster/model/topology.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import type { Succession } from '../../plan/follow-failovers.ts';
import type { NodeRef } from '../../plan/plan.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { isSameRun } from '../../protocol/text/history.ts';

export class FailoverUndone extends TribError {
  readonly winner: NodeRef;

  constructor(successor: NodeRef, winner: NodeRef) {
    super(
      'failed',
      say`${mention(successor)} had replaced ${mention(winner)}, but has followed it again. The writes that it had accepted meanwhile may be lost.`,
      { reason: 'keys-in-doubt', hint: 'Its log shows from when to when it was the master.' },
    );
    this.winner = winner;
  }
}

interface Seen extends Succession {
  readonly runId: string | undefined;
  readonly oldStream: string;
  readonly newStream: string | undefined;
}

export class SeenFailovers {
  readonly #seen: Seen[] = [];

  get isEmpty(): boolean {
    return this.#seen.length === 0;
  }

  /** For the first survey that shows it. */
  add(succession: Succession, topology: Topology): void {
    const { runId, replication } = nodeById(topology, succession.master.id)?.view ?? {};
    if (replication?.former !== undefined)
      this.#seen.push({ ...succession, runId, oldStream: replication.former.id, newStream: replication.id });
  }

  /** Throws a FailoverUndone, also if the successor has been elected once more since. */
  refuseUndone(topology: Topology): void {
    for (const { former, master, runId, oldStream, newStream } of this.#seen) {
      const [loser, winner] = [master, former].map(({ id }) => nodeById(topology, id));
      const { id, former: before } = loser?.view?.replication ?? {};
      const follows = loser?.masterId === former.id && winner?.view?.replication.id === oldStream;
      const hasFollowed = isSameRun({ runId }, loser?.view) && id !== newStream && before?.id === oldStream;
      if (follows || hasFollowed) throw new FailoverUndone(master, former);
    }
  }
}
