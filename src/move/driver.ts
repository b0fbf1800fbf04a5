/**
 * Drives slots through the states of move/protocol.ts. Each action has a queue of the slots that need it, and runs
 * for a batch of them beside the other actions: while keys move, the next slots are prepared and the last ones released.
 * Every slot that was begun is finished, also after an interruption.
 */

import { ReplyError } from '../client/command.ts';
import { sumOf } from '../core/collections.ts';
import { TribError } from '../core/errors.ts';
import { nameOfRef } from '../plan/steps/step-kind.ts';
import { databasesIn } from '../survey/databases.ts';
import { emptinessCommands, keysIn, keysLeft } from '../survey/slot-keys.ts';
import { StuckSlot } from '../transfer/stuck-slot.ts';
import {
  importSlots,
  openSlots,
  reclaimSlots,
  releaseSlots,
  replicateSlots,
  takeEmptySlots,
} from './actions.ts';
import type { MoveContext } from './context.ts';
import { type Ends, refuseRestarted } from './ends.ts';
import { announceTaken, learnsOwner } from './gossip.ts';
import type { Leg } from './journal/records.ts';
import {
  isIdle,
  maxUnreleased,
  nextOfStream,
  nextRound,
  roundsOverlap,
  slotsInBatch,
} from './migrate/open-limits.ts';
import type { OpenedKeys, SlotDrainer, SmallSlot } from './migrate/slot-drainer.ts';
import { type Action, nextAction, nextState, type SlotState } from './protocol.ts';

export interface MovingSlot {
  readonly slot: number;
  state: SlotState;
  /** On the source, at the last count. */
  keys: number;
  movedKeys: number;
  /** How often in a row draining it has moved no key. */
  idleDrains?: number;
  /** What the source has listed since its last MIGRATE. `small`: these were all of its keys. */
  known?: OpenedKeys | undefined;
  small?: SmallSlot | undefined;
}

export interface DriverParts {
  readonly ends: Ends;
  readonly leg: Leg;
  readonly drainer: SlotDrainer;
  /** Resolves when the target may take slots. Rejects with a TribError if it never may. */
  readonly ready: Promise<unknown>;
  /**
   * All nodes must know of the "first" slot of a master, so that they vote for its replica. The source learns of the "last"
   * one from gossip, which clears its stale claims.
   */
  readonly position?: 'first' | 'last' | undefined;
  /** The slots are begun even after an interruption. */
  readonly mustMove?: boolean;
  onReleased(slot: MovingSlot): void;
}

/** Later actions come first, since they make room for the earlier ones. */
const actions: readonly Action[] = [
  'release',
  'announce',
  'reclaim',
  'take',
  'drain',
  'replicate',
  'open',
  'import',
];
/** Concurrent MIGRATE commands: while one runs, the others are queued on the source, so it never waits for trib. */
const lanes = 3;
const maxIdleDrains = 20;
/** A slot that takes its source longer stays open while trib rests, or the clients of all other slots would starve. */
const longestRoundMs = 50;
/** The same for the slots of a stream, when clients appear or the operator pauses. */
const longestEndOfStreamMs = 1500;

class Stage {
  readonly waiting: MovingSlot[] = [];
  running = 0;
  hasFailed = false;

  get isEmpty(): boolean {
    return this.waiting.length + this.running === 0;
  }
}

export class Driver {
  readonly #parts: DriverParts;
  readonly #context: MoveContext;
  readonly #stages = Object.fromEntries(actions.map((action) => [action, new Stage()])) as Record<
    Action,
    Stage
  >;
  /** Begun, and neither released nor stuck. */
  readonly #underWay = new Set<MovingSlot>();
  readonly #stuck: StuckSlot[] = [];
  #mayTake = false;
  #failure: { readonly error: unknown } | undefined;
  #end = (): void => {};

  constructor(parts: DriverParts, context: MoveContext) {
    this.#parts = parts;
    this.#context = context;
  }

  /** Returns the slots that must stay open. Throws a TribError, after the drained slots are released if that works. */
  async run(slots: readonly MovingSlot[]): Promise<StuckSlot[]> {
    for (const slot of slots) this.#enter(slot, slot.state);
    this.#stream();
    await new Promise<void>((resolve) => {
      this.#end = resolve;
      this.#begin(
        this.#stages.take,
        this.#parts.ready.then(() => (this.#mayTake = true)),
      );
      this.#advance();
    });
    if (this.#failure !== undefined) throw this.#failure.error;
    return this.#stuck;
  }

