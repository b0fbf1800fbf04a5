/**
 * Follows the replication stream of one shard, from a replica if one keeps up. Reconnects by itself, also to the
 * successor of its master.
 */

import { ifFailed, NotNow } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import type { Peer } from '../client/peer.ts';
import { readStream } from '../client/replication-link.ts';
import { within } from '../core/clock.ts';
import { type Attempt, growing, poll } from '../core/poll.ts';
import { say } from '../core/text.ts';
import { formatAddress, mention } from '../protocol/text/addresses.ts';
import { runIdOf } from '../protocol/text/history.ts';
import { type InfoFields, infoNumber } from '../protocol/text/info.ts';
import type { KeyPositions } from '../survey/command-keys.ts';
import { keyPositionsOn } from '../survey/each-node.ts';
import type { DataSet } from '../transfer/live/data-set.ts';
import { continues, hasBacklog, positionIn, type Shard } from '../transfer/live/shard.ts';
import type { FeedState } from './checkpoint.ts';
import { type Effect, effectOf, type Write } from './effects.ts';

const replicaTimeoutMs = 500;
const replicaConnectMs = 1000;
/** A replica that was behind or unreachable is tried again after this time. */
const avoidMs = 10_000;

export interface WriteListener {
  onWrite(write: Write, effect: Effect): void;
  /** Asks a master where its commands have their keys. By default, it is asked for all commands. */
  readonly askPositions?: (master: NodeClient) => Promise<KeyPositions>;
}

export class Feed {
  readonly #source: DataSet;
  readonly #avoidedUntilMs = new Map<string, number>();
  #link = new AbortController();
  #commands: { readonly runId: string | undefined; readonly positions: KeyPositions } | undefined;
  #isClosed = false;
  listener: WriteListener;
  /** What the checkpoint says about this feed. */
  state: FeedState;
  /** How far it has read. */
  position: FeedState['copied'];
  /** The node that it reads from at present. */
  node: Peer | undefined;
  /** The backlog no longer has the position. */
  isLost = false;
  /** If false, its next link goes to the master. */
  triesReplicas = true;
  /** Why the last link ended. */
  failure: unknown;

  constructor(source: DataSet, state: FeedState, listener: WriteListener) {
    this.#source = source;
    this.listener = listener;
    this.state = state;
    this.position = state.copied;
    void this.#follow();
  }

  /** The shard that has every write which this feed or the target has seen. */
  get shard(): Shard | undefined {
    return this.#source.shards.find(
      ({ info }) => continues(info, this.position) && continues(info, this.state.read),
    );
  }

  /** Moves to another node if the present one is behind, has left the stream, or is a master that has a replica. */
  review(shard: Shard, isBehind: boolean): void {
    const { node } = this;
    if (node === undefined) return;
    const isOnMaster = node.id === shard.id;
    if (isBehind && !isOnMaster) this.#avoid(node);
    const hasBetter = isOnMaster ? !isBehind && this.#replicasOf(shard).length > 0 : isBehind;
    if (hasBetter || shard.position.id !== this.position.id) this.#link.abort();
  }

  close(): void {
    this.#isClosed = true;
    this.#link.abort();
  }

  async #follow(): Promise<void> {
    const readUntilBroken = async ({ renew }: Attempt): Promise<boolean> => {
      if (this.#isClosed) return true;
      this.#link = new AbortController();
      await this.#read(this.#link.signal).catch((error: unknown) => {
        this.failure = error;
      });
      if (this.node !== undefined) renew();
      this.node = undefined;
      return this.#isClosed || this.isLost;
    };
    await poll(readUntilBroken, { clock: this.#source.pool.clock, pauseMs: growing(1, 200) });
  }

  async #read(signal: AbortSignal): Promise<void> {
    const { pool } = this.#source;
    await this.#source.survey();
    const { shard } = this;
    if (shard === undefined) return;
    const node = await this.#choose(shard);
    this.isLost = node === undefined;
    if (node === undefined) return;
    const positions = await this.#keyPositions(shard);
    const { id } = shard.position;
    using client = pool.separate(node);
    // Until it has accepted PSYNC.
    this.#avoid(node);
    await readStream(client, {
      ...{ ...this.position, clock: pool.clock, signal },
      onStart: (continued) => {
        if (continued !== id) throw new NotNow(say`${mention(node.address)} has failed over.`);
        this.#avoidedUntilMs.delete(formatAddress(node.address));
        this.position = { ...this.position, id };
        this.node = node;
      },
      onCommand: (args, offset) => {
        const effect = effectOf(args, positions);
        const db = effect.kind === 'select' ? effect.db : this.position.db;
        this.listener.onWrite({ id, offset, db: this.#source.swap(db), args }, this.#swapped(effect));
        this.position = { id, offset, db };
      },
    });
  }

  #swapped(effect: Effect): Effect {
    if (effect.kind === 'select') return { ...effect, db: this.#source.swap(effect.db) };
    if (effect.kind !== 'keys' || effect.otherDb === undefined) return effect;
    return { ...effect, otherDb: this.#source.swap(effect.otherDb) };
  }

  /** Asks only nodes that can continue: any other would fork for a full synchronization. */
  async #choose(shard: Shard): Promise<Peer | undefined> {
    for (const replica of this.#replicasOf(shard)) {
      const { pool } = this.#source;
      const asking = pool.at(replica).info('replication', { timeoutMs: replicaTimeoutMs });
      // Connecting to a host that is down takes much longer.
      const info =
        (await within(pool.clock, replicaConnectMs, asking.catch(ifFailed(undefined)))) ?? new Map();
      const { id, offset } = positionIn(info);
      const isInSync = info.get('master_link_status') === 'up' && id === shard.position.id;
      if (isInSync && offset >= this.position.offset && this.isInBacklog(info)) return replica;
      this.#avoid(replica);
    }
    return this.isInBacklog(shard.info) ? shard : undefined;
  }

  /** True if the node with this INFO can continue the stream. */
  isInBacklog(info: InfoFields): boolean {
    const first = infoNumber(info, 'repl_backlog_first_byte_offset') ?? 0;
    return hasBacklog(info) && continues(info, this.position) && first <= this.position.offset + 1;
  }

  async #keyPositions(shard: Shard): Promise<KeyPositions> {
    const { askPositions = keyPositionsOn } = this.listener;
    const runId = runIdOf(shard.info);
    if (this.#commands === undefined || this.#commands.runId !== runId)
      this.#commands = { runId, positions: await askPositions(this.#source.pool.at(shard)) };
    return this.#commands.positions;
  }

  #replicasOf({ replicas }: Shard): Peer[] {
    if (!this.triesReplicas) return [];
    const nowMs = this.#source.pool.clock.monotonicMs();
    return replicas.filter(
      (replica) => (this.#avoidedUntilMs.get(formatAddress(replica.address)) ?? nowMs) <= nowMs,
    );
  }

  #avoid(node: Peer): void {
    this.#avoidedUntilMs.set(formatAddress(node.address), this.#source.pool.clock.monotonicMs() + avoidMs);
  }
}
