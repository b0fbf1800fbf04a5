/**
 * Guards a master while it receives keys. Holds keys back while its replicas lack too many, stops at the
 * first evictions and at keys that do not arrive, and remembers which keys a failover could lose.
 */

import { ifFailed, NotNow } from '../client/command.ts';
import type { Peer } from '../client/peer.ts';
import type { ClientPool } from '../client/pool.ts';
import {
  addEvictions,
  evictionsBetween,
  noEvictions,
  uncountedEvictions,
} from '../cluster/settings/eviction.ts';
import { isNearLimit, type Memory, memoryOf, reportsEvictions } from '../cluster/settings/memory.ts';
import { byteCount } from '../core/byte-count.ts';
import { within } from '../core/clock.ts';
import type { TribError } from '../core/errors.ts';
import { type Attempt, poll } from '../core/poll.ts';
import type { Random } from '../core/random.ts';
import { Semaphore } from '../core/semaphore.ts';
import { say, type Text } from '../core/text.ts';
import { DataWait, limitOf } from '../data-wait/wait.ts';
import { note, type TribEvent } from '../events/events.ts';
import type { KeyBatch } from '../losses/judge/unconfirmed.ts';
import { defaultReplicaTimeoutMs, type SafetyOptions } from '../plan/plan.ts';
import { type Address, mention } from '../protocol/text/addresses.ts';
import { type Reading, readingOf } from '../protocol/text/history.ts';
import { type InfoFields, parseInfo } from '../protocol/text/info.ts';
import { linesIn, nodesQuestion } from '../survey/cluster-nodes.ts';
import type { ExpiringHashes } from '../survey/key-presence.ts';
import { LateKeys } from './late-keys.ts';
import { confirmedBy, type LiveReplica, ReplicaOffsets } from './replica-offsets.ts';
import { SpotCheck } from './spot-check.ts';
import { keysDropped, keysEvicted, type Original, outOfMemory, ReplicasBehind } from './stops.ts';

/** Limits of what was sent, but is not confirmed by a check of the master and its replicas. */
const maxPendingKeys = 2000;
const maxPendingBytes = 16_000_000;
/** The limit near maxmemory, where each key may evict another. */
const maxPendingKeysNearLimit = 200;
/** The limit holds this many batches, so that sending goes on during a check. */
const batchesPerLimit = 4;
const checkEveryMs = 20;
/** A master without a memory limit evicts nothing, and the limits of keys still hold for its replicas. */
const checkUnlimitedEveryMs = 100;
const listReplicasEveryMs = 1000;
/** After Ctrl-C, open slots are finished only if the replicas keep up. */
const timeoutAfterInterruptMs = 2000;
const reportAfterMs = 1000;

export interface GuardOptions extends SafetyOptions {
  readonly mayEvict: (nodeId: string) => boolean;
  /** A sentence, if the node must not evict because its policy differs from that of its source. */
  readonly whyStore?: (nodeId: string) => Text | undefined;
  /** Says what still has the keys that the plan copies. Absent if the plan moves them. */
  readonly original?: Original | undefined;
  /** About how many keys the plan gives to a node. */
  readonly keysFor: (nodeId: string) => number;
  /** Set if looking for single keys would put a source at risk. */
  readonly skipsSample?: boolean;
  readonly expiringHashes?: ExpiringHashes;
  readonly random: Random;
}

/** The step that waits for the guard. */
export interface Caller {
  readonly emit: (event: TribEvent) => void;
  readonly signal: AbortSignal;
  /** Aborted when a replica has replaced an end of the move. */
  readonly lost?: AbortController | undefined;
}

/** Lets one batch go to the master. The caller keeps `stage` up to date, and disposes of the pass in any case. */
export interface Pass extends Disposable {
  stage: 'waiting' | 'sent' | 'answered';
  /** The master had none of the keys at this reading. */
  readonly opening: Reading;
  /** Gets the first reading that includes the batch. */
  onClosing?: (reading: Reading) => void;
}

interface Pending extends KeyBatch {
  keys: KeyBatch['keys'];
  readonly pass?: Pass;
  isSent: boolean;
  /** A replication offset of the master that includes the batch. */
  offset?: number;
}

