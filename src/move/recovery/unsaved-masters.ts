/**
 * Carries the masters that have not saved from a run that stops to the next one that concerns them or their sources. That run has them
 * save before it overwrites the files that may have the only copy of their keys. Only a run of the same plan judges a restart.
 */

import type { ClientPool } from '../../client/pool.ts';
import { type ClusterNode, nodeById, type Topology } from '../../cluster/model/topology.ts';
import type { Context } from '../../context/context.ts';
import { sumOf } from '../../core/collections.ts';
import { say } from '../../core/text.ts';
import { note, restartNote, type TribEvent, warning } from '../../events/events.ts';
import type { MasterInventory } from '../../losses/evidence/records.ts';
import { copyFilesOfSources } from '../../losses/words/failures.ts';
import { emptiedShards } from '../../plan/hold-followers.ts';
import { operationTraits } from '../../plan/operation-traits.ts';
import { type Plan, skipsSave } from '../../plan/plan.ts';
import { relocateRecords } from '../../plan/relocate.ts';
import { slotsOfPlan } from '../../plan/slots-of-plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { idsOf, refTo } from '../../plan/steps/step-kind.ts';
import { type SlotRange, SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { isSameRun } from '../../protocol/text/history.ts';
import { countKeys } from '../../survey/slot-keys.ts';
import type { LeftJournal } from '../journal/folder.ts';
import type { Journal } from '../journal/journal.ts';
import { blockedByUnfinished, journalDirOf } from '../journal/open.ts';
import { type Unsaved, UnsavedFolder } from '../journal/unsaved.ts';
import { recordVerdicts } from './review.ts';

/**
 * How many of the last moved keys serve as a sample. Clients are unlikely to delete half of them, unless they delete
 * most keys.
 */
const latestKeys = 100;

/** `left` is set if the plan is from a file, and `earlierPlan` if a repeated request has planned anew. */
type Resumed = { readonly left?: readonly LeftJournal[]; readonly earlierPlan?: Plan };

/** Announces a BGSAVE on the targets of earlier moves. The preflight names only those of this plan. */
export function earlierSaves(plan: Plan, topology: Topology, context: Context): TribEvent[] {
  const targetIds = idsOf(stepsOf(plan.steps, 'move-slots').map(({ target }) => target));
  return (skipsSave(plan.options) ? [] : unsavedFor(plan, context))
    .flatMap(({ inventory, mustSave }) => (mustSave && masterOf(inventory, topology)) || [])
    .filter(({ id }) => !targetIds.includes(id))
    .map((master) =>
      note(
        say`An earlier move has stopped before ${mention(master)} had saved its keys. If it has save points, trib runs BGSAVE there.`,
      ),
    );
}

export class UnsavedMasters {
  /** Set if this run has taken over a record. */
  hasEarlier = false;
  readonly #plan: Plan;
  readonly #journal: Journal;
  readonly #context: Context;
  readonly #resumed: Resumed;
  readonly #folder: UnsavedFolder | undefined;
  /** The records by master ID: those of earlier runs, and those that this run has written. */
  readonly #known = new Map<string, Unsaved>();

  constructor(plan: Plan, journal: Journal, context: Context, resumed: Resumed) {
    this.#resumed = resumed;
    this.#plan = plan;
    this.#journal = journal;
    this.#context = context;
    this.#folder = folderOf(context);
    // Write each new record at once, so that a kill in the next step cannot lose it.
    journal.onUnsaved(() => this.keep());
  }

  /**
   * Takes over the records of earlier runs that concern this plan, and judges restarts if it resumes theirs. Call it
   * before the journal has any other records.
   */
  async *inherit(topology: Topology): AsyncGenerator<TribEvent, void> {
    const journal = this.#journal;
    const all = relocateRecords(unsavedFor(this.#plan, this.#context), topology);
    const own = all.filter((one) => isResumed(one, this.#plan, this.#resumed));
    this.hasEarlier = all.length > 0;
    const reported = own.flatMap((one) => one.reported);
    for (const report of reported) journal.recordLossReport(report);
    if (reported.length > 0) journal.markLossesReported();
    for (const one of all) {
      const lack = await askLack(one, topology, this.#context.pool);
      if (lack !== undefined && own.includes(one)) yield* this.#report(one, lack, topology);
      // Keys of another plan are missing. Leave its record to `trib resume`, and protect the snapshots of its sources.
      else if (lack?.isEvident === true) {
        for (const id of one.giverIds) journal.markFormerSource(id);
        continue;
      }
      this.#known.set(one.inventory.id, one);
      const master = masterOf(one.inventory, topology);
      if (master !== undefined && one.mustSave) journal.addEarlierTargets(refTo(master));
    }
  }

  /** Writes a record for each unsaved master whose inventory has changed. Call it after each step, in case trib is killed. */
  keep(): void {
    const journal = this.#journal;
    for (const inventory of journal.unsaved) {
      const earlier = this.#known.get(inventory.id);
      if (earlier?.inventory === inventory) continue;
      const sources = journal.allAttempts.flatMap(({ source, sourceReplicas }) => [
        source,
        ...sourceReplicas,
      ]);
      const giverIds = new Set([...(earlier?.giverIds ?? []), ...sourceIdsIn(this.#plan), ...idsOf(sources)]);
      const mustSave =
        earlier?.mustSave ?? journal.allAttempts.some(({ target }) => target.id === inventory.id);
      const reported = earlier?.reported ?? [];
      const [atMs, latest] = [this.#context.clock.nowMs(), latestOf(inventory, journal) ?? earlier?.latest];
      // A repair keeps the recorded slots, because it knows only a part of the stopped plan.
      const planned = operationTraits[this.#plan.operation].finishesOtherPlans
        ? earlier?.planned
        : slotsOfPlan(this.#plan).ranges();
      this.#write({ atMs, inventory, giverIds: [...giverIds], planned, mustSave, latest, reported });
    }
  }

  /** Deletes the records, once the run has completed its plan. */
  remove(): void {
    this.#folder?.remove(Array.from(this.#known.values(), ({ inventory }) => inventory));
  }

  /** Updates the records for the next run. `isReported`: the operator is told of the losses. */
  leave({ isReported }: { isReported: boolean }): void {
    const told = [...this.#journal.reported, ...this.#journal.lossReports];
    // Without a journal, keep the verdict in these records, so that the run that finishes the plan can repeat it.
    const harmed = this.#journal.allAttempts.length === 0 && isReported && told.length > 0;
    for (const id of harmed ? this.#journal.restartedIds : []) this.#journal.markUnsaved(id);
    this.keep();
    for (const one of isReported ? this.#known.values() : []) {
      const reported = told.filter(
        ({ slots }) => SlotSet.fromRanges(slots).within(one.inventory.slots).size > 0,
      );
      if (reported.length > 0) this.#write({ ...one, reported });
    }
  }

  *#report(
    { inventory, giverIds, mustSave }: Unsaved,
    { master, missing, isEvident }: Lack,
    topology: Topology,
  ): Generator<TribEvent, void> {
    const isSame = master.id === inventory.id;
    if (!isEvident && missing === 0) {
      if (isSame) yield restartNote(inventory);
      return;
    }
    const masters = giverIds
      .flatMap((id) => nodeById(topology, id) ?? [])
      .filter(({ role }) => role === 'master');
    const sources = mustSave ? masters.map(refTo) : [];
    for (const { id } of sources) this.#journal.markFormerSource(id);
    if (sources.length > 0) yield warning(copyFilesOfSources(sources));
    const found = { is: 'unknown', slots: inventory.slots, keys: missing, checked: ['counts'] } as const;
    recordVerdicts(this.#journal, [
      { ...found, cause: 'master-restarted', master: inventory, isReplaced: !isSame, sources },
    ]);
  }

  #write(unsaved: Unsaved): void {
    this.#known.set(unsaved.inventory.id, unsaved);
    this.#folder?.write(unsaved);
  }
}

/** True if the run continues the plan that has left the record. Such a plan no longer has the moves that are done. */
function isResumed({ planned }: Unsaved, plan: Plan, { left, earlierPlan }: Resumed): boolean {
  // A repeated request always counts, although its new plan may move entirely different slots.
  if (earlierPlan !== undefined) return true;
  const slots = slotsOfPlan(plan);
  const isSame = planned === undefined || slots.size === 0 || slots.within(planned).size > 0;
  return left !== undefined && !operationTraits[plan.operation].finishesOtherPlans && isSame;
}

/** Throws a TribError ("unsafe") if another plan would move the slots of a stopped one whose keys are gone, or erase the files of its source. */
export async function refuseBesideUnsaved(
  plan: Plan,
  topology: Topology,
  context: Context,
  resumed: Resumed,
): Promise<void> {
  const erasedIds = erasedBy(plan, topology);
  for (const one of operationTraits[plan.operation].followsLosses ? [] : unsavedFor(plan, context)) {
    const isAtStake =
      one.giverIds.some((id) => erasedIds.includes(id)) ||
      slotsOfPlan(plan).within(one.planned ?? one.latest?.slots ?? []).size > 0;
    if (!isAtStake || isResumed(one, plan, resumed)) continue;
    const judged = sumOf(one.reported, ({ keys }) => keys);
    if (judged > 0) throw blockedByUnfinished(judged, topology);
    const lack = await askLack(one, topology, context.pool);
    if (lack?.isEvident === true) throw blockedByUnfinished(lack.missing, topology);
  }
}

interface Lack {
  readonly master: ClusterNode;
  /** How many keys are missing. Clients may have deleted them. */
  readonly missing: number;
  /** Its offset shows an older snapshot, or most keys of the last moved slots are gone. */
  readonly isEvident: boolean;
}

/**
 * Estimates how many keys the shard lacks after a restart or failover. Undefined if it has the same master process as
 * before, or no master, or if the loss has been reported.
 */
async function askLack(
  { inventory, latest, reported }: Unsaved,
  topology: Topology,
  pool: ClientPool,
): Promise<Lack | undefined> {
  const master = masterOf(inventory, topology);
  if (master === undefined || isSameRun(inventory, master.view) || reported.length > 0) return undefined;
  const isOlder = lacksWrites(master, inventory);
  if (isOlder === false) return { master, missing: 0, isEvident: false };
  const ofLatest =
    latest !== undefined && hasAll(master, latest.slots)
      ? latest.keys - sumOf(await countKeys(pool.at(master), [...SlotSet.fromRanges(latest.slots)]))
      : 0;
  const areMostGone = 2 * ofLatest > (latest?.keys ?? 0);
  const ofAll = hasAll(master, inventory.slots) ? inventory.keys - (master.view?.keyCount ?? 0) : 0;
  return {
    master,
    missing: Math.max(0, ofAll, areMostGone ? ofLatest : 0),
    isEvident: isOlder ?? areMostGone,
  };
}

function folderOf(context: Context): UnsavedFolder | undefined {
  const dir = journalDirOf(context);
  return dir === undefined ? undefined : new UnsavedFolder(dir);
}

/**
 * Reads the records that concern the plan: it takes something from one of their sources, or moves slots from or to a
 * master that must still save, or from or to one of its sources.
 */
function unsavedFor(plan: Plan, context: Context): Unsaved[] {
  const sourceIds = sourceIdsIn(plan);
  const ends = idsOf(stepsOf(plan.steps, 'move-slots').flatMap(({ source, target }) => [source, target]));
  const all = (sourceIds.length > 0 && folderOf(context)?.read(context.clock.nowMs())) || [];
  return all.filter(
    ({ inventory, giverIds, mustSave }) =>
      giverIds.some((id) => sourceIds.includes(id)) ||
      (mustSave && [inventory.id, ...giverIds].some((id) => ends.includes(id))),
  );
}

/** The present master of its shard, if that answers. */
function masterOf(inventory: MasterInventory, topology: Topology): ClusterNode | undefined {
  return [inventory, ...inventory.replicas]
    .map(({ id }) => nodeById(topology, id))
    .find((node) => node?.view !== undefined && node.slotCount > 0);
}

function hasAll(master: ClusterNode, ranges: readonly SlotRange[]): boolean {
  const slots = SlotSet.fromRanges(ranges);
  return slots.within(master.slots).size === slots.size;
}

/** Returns the last slots that the master has received, enough for `latestKeys` keys. Undefined if none had keys. */
function latestOf(inventory: MasterInventory, journal: Journal): Unsaved['latest'] {
  const [owned, slots] = [SlotSet.fromRanges(inventory.slots), new SlotSet()];
  let keys = 0;
  for (const entry of journal.sentTo(inventory.id).reverse()) {
    if (keys >= latestKeys || entry.keys === 0 || !owned.has(entry.slot)) continue;
    slots.add(entry.slot);
    keys += entry.keys;
  }
  return keys === 0 ? undefined : { slots: slots.ranges(), keys };
}

/**
 * True if a restarted master, or its successor, has continued from an offset before that of the inventory. Undefined if
 * it shows no offset in that replication stream.
 */
function lacksWrites({ view }: ClusterNode, { replicationId, offset }: MasterInventory): boolean | undefined {
  const loaded = view?.replication.former;
  return loaded?.id === replicationId ? loaded.offset < offset : undefined;
}

/** The IDs of the nodes from which the plan takes keys, replicas or files. */
function sourceIdsIn({ steps }: Plan): string[] {
  return [
    ...stepsOf(steps, 'move-slots').flatMap(({ source, formerIds = [] }) => [source.id, ...formerIds]),
    ...idsOf([...stepsOf(steps, 'take-over'), ...stepsOf(steps, 'failover')].map(({ master }) => master)),
    ...stepsOf(steps, 'replicate').flatMap(({ formerMasterId }) => formerMasterId ?? []),
    ...idsOf([...stepsOf(steps, 'reset'), ...stepsOf(steps, 'release')].map(({ node }) => node)),
  ];
}

/** The IDs of the nodes whose files the plan overwrites or empties. A master that gives away its last slot becomes a replica. */
export function erasedBy({ steps }: Plan, topology: Topology): string[] {
  const erased = [
    ...emptiedShards(steps, topology),
    ...stepsOf(steps, 'replicate'),
    ...stepsOf(steps, 'reset'),
    ...stepsOf(steps, 'release'),
  ];
  return idsOf(erased.map(({ node }) => node));
}
