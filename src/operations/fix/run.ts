/**
 * Repairs the slots of a cluster: surveys, plans and executes in rounds until nothing more can be repaired. Reports
 * keys with different values on two nodes, unless the operator chose which values to keep. Leaves slots alone that
 * are being moved.
 */

import {
  addressFault,
  addressMismatches,
  listedAtLoopback,
} from '../../cluster/addresses/listed-addresses.ts';
import type { Finding } from '../../cluster/findings/finding.ts';
import { findProblems, hasErrors } from '../../cluster/findings/health.ts';
import type { Judge } from '../../cluster/findings/judge-findings.ts';
import { isUp } from '../../cluster/model/node-state.ts';
import type { Topology } from '../../cluster/model/topology.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import { thoseInDoubt } from '../../cluster/slots/old-copies.ts';
import { openSlotsOf } from '../../cluster/slots/replica-slots.ts';
import { type SlotFacts, slotsInDoubt, slotsWithStrays } from '../../cluster/slots/slot-facts.ts';
import { reportSlots } from '../../cluster/slots/slot-report.ts';
import { type Context, withOptions } from '../../context/context.ts';
import type { SeededOptions } from '../../context/options.ts';
import { advice, adviceKey, hintText, type Remedy } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { escapeKey } from '../../core/escape.ts';
import { say, type Text } from '../../core/text.ts';
import { type Confirming, confirmRequest } from '../../engine/requests/confirm.ts';
import { runPlan } from '../../engine/run-plan.ts';
import { outageWaitMs } from '../../engine/settle.ts';
import { withContext } from '../../engine/with-context.ts';
import { type Finished, note, type TribEvent, warning } from '../../events/events.ts';
import type { LeftJournal } from '../../move/journal/folder.ts';
import { slotsLeftOnSource, slotsOf } from '../../move/journal/left.ts';
import { leftJournals } from '../../move/journal/open.ts';
import { recoverySteps, refuseRollBackBeforePutBack } from '../../move/recovery/left-journals.ts';
import { defaultMoveOptions, type MoveOptions, type Plan, plainPlan, type Step } from '../../plan/plan.ts';
import { withoutSlots } from '../../plan/slots-of-plan.ts';
import type { DeleteOldCopies } from '../../plan/steps/recovery.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { askSlotFacts } from '../../survey/slot-facts.ts';
import { survey } from '../../survey/survey.ts';
import { KeysDiffer } from '../../transfer/keys-differ.ts';
import { refuseLoneBehindSidecar } from './lone-node.ts';
import { type ExternalMigrations, findExternalMigrations, noMoves } from './moves-by-others.ts';
import { fixingEvent, leftNotes, lossNotes, refusalNotes, strayNote, unknownLossNotes } from './notes.ts';
import {
  askOldCopies,
  besideOpenSlots,
  deletionOf,
  gatheringNote,
  type OldCopies,
  oldCopiesNote,
  slotsOfCopies,
  withoutCopies,
} from './old-copies.ts';
import { type FixRequest, planFix } from './plan.ts';
import { refuseEscalation } from './plan-scope.ts';
import { askUnreadable } from './unreadable.ts';
import { isRecovering, untilRecovered } from './wait-recovered.ts';

export interface FixOptions
  extends SeededOptions,
    Partial<Pick<FixRequest, 'searchOwners' | 'withUnreachable' | 'rollBack'>> {
  /** Also repair slots that trib, another tool or the servers are moving. */
  readonly includeMoving?: boolean;
  /** Delete keys that may be old copies, on masters that do not serve their slots. Those that the owner lacks go to a file. */
  readonly deleteOldCopies?: boolean;
  /**
   * How keys move. With `replace`, a key with different values on two nodes keeps that of the node that
   * serves its slot.
   */
  readonly moveOptions?: MoveOptions;
  /** @internal Decides which remaining findings fail the repair. Default: their own severities. */
  readonly judge?: Judge | undefined;
}

