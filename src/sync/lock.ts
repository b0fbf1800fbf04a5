/**
 * Stops and releases the writes of a source, on its replicas too, since they can become masters. Once it is prepared,
 * it waits only a moment for a replica, because the applications wait too.
 */

import type { NodeClient, RequestOptions } from '../client/node-client.ts';
import type { Peer } from '../client/peer.ts';
import { changesToLock } from '../cluster/settings/write-lock.ts';
import type { Context } from '../context/context.ts';
import { allEnded } from '../core/all-ended.ts';
import { within } from '../core/clock.ts';
import { TribError } from '../core/errors.ts';
import type { TribEvent } from '../events/events.ts';
import { formatAddress, sameAddress } from '../protocol/text/addresses.ts';
import { probeRights } from '../survey/probe-rights.ts';
import type { DataSet } from '../transfer/live/data-set.ts';
import {
  configSets,
  failureOf,
  letsScriptsWrite,
  lockOptions,
  type NodeFailure,
  Release,
  settingsOf,
  unpause,
} from './lock-node.ts';
import { foreseeLock, saveLock } from './save-lock.ts';

const pauseForTenYears = ['CLIENT', 'PAUSE', 10 * 365 * 86_400_000, 'WRITE'];
const lockCommands = ['config|get', 'config|set', 'client|pause', 'client|unpause'];
/** How long `prepare` waits for a replica, beyond the time that the masters took. */
const replicaConnectMs = 2000;
/** How long a prepared lock waits for a replica, beyond a few of its round trips. */
const replicaGraceMs = 250;
const graceRoundTrips = 4;

export interface Unlockable extends NodeFailure {
  readonly isMaster: boolean;
  /** It answers, but denies a command. */
  readonly isDenied: boolean;
}

export class SourceLock {
  readonly #source: DataSet;
  /** By address; undefined until it is prepared. */
  #roundTripsMs: Map<string, number> | undefined;
  /** Replicas that are no longer asked, by address. */
  readonly #leftOut = new Map<string, NodeFailure>();
  /** The addresses to which the lock was sent. */
  readonly #changed = new Set<string>();
  #pauseEndMs = 0;
  #isReleased = false;
  unlockedReplicas: Promise<NodeFailure[]> = Promise.resolve([]);

  constructor(source: DataSet) {
    this.#source = source;
  }