export class TargetGuard {
  readonly id: string;
  readonly address: Address;
  readonly spotCheck: SpotCheck;
  readonly lateKeys: LateKeys;
  /** Lets the master take slots from one source at a time. */
  readonly taking = new Semaphore();
  /** Lets it write one snapshot for trib at a time. */
  readonly saving = new Semaphore();
  readonly #pool: ClientPool;
  readonly #options: GuardOptions;
  readonly #offsets: ReplicaOffsets;
  #pending: Pending[] = [];
  /** Batches that hold no others back, but that a successor of the master may lack. */
  #unconfirmed: Pending[] = [];
  readonly #createdMs: number;
  #reading: Reading | undefined;
  #memory: Memory = memoryOf(new Map());
  #replicas: readonly LiveReplica[] = [];
  #lagBytes = 0;
  /** The offset of the replicas while they are behind, and since when they have it. */
  #stall: { readonly offset: number; readonly sinceMs: number } | undefined;
  #isMaster = true;
  #reportsEvictions = true;
  #checking: Promise<void> | undefined;
  #checkedMs = Number.NEGATIVE_INFINITY;
  #listedMs = Number.NEGATIVE_INFINITY;
  #keysSinceCheck = 0;
  #hasLostReplicas = false;
  #behind: ReplicasBehind | undefined;
  /** The evictions on the target since the first check. */
  evicted = noEvictions;
  /** True if keys were confirmed without a replica. */
  wasUnreplicated = false;
  /** True if it has had a live replica at any check. */
  hadReplica = false;

  constructor({ id, address }: Peer, pool: ClientPool, options: GuardOptions) {
    this.id = id;
    this.address = address;
    this.#pool = pool;
    this.#options = options;
    this.#createdMs = pool.clock.monotonicMs();
    this.#offsets = new ReplicaOffsets(pool);
    this.lateKeys = new LateKeys(pool.clock);
    this.spotCheck = new SpotCheck(() => pool.at(this), options.keysFor(id), pool.clock, options.random);
    this.spotCheck.isDenied = options.skipsSample === true;
    this.spotCheck.expiringHashes = options.expiringHashes ?? 'none';
  }

  get maxBatchKeys(): number {
    return this.#maxPendingKeys / batchesPerLimit;
  }

  /** At the last check. */
  get hasLiveReplica(): boolean {
    return this.#replicas.length > 0;
  }

  /** The state at the last check at which the node was a master. */
  get reading(): Reading | undefined {
    return this.#reading;
  }

  /** The time since this run first turned to the master. */
  get ageMs(): number {
    return this.#nowMs - this.#createdMs;
  }

  /** The replication offset of the master at the last check. */
  get offset(): number {
    return this.#reading?.offset ?? 0;
  }

  /** For how long the replicas had been behind without progress at the last check. */
  get stalledMs(): number {
    return this.#stall === undefined ? 0 : this.#checkedMs - this.#stall.sinceMs;
  }

  /** True after a pause, in which anything may have changed. The round trips between two batches are no pause. */
  isOutdatedAt(atMs = this.#nowMs): boolean {
    return (
      this.#checkedMs <
      atMs - this.#checkEveryMs() - checkEveryMs - 2 * this.#pool.at(this).occupancy.roundTripMs
    );
  }

  /** `unlimitedMs`: the period for a master without a memory limit. */
  isCheckDue(unlimitedMs?: number): boolean {
    return (
      this.#nowMs - this.#checkedMs > this.#checkEveryMs(unlimitedMs) ||
      this.#keysSinceCheck >= this.#maxPendingKeys / 2
    );
  }

