/** Balances masters by weight. */

import { ifFailed } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { findProblems } from '../../cluster/findings/health.ts';
import {
  type ClusterNode,
  nameOfId,
  nodeById,
  slotOwners,
  type Topology,
} from '../../cluster/model/topology.ts';
import { advisedPromotions } from '../../cluster/placement/master-spread.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import type { Context } from '../../context/context.ts';
import type { SeededOptions } from '../../context/options.ts';
import { advice } from '../../core/advice.ts';
import { filterAsync, groupBy } from '../../core/collections.ts';
import { TribError } from '../../core/errors.ts';
import { escapeKey } from '../../core/escape.ts';
import { say } from '../../core/text.ts';
import {
  hasMovedPart,
  resumeEarlier,
  type Start,
  successorOf,
} from '../../engine/requests/resume-earlier.ts';
import { runRequest } from '../../engine/requests/run-request.ts';
import { surveySettled } from '../../engine/settle.ts';
import { withContext } from '../../engine/with-context.ts';
import { note, type TribEvent, warning } from '../../events/events.ts';
import { slotsAboveShare } from '../../plan/hot-slots.ts';
import type { SlotLoads } from '../../plan/pick-slots.ts';
import { isLoadUnit, type RebalancePlan, type Step } from '../../plan/plan.ts';
import { masterNow, shardsIn } from '../../plan/shards.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { hashTagOf } from '../../protocol/slots/key-slot.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { versionFrom } from '../../protocol/text/server-replies.ts';
import { allowMigration, maySetConfig } from '../../steps/temporary-settings.ts';
import { askSettings } from '../../survey/ask-settings.ts';
import { askMemory } from '../../survey/measure-room.ts';
import { measureSlots } from '../../survey/measure-slots.ts';
import { nodeNamed } from '../../survey/named-node.ts';
import { keysIn, listKeys } from '../../survey/slot-keys.ts';
import { measureLoad } from '../../survey/slot-load.ts';
import { planRebalance, type RebalanceRequest } from './plan.ts';

export interface RebalanceOptions extends SeededOptions {
  /** Returns the request for the surveyed cluster, with nodes named by ID or address. */
  readonly request: (topology: Topology) => RebalanceRequest | Promise<RebalanceRequest>;
  /** Duration of the measurement, if masters are balanced by load. */
  readonly measureMs?: number | undefined;
}

const defaultMeasureMs = 5000;
const maxSlotsNamed = 5;
const sampledKeys = 100;

/** Ends with a "finished" event. Throws a TribError: "usage" or "unsafe" before any change, and others. */
export function rebalance(options: RebalanceOptions): AsyncGenerator<TribEvent, void> {
  return withContext(options, async function* (context) {
    // Include a master that was added a moment ago.
    const found = await surveySettled(context, options.seeds, { timeoutMs: options.joinTimeoutMs });
    yield { type: 'checked', topology: found, findings: findProblems(found) };
    const start = yield* resumeEarlier(found, context);
    if ('type' in start) return void (yield start);
    const { projected: topology } = start;
    const asked = await withIds(await options.request(topology), start, context);
    refuseToRefill(asked, start);
    const idle = topology.nodes.filter(({ id, role }) => role !== 'master' && asked.weights.has(id));
    // A script may give a weight to a node that has become a replica. Like redis-cli, continue.
    for (const node of idle) yield ignoredWeight(node, asked.weights.get(node.id) ?? 0, topology);
    const weights = new Map([...asked.weights].filter(([id]) => idle.every((node) => node.id !== id)));
    const request = { ...asked, weights };
    const { pool, clock } = context;
    const { measureMs = defaultMeasureMs } = context.options;
    const { by } = request;
    let loads: SlotLoads | undefined;
    if (isLoadUnit(by)) {
      yield note(`Measuring the load of every slot for ${measureMs / 1000} s.`);
      loads = (await measureLoad(pool, start.actual, clock, measureMs, by))[by];
    } else if (by !== 'slots') loads = await measureSlots(pool, start.actual, by);
    // Weights from the operator may already stand for the sizes of the masters.
    const byLimits = by === 'memory' && [...weights.values()].every((weight) => weight === 0);
    const memory = byLimits ? await askMemory(pool, topology) : undefined;
    // A half-done rebalance uses a threshold of 0, so that it goes on to the exact shares. The threshold only
    // decides whether a rebalance begins.
    const { thresholdPercent } = request;
    const planned = {
      ...request,
      thresholdPercent: by === 'slots' && hasMovedPart(start) ? 0 : thresholdPercent,
    };
    const balanced = planRebalance(topology, planned, loads, memory);
    const plan = { ...balanced, steps: await keepingMasters(balanced, topology, context), thresholdPercent };
    if (loads !== undefined) yield* loadNotes(plan, loads, topology, context);
    const remarks = (): TribEvent[] => (plan.steps.length === 0 ? pileUpNotes(topology) : []);
    // The result is compared with the weights only for a rebalance by slots. For other units it is compared
    // with the plan, because the slot counts do not show those shares.
    const shares = { weights: plan.shares, thresholdPercent };
    const wanted = by === 'slots' ? ({ operation: 'rebalance', ...shares } as const) : undefined;
    yield* runRequest({ ...start, plan, request: wanted, remarks }, context);
  });
}