  /** True if every master refuses writes. Throws a TribError. */
  async holds(): Promise<boolean> {
    const shards = await this.#source.survey();
    const all = await Promise.all(shards.map((one) => settingsOf(this.#clientAt(one), this.#optionsOf(one))));
    return all.every((settings) => changesToLock(settings).length === 0);
  }

  /** Connects to every node, and returns those that cannot be locked. Changes nothing. Throws a TribError. */
  async prepare(): Promise<Unlockable[]> {
    const { pool } = this.#source;
    await this.#source.survey();
    const roundTripsMs = new Map<string, number>();
    const denied = new Set<string>();
    const check = async (node: Peer): Promise<void> => {
      const name = formatAddress(node.address);
      const client = this.#clientAt(node);
      await client.pipeline([['PING']]);
      const probe = pool.separate(node);
      const denials = await probeRights(probe, lockCommands, []).finally(() => probe.close());
      const command = denials.find(({ why }) => why !== 'no reply')?.command;
      if (command !== undefined) {
        denied.add(name);
        throw new TribError('auth', `The user may not run ${command.replace('|', ' ').toUpperCase()} there.`);
      }
      const startMs = pool.clock.monotonicMs();
      await settingsOf(client, lockOptions);
      roundTripsMs.set(name, pool.clock.monotonicMs() - startMs);
    };
    const startMs = pool.clock.monotonicMs();
    const ofMasters = await this.#onMasters(check);
    const isLost = ofMasters.find(({ error }) => error?.code === 'connect' || error?.code === 'timeout');
    if (isLost !== undefined) throw isLost.error;
    this.#leftOut.clear();
    const limitMs = replicaConnectMs + Math.round(pool.clock.monotonicMs() - startMs);
    const ofReplicas = await this.#onNodes(this.#replicas, check, () => limitMs);
    for (const failure of ofReplicas) this.#leftOut.set(formatAddress(failure.node), failure);
    this.#roundTripsMs = roundTripsMs;
    return [...ofMasters, ...ofReplicas].map((failure) => ({
      ...failure,
      isMaster: ofMasters.includes(failure),
      isDenied: denied.has(formatAddress(failure.node)),
    }));
  }

  /** Lets writes wait. The servers end this by themselves, so a crash of trib does no harm. Throws a TribError. */
  async pause(forMs: number): Promise<void> {
    const command = ['CLIENT', 'PAUSE', forMs, 'WRITE'];
    const { shards, pool } = this.#source;
    this.#pauseEndMs = pool.clock.monotonicMs() + forMs;
    const options = { ...lockOptions, repeatable: true, waitMs: forMs };
    await allEnded(shards.map((shard) => this.#clientAt(shard).callOrFail(command, options)));
  }

  /** Returns the masters that it could not lock. The replicas are locked meanwhile: see `unlockedReplicas`. */
  lock(): Promise<NodeFailure[]> {
    const change = async (node: Peer): Promise<void> => {
      const client = this.#clientAt(node);
      const changes = changesToLock(await settingsOf(client, this.#optionsOf(node)));
      // A late replica must not be locked after the release.
      if (this.#isReleased) return;
      this.#changed.add(formatAddress(node.address));
      await client.callAllOrFail(configSets(changes), this.#optionsOf(node));
      if (this.#letsScriptsWrite && this.#isMaster(node))
        await client.callOrFail(pauseForTenYears, this.#optionsOf(node));
    };
    const leftOut = this.#replicas.flatMap(({ address }) => this.#leftOut.get(formatAddress(address)) ?? []);
    this.unlockedReplicas = this.#onNodes(this.#askedReplicas, change).then((more) => [...leftOut, ...more]);
    return this.#onMasters(change);
  }

  /** The writes that have waited are now refused. Returns the masters on which they still wait. */
  async endPause(): Promise<NodeFailure[]> {
    // A paused replica no longer sends its stream, so this comes last.
    const command = this.#letsScriptsWrite ? pauseForTenYears : unpause;
    const change = (node: Peer) => this.#clientAt(node).callOrFail(command, this.#optionsOf(node));
    const [failures] = await Promise.all([
      this.#onMasters(change),
      this.#onNodes(this.#askedReplicas, change),
    ]);
    return failures;
  }

  /** Says which nodes of a prepared lock will keep it after a restart. */
  foresee(): Promise<TribEvent[]> {
    return foreseeLock([...this.#source.shards, ...this.#askedReplicas].map((node) => this.#clientAt(node)));
  }

  /** Makes the lock outlast a restart of the nodes that have got it. */
  async save(context: Context): Promise<void> {
    const nodes = [...this.#source.shards, ...this.#askedReplicas];
    const locked = nodes.filter(({ address }) => this.#changed.has(formatAddress(address)));
    await saveLock(
      locked.map((node) => this.#clientAt(node)),
      context,
    );
  }

  /** Ends the pause and the lock. A prepared lock names only those replicas as failures that it may have locked. */
  async release(context: Context): Promise<NodeFailure[]> {
    this.#isReleased = true;
    const release = new Release(true);
    const change = (node: Peer): Promise<void> => release.on(this.#clientAt(node), this.#optionsOf(node));
    const mayBeLocked = ({ node }: NodeFailure): boolean =>
      this.#roundTripsMs === undefined || this.#changed.has(formatAddress(node));
    const replicas = this.#replicas.filter(
      (node) => this.#askedReplicas.includes(node) || this.#changed.has(formatAddress(node.address)),
    );
    const [ofMasters, ofReplicas] = await Promise.all([
      this.#onMasters(change),
      this.#onNodes(replicas, change),
    ]);
    await release.save(context);
    return [...ofMasters, ...ofReplicas.filter(mayBeLocked)];
  }

  get #letsScriptsWrite(): boolean {
    return this.#source.shards.some(({ info }) => letsScriptsWrite(info));
  }

  get #replicas(): Peer[] {
    return this.#source.layout.nodes.filter((node) => !this.#isMaster(node));
  }

  get #askedReplicas(): Peer[] {
    return this.#replicas.filter(({ address }) => !this.#leftOut.has(formatAddress(address)));
  }

  #isMaster(node: Peer): boolean {
    return this.#source.shards.some(
      ({ id, address }) => id === node.id || sameAddress(address, node.address),
    );
  }

  #clientAt(node: Peer): NodeClient {
    return this.#source.pool.at(node, 'lock');
  }

  /** A master may load or be busy until the pause ends, since the applications may wait that long. */
  #optionsOf(node: Peer): RequestOptions {
    const leftMs = this.#isMaster(node) ? this.#pauseEndMs - this.#source.pool.clock.monotonicMs() : 0;
    return { ...lockOptions, waitMs: Math.max(leftMs, lockOptions.timeoutMs) };
  }

  #graceMs(name: string): number | undefined {
    if (this.#roundTripsMs === undefined) return undefined;
    // A replica that has appeared since has no connection yet, and is probably as far away as the others.
    const roundTripMs = this.#roundTripsMs.get(name) ?? Math.max(0, ...this.#roundTripsMs.values());
    return replicaGraceMs + Math.round(graceRoundTrips * roundTripMs);
  }

  #onMasters(change: (node: Peer) => Promise<unknown>): Promise<NodeFailure[]> {
    return this.#onNodes(this.#source.shards, change, () => undefined);
  }

  /** A node that exceeds its limit is left out from then on. */
  async #onNodes(
    nodes: readonly Peer[],
    change: (node: Peer) => Promise<unknown>,
    limitOf = (name: string): number | undefined => this.#graceMs(name),
  ): Promise<NodeFailure[]> {
    const { clock } = this.#source.pool;
    const ask = async (node: Peer): Promise<NodeFailure[]> => {
      const name = formatAddress(node.address);
      const limitMs = limitOf(name);
      const asking = failureOf(node.address, () => change(node), clock);
      const failures = await (limitMs === undefined ? asking : within(clock, limitMs, asking));
      if (failures !== undefined) return failures;
      const silent = { node: node.address, reason: `It did not answer within ${limitMs} ms.` };
      this.#leftOut.set(name, silent);
      return [silent];
    };
    return (await Promise.all(nodes.map(ask))).flat();
  }
}
