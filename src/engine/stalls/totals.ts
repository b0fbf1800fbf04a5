/** Joins the events from before and after a stall, so that each step, slot and key is reported once. */

import { ifFailed } from '../../client/command.ts';
import { nodeById, type Topology } from '../../cluster/model/topology.ts';
import type { TribEvent } from '../../events/events.ts';
import { nameOfEnds } from '../../events/events.ts';
import type { MoveContext } from '../../move/context.ts';
import { slotMoved } from '../../move/journal/count.ts';
import { followFailovers } from '../../plan/follow-failovers.ts';
import type { MoveSlots, Plan, Step } from '../../plan/plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { countKeysBySlot } from '../../survey/slot-keys.ts';
import type { Tally } from '../tally.ts';
import { stagesIn } from './expectation.ts';

type TotalsContext = Pick<MoveContext, 'emit' | 'pool' | 'journal'>;

export class Totals {
  readonly #plan: Plan;
  readonly #before: Topology;
  readonly #tally: Tally;
  readonly #context: TotalsContext;
  /** Indexes in the plan. */
  readonly #steps = { 'step-started': new Set<number>(), 'step-finished': new Set<number>() };
  /** The keys to move, by "SOURCE to TARGET". */
  readonly #counted = new Map<string, number>();
  /** The keys that earlier runs have moved, by open slot. */
  readonly #earlier = new Map<number, number>();
  #hasStalled = false;

  constructor(plan: Plan, before: Topology, tally: Tally, context: TotalsContext) {
    this.#plan = plan;
    this.#before = before;
    this.#tally = tally;
    this.#context = context;
  }

  /** Call it before the first step. */
  async begin(): Promise<void> {
    for (const { target, slots } of stepsOf(this.#plan.steps, 'move-slots')) {
      const importing = nodeById(this.#before, target.id)?.importing ?? [];
      const open = [...new SlotSet(importing.map(({ slot }) => slot)).within(slots)];
      if (open.length === 0) continue;
      const counts = await countKeysBySlot(this.#context.pool.at(target), open).catch(ifFailed([]));
      for (const [slot, keys] of counts) this.#earlier.set(slot, keys);
    }
  }

  isFinished(step: Step): boolean {
    return this.#steps['step-finished'].has(this.#plan.steps.indexOf(step));
  }

  /** `steps`: those that are being executed. */
  emit(event: TribEvent, steps = this.#plan.steps): void {
    const joined = this.#hasStalled ? this.#joined(event, steps) : event;
    if (joined === undefined) return;
    if (joined.type === 'step-started' || joined.type === 'step-finished')
      this.#steps[joined.type].add(joined.index);
    if (joined.type === 'slots-counted') this.#counted.set(nameOfEnds(joined), joined.keys);
    this.#context.emit(joined);
  }

  /** Reports what has taken effect without a reply. Throws a TribError. */
  async catchUp(rest: Plan, now: Topology): Promise<void> {
    this.#hasStalled = true;
    const { steps } = this.#plan;
    const [first, stages] = [stagesIn(this.#plan, this.#before), stagesIn(this.#plan, now)];
    for (const step of stepsOf(followFailovers(this.#plan, now).steps, 'move-slots')) {
      const slots = SlotSet.fromRanges(step.slots);
      const importing = nodeById(now, step.target.id)?.importing ?? [];
      await this.#catchUpKeys(
        step,
        importing.flatMap(({ slot }) => (slots.has(slot) ? slot : [])),
      );
      for (const slot of slots)
        if (stages.get(slot) === 'on target' && first.get(slot) !== 'on target')
          this.emit(slotMoved(step, slot, this.#keysToMove(slot)));
    }
    for (const [index, step] of steps.entries())
      if (!rest.steps.includes(step))
        this.emit({ type: 'step-finished', index, count: steps.length, step, outcome: 'done' });
  }

  /** Clients delete keys on the source and create them on the target, so a key counts only if both ends show its move. */
  async #catchUpKeys({ source, target }: MoveSlots, open: readonly number[]): Promise<void> {
    if (open.length === 0) return;
    const { pool } = this.#context;
    const [onSource, onTarget] = await Promise.all([
      countKeysBySlot(pool.at(source), open),
      countKeysBySlot(pool.at(target), open),
    ]);
    for (const [slot, found] of onTarget) {
      const gone = this.#keysToMove(slot) - (onSource.get(slot) ?? 0);
      const arrived = found - (this.#earlier.get(slot) ?? 0);
      const keys = Math.min(gone, arrived) - (this.#tally.sentBySlot.get(slot) ?? 0);
      if (keys > 0) this.emit({ type: 'keys-moved', slot, keys });
    }
  }

  #keysToMove(slot: number): number {
    return Math.max(0, (this.#context.journal.get(slot)?.keys ?? 0) - (this.#earlier.get(slot) ?? 0));
  }

  /** Undefined for a repetition. */
  #joined(event: TribEvent, steps: readonly Step[]): TribEvent | undefined {
    const { movedSlots, sentBySlot } = this.#tally;
    switch (event.type) {
      case 'step-started':
      case 'step-finished': {
        if (event.index >= event.count) return event;
        const index = this.#plan.steps.indexOf(steps[event.index] as Step);
        return this.#steps[event.type].has(index) ? undefined : { ...event, index };
      }
      case 'slots-counted':
        return this.#counted.has(nameOfEnds(event)) ? undefined : event;
      case 'slot-moved':
        return movedSlots.has(event.slot)
          ? undefined
          : { ...event, keys: sentBySlot.get(event.slot) ?? event.keys };
      case 'progress': {
        if (event.total === null) return event;
        const total = Math.max(event.total, this.#counted.get(event.of) ?? 0);
        return { ...event, done: event.done + total - event.total, total };
      }
      default:
        return event;
    }
  }
}