/** Slots skipped because of their keys require another round; more rounds than this mean no progress. */
const maxRounds = 100;

/**
 * Ends with a "finished" event; `ok` if the last survey found no problem. Throws a TribError: "unsafe" before any
 * change if masters with slots do not answer, and others.
 */
export function fix(options: FixOptions): AsyncGenerator<TribEvent, void> {
  return withContext(options, (context) => new Repair(context).run());
}

function refuseContradictions(options: FixOptions): void {
  const { rollBack, durable, moveOptions, deleteOldCopies, searchOwners } = options;
  if (rollBack && (durable || moveOptions?.durable))
    throw new TribError(
      'usage',
      'A roll-back keeps no copies: leave out --durable, or finish the move without --roll-back.',
    );
  if (deleteOldCopies && searchOwners)
    throw new TribError(
      'usage',
      say`--delete-old-copies deletes keys that --search-multiple-owners would move: give only one of them.`,
    );
}

interface Diagnosis {
  readonly topology: Topology;
  readonly findings: readonly Finding[];
  readonly facts: SlotFacts;
  readonly moving: ExternalMigrations;
}

interface CopiesFound {
  readonly deletions: readonly DeleteOldCopies[];
  /** Those of which no journal tells, and those of them that are not to reach the owner. */
  readonly unjournaled: readonly OldCopies[];
  readonly notGathered: readonly OldCopies[];
  /** Those in doubt that the operator wants on the owner. */
  readonly gathered: readonly OldCopies[];
}

class Repair {
  readonly #context: Context<FixOptions>;
  readonly #leavesRest: boolean;
  /** Slots with differing keys, which stay unchanged. */
  readonly #left = new SlotSet();
  readonly #cautions: Text[] = [];
  /** The cluster as it was when the first plan was made. */
  #approved: Topology | undefined;
  /** Those without a journal, which the last round has not gathered. */
  #oldCopies: readonly OldCopies[] = [];
  /** Those that an unfinished move has opened. Failovers can have closed them, with keys on both masters. */
  readonly #journaled = new SlotSet();
  #lastRound: Pick<Confirming, 'plan' | 'before'> | undefined;
  #slots = 0;
  #keys = 0;

  constructor(context: Context<FixOptions>) {
    this.#context = context;
    this.#leavesRest = context.options.rollBack !== true;
  }

