/** Knows how a run has left its slots and shards. A command without a reply may have taken effect or not. Pure. */

import { nodeById, type Topology } from '../../cluster/model/topology.ts';
import { migrationsIn } from '../../cluster/slots/migrations.ts';
import { say, type Text } from '../../core/text.ts';
import type { RequestWatcher } from '../../jobs/lease.ts';
import { followFailovers } from '../../plan/follow-failovers.ts';
import type { Plan } from '../../plan/plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { idsOf } from '../../plan/steps/step-kind.ts';
import { nameSlots, type SlotRange, SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';

/** "open": also by an atomic migration. "taken": the target owns it, but the source has not let go. */
type Stage = 'on source' | 'open' | 'taken' | 'on target' | 'elsewhere';

/** What the run knows besides its commands. */
interface Known {
  readonly moved: SlotSet;
  /** The atomic migrations whose end it has not seen. */
  readonly migrations: readonly {
    readonly slots: readonly SlotRange[];
    readonly isUnanswered?: boolean | undefined;
  }[];
  /** The masters whose failover it has followed. */
  readonly replacedIds: ReadonlySet<string>;
}

export class Expectation {
  readonly #plan: Plan;
  readonly #before: Topology;
  readonly #maybeOpened = new SlotSet();
  readonly #opened = new SlotSet();
  readonly #maybeTaken = new SlotSet();

  constructor(plan: Plan, before: Topology) {
    this.#plan = plan;
    this.#before = before;
  }

  readonly saw: RequestWatcher = (commands, replies) => {
    if ('bytes' in commands) return;
    for (const [index, command] of commands.entries()) {
      const [name, subcommand, slot, state] = command;
      if (name !== 'CLUSTER') continue;
      if (subcommand === 'ADDSLOTS') this.#maybeTaken.addAll(new SlotSet(command.slice(2).map(Number)));
      if (state === 'NODE') this.#maybeTaken.add(Number(slot));
      if (state === 'IMPORTING')
        (String(replies?.[index]) === 'OK' ? this.#opened : this.#maybeOpened).add(Number(slot));
    }
  };

  /** What the run cannot have caused, a sentence each. */
  changesIn(now: Topology, known: Known): Text[] {
    const roles = this.#changedRoles(now, known);
    if (roles.length > 0) return roles;
    const slots = this.#changedSlots(now, known);
    return slots.size === 0 ? [] : [say`The owner or state of ${nameSlots(slots)} has changed.`];
  }

  #changedSlots(now: Topology, { moved, migrations }: Known): SlotSet {
    const first = stagesIn(this.#plan, this.#before);
    const requested = SlotSet.fromRanges(migrations.flatMap(({ slots }) => slots));
    const started = SlotSet.fromRanges(migrations.flatMap((one) => (one.isUnanswered ? [] : one.slots)));
    const isExpected = (slot: number, stage: Stage): boolean => {
      const was = first.get(slot);
      const isTaken = stage === 'taken' || stage === 'on target';
      if (moved.has(slot) || was === 'taken' || was === 'on target') return isTaken;
      if (isTaken) return this.#maybeTaken.has(slot) || requested.has(slot);
      if (stage === 'open') return was === 'open' || this.#maybeOpened.has(slot) || requested.has(slot);
      return stage === was && !this.#opened.has(slot) && !started.has(slot);
    };
    return new SlotSet(
      [...stagesIn(this.#plan, now)].flatMap(([slot, stage]) => (isExpected(slot, stage) ? [] : slot)),
    );
  }

  /** In the shards of the moves. The plan itself changes some roles, and so do the servers when a shard has given away its last slot. */
  #changedRoles(now: Topology, { replacedIds }: Known): Text[] {
    const { steps } = this.#plan;
    const ends = idsOf(stepsOf(steps, 'move-slots').flatMap(({ source, target }) => [source, target]));
    const planned = idsOf(
      [...stepsOf(steps, 'replicate'), ...stepsOf(steps, 'reset')].map(({ node }) => node),
    );
    return [...new Set(ends)].flatMap((id) => {
      const shard = this.#before.nodes.filter((node) => node.id === id || node.masterId === id);
      if (replacedIds.has(id) || shard.every((node) => !nodeById(now, node.id)?.slotCount)) return [];
      return shard.flatMap((node) => {
        const role = nodeById(now, node.id)?.role ?? node.role;
        const isPlanned = node.id !== id && planned.includes(node.id);
        return role === node.role || isPlanned ? [] : say`${mention(node)} is a ${role} now.`;
      });
    });
  }
}

/** For each slot that the plan moves. */
export function stagesIn(plan: Plan, topology: Topology): Map<number, Stage> {
  const migrating = SlotSet.fromRanges((migrationsIn(topology) ?? []).flatMap(({ slots }) => slots));
  const stages = new Map<number, Stage>();
  for (const step of stepsOf(followFailovers(plan, topology).steps, 'move-slots')) {
    const [source, target] = [nodeById(topology, step.source.id), nodeById(topology, step.target.id)];
    const [ofSource, ofTarget] = [
      SlotSet.fromRanges(source?.slots ?? []),
      SlotSet.fromRanges(target?.slots ?? []),
    ];
    const open = new SlotSet(
      [...(source?.migrating ?? []), ...(target?.importing ?? [])].map(({ slot }) => slot),
    );
    const stageOf = (slot: number): Stage => {
      if (ofTarget.has(slot)) return open.has(slot) ? 'taken' : 'on target';
      if (!ofSource.has(slot)) return 'elsewhere';
      return open.has(slot) || migrating.has(slot) ? 'open' : 'on source';
    };
    for (const slot of SlotSet.fromRanges(step.slots)) stages.set(slot, stageOf(slot));
  }
  return stages;
}
