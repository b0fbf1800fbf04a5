/**
 * Carries the masters that have not saved from a run that stops to the next one that concerns them or their sources. That run has them
 * save, or finds out that they have restarted, before it overwrites the files that may have the only copy of their keys.
 */

import { type ClusterNode, nodeById, type Topology } from '../../cluster/topology.ts';
import type { Context } from '../../context/context.ts';
import { note, type TribEvent, warning } from '../../context/events.ts';
import { sumOf } from '../../core/collections.ts';
import { type Plan, skipsSave } from '../../plan/plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { idsOf, nameOfRef, refTo } from '../../plan/steps/step-kind.ts';
import { type SlotRange, SlotSet } from '../../protocol/slots/slot-set.ts';
import { isSameRun } from '../../protocol/text/history.ts';
import { countKeys } from '../../survey/slot-keys.ts';
import type { Evidence } from '../journal/evidence.ts';
import type { Holding } from '../journal/records.ts';
import { type Unsaved, UnsavedFolder } from '../journal/unsaved.ts';
import {
  copyFilesOfGivers,
  describeBareRestart,
  describeRestart,
  describeShortfall,
  withFilesOfGivers,
} from '../verdict/words.ts';

/** Clients are unlikely to delete half of so many keys, unless they delete most of all keys. */
const latestKeys = 100;

/** Announces a BGSAVE on the targets of earlier moves. The preflight names only those of this plan. */
export function earlierSaves(plan: Plan, topology: Topology, context: Context): TribEvent[] {
  const targetIds = idsOf(stepsOf(plan.steps, 'move-slots').map(({ target }) => target));
  return (skipsSave(plan.options) ? [] : unsavedFor(plan, context))
    .flatMap(({ holding, mustSave }) => (mustSave && masterOf(holding, topology)) || [])
    .filter(({ id }) => !targetIds.includes(id))
    .map((master) =>
      note(
        `An earlier move has stopped before ${nameOfRef(master)} had saved its keys. If it has save points, trib runs BGSAVE there.`,
      ),
    );
}

export class UnsavedMasters {
  /** Set if a master has fewer keys than an earlier run has left it, for a reason that no server shows. */
  hasShortfall = false;
  readonly #plan: Plan;
  readonly #evidence: Evidence;
  readonly #context: Context;
  readonly #folder: UnsavedFolder | undefined;
  /** By the ID of each master: those of earlier runs, and those that this one has written. */
  readonly #known = new Map<string, Unsaved>();

  constructor(plan: Plan, evidence: Evidence, context: Context) {
    this.#plan = plan;
    this.#evidence = evidence;
    this.#context = context;
    this.#folder = folderOf(context);
    // A kill in the next step must not lose it.
    evidence.onUnsaved = () => this.keep();
  }