  async *run(): AsyncGenerator<TribEvent, void> {
    refuseContradictions(this.#context.options);
    let before = '';
    for (let round = 1; ; round++) {
      const diagnosis = await this.#diagnose();
      const { topology, findings } = diagnosis;
      const left = this.#journalsBeside(diagnosis);
      for (const one of left) this.#journaled.addAll(slotsLeftOnSource(one, topology));
      const copies = await this.#oldCopiesIn(diagnosis, left);
      this.#oldCopies = copies.notGathered;
      yield { type: 'checked', topology, findings: findings.map((one) => this.#advised(one, diagnosis)) };
      const plan = this.#plan(diagnosis, copies);
      if (round === 1) {
        await refuseRollBackBeforePutBack(left, plan, topology, this.#context);
        yield* copies.gathered.map(gatheringNote);
      }
      // A node that has followed its peers needs a second round. Addresses that routes cause return after each.
      const isReaddressing = plan.steps.every(({ kind }) => kind === 'readdress');
      const steps = isReaddressing && round > 1 ? 'readdress' : JSON.stringify(plan.steps);
      if (plan.steps.length === 0 || steps === before || round > maxRounds) {
        if (left.length > 0)
          yield* runPlan({ ...plan, steps: [] }, topology, this.#context, {
            left,
            leavesRest: this.#leavesRest,
          });
        yield* this.#end(diagnosis, plan);
        return;
      }
      before = steps;
      if (this.#approved === undefined)
        yield* [...lossNotes(topology), ...unknownLossNotes(plan, topology, this.#context)];
      else refuseEscalation(plan, this.#approved, topology);
      this.#approved ??= topology;
      const finished = yield* this.#carryOut(plan, diagnosis, left, round === 1);
      if (finished !== undefined && finished.outcome !== 'done') {
        yield { ...finished, ...this.#sums() };
        return;
      }
      this.#lastRound = { plan, before: topology };
      if (isRecovering(topology)) await untilRecovered(() => this.#survey(), this.#context);
    }
  }

  /** That of slots which others are moving would not show what a failure has cost. */
  #journalsBeside({ topology, moving }: Diagnosis): LeftJournal[] {
    return leftJournals(this.#bare(topology), topology, this.#context).filter(
      (left) => slotsOf(left).within(moving.slots.ranges()).size === 0,
    );
  }

  get #wereOpen(): SlotSet {
    return new SlotSet([...this.#journaled, ...(this.#approved?.nodes.flatMap(openSlotsOf) ?? [])]);
  }

  #bare({ seed }: Topology): Plan {
    return plainPlan('fix', seed, [], this.#context.options.moveOptions);
  }

  /** Old copies would bring deleted keys back, so they are gathered only on request. */
  async #oldCopiesIn(diagnosis: Diagnosis, left: readonly LeftJournal[]): Promise<CopiesFound> {
    const { topology, facts, moving } = diagnosis;
    if (isRecovering(topology)) return { deletions: [], unjournaled: [], notGathered: [], gathered: [] };
    const { pool } = this.#context;
    const { searchOwners, deleteOldCopies } = this.#context.options;
    const { deletions } = await recoverySteps(
      searchOwners ? [] : left,
      this.#bare(topology),
      topology,
      this.#context,
    );
    // Keys in slots that are in order stay where they are, unless a flag is given.
    const slots = deleteOldCopies ? slotsWithStrays(topology, facts) : slotsInDoubt(topology);
    slots.addAll(this.#wereOpen);
    for (const slot of [...moving.slots, ...SlotSet.fromRanges(deletions.flatMap((step) => step.slots))])
      slots.delete(slot);
    const unjournaled = await askOldCopies(pool, diagnosis, slots, left);
    if (deleteOldCopies)
      return {
        deletions: [...deletions, ...unjournaled.map(deletionOf)],
        unjournaled,
        notGathered: unjournaled,
        gathered: [],
      };
    const inDoubt = unjournaled.filter(({ hidden }) => thoseInDoubt(hidden).length > 0);
    return {
      deletions,
      unjournaled,
      notGathered: searchOwners ? [] : inDoubt,
      gathered: searchOwners ? inDoubt : [],
    };
  }

  /** Only an approved plan may delete old copies. */
  #plan(diagnosis: Diagnosis, { deletions, unjournaled, notGathered }: CopiesFound): Plan {
    const { topology, facts, moving } = diagnosis;
    const spared = SlotSet.fromRanges([
      ...deletions.flatMap(({ slots }) => slots),
      ...slotsOfCopies(notGathered).ranges(),
    ]);
    const withOldCopies = slotsOfCopies(unjournaled);
    const ignored = besideOpenSlots(notGathered, topology);
    for (const slot of slotsOfCopies(ignored)) for (const set of [spared, withOldCopies]) set.delete(slot);
    const request = this.#request(diagnosis, spared);
    const withCopies = { ...withoutCopies(facts, ignored), withOldCopies };
    const plan = besideMoves(planFix(topology, withCopies, request), moving.slots);
    return this.#approved === undefined ? { ...plan, steps: [...deletions, ...plan.steps] } : plan;
  }

  /** A finding that this run leaves must not advise the same run. */
  #advised(finding: Finding, { topology, moving }: Diagnosis): Finding {
    const isMoving = isOfMoves(finding, moving.slots);
    const hasOldCopies = slotsOfCopies(this.#oldCopies).within(finding.slots).size > 0;
    if (this.#approved === undefined && !isMoving && !hasOldCopies) return finding;
    const flags = this.#context.options.withUnreachable ? ['--fix-with-unreachable-masters'] : [];
    const same = [[], flags].map((words) => adviceKey(advice`trib fix ${seedsOf(topology)} ${words}`));
    const isSame = ({ command }: Remedy): boolean => same.includes(adviceKey(command));
    if (!finding.remedies?.some(isSame)) return finding;
    const otherwise = this.#left.size > 0 ? 'Resolve the keys that differ' : 'See the logs of these nodes';
    const text = hasOldCopies
      ? 'Decide on the old copies, with one of the commands in the warning'
      : otherwise;
    const remedy: Remedy = isMoving
      ? { action: 'wait', text: 'Let the move end' }
      : { action: 'inspect', text };
    const remedies = finding.remedies.map((one) => (isSame(one) ? remedy : one));
    return { ...finding, cure: remedies, remedies };
  }

  #request({ moving }: Diagnosis, ofOldCopies: SlotSet): FixRequest {
    return {
      searchOwners: this.#context.options.searchOwners ?? false,
      withUnreachable: this.#context.options.withUnreachable ?? false,
      rollBack: this.#context.options.rollBack ?? false,
      options: this.#context.options.moveOptions ?? defaultMoveOptions,
      wereOpen: this.#wereOpen,
      leave: new SlotSet([...this.#left, ...moving.slots, ...ofOldCopies]),
    };
  }

  /** Asks the nodes of the first round too, which the others may have forgotten since. */
  async #survey(): Promise<Topology> {
    const { pool } = this.#context;
    const { seeds } = this.#context.options;
    const known = this.#approved?.nodes.filter(isUp).map(({ address }) => address) ?? [];
    const ask = (settings: boolean) =>
      survey(pool, [...seeds, ...known], { migrations: true, settings, waitMs: outageWaitMs });
    const topology = await ask(false);
    // No step repairs an address that a setting causes.
    return addressMismatches(topology).length + listedAtLoopback(topology).length > 0 ? ask(true) : topology;
  }

  async #diagnose(): Promise<Diagnosis> {
    const { topology, moving } =
      this.#context.options.includeMoving === true
        ? { topology: await this.#survey(), moving: noMoves }
        : await findExternalMigrations(this.#context, () => this.#survey());
    await refuseLoneBehindSidecar(this.#context.pool, topology);
    const findings = findProblems(topology);
    if (isRecovering(topology)) return { topology, findings, facts: { keys: new Map() }, moving };
    const counted = await askSlotFacts(this.#context.pool, topology, true);
    const unreadable = await askUnreadable(this.#context.pool, topology, counted);
    return { topology, findings, facts: { ...counted, unreadable }, moving };
  }

  /**
   * Returns undefined if differing keys ended the round; the next one skips their slots. Only the first plan is
   * approved and saved, and may discard keys: later ones complete it.
   */
  async *#carryOut(
    plan: Plan,
    { topology }: Diagnosis,
    left: readonly LeftJournal[],
    first: boolean,
  ): AsyncGenerator<TribEvent, Finished | undefined> {
    const context = first
      ? this.#context
      : withOptions(this.#context, { approve: undefined, savePlan: undefined, allowDataLoss: undefined });
    let began = false;
    const emit = (event: TribEvent): void => {
      if (event.type === 'step-started' && !began) context.emit(fixingEvent(topology, plan));
      began ||= event.type === 'step-started';
      if (event.type === 'slot-moved') this.#slots++;
      if (event.type === 'keys-moved') this.#keys += event.keys;
      context.emit(event);
    };
    try {
      return yield* runPlan(
        plan,
        topology,
        { ...context, emit },
        { left, hasNextPlan: true, leavesRest: this.#leavesRest },
      );
    } catch (error) {
      if (!(error instanceof KeysDiffer)) throw error;
      if (!error.mayReplace) this.#cautions.push(hintText(error.remedies));
      for (const { slot, database, keys, nodes } of error.found) {
        this.#left.add(slot);
        yield { type: 'keys-differ', slot, database, keys: keys.map(escapeKey), nodes };
      }
      return undefined;
    }
  }

  /** Reports what is left after the last round. */
  async *#end({ topology, findings, facts, moving }: Diagnosis, plan: Plan): AsyncGenerator<TribEvent, void> {
    const judged = this.#context.options.judge?.(findings, topology) ?? findings;
    // A move that ends by itself is no fault, unless it was to be undone.
    const endsByItself = (finding: Finding): boolean =>
      this.#context.options.rollBack !== true && isOfMoves(finding, moving.slots);
    const healthy = !hasErrors(
      judged.filter((finding) => !this.#isAccepted(finding) && !endsByItself(finding)),
    );
    const searched = this.#context.options.searchOwners ?? false;
    const doubtful = slotsInDoubt(topology);
    const strays = slotsWithStrays(topology, facts);
    if (searched) {
      const slots = reportSlots(topology, facts, new SlotSet([...doubtful, ...strays]));
      yield { type: 'slots-examined', searched, slots };
    }
    const unsearched = [...strays].filter((slot) => !doubtful.has(slot) && !moving.slots.has(slot));
    const areKept = this.#context.options.deleteOldCopies === true && unsearched.length > 0;
    if (unsearched.length > 0 && !searched)
      yield strayNote(unsearched, areKept && this.#oldCopies.length === 0);
    if (this.#left.size > 0) yield* leftNotes(this.#left, this.#cautions, searched);
    yield* this.#oldCopies.map(oldCopiesNote);
    const undo = this.#context.options.rollBack === true ? ['--roll-back'] : [];
    for (const reason of moving.reasons)
      yield note(
        say`${reason} They were skipped. To repair them anyway, add --fix-moving-slots: ${advice`trib fix ${seedsOf(topology)} ${undo} --fix-moving-slots`}`,
      );
    yield* await refusalNotes(this.#context.pool, topology);
    const fault = addressFault(topology);
    if (fault !== undefined) yield warning(say`Not repaired: ${fault.cause}. ${fault.remedy}.`);
    const ok =
      healthy && !areKept && this.#left.size + this.#oldCopies.length === 0 && plan.steps.length === 0;
    if (ok && this.#lastRound) yield* confirmRequest({ ...this.#lastRound, after: topology }, this.#context);
    yield { type: 'finished', operation: 'fix', outcome: 'done', ok, ...this.#sums() };
  }

  /** With `withUnreachable`, unreachable nodes do not count as a failure. */
  #isAccepted({ kind, causedBy }: Finding): boolean {
    return (
      this.#context.options.withUnreachable === true &&
      (kind === 'unreachable' ||
        kind === 'failing' ||
        (kind === 'unknown-node' && causedBy === 'unreachable'))
    );
  }

  #sums(): Pick<Finished, 'slots' | 'keys' | 'tookMs'> {
    return { slots: this.#slots, keys: this.#keys, tookMs: Math.round(this.#context.elapsedMs()) };
  }
}

/**
 * Removes steps that moves by others prevent: replicas list moving slots as open slightly longer than their master,
 * and nodes agree about slots only after the move.
 */
function besideMoves(plan: Plan, moving: SlotSet): Plan {
  if (moving.size === 0) return plan;
  const steps = plan.steps.flatMap((step): Step | [] => {
    if (step.kind === 'wait-agreement') return [];
    return step.kind === 'close-on-replica' ? (withoutSlots(step, moving) ?? []) : step;
  });
  return { ...plan, steps };
}

/** True if the finding concerns only slots that are being moved. */
function isOfMoves({ kind, slots }: Finding, moving: SlotSet): boolean {
  if (!['open-slots', 'open-on-replica', 'disagreement', 'multiple-owners'].includes(kind)) return false;
  return slots.length > 0 && [...SlotSet.fromRanges(slots)].every((slot) => moving.has(slot));
}