  get #isInterrupted(): boolean {
    return this.#context.signal.aborted && this.#parts.mustMove !== true;
  }

  get #isIdle(): boolean {
    return isIdle(this.#parts.ends, this.#context);
  }

  #enter(slot: MovingSlot, state: SlotState): void {
    slot.state = state;
    const action = nextAction(state);
    if (state !== 'stable') this.#underWay.add(slot);
    if (action !== undefined) this.#stages[action].waiting.push(slot);
    else if (this.#underWay.delete(slot)) this.#parts.onReleased(slot);
  }

  #leave(slots: readonly MovingSlot[], sourceHasKeys = (_: MovingSlot): boolean => false): void {
    for (const slot of slots) this.#enter(slot, nextState(slot.state, sourceHasKeys(slot)));
  }

  /** Starts each action that can run now. */
  #advance(): void {
    for (const action of actions) {
      const stage = this.#stages[action];
      while (
        stage.waiting.length > 0 &&
        stage.running < (action === 'drain' ? lanes : 1) &&
        !stage.hasFailed
      ) {
        const batch = stage.waiting.splice(0, this.#batchSize(action, stage.waiting));
        if (batch.length === 0) break;
        this.#begin(stage, this.#perform(action, batch));
      }
    }
    if (actions.every((action) => this.#stages[action].running === 0)) this.#end();
  }

  #begin(stage: Stage, work: Promise<unknown>): void {
    stage.running++;
    const fail = (error: unknown): void => {
      this.#failure ??= { error };
      const { import: importing, open, drain } = this.#stages;
      for (const stopped of [stage, importing, open, drain]) stopped.hasFailed = true;
    };
    void work.catch(fail).then(() => {
      stage.running--;
      this.#advance();
    });
  }

  /** How many of the waiting slots the action takes now. */
  #batchSize(action: Action, waiting: readonly MovingSlot[]): number {
    const { drain } = this.#stages;
    switch (action) {
      case 'import':
        return this.#isInterrupted ? 0 : this.#nextToBegin(waiting);
      case 'open':
        if (this.#isIdle) return waiting.length;
        return this.#isRoundOver ? nextRound(waiting, this.#parts.ends, this.#context) : 0;
      case 'drain':
        return Math.max(1, this.#smallOnes(waiting).length);
      case 'replicate': {
        // Closing takes longer than a MIGRATE, so slots wait for each other while more are coming.
        const areComing = this.#isIdle ? drain.waiting.length > 0 : !drain.isEmpty;
        return areComing && !drain.hasFailed && waiting.length < slotsInBatch ? 0 : waiting.length;
      }
      default:
        return waiting.length;
    }
  }

  /** True if the next round may open. */
  get #isRoundOver(): boolean {
    const { drain, replicate, take } = this.#stages;
    if (!drain.isEmpty) return false;
    if (!this.#mayTake || !roundsOverlap(this.#parts.ends, this.#context))
      return replicate.isEmpty && take.isEmpty;
    return replicate.waiting.length + take.waiting.length === 0;
  }

  #nextToBegin(waiting: readonly MovingSlot[]): number {
    const { ends, drainer } = this.#parts;
    const { open, drain } = this.#stages;
    if (!open.isEmpty) return 0;
    if (!this.#isIdle)
      return this.#underWay.size < maxUnreleased ? nextRound(waiting, ends, this.#context) : 0;
    if (drain.waiting.length >= slotsInBatch / 2) return 0;
    return nextOfStream(waiting, [...this.#underWay], drainer.batchKeys, this.#mayTake);
  }

  /** The first slots, as far as one request can move all their keys. */
  #smallOnes(waiting: readonly MovingSlot[]): SmallSlot[] {
    const smalls: SmallSlot[] = [];
    for (const { small } of waiting) {
      if (small === undefined || !this.#parts.drainer.fitTogether([...smalls, small])) break;
      smalls.push(small);
    }
    return smalls;
  }

  async #perform(action: Action, batch: readonly MovingSlot[]): Promise<void> {
    const { ends, position } = this.#parts;
    const [context, slots] = [this.#context, batch.map(({ slot }) => slot)];
    switch (action) {
      case 'import':
        return this.#import(batch, slots);
      case 'open':
        return this.#open(batch, slots);
      case 'drain':
        return this.#drain(batch);
      case 'replicate':
        if (slots.some((slot) => context.evidence.get(slot)?.keys))
          await replicateSlots(ends, slots, context);
        return this.#leave(batch);
      case 'take':
        return this.#take(batch, slots);
      case 'reclaim':
        await reclaimSlots(ends, slots);
        return this.#leave(batch);
      case 'announce':
        // A source without slots may become a replica. A node that learns that first sees slots without an owner.
        await announceTaken(
          ends,
          slots,
          position === 'first' || (position === 'last' && !ends.traits.broadcasts),
          context,
        );
        return this.#leave(batch);
      case 'release': {
        if (position === 'last') await learnsOwner(ends.source, ends, slots, context);
        const refilled = await releaseSlots(ends, slots);
        return this.#leave(batch, ({ slot }) => refilled.includes(slot));
      }
    }
  }

  /** A round waits for a pause and for the rate limit before its first command. */
  async #import(batch: readonly MovingSlot[], slots: readonly number[]): Promise<void> {
    const { pace, signal } = this.#context;
    if (!this.#isIdle) await pace?.pass(this.#paidAhead(batch) ?? 0, signal);
    if (this.#isInterrupted || this.#failure !== undefined) return;
    await importSlots(this.#parts.ends, slots);
    this.#leave(batch);
  }

  /** The keys of a round; undefined if the rate limit must spread them, because they would take it more than a second. */
  #paidAhead(round: readonly MovingSlot[]): number | undefined {
    const keys = sumOf(round, (slot) => slot.keys);
    return keys <= (this.#context.pace?.limits.keysPerSecond ?? keys) ? keys : undefined;
  }

  /** Lets the open slots end at full speed once clients appear or the operator pauses. */
  #stream(): void {
    const { pace, signal } = this.#context;
    const mustEnd = (): boolean =>
      pace?.limits.paused === true ||
      (pace?.limits.keysPerSecond === null && (signal.aborted || !this.#isIdle));
    this.#parts.drainer.hurry(longestEndOfStreamMs, mustEnd);
  }

  async #open(batch: readonly MovingSlot[], slots: readonly number[]): Promise<void> {
    const { ends, drainer } = this.#parts;
    const full = batch.filter(({ keys }) => keys > 0);
    if (this.#isIdle && full.length > 0) this.#stream();
    else await drainer.restBefore(this.#paidAhead(batch) === undefined ? 0 : longestRoundMs);
    const { batchKeys } = drainer;
    const numbers = full.map(({ slot }) => slot);
    const questions = [...numbers.map((slot) => drainer.listKeys(slot)), ...emptinessCommands(numbers)];
    const answers = await openSlots(ends, slots, questions);
    const { counts, askedAgain } = await keysLeft(ends.source, numbers, answers.slice(full.length));
    await refuseRestarted(ends);
    const databases = databasesIn(answers.at(-1));
    for (const [index, opened] of full.entries()) {
      const [listed, keys] = [answers[index], keysIn(answers[index])];
      const isSmall = !askedAgain && keys.length > 0 && keys.length < batchKeys;
      opened.keys = counts[index] ?? 0;
      opened.known = listed instanceof ReplyError ? undefined : { listed, databases };
      opened.small = isSmall ? { slot: opened.slot, keys } : undefined;
    }
    this.#record(full);
    // A slot that was empty needs no MIGRATE, unless "take" finds a key in it.
    for (const slot of batch) this.#enter(slot, slot.keys > 0 ? nextState(slot.state) : nextState('open'));
  }

  /** Before any of these keys is sent. */
  #record(counted: readonly MovingSlot[]): void {
    const { evidence, guards } = this.#context;
    const { offset } = guards.of(this.#parts.ends.target);
    const entries = counted.map(({ slot, keys }) => {
      const earlier = evidence.get(slot);
      if (earlier?.fromOffset === undefined) return { slot, keys, fromOffset: offset };
      return { slot, keys: Math.max(keys, earlier.keys), fromOffset: earlier.fromOffset };
    });
    evidence.record(this.#parts.leg, entries);
  }

  async #drain(batch: readonly MovingSlot[]): Promise<void> {
    const { drainer } = this.#parts;
    const smalls = this.#smallOnes(batch);
    if (smalls.length < batch.length) return this.#drainOne(batch[0] as MovingSlot);
    const moved = new Map<SmallSlot | undefined, number>();
    try {
      await drainer.drainSmall(smalls, (small, count) => moved.set(small, count));
    } finally {
      for (const slot of batch) {
        const count = moved.get(slot.small) ?? 0;
        const hasKeys = count !== slot.small?.keys.length;
        slot.movedKeys += count;
        slot.known = slot.small = undefined;
        this.#enter(slot, nextState(slot.state, hasKeys));
      }
    }
  }

  async #drainOne(slot: MovingSlot): Promise<void> {
    const { known } = slot;
    slot.known = slot.small = undefined;
    try {
      const moved = await this.#parts.drainer.drain(slot.slot, known);
      slot.movedKeys += moved;
      slot.idleDrains = moved > 0 ? 0 : (slot.idleDrains ?? 0) + 1;
      if (slot.idleDrains > maxIdleDrains)
        throw new TribError(
          'failed',
          `${nameOfRef(this.#parts.ends.step.source)} counts keys in slot ${slot.slot}, but does not list them.`,
        );
      this.#leave([slot]);
    } catch (error) {
      if (!(error instanceof StuckSlot)) throw error;
      this.#underWay.delete(slot);
      this.#stuck.push(error);
    }
  }

  async #take(batch: readonly MovingSlot[], slots: readonly number[]): Promise<void> {
    const counts = await takeEmptySlots(this.#parts.ends, slots, this.#context);
    for (const [index, slot] of batch.entries()) slot.keys = counts[index] ?? 0;
    this.#record(batch.filter(({ keys }) => keys > 0));
    this.#leave(batch, ({ keys }) => keys > 0);
  }
}
