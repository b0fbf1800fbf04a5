/**
 * Carries the masters that have not saved from a run that stops to the next one that concerns their sources. That run has them
 * save, or finds out that they have restarted, before it overwrites the files that may have the only copy of their keys.
 */

import { type ClusterNode, nodeById, type Topology } from '../../cluster/topology.ts';
import type { Context } from '../../context/context.ts';
import { note, type TribEvent, warning } from '../../context/events.ts';
import type { Plan } from '../../plan/plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { idsOf, refTo } from '../../plan/steps/step-kind.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import type { Evidence } from '../journal/evidence.ts';
import type { Holding } from '../journal/records.ts';
import { type Unsaved, UnsavedFolder } from '../journal/unsaved.ts';
import {
  copyFilesOfGivers,
  describeBareRestart,
  describeRestart,
  describeShortfall,
} from '../verdict/words.ts';

export class UnsavedMasters {
  readonly #plan: Plan;
  readonly #evidence: Evidence;
  readonly #clock: Context['clock'];
  readonly #folder: UnsavedFolder | undefined;
  /** By the ID of each master: those of earlier runs, and those that this one has written. */
  readonly #known = new Map<string, Unsaved>();

  constructor(plan: Plan, evidence: Evidence, { clock, journalDir }: Context) {
    this.#plan = plan;
    this.#evidence = evidence;
    this.#clock = clock;
    this.#folder = journalDir === undefined ? undefined : new UnsavedFolder(journalDir);
  }

  /** Call it before the evidence has any other records. `isResumed`: the plan is that of an earlier run. */
  *inherit(topology: Topology, isResumed: boolean): Generator<TribEvent, void> {
    const [evidence, giverIds] = [this.#evidence, giversIn(this.#plan)];
    const all = (giverIds.length > 0 && this.#folder?.read(this.#clock.nowMs())) || [];
    for (const one of all.filter((unsaved) => unsaved.giverIds.some((id) => giverIds.includes(id))))
      this.#known.set(one.holding.id, one);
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
      this.#write({ atMs: this.#clock.nowMs(), holding, giverIds: [...giverIds], mustSave, reported });
    }
  }

  /** `isOver`: the run has done all that its plan has called for. `isReported`: the operator is told of the damage. */
  close(isOver: boolean, isReported: boolean): void {
    if (isOver) {
      this.#folder?.remove(Array.from(this.#known.values(), ({ holding }) => holding));
      return;
    }
    this.keep();
    const told = [...this.#evidence.reported, ...this.#evidence.damage];
    for (const one of isReported ? this.#known.values() : []) {
      const reported = told.filter(
        ({ slots }) => SlotSet.fromRanges(slots).within(one.holding.slots).size > 0,
      );
      if (reported.length > 0) this.#write({ ...one, reported });
    }
  }

  *#takeUp(unsaved: Unsaved, topology: Topology, goesByCount: boolean): Generator<TribEvent, void> {
    const { holding, giverIds, mustSave, reported } = unsaved;
    const master = [holding, ...holding.replicas]
      .map(({ id }) => nodeById(topology, id))
      .find((node) => node?.view !== undefined && node.slotCount > 0);
    if (master === undefined) return;
    if (mustSave) this.#evidence.earlierTargets.push(refTo(master));
    if (master.view?.runId === holding.runId || reported.length > 0) return;
    const missing = Math.max(0, holding.keys - (master.view?.keyCount ?? 0));
    const isOlder = lacksWrites(master, holding);
    const isSame = master.id === holding.id;
    if (!(isOlder ?? (goesByCount && missing > 0))) {
      if (isOlder === undefined && missing > 0) yield warning(describeShortfall(missing, holding));
      else if (isSame) yield note(describeBareRestart(holding));
      return;
    }
    const givers = giverIds
      .flatMap((id) => nodeById(topology, id) ?? [])
      .filter(({ role }) => role === 'master');
    if (mustSave && givers.length > 0) yield warning(copyFilesOfGivers(givers.map(refTo)));
    const damage = describeRestart('unknown', missing, holding, isSame ? undefined : 'has been replaced');
    this.#evidence.add({ type: 'damage', damage });
  }

  #write(unsaved: Unsaved): void {
    this.#known.set(unsaved.holding.id, unsaved);
    this.#folder?.write(unsaved);
  }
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
