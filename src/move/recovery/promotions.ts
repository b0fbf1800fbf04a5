/**
 * Has a replica elected if a target returns within the node timeout, and lacks keys that this replica has. Otherwise the replica
 * would drop them to follow it. A master that does not answer proves nothing: it may be serving other clients. So while it is away, a
 * replica is promoted only where the cluster has marked it as failed, but cannot hold the election.
 *
 * Each promotion passes `#whyNot`, and has the events of a `failover` step.
 */

import { ifFailed } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { peerOfLine } from '../../client/peer.ts';
import { secondsMissed } from '../../cluster/outages/copy-age.ts';
import type { AddedSteps } from '../../context/added-steps.ts';
import type { StepOutcome } from '../../context/context.ts';
import type { Watch } from '../../context/observer.ts';
import { advice } from '../../core/advice.ts';
import { minBy } from '../../core/collections.ts';
import { say } from '../../core/text.ts';
import { DataWait, joinLimit } from '../../data-wait/wait.ts';
import { note, warning } from '../../events/events.ts';
import { type NodeRef, nameOfRef, type Shard } from '../../plan/plan.ts';
import type { Failover } from '../../plan/steps/failover.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import {
  changeOf,
  hasRestarted,
  hasStartedEmpty,
  isSameRun,
  readingOf,
} from '../../protocol/text/history.ts';
import { type InfoFields, infoKeyCount } from '../../protocol/text/info.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { ownLineOf } from '../../protocol/text/nodes.ts';
import { hasBug, hasTrait } from '../../protocol/text/releases.ts';
import { versionOf } from '../../protocol/text/server-replies.ts';
import { replicationIn } from '../../survey/ask-node.ts';
import { askSettings } from '../../survey/ask-settings.ts';
import { fetchNodes } from '../../survey/cluster-nodes.ts';
import type { MoveContext } from '../context.ts';
import { countVoteRequests, hasMissedFirstSlot, isRefusedForEpoch } from '../releases/refused-votes.ts';
import { elect, electAfterRestart } from './force-election.ts';
import { reclaimSlots } from './reclaim.ts';

const pauseMs = 50;
const answering = { timeoutMs: 500 };
/** How long to wait for a regular election. After the FAIL flag, one takes about a second. */
const electedWithinMs = 5000;

const reasons = {
  restart: 'has restarted without its latest keys',
  'first slot': 'has failed',
  'refused votes': 'has failed, and the voters refuse its replicas, which have missed its last epoch',
};

type WatchContext = Omit<MoveContext, 'failovers'>;

interface Watched {
  shard: Shard;
  readonly runId: string;
  /** The slots that the plan moves to this master. */
  readonly slots: SlotSet;
  /** It keeps its keys through a restart, so only refused votes matter. */
  readonly hasAppendOnlyFile: boolean;
  readonly watch: Watch;
  /** When this run of the master last answered. */
  seenMs: number;
  /** It loads its data, or the cluster is about to mark it as failed. Then an election may follow. */
  isUndecided?: boolean;
  isDemoted?: boolean;
  /** How many vote requests each replica had sent when the master stopped answering. */
  readonly voteRequests: Map<string, number>;
  /** When to ask why no replica is elected. */
  votesDueMs?: number | undefined;
}

interface Follower {
  readonly replica: NodeRef;
  readonly info: InfoFields;
  readonly own: NodeLine | undefined;
  /** The master in its view. */
  readonly master: NodeLine | undefined;
}

export class Promotions {
  /** The replaced masters that had no slots. They do not follow their successors by themselves. */
  readonly strays: NodeRef[] = [];
  /** A context whose requests fail at once if a node is unreachable. */
  readonly #context: WatchContext;
  readonly #steps: AddedSteps;
  readonly #watched = new Map<string, Watched>();
  readonly #elections: Promise<unknown>[] = [];

  constructor(context: WatchContext, steps: AddedSteps) {
    this.#context = context;
    this.#steps = steps;
  }

