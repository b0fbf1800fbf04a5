/** Asks on a terminal for the values that a reshard lacks: from, to, and how many. */

import { nodeChoices } from '../../cli/questions/choose-node.ts';
import { askForOne, askForSome, askForText } from '../../cli/questions/prompts.ts';
import { type ClusterNode, mastersOf, type Topology } from '../../cluster/model/topology.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import type { ReshardPlan } from '../../plan/plan.ts';
import type { ReshardRequest } from './plan.ts';
import type { MasterIdOf } from './run.ts';
import { isSameRequest } from './same-request.ts';

export type Move = Omit<ReshardRequest, 'options'>;
/** The values that the flags give. */
export type GivenMove = { readonly [Name in keyof Move]: Move[Name] | undefined };
type Sources = Move['sourceIds'];

/**
 * `given` has the words of the flags. `unfinished` is the plan of an earlier run, which the same answers
 * continue. Throws a TribError ("usage") if a question has no possible answer.
 */
export async function chooseMove(
  topology: Topology,
  given: GivenMove,
  idOf: MasterIdOf,
  unfinished?: ReshardPlan,
): Promise<Move> {
  const { sourceIds: from, targetId: to, slots } = given;
  // The words may belong to an earlier plan, whose source is a replica by now.
  if (from !== undefined && to !== undefined && slots !== undefined)
    return { sourceIds: from, targetId: to, slots };
  const givenTarget = to === undefined ? undefined : await idOf(to, 'target');
  const sourceIds =
    from === 'all'
      ? from
      : from
        ? await Promise.all(from.map((word) => idOf(word)))
        : await chooseSources(topology, givenTarget);
  const targetId = givenTarget ?? (await chooseTarget(topology, sourceIds));
  const again = unfinished && { sourceIds, targetId, slots: unfinished.slots, options: unfinished.options };
  const earlierSlots = again && isSameRequest(again, unfinished, topology) ? again.slots : undefined;
  const most = slotsOf(topology, sourceIds, targetId);
  return { sourceIds, targetId, slots: slots ?? (await chooseSlots(most, earlierSlots)) };
}

async function chooseSources(topology: Topology, targetId: string | undefined): Promise<Sources> {
  const masters = nodeChoices(topology, (node) => gives(node, 'all', targetId));
  if (masters.length === 0) throw nothingToGive();
  // Of two masters, "all" is the only way to take several.
  const answer = await askForOne('Which master gives the slots?', [
    ...(masters.length > 1 ? [{ name: 'All other masters', value: 'all' }] : []),
    ...masters,
    ...(masters.length > 2 ? [{ name: 'Several masters', value: 'several' }] : []),
  ]);
  if (answer !== 'several') return answer === 'all' ? answer : [answer];
  return askForSome('Which masters?', masters, ({ length }) => {
    if (length === 0) return 'Mark each master with Space, then press Enter.';
    return length === mastersOf(topology).length ? 'Leave one master to receive the slots.' : undefined;
  });
}

/** Offers the masters to which the sources can give slots. Throws a TribError ("usage") if there is none. */
export async function chooseTarget(topology: Topology, sources: Sources = []): Promise<string> {
  const fits = ({ id }: ClusterNode): boolean =>
    sources === 'all' ? slotsOf(topology, sources, id) > 0 : !sources.includes(id);
  const masters = nodeChoices(topology, (node) => node.role === 'master' && fits(node));
  if (masters.length === 0)
    throw new TribError('usage', 'No other master can receive the slots.', {
      hint: 'Name fewer sources, or add a master with trib add-node.',
    });
  return askForOne('Which master receives the slots?', masters);
}

/** The sources may have fewer slots by now than an unfinished plan was made for. */
async function chooseSlots(most: number, earlierSlots: number | undefined): Promise<number> {
  if (most === 0 && earlierSlots === undefined) throw nothingToGive();
  const question =
    earlierSlots === undefined
      ? slotsQuestion(most)
      : `How many slots do you want to move (${earlierSlots} continues the unfinished reshard)?`;
  const problemWith = (text: string) =>
    Number(text) === earlierSlots ? undefined : problemWithSlots(text, most);
  return Number(await askForText(question, problemWith));
}

export function slotsQuestion(most: number): string {
  return `How many slots do you want to move (from 1 to ${most})?`;
}

export function problemWithSlots(text: string, most: number): string | undefined {
  const fits = /^\d+$/.test(text) && Number(text) >= 1 && Number(text) <= most;
  return fits ? undefined : `Enter a number from 1 to ${most}.`;
}

function gives(
  { id, role, slotCount }: ClusterNode,
  sources: Sources,
  targetId: string | undefined,
): boolean {
  return role === 'master' && slotCount > 0 && id !== targetId && (sources === 'all' || sources.includes(id));
}

function slotsOf({ nodes }: Topology, sources: Sources, targetId: string): number {
  return nodes.reduce((sum, node) => sum + (gives(node, sources, targetId) ? node.slotCount : 0), 0);
}

function nothingToGive(): TribError {
  return new TribError('usage', 'No source other than the target has slots.', {
    hint: say`Name other masters with --from or --to. trib nodes shows their slots.`,
  });
}
