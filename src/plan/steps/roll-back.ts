/** Plans the step that undoes half-done moves of slots. */

import * as v from 'valibot';
import { type ClusterNode, nodeById, type Topology } from '../../cluster/model/topology.ts';
import { answeringMasters, claimantsBySlot } from '../../cluster/slots/slot-facts.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { rangesOf, type SlotRange, type SlotSet, slotList } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { hasTrait } from '../../protocol/text/releases.ts';
import { versionFrom } from '../../protocol/text/server-replies.ts';
import { notMaster } from './open-slots.ts';
import { type NodeRef, none, on, refTo, type StepKind, slotsAreSettled } from './step-kind.ts';

export interface RollBack {
  readonly kind: 'roll-back';
  /** Imports the slots, and has some of their keys. */
  readonly source: NodeRef;
  /** Owns the slots. */
  readonly target: NodeRef;
  readonly slots: readonly SlotRange[];
  /**
   * A third master, which both name as the one that they import from. Valkey takes a slot that it imports as soon as
   * the claims of that master change and lack the slot.
   */
  readonly bystanderId?: string;
}

export const rollBackKind: StepKind<RollBack> = {
  schema: ({ node, slots, text }) => ({ source: node, target: node, slots, bystanderId: v.optional(text) }),
  describe: ({ source, target, slots }) =>
    say`return the keys of slots ${slotList(slots)} from ${mention(source)} to ${mention(target)}; these slots are not served meanwhile`,
  needs: ({ source, target }) => [source, target],
  whyNot: ({ source, target }, topology) =>
    [source, target].flatMap(({ id }) => notMaster(nodeById(topology, id))),
  rights: ({ target }) => on([target], 'cluster|delslots'),
  routes: ({ source, target }) => [{ way: 'migrate', source, target }],
  changes: ({ source, target }) => [source.id, target.id],
  discards: none,
  predict: none,
  isDone: slotsAreSettled,
  // It changes the claims of a master that may be the bystander of the next one.
  runs: 'alone',
  pacing: 'none',
  follow(step, masterNow) {
    const [source, target] = [masterNow(step.source), masterNow(step.target)];
    return source.id === step.source.id && target.id === step.target.id ? step : { ...step, source, target };
  },
};

/**
 * Steps for all slots that are open between their owner and one other master, except those to `leave`. Throws a
 * TribError ("unsafe").
 */
export function rollBackSteps(topology: Topology, leave: SlotSet | undefined): RollBack[] {
  const masters = answeringMasters(topology);
  const claimants = claimantsBySlot(topology);
  const holders = new Map<number, ClusterNode | undefined>();
  for (const node of masters) for (const { slot } of node.importing) holders.set(slot, node);
  // The master to which the owner redirects clients takes precedence.
  for (const { slot, nodeId } of masters.flatMap(({ migrating }) => migrating))
    holders.set(slot, masters.find(({ id }) => id === nodeId) ?? holders.get(slot));
  const pairs = new Map<string, { source: NodeRef; target: NodeRef; slots: number[] }>();
  for (const [slot, holder] of [...holders].sort(([a], [b]) => a - b)) {
    const [owner, rival] = claimants[slot] ?? [];
    if (
      holder === undefined ||
      owner === undefined ||
      owner === holder ||
      rival !== undefined ||
      leave?.has(slot)
    )
      continue;
    const pair = pairs.getOrInsertComputed(holder.id + owner.id, () => ({
      source: refTo(holder),
      target: refTo(owner),
      slots: [],
    }));
    pair.slots.push(slot);
  }
  return [...pairs.values()].map((pair) => rollBackOf({ ...pair, slots: rangesOf(pair.slots) }, topology));
}

/** Throws a TribError ("unsafe"). */
export function rollBackOf(way: Pick<RollBack, 'source' | 'target' | 'slots'>, topology: Topology): RollBack {
  return { kind: 'roll-back', ...way, ...bystanderOf(way, answeringMasters(topology)) };
}

function bystanderOf(
  { source, target }: Pick<RollBack, 'source' | 'target'>,
  masters: readonly ClusterNode[],
): Pick<RollBack, 'bystanderId'> {
  const ends = masters.filter(({ id }) => id === source.id || id === target.id);
  if (!ends.some(({ view }) => view !== undefined && hasTrait(versionFrom(view), 'takes-unclaimed-imports')))
    return {};
  const bystander = masters.find((node) => !ends.includes(node));
  if (bystander !== undefined) return { bystanderId: bystander.id };
  throw new TribError(
    'unsafe',
    'On Valkey, a move can be rolled back only in a cluster with a third master.',
    {
      reason: 'too-few-nodes',
      unchanged: true,
      hint: say`Finish the move instead: remove what stopped it, then run ${advice`trib fix`} without --roll-back.`,
    },
  );
}
