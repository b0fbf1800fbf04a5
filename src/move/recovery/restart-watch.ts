/**
 * Has a replica elected as soon as the process of a target has ended. A supervisor starts it again long before the node timeout.
 * It would return as the master with its last snapshot, and its replicas would drop all keys that have moved since.
 */

import { asFailure, ifFailed } from '../../client/command.ts';
import { isRefused } from '../../client/dial.ts';
import { peerOfLine } from '../../client/peer.ts';
import { note } from '../../context/events.ts';
import { getOrAdd, minBy } from '../../core/collections.ts';
import { poll } from '../../core/poll.ts';
import { type NodeRef, nameOfRef, type Shard } from '../../plan/plan.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { infoNumber } from '../../protocol/text/info.ts';
import { fetchNodes, isMaster, ownLineOf } from '../../survey/cluster-nodes.ts';
import type { MoveContext } from '../context.ts';
import { reclaimSlots } from './reclaim.ts';

const pauseMs = 50;
const answering = { timeoutMs: 500 };
/** A forced election takes one or two runs of the servers' timer. If it fails, the usual one follows. */
const electionMs = 2000;
/** A replica that lost its link earlier than this may have less than the snapshot of its master. */
const freshSeconds = 5;

interface Watched {
  shard: Shard;
  readonly runId: string;
  /** Those that it is to take. */
  readonly slots: SlotSet;
  look?: Promise<void> | undefined;
}

export class RestartWatch {
  /** Its requests fail at once if a node is unreachable. */
  readonly #context: Pick<MoveContext, 'pool' | 'clock' | 'emit' | 'evidence'>;
  readonly #watched = new Map<string, Watched>();
  #timer: { cancel(): void } | undefined;

  constructor(context: Pick<MoveContext, 'pool' | 'clock' | 'emit' | 'evidence'>) {
    this.#context = context;
  }

  add(shard: Shard, runId: string, slots: SlotSet): void {
    if (shard.replicas.length === 0) return;
    const watched = getOrAdd(this.#watched, runId, () => ({ shard, runId, slots: new SlotSet() }));
    watched.shard = shard;
    watched.slots.addAll(slots);
    if (this.#timer === undefined) this.#schedule();
  }

  /** Resolves when the elections that are due now have ended. */
  async look(): Promise<void> {
    const looks = Array.from(this.#watched.values(), (watched) => {
      watched.look ??= this.#lookAt(watched)
        .catch(ifFailed(undefined))
        .finally(() => (watched.look = undefined));
      return watched.look;
    });
    await Promise.all(looks);
  }

  close(): void {
    this.#timer?.cancel();
    this.#watched.clear();
  }

  #schedule(): void {
    this.#timer = this.#context.clock.after(pauseMs, () => {
      this.#schedule();
      void this.look();
    });
  }

  async #lookAt({ shard, runId, slots }: Watched): Promise<void> {
    const master = this.#context.pool.at(shard.master);
    const answer = await master.pipeline([['PING']], answering).catch(asFailure);
    const hasEnded = Array.isArray(answer) ? ((await master.runId()) || runId) !== runId : isRefused(answer);
    if (!hasEnded) return;
    const asked = shard.replicas.map((replica) => this.#candidate(replica, shard.master).catch(ifFailed([])));
    const best = minBy((await Promise.all(asked)).flat(), ({ offset }) => -offset);
    if (best !== undefined) await this.#elect(best.replica, shard.master, best.way, slots);
    // A refusal may come from a proxy, while the master lives on.
    if (best !== undefined || Array.isArray(answer)) this.#watched.delete(runId);
  }

  /** Empty unless the replica has just lost its master too, still has the data, and is not barred from elections. */
  async #candidate(replica: NodeRef, master: NodeRef) {
    const client = this.#context.pool.at(replica);
    const [info, lines] = await Promise.all([
      client.info('default', answering),
      fetchNodes(client, answering),
    ]);
    const own = ownLineOf(lines);
    const downSeconds = infoNumber(info, 'master_link_down_since_seconds') ?? -1;
    const isFresh = downSeconds >= 0 && downSeconds <= freshSeconds && info.get('loading') !== '1';
    if (own?.masterId !== master.id || own.flags.includes('nofailover') || !isFresh) return [];
    const offset = infoNumber(info, 'slave_repl_offset') ?? 0;
    if (lines.some(({ id, slots }) => id === master.id && slots.length > 0))
      return [{ replica, offset, way: 'FORCE' }];
    // Redis holds no election for a master without slots. No slot changes its owner by this.
    return [...info.keys()].some((name) => /^db\d+$/.test(name))
      ? [{ replica, offset, way: 'TAKEOVER' }]
      : [];
  }

  async #elect(replica: NodeRef, master: NodeRef, way: string, planned: SlotSet): Promise<void> {
    const { pool, clock, emit } = this.#context;
    const client = pool.at(replica);
    await client.callOrFail(['CLUSTER', 'FAILOVER', way], answering);
    emit(
      note(
        `The process of ${nameOfRef(master)} has ended. Promoting ${nameOfRef(replica)}, which has its keys.`,
      ),
    );
    const lines = await poll(() => fetchNodes(client, answering), {
      ...{ clock, timeoutMs: electionMs, pauseMs: 20 },
      until: (seen) => isMaster(ownLineOf(seen)),
    });
    const own = ownLineOf(lines);
    if (!isMaster(own)) return;
    // The master would keep the slots whose claim had not reached the replica, and the shard would split.
    const voters = lines.filter(({ slots }) => slots.length > 0).map((line) => pool.at(peerOfLine(line)));
    const views = await Promise.all(voters.map((voter) => fetchNodes(voter, answering).catch(ifFailed([]))));
    const claimed = views.flat().flatMap(({ id, slots }) => (id === master.id ? slots : []));
    const missed = [...SlotSet.fromRanges(own.slots).complement().within(claimed).within(planned.ranges())];
    await reclaimSlots({ step: { source: master, target: replica }, target: client }, missed, this.#context);
  }
}