  /** Batches that no replica is known to have, and the ID of the replication stream to which their offsets belong. */
  get inFlight(): { readonly batches: readonly Pending[]; readonly replicationId: string | undefined } {
    const batches = [...this.#unconfirmed, ...this.#pending];
    return { batches, replicationId: this.#reading?.replicationId };
  }

  /** True if the master is a cache, or the operator has consented. */
  get mayEvict(): boolean {
    return this.#options.mayEvict(this.id);
  }

  /** The error if the master has evicted keys without the operator's consent. */
  get eviction(): TribError | undefined {
    if (this.evicted.any === 0 || this.mayEvict) return undefined;
    const { whyStore, original } = this.#options;
    return keysEvicted(this.address, this.evicted.any, this.#memory, whyStore?.(this.id), original);
  }

  /** The error if keys that the master has acknowledged are not there. Evictions have their own. */
  get loss(): TribError | undefined {
    const isUncounted = !this.#reportsEvictions && this.mayEvict;
    const checks = this.spotCheck.lossBeside(isUncounted ? uncountedEvictions(this.#memory) : this.evicted);
    return checks && keysDropped(this.address, checks);
  }

  /** The error if the master must not receive more keys. Redis's atomic import would ignore the limit. */
  get overflow(): TribError | undefined {
    const { usedBytes, limitBytes } = this.#memory;
    if (this.evicted.any > 0 || usedBytes <= limitBytes || this.mayEvict) return this.eviction;
    return outOfMemory(this.address, `it uses ${byteCount(usedBytes)} of ${byteCount(limitBytes)}.`);
  }

  /** Calls `transmit` when the master may receive the batch. Throws a TribError if it never may. */
  async send<T>(batch: KeyBatch, caller: Caller, transmit: () => Promise<T>): Promise<T> {
    using pass = await this.admit(batch, caller);
    pass.stage = 'sent';
    const result = await transmit();
    pass.stage = 'answered';
    return result;
  }

  /** Waits until the master may receive the batch. Throws a TribError if it never may. */
  async admit({ database, keys }: KeyBatch, caller: Caller): Promise<Pass> {
    const startMs = this.#nowMs;
    let pass: Pass | undefined;
    const tryToAdmit = (): boolean => {
      if (this.isOutdatedAt(startMs)) return false;
      const stop = this.overflow ?? this.loss;
      if (stop !== undefined) throw stop;
      if (!this.#hasRoomFor(keys?.length ?? 0)) return false;
      const opening = this.#reading ?? readingOf(new Map());
      pass = { stage: 'waiting', opening, [Symbol.dispose]: () => this.#release(pending) };
      const pending: Pending = { database, keys, pass, isSent: false };
      this.#pending.push(pending);
      return true;
    };
    if (this.#hasLostReplicas || !tryToAdmit()) await this.#until(caller, tryToAdmit);
    return pass as Pass;
  }

  #release(pending: Pending): void {
    const { keys, pass } = pending;
    if (pass?.stage === 'waiting') pending.keys = [];
    // The source may still wait for the master, and deletes the keys if that answers after its failover.
    if (pass?.stage === 'sent' && keys !== undefined) this.#unconfirmed.push({ ...pending });
    pending.isSent = true;
    this.#keysSinceCheck += keys?.length ?? 0;
    // If it fails, the next batch has to wait for a check, and gets the error.
    if (this.isCheckDue()) this.check().catch(ifFailed(undefined));
  }

  /**
   * Waits until the replicas have all that the master has now. Returns that offset, or undefined if it is no longer a master.
   * Throws a TribError.
   */
  async settle(caller: Caller): Promise<number | undefined> {
    const mark: Pending = { database: 0, keys: [], isSent: true };
    this.#pending.push(mark);
    await this.#until(caller, () => !this.#isMaster || !this.#pending.includes(mark));
    // The master answers, so no source is waiting for it any more.
    if (this.#isMaster && this.hasLiveReplica)
      this.#unconfirmed = this.#unconfirmed.filter(({ isSent }) => isSent);
    return mark.offset;
  }

  /** The time for which trib itself has stalled is no lag of a replica. */
  forgetLag(): void {
    this.#behind = undefined;
    this.#stall = undefined;
  }

  /** Queries the master and its replicas, unless that is under way. Throws a TribError. */
  check(): Promise<void> {
    this.#checking ??= this.#check().finally(() => {
      this.#checking = undefined;
    });
    return this.#checking;
  }

  get #nowMs(): number {
    return this.#pool.clock.monotonicMs();
  }

  #checkEveryMs(unlimitedMs = checkUnlimitedEveryMs): number {
    return Number.isFinite(this.#memory.limitBytes) ? checkEveryMs : unlimitedMs;
  }

  get #maxPendingKeys(): number {
    const isLimited = Number.isFinite(this.#memory.limitBytes) && !this.mayEvict;
    if (isLimited && isNearLimit(this.#memory)) return maxPendingKeysNearLimit;
    const isFree = this.#reading !== undefined && !isLimited && this.#replicas.length === 0;
    return isFree ? Number.POSITIVE_INFINITY : maxPendingKeys;
  }

  /** Checks the target if that is due or a batch has been sent. Before that, a check cannot make room. */
  async #checkIfUseful(): Promise<void> {
    if (this.isCheckDue() || this.#pending.some(({ isSent }) => isSent))
      await within(this.#pool.clock, reportAfterMs, this.check());
  }

  #hasRoomFor(count: number): boolean {
    // A former master redirects the keys, and so the step learns of the failover.
    if (!this.#isMaster || this.#pending.length === 0) return true;
    const keys = this.#pending.reduce((sum, batch) => sum + (batch.keys?.length ?? 0), count);
    return keys <= this.#maxPendingKeys && this.#lagBytes < maxPendingBytes;
  }

  async #until({ emit, signal, lost }: Caller, isReady: () => boolean): Promise<void> {
    const { clock } = this.#pool;
    const limit = limitOf(this.#options.replicaTimeoutMs, defaultReplicaTimeoutMs);
    const workers = () => this.#offsets.peers.map((node) => ({ node, master: this }));
    const name = mention(this.address);
    let wait: DataWait | undefined;
    let isReported = false;
    const check = async ({ count }: Attempt): Promise<boolean> => {
      if (count > 1) await this.#checkIfUseful();
      if (isReady()) return true;
      if (lost?.signal.aborted === true) throw new NotNow(say`The move to ${name} was ended by a failover.`);
      // Batches that are still on their way are not the fault of a replica.
      const isBehind = this.#pending.some(({ offset }) => offset !== undefined);
      wait = isBehind
        ? (wait ?? new DataWait({ pool: this.#pool, emit, signal }, limit, workers))
        : undefined;
      const waitedMs = wait?.elapsedMs ?? 0;
      wait?.showProgress();
      if ((await wait?.isOverdue()) || (signal.aborted && waitedMs > timeoutAfterInterruptMs))
        this.#behind ??= new ReplicasBehind(
          this.address,
          this.#replicas,
          this.#pending[0]?.offset ?? this.offset,
          waitedMs,
        );
      if (this.#behind !== undefined) throw this.#behind;
      if (waitedMs > reportAfterMs && !isReported) {
        isReported = true;
        const reason = say`waiting up to ${limit.timeoutMs / 1000} s for a replica of ${name} to catch up`;
        const waitsFor = say`a replica of ${name} to catch up (up to ${limit.timeoutMs / 1000} s)`;
        emit({ type: 'retrying', node: this.address, reason, waitsFor });
      }
      return false;
    };
    await poll(check, { clock, pauseMs: (pauses) => Math.min(pauses - 1, checkEveryMs) });
    if (!this.#hasLostReplicas) return;
    this.#hasLostReplicas = false;
    emit(note(say`${name} no longer has a live replica.`));
  }

  async #check(): Promise<void> {
    const sent = this.#pending.filter(({ isSent }) => isSent);
    this.#keysSinceCheck = 0;
    const info = await this.#askMaster();
    this.#isMaster = info.get('role') !== 'slave';
    const memory = memoryOf(info);
    if (Number.isFinite(this.#checkedMs))
      this.evicted = addEvictions(this.evicted, evictionsBetween(this.#memory, memory));
    this.#memory = memory;
    this.#reportsEvictions = reportsEvictions(info);
    if (this.#isMaster) await this.#confirm(sent, info);
    this.#checkedMs = this.#nowMs;
  }

  async #askMaster(): Promise<InfoFields> {
    const questions = ['memory', 'stats', 'replication'].map((section) => ['INFO', section]);
    const lists = this.#nowMs - this.#listedMs > listReplicasEveryMs;
    const client = this.#pool.at(this);
    const replies = await client.callAllOrFail(lists ? [...questions, nodesQuestion(client)] : questions);
    if (lists) {
      const lines = linesIn(client, replies.pop());
      this.#listedMs = this.#nowMs;
      this.#pool.directory.noteFailures(lines);
      if (this.#options.ignoreLaggingReplicas !== true) this.#offsets.learn(this.id, lines);
    }
    return parseInfo(replies.join('\n'));
  }

  /** Forgets the batches that a replica has. `sent`: those that the master had before it reported `info`. */
  async #confirm(sent: readonly Pending[], info: InfoFields): Promise<void> {
    const reading = readingOf(info, (await this.#pool.at(this).runId()) ?? '');
    const { offset } = reading;
    const isNewStream = reading.replicationId !== this.#reading?.replicationId;
    for (const batch of sent) {
      if (batch.offset === undefined) batch.pass?.onClosing?.(reading);
      if (isNewStream || batch.offset === undefined) batch.offset = offset;
    }
    const replicas = await this.#offsets.ask(info);
    const isAlone = replicas.length === 0;
    const confirmed = isAlone ? offset : confirmedBy(replicas);
    if (isAlone && this.#replicas.length > 0) {
      this.#hasLostReplicas = true;
      // Its replica may have left to take its place.
      this.#unconfirmed.push(...this.#pending);
    }
    this.wasUnreplicated ||= isAlone && sent.some(({ keys }) => keys?.length !== 0);
    this.hadReplica ||= !isAlone;
    this.#reading = reading;
    this.#replicas = replicas;
    this.#lagBytes = offset - confirmed;
    if (this.#stall?.offset !== confirmed)
      this.#stall = confirmed < offset ? { offset: confirmed, sinceMs: this.#nowMs } : undefined;
    this.#pending = this.#pending.filter((batch) => batch.offset === undefined || batch.offset > confirmed);
  }
}