  add(shard: Shard, runId: string, slots: SlotSet, hasAppendOnlyFile = false): void {
    if (shard.replicas.length === 0) return;
    const { observer, clock } = this.#context;
    const watched: Watched = this.#watched.getOrInsertComputed(runId, () => ({
      shard,
      runId,
      hasAppendOnlyFile,
      slots: new SlotSet(),
      voteRequests: new Map(),
      seenMs: clock.monotonicMs(),
      watch: observer.watch(shard.master, 'process', {
        pauseMs: () => pauseMs,
        saw: (process) => this.#saw(watched, process),
      }),
    }));
    watched.shard = shard;
    watched.slots.addAll(slots);
  }

  /**
   * Waits until it is decided whether a replica replaces a master that has restarted as `runId`. Resolves with true if
   * one has.
   */
  async demotes(master: NodeRef, runId: string): Promise<boolean> {
    const earlier = [...this.#watched.values()].filter(
      (watched) => watched.shard.master.id === master.id && !isSameRun(watched, { runId }),
    );
    // Poll twice: a poll that is under way may have begun before the master was back.
    await Promise.all(earlier.map(({ watch }) => watch.look()));
    await Promise.all(earlier.map((watched) => this.#untilDecided(watched)));
    return earlier.some(({ isDemoted }) => isDemoted);
  }

  /** Resolves when the elections that are due have ended. */
  async look(): Promise<void> {
    await Promise.all(Array.from(this.#watched.values(), (watched) => this.#untilDecided(watched)));
  }

  /** Stops watching, and waits for the elections that are under way. */
  async close(): Promise<void> {
    for (const watched of this.#watched.values()) this.#end(watched);
    await Promise.allSettled(this.#elections);
  }

  #end({ watch, runId }: Watched): void {
    watch.stop();
    this.#watched.delete(runId);
  }

  async #untilDecided(watched: Watched): Promise<void> {
    const wait = new DataWait(this.#context, joinLimit(this.#context), () => [
      { node: watched.shard.master },
    ]);
    const whyNot = async (): Promise<string | undefined> => {
      await watched.watch.look();
      wait.showProgress();
      return watched.isUndecided === true && this.#watched.has(watched.runId) ? 'it is loading' : undefined;
    };
    await wait.poll(whyNot, () => pauseMs);
  }

  async #saw(watched: Watched, process: { readonly runId: string | undefined } | undefined): Promise<void> {
    watched.isUndecided = false;
    if (process === undefined) return this.#whileAway(watched);
    watched.voteRequests.clear();
    if (!hasRestarted(watched, process)) watched.seenMs = this.#context.clock.monotonicMs();
    else if (watched.hasAppendOnlyFile) this.#end(watched);
    else await this.#afterRestart(watched);
  }

  async #afterRestart(watched: Watched): Promise<void> {
    const master = this.#context.pool.at(watched.shard.master);
    const [info, followers] = await Promise.all([
      master.info('default', answering),
      this.#followers(watched),
    ]);
    watched.isUndecided = info.get('loading') === '1';
    if (watched.isUndecided) return;
    const reading = readingOf(info);
    this.#context.journal.markReturned(
      watched.shard.master.id,
      reading.replicationId,
      changeOf({ ...reading, runId: watched.runId }, info),
    );
    const isBlank = await hasStartedBlank(master, info);
    const best = bestOf(
      followers.filter((one) => (isBlank ? infoKeyCount(one.info) > 0 : isAhead(one, info))),
    );
    if (best !== undefined) await this.#promote(watched, best, 'restart', info);
    this.#end(watched);
  }

  /**
   * Promotes a replica of a failed master where the cluster cannot: if the voters refuse its replicas, or if it has no
   * slots yet. Redis holds no election for such a master, so its first keys would stay unreachable on the replica.
   */
  async #whileAway(watched: Watched): Promise<void> {
    const followers = await this.#followers(watched);
    const { id } = watched.shard.master;
    if (followers.length > 0 && followers.every(({ own }) => own?.masterId !== id)) this.#end(watched);
    const refused = (await this.#isDeadlocked(watched, followers)) ? bestOf(followers) : undefined;
    if (refused !== undefined) {
      await this.#promote(watched, refused, 'refused votes');
      this.#end(watched);
      return;
    }
    const best = bestOf(followers);
    if (watched.hasAppendOnlyFile || best?.master?.slots.length !== 0) return;
    if (hasTrait(versionOf(best.info), 'elects-without-slots')) return;
    const hasKeys = infoKeyCount(best.info) > 0;
    watched.isUndecided = hasKeys;
    if (!best.master.flags.includes('fail')) return;
    if (!hasKeys && !(await hasMissedFirstSlot(watched.shard.master, best.replica, this.#context.pool)))
      return;
    await this.#promote(watched, best, 'first slot');
    this.#end(watched);
  }

  /**
   * True if all candidates have requested votes without success, and are refused for an outdated epoch. Replicas that do not
   * answer are ignored: they would have been elected by now if they could.
   */
  async #isDeadlocked(watched: Watched, followers: readonly Follower[]): Promise<boolean> {
    const { clock, pool } = this.#context;
    const candidates = followers.filter(isCandidate);
    if (!candidates.every(({ info }) => hasBug(versionOf(info), 'refuses-outdated-replicas'))) return false;
    const hasStood = async ({ replica, master }: Follower): Promise<boolean> => {
      const count = await countVoteRequests(replica, pool);
      const before = watched.voteRequests.getOrInsertComputed(replica.id, () => count);
      return count > before && master?.flags.includes('fail') === true;
    };
    if (candidates.length === 0 || (await Promise.all(candidates.map(hasStood))).includes(false)) {
      watched.votesDueMs = undefined;
      return false;
    }
    watched.votesDueMs ??= clock.monotonicMs() + electedWithinMs;
    if (clock.monotonicMs() < watched.votesDueMs) return false;
    watched.votesDueMs = clock.monotonicMs() + electedWithinMs;
    const refused = candidates.map(({ replica }) => isRefusedForEpoch(watched.shard.master, replica, pool));
    return !(await Promise.all(refused)).includes(false);
  }

  /** Reads INFO and CLUSTER NODES of the shard's replicas, and skips those that do not answer. */
  async #followers({ shard }: Watched): Promise<Follower[]> {
    const ask = async (replica: NodeRef): Promise<Follower> => {
      const client = this.#context.pool.at(replica);
      const [info, lines] = await Promise.all([
        client.info('default', answering),
        fetchNodes(client, answering),
      ]);
      return { replica, info, own: ownLineOf(lines), master: lines.find(({ id }) => id === shard.master.id) };
    };
    return (await Promise.all(shard.replicas.map((replica) => ask(replica).catch(ifFailed([]))))).flat();
  }

  /**
   * Returns why the replica must not be promoted, if there is a reason: --no-promote, or outdated data. The latter is
   * the preflight's rule `best-copy`, which no flag waives here, because deleted keys would be back.
   */
  #whyNot({ seenMs }: Watched, { info }: Follower): string | undefined {
    const { moveOptions, clock } = this.#context;
    if (moveOptions.noPromote === true) return 'you gave --no-promote';
    const goneSeconds = (clock.monotonicMs() - seenMs) / 1000;
    const { downSeconds = 0 } = replicationIn(info);
    if (downSeconds === -1) return 'it has had no link to its master, so its data may be of any age';
    const missed = secondsMissed(downSeconds, goneSeconds);
    return missed === 0
      ? undefined
      : `it has missed ${missed} s of writes or more, so deleted keys would be back`;
  }

  /** Promotes the replica, or warns why trib does not. `restarted`: the INFO of the master, if it is back. */
  async #promote(
    watched: Watched,
    follower: Follower,
    reason: keyof typeof reasons,
    restarted?: InfoFields,
  ): Promise<void> {
    const { pool, emit } = this.#context;
    const [
      {
        shard: { master },
        slots: planned,
      },
      { replica, master: seen },
    ] = [watched, follower];
    const [event, name] = [say`${mention(master)} ${reasons[reason]}.`, nameOfRef(replica)];
    const objection = this.#whyNot(watched, follower);
    if (!this.#watched.has(watched.runId)) return;
    if (objection !== undefined) {
      watched.isUndecided = false;
      const next = restarted
        ? ''
        : say` The cluster will not elect it either. See ${advice`trib check ${name}`}.`;
      return emit(warning(say`${event} trib does not promote ${mention(name)}: ${objection}.${next}`));
    }
    const [client, slots] = [pool.at(replica), seen?.slots ?? []];
    // TAKEOVER needs no votes. It is safe for a master without slots, because no slot changes its owner.
    const way = slots.length === 0 || reason === 'refused votes' ? 'takeover' : 'force';
    const step: Failover = { kind: 'failover', master, replica, way };
    let finish: ((outcome: StepOutcome) => void) | undefined;
    const onBegun = (): void => {
      emit(note(say`${event} Promoting ${mention(name)} to save its keys.`));
      finish = this.#steps.start(step);
    };
    const election = { ...step, slots, onBegun };
    const electing = restarted
      ? electAfterRestart(election, restarted, this.#context)
      : elect(election, this.#context, 'failed');
    this.#elections.push(electing);
    const lines = (await electing) ?? [];
    const own = ownLineOf(lines);
    if (own === undefined)
      return finish && emit(warning(say`trib has not seen ${mention(name)} become a master.`));
    finish?.('done');
    watched.isDemoted = true;
    if (seen?.slots.length === 0) this.strays.push(master);
    // Give the new master the moved slots whose claim it had missed. The old one would keep them, and split the shard.
    const voters = lines.filter(({ slots }) => slots.length > 0).map((line) => pool.at(peerOfLine(line)));
    const views = await Promise.all(voters.map((voter) => fetchNodes(voter, answering).catch(ifFailed([]))));
    const claimed = views.flat().flatMap(({ id, slots }) => (id === master.id ? slots : []));
    const missed = [...SlotSet.fromRanges(own.slots).complement().within(claimed).within(planned.ranges())];
    await reclaimSlots({ step: { source: master, target: replica }, target: client }, missed, this.#context);
  }
}

/**
 * True if the replica has writes beyond the snapshot that its master has loaded; after a clean restart it has none.
 * False on Redis 6, which does not show the snapshot's offset.
 */
function isAhead({ info }: Follower, master: InfoFields): boolean {
  const reading = readingOf(info);
  const change = changeOf(reading, master);
  return (
    change.cut !== undefined &&
    change.cut.replicationId === reading.replicationId &&
    change.cut.offset < reading.offset
  );
}

/**
 * True if the master has started without a snapshot, as opposed to an empty one, which can be newer than the replica.
 * Redis 6 does not show the difference, so there this requires that it has no save points.
 */
async function hasStartedBlank(master: NodeClient, info: InfoFields): Promise<boolean> {
  if (info.get('role') !== 'master' || infoKeyCount(info) > 0) return false;
  if (info.has('rdb_last_load_keys_loaded')) return hasStartedEmpty(info);
  return (await askSettings(master, ['save']))?.get('save') === '';
}

/** True if it still follows the master, and may be elected. */
function isCandidate({ info, own, master }: Follower): boolean {
  return (
    own !== undefined &&
    own.masterId === master?.id &&
    !own.flags.includes('nofailover') &&
    info.get('loading') !== '1'
  );
}

function bestOf(followers: readonly Follower[]): Follower | undefined {
  return minBy(followers.filter(isCandidate), ({ info }) => -readingOf(info).offset);
}
