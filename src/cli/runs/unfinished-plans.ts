/** Warns of unfinished plans that a run would overlook, or that its success would hide, and leaves its own failure to later runs. */

import { countSlots, nodeById, slotHolders, type Topology } from '../../cluster/model/topology.ts';
import { describeSplit } from '../../cluster/outages/broken-moves.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import { advice, asAlternative, type Remedy } from '../../core/advice.ts';
import { say } from '../../core/text.ts';
import { note, type TribEvent, warning } from '../../events/events.ts';
import type { ReportedLoss } from '../../move/journal/losses.ts';
import { unfinishedMove } from '../../move/journal/open.ts';
import { splitShardsOf } from '../../move/recovery/plan-shards.ts';
import { describeBarred } from '../../plan/hold-followers.ts';
import { operationTraits } from '../../plan/operation-traits.ts';
import { type NodeRef, nameOfRef, type Plan } from '../../plan/plan.ts';
import { slotsOfPlan } from '../../plan/slots-of-plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { describeRun } from './describe-run.ts';
import { unfinishedIn } from './meaning-of-run.ts';
import type { SavedPlans } from './saved-plans.ts';

export class EarlierRuns {
  readonly #savedPlans: SavedPlans;
  readonly #seen: Partial<Record<'planned' | 'checked' | 'surveyed', Topology>> = {};
  #hasAdvisedResume = false;
  #losses: readonly ReportedLoss[] = [];
  #isComplete = false;

  constructor(savedPlans: SavedPlans) {
    this.#savedPlans = savedPlans;
  }

  /** For the options of the operation. */
  readonly onLosses = (losses: readonly ReportedLoss[], completed: Plan | undefined): void => {
    this.#losses = losses;
    // A repair can come before the rest of a saved plan.
    this.#isComplete = completed !== undefined && !operationTraits[completed.operation].finishesOtherPlans;
  };

  /** Call this after an error. Returns true if the saved plan has a loss now. */
  noteFailure(ownFile: string | undefined): boolean {
    if (ownFile === undefined) return false;
    this.#savedPlans.noteFailure(ownFile, this.#losses, this.#isComplete);
    return this.#losses.length > 0;
  }