  /** Call it before the evidence has any other records. `isResumed`: the plan is that of an earlier run. */
  async *inherit(topology: Topology, isResumed: boolean): AsyncGenerator<TribEvent, void> {
    const evidence = this.#evidence;
    for (const one of unsavedFor(this.#plan, this.#context)) this.#known.set(one.holding.id, one);
    const reported = [...this.#known.values()].flatMap((one) =>
      isResumed || one.mustSave ? one.reported : [],
    );
    for (const damage of reported) evidence.add({ type: 'damage', damage });
    if (reported.length > 0) evidence.add({ type: 'reported' });
    // Deletions look like a loss, which must not stop an unrelated move.
    const goesByCount = isResumed || this.#plan.operation !== 'reshard';
    for (const one of this.#known.values()) yield* this.#takeUp(one, topology, goesByCount);
  }

  /** Call it after each step, so that the files outlast a kill. */
  keep(): void {
    const evidence = this.#evidence;
    for (const holding of evidence.unsaved) {
      const earlier = this.#known.get(holding.id);
      if (earlier?.holding === holding) continue;
      const sources = evidence.allLegs.flatMap(({ source, sourceReplicas }) => [source, ...sourceReplicas]);
      const giverIds = new Set([...(earlier?.giverIds ?? []), ...giversIn(this.#plan), ...idsOf(sources)]);
      const mustSave = earlier?.mustSave ?? evidence.allLegs.some(({ target }) => target.id === holding.id);
      const reported = earlier?.reported ?? [];
      const [atMs, latest] = [this.#context.clock.nowMs(), latestOf(holding, evidence) ?? earlier?.latest];
      this.#write({ atMs, holding, giverIds: [...giverIds], mustSave, latest, reported });
    }
  }

  /** `isOver`: the run has done all that its plan has called for. `isReported`: the operator is told of the damage. */
  close(isOver: boolean, isReported: boolean): void {
    if (isOver) {
      this.#folder?.remove(Array.from(this.#known.values(), ({ holding }) => holding));
      return;
    }
    const told = [...this.#evidence.reported, ...this.#evidence.damage];
    // Without a journal, nothing else lets the run that finishes the plan repeat the verdict.
    const harmed = this.#evidence.allLegs.length === 0 && isReported && told.length > 0;
    for (const id of harmed ? this.#evidence.restartedIds : []) this.#evidence.markUnsaved(id);
    this.keep();
    for (const one of isReported ? this.#known.values() : []) {
      const reported = told.filter(
        ({ slots }) => SlotSet.fromRanges(slots).within(one.holding.slots).size > 0,
      );
      if (reported.length > 0) this.#write({ ...one, reported });
    }
  }

  async *#takeUp(
    unsaved: Unsaved,
    topology: Topology,
    goesByCount: boolean,
  ): AsyncGenerator<TribEvent, void> {
    const { holding, giverIds, mustSave, reported } = unsaved;
    const master = masterOf(holding, topology);
    if (master === undefined) return;
    if (mustSave) this.#evidence.earlierTargets.push(refTo(master));
    if (isSameRun(holding, master.view) || reported.length > 0) return;
    const ofLatest = await this.#missingOfLatest(unsaved, master);
    const ofAll = hasAll(master, holding.slots) ? holding.keys - (master.view?.keyCount ?? 0) : 0;
    const missing = Math.max(ofLatest, ofAll);
    const looksLost = ofLatest > 0 || (goesByCount && missing > 0);
    const isOlder = lacksWrites(master, holding);
    const isSame = master.id === holding.id;
    if (!(isOlder ?? looksLost)) {
      const isShort = isOlder === undefined && missing > 0;
      this.hasShortfall ||= isShort;
      if (isShort) yield warning(describeShortfall(missing, holding));
      else if (isSame) yield note(describeBareRestart(holding));
      return;
    }
    const givers = giverIds
      .flatMap((id) => nodeById(topology, id) ?? [])
      .filter(({ role }) => role === 'master');
    const sources = mustSave ? givers.map(refTo) : [];
    for (const { id } of sources) this.#evidence.formerSourceIds.add(id);
    if (sources.length > 0) yield warning(copyFilesOfGivers(sources));
    const damage = describeRestart('unknown', missing, holding, isSame ? undefined : 'has been replaced');
    this.#evidence.add({ type: 'damage', damage: withFilesOfGivers(damage, sources) });
  }

  /** 0 unless most of them are missing, which is how an older snapshot looks. */
  async #missingOfLatest({ latest }: Unsaved, master: ClusterNode): Promise<number> {
    if (latest === undefined || !hasAll(master, latest.slots)) return 0;
    const counts = await countKeys(this.#context.pool.at(master), [...SlotSet.fromRanges(latest.slots)]);
    const missing = latest.keys - sumOf(counts);
    return 2 * missing > latest.keys ? missing : 0;
  }

  #write(unsaved: Unsaved): void {
    this.#known.set(unsaved.holding.id, unsaved);
    this.#folder?.write(unsaved);
  }
}

function folderOf({ journalDir }: Context): UnsavedFolder | undefined {
  return journalDir === undefined ? undefined : new UnsavedFolder(journalDir);
}

/** A move concerns a former target too if it takes slots from it, or has its source overwrite its file. */
function unsavedFor(plan: Plan, context: Context): Unsaved[] {
  const givers = giversIn(plan);
  const ends = idsOf(stepsOf(plan.steps, 'move-slots').flatMap(({ source, target }) => [source, target]));
  const all = (givers.length > 0 && folderOf(context)?.read(context.clock.nowMs())) || [];
  return all.filter(
    ({ holding, giverIds, mustSave }) =>
      giverIds.some((id) => givers.includes(id)) ||
      (mustSave && [holding.id, ...giverIds].some((id) => ends.includes(id))),
  );
}

/** The present master of its shard, if that answers. */
function masterOf(holding: Holding, topology: Topology): ClusterNode | undefined {
  return [holding, ...holding.replicas]
    .map(({ id }) => nodeById(topology, id))
    .find((node) => node?.view !== undefined && node.slotCount > 0);
}

function hasAll(master: ClusterNode, ranges: readonly SlotRange[]): boolean {
  const slots = SlotSet.fromRanges(ranges);
  return slots.within(master.slots).size === slots.size;
}

/** Undefined if this run has given it no slot with keys. */
function latestOf(holding: Holding, evidence: Evidence): Unsaved['latest'] {
  const [owned, slots] = [SlotSet.fromRanges(holding.slots), new SlotSet()];
  let keys = 0;
  for (const entry of evidence.sentTo(holding.id).reverse()) {
    if (keys >= latestKeys || entry.keys === 0 || !owned.has(entry.slot)) continue;
    slots.add(entry.slot);
    keys += entry.keys;
  }
  return keys === 0 ? undefined : { slots: slots.ranges(), keys };
}

/** For a master that has restarted, or its successor. Undefined if it does not show how much it has of the holding's stream. */
function lacksWrites({ view }: ClusterNode, { replicationId, offset }: Holding): boolean | undefined {
  const loaded = view?.replication.former;
  return loaded?.id === replicationId ? loaded.offset < offset : undefined;
}

/** The IDs of the nodes from which the plan takes keys, replicas or files. */
export function giversIn({ steps }: Plan): string[] {
  return [
    ...stepsOf(steps, 'move-slots').flatMap(({ source, formerIds = [] }) => [source.id, ...formerIds]),
    ...idsOf([...stepsOf(steps, 'take-over'), ...stepsOf(steps, 'failover')].map(({ master }) => master)),
    ...stepsOf(steps, 'replicate').flatMap(({ formerMasterId }) => formerMasterId ?? []),
    ...idsOf([...stepsOf(steps, 'reset'), ...stepsOf(steps, 'release')].map(({ node }) => node)),
  ];
}