/** Before Redis 7, redis-cli usually leaves an emptied master a master, and upgrade scripts count on that. */
async function keepingMasters(
  { shares, steps }: RebalancePlan,
  topology: Topology,
  { pool }: Context,
): Promise<Step[]> {
  const givers = stepsOf(steps, 'move-slots').map(({ source }) => source.id);
  const emptied = shares.flatMap(({ node, weight }) =>
    weight === 0 && givers.includes(node.id) ? node : [],
  );
  const pinned = await filterAsync(emptied, async (node) => {
    const view = nodeById(topology, node.id)?.view;
    if (view === undefined || versionFrom(view).major >= 7) return false;
    const settings = await askSettings(pool.at(node), [allowMigration]);
    return settings?.get(allowMigration) === 'yes' && maySetConfig(node, pool);
  });
  const setting = (allow: boolean): Step[] =>
    pinned.map((node) => ({ kind: 'replica-migration', node, allow }));
  // The last step waits until all nodes agree.
  return [...setting(false), ...steps.slice(0, -1), ...setting(true), ...steps.slice(-1)];
}

function ignoredWeight(replica: ClusterNode, weight: number, topology: Topology): TribEvent {
  const master = nameOfId(topology, replica.masterId ?? '');
  return warning(
    say`${mention(replica)} is a replica, so its weight is ignored. To give it to its shard, use --weight ${master}=${weight}.`,
  );
}

/**
 * Throws a TribError ("unsafe") if a master that the earlier run was emptying has been replaced. Its weight
 * of 0 does not apply to its successor, so a new plan would give that shard its slots back.
 */
function refuseToRefill({ weights, useEmptyMasters }: RebalanceRequest, start: Start): void {
  const { earlier, actual } = start;
  if (earlier?.saved.operation !== 'rebalance') return;
  for (const { node: emptied } of earlier.saved.shares.filter(({ weight }) => weight === 0)) {
    const promotedReplica = nodeById(actual, masterNow(emptied, actual, shardsIn(earlier.saved)).id);
    if (promotedReplica === undefined || promotedReplica.id === emptied.id || weights.has(promotedReplica.id))
      continue;
    if (promotedReplica.slotCount === 0 && !useEmptyMasters) continue;
    throw new TribError(
      'unsafe',
      say`${mention(promotedReplica)} has replaced ${mention(emptied)}, which an unfinished rebalance was emptying.`,
      {
        reason: 'unfinished-run',
        unchanged: true,
        hint: say`To go on emptying that shard: ${advice`trib resume ${seedsOf(actual)}`}`,
      },
    );
  }
}

function pileUpNotes(topology: Topology): TribEvent[] {
  if (advisedPromotions(topology).length === 0) return [];
  const spread = advice`trib failover ${seedsOf(topology)} --spread`;
  return [note(say`Masters pile up on a host or in a zone. To spread them: ${spread}`)];
}

async function withIds(request: RebalanceRequest, start: Start, context: Context): Promise<RebalanceRequest> {
  const weights = new Map<string, number>();
  for (const [name, weight] of request.weights) {
    const node = await nodeNamed(context, start.projected, name);
    // The shard of an earlier run keeps its weight after a failover. No master is emptied unless it is named.
    const id = weight > 0 ? successorOf(node, start) : node.id;
    if (weights.has(id))
      throw new TribError('usage', `The node of "${name}=${weight}" has more than one weight.`);
    weights.set(id, weight);
  }
  return { ...request, weights };
}

/** Reasons why the load cannot be balanced. */
async function* loadNotes(
  { shares, by }: RebalancePlan,
  loads: SlotLoads,
  topology: Topology,
  { pool }: Context,
): AsyncIterable<TribEvent> {
  if (isLoadUnit(by) && shares.every(({ before }) => before === 0))
    yield warning('No slot had any load during the measurement. Try again under traffic, or measure longer.');
  if (!shares.some(({ isOff }) => isOff)) return;
  for (const { slot, percent } of slotsAboveShare(shares, loads).slice(0, maxSlotsNamed)) {
    const owner = slotOwners(topology)[slot];
    const tag = owner && (await commonTagOf(slot, pool.at(owner)));
    const ofTag = tag === undefined ? '' : ` Most of its keys have the hash tag {${escapeKey(tag)}}.`;
    const message = `Slot ${slot} alone has ${Math.round(percent)}% of the ${isLoadUnit(by) ? 'load' : by}, more than a master's share.${ofTag} A slot cannot be split, so spread its keys over other slots.`;
    yield warning(message);
  }
}

/** The hash tag of most keys in a sample, if there is one. */
async function commonTagOf(slot: number, owner: NodeClient): Promise<string | undefined> {
  const [listed] = await owner.pipeline([listKeys(slot, sampledKeys)]).catch(ifFailed([]));
  const keys = keysIn(listed);
  const tags = [...groupBy(keys, (key) => hashTagOf(key.latin1Slice()))];
  return tags.find(([, same]) => same.length * 2 > keys.length)?.[0];
}