  /** Call this for every event. `ownFile`: the plan of this run. */
  warningsBefore(event: TribEvent, ownFile: string | undefined): TribEvent[] {
    if (event.type === 'planned' || event.type === 'checked' || event.type === 'surveyed') {
      const isFirst = Object.keys(this.#seen).length === 0;
      this.#seen[event.type] = event.topology;
      return isFirst ? this.#ofRemovals(event.topology) : [];
    }
    if (event.type !== 'finished') return [];
    const ofDeletion = event.operation === 'delete-keys' ? this.#ofDeletion() : [];
    const ofMoves = event.operation === 'check' ? this.#ofMoves() : [];
    const warnings = [...this.#ofRules(ownFile), ...this.#ofBars(ownFile), ...ofDeletion, ...ofMoves];
    const isMentioned = warnings.length > 0 || this.#hasAdvisedResume;
    return event.operation === 'check' && !isMentioned ? this.#ofPlans() : warnings;
  }

  /** `trib fix` would finish only the open slots of a move whose plan is on this machine. */
  withResume(event: TribEvent): TribEvent {
    if (event.type !== 'checked' || !event.findings.some(({ kind }) => kind === 'open-slots')) return event;
    const { topology } = event;
    // Otherwise the move has ended, and something else has opened its slots again.
    if (!this.#savedPlans.hasJournalOf(topology.nodes)) return event;
    const planned = SlotSet.fromRanges(this.#movesOf(topology).flatMap((plan) => slotsOfPlan(plan).ranges()));
    const resume: Remedy = {
      action: 'run',
      text: 'Finish the move, and check its keys',
      command: advice`trib resume ${seedsOf(topology)}`,
    };
    const findings = event.findings.map((finding) => {
      const { kind, slots, remedies: [fix] = [] } = finding;
      if (kind !== 'open-slots' || fix?.action !== 'run' || planned.within(slots).size < countSlots(slots))
        return finding;
      this.#hasAdvisedResume = true;
      const remedies = [resume, asAlternative({ ...fix, text: 'Or finish only the open slots' })];
      return { ...finding, remedies, cure: remedies };
    });
    return { ...event, findings };
  }

  #movesOf(topology: Topology): Plan[] {
    return unfinishedIn(topology, this.#savedPlans)
      .map(({ plan }) => plan)
      .filter(({ steps }) =>
        stepsOf(steps, 'move-slots').some(({ source }) => nodeById(topology, source.id)),
      );
  }

  /** One line, however many there are. */
  #ofPlans(): TribEvent[] {
    const topology = this.#seen.checked;
    if (topology === undefined) return [];
    const isOver = this.#savedPlans.areFinishedElsewhere(topology);
    const [latest, ...older] = unfinishedIn(topology, this.#savedPlans).filter(
      ({ left }) => !isOver || left?.steps !== 0,
    );
    if (latest === undefined) return [];
    const what =
      older.length === 0 ? say`an unfinished ${describeRun(latest)}` : `${older.length + 1} unfinished plans`;
    const text = say`This machine has ${what}. See ${advice`trib resume ${seedsOf(topology)} --dry-run`}`;
    const mayStay = older.length === 0 && Boolean(latest.left?.slots) && latest.left?.isHalfDone === false;
    return [
      note(
        mayStay
          ? say`${text}\nTo leave the cluster as it is: ${advice`trib resume ${seedsOf(topology)} --forget`}`
          : text,
      ),
    ];
  }

  /** A cluster can look healthy although a move has lost keys, or has split a shard. */
  #ofMoves(): TribEvent[] {
    const topology = this.#seen.checked;
    if (topology === undefined || !this.#savedPlans.hasJournalOf(topology.nodes)) return [];
    const plans = this.#movesOf(topology);
    const splits = plans.flatMap((plan) => splitShardsOf(plan, topology));
    return [
      ...splits.map(describeSplit).map(warning),
      ...(this.#hasAdvisedResume || this.#savedPlans.areFinishedElsewhere(topology)
        ? []
        : [unfinishedMove(topology)]),
    ];
  }

  /** No member knows a replica that was forgotten just as its master failed. This comes before a repair can give up its slots. */
  #ofRemovals(topology: Topology): TribEvent[] {
    if (slotHolders(topology).every(({ view }) => view !== undefined)) return [];
    const isMember = ({ id }: NodeRef): boolean => nodeById(topology, id) !== undefined;
    return this.#savedPlans
      .unfinished()
      .filter(({ plan }) => stepsOf(plan.steps, 'forget').some(({ nodes }) => nodes.some(isMember)))
      .flatMap(({ plan }) => stepsOf(plan.steps, 'reset'))
      .filter(({ node }) => !isMember(node))
      .map(({ node }) =>
        warning(
          say`An unfinished run has removed ${mention(node)}, which may still have the keys of a master that is down. Before you give up any slot, see ${advice`trib check ${nameOfRef(node)}`}`,
        ),
      );
  }

  /** A command that is repeated finds the slots and roles in place, and would not mention these settings. */
  #ofBars(ownFile: string | undefined): TribEvent[] {
    const topology = this.#seen.planned ?? this.#seen.checked ?? this.#seen.surveyed;
    if (topology === undefined) return [];
    const others = this.#savedPlans.unfinished().filter(({ file }) => file !== ownFile);
    return others.flatMap(({ plan }) => describeBarred(plan, topology) ?? []).map(warning);
  }

  /** No server shows that compaction rules were lost with an earlier run. */
  #ofRules(ownFile: string | undefined): TribEvent[] {
    const topology = this.#seen.planned ?? this.#seen.checked;
    if (topology === undefined) return [];
    const others = this.#savedPlans.unfinished().filter(({ file }) => file !== ownFile);
    const steps = others.flatMap(({ plan }) => stepsOf(plan.steps, 'keep-rules'));
    if (!steps.some(({ masters }) => masters.some(({ id }) => nodeById(topology, id)))) return [];
    const message = say`Time series may lack their compaction rules, because an earlier run did not finish. Only its plan has them: ${advice`trib resume ${seedsOf(topology)}`}`;
    return [warning(message)];
  }

  /** A deletion that finds no key has no plan, and so neither replaces an unfinished one nor waits for replicas. */
  #ofDeletion(): TribEvent[] {
    const { surveyed: topology, planned } = this.#seen;
    if (topology === undefined || planned !== undefined) return [];
    const steps = this.#savedPlans.unfinished().flatMap(({ plan }) => stepsOf(plan.steps, 'delete-keys'));
    if (!steps.some(({ nodes }) => nodes.some(({ id }) => nodeById(topology, id)))) return [];
    const message = say`An earlier deletion did not finish, so masters or replicas may still have its keys. To see its plan: ${advice`trib resume ${seedsOf(topology)} --dry-run`}`;
    return [warning(message)];
  }
}
