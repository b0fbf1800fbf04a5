/** Moves a number of slots, or given slots, to one master. */

import { findProblems } from '../../cluster/findings/health.ts';
import { findMaster, noMatch } from '../../cluster/model/find-node.ts';
import type { ClusterNode } from '../../cluster/model/topology.ts';
import { mastersOf, nameOfId, nameOfNode, type Topology } from '../../cluster/model/topology.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import type { Context } from '../../context/context.ts';
import type { SeededOptions } from '../../context/options.ts';
import { advice, asAlternative, type Hint } from '../../core/advice.ts';
import { type AdvisedCommand, say, withDetails } from '../../core/text.ts';
import { resumeEarlier, successorOf } from '../../engine/requests/resume-earlier.ts';
import { type Planned, runRequest } from '../../engine/requests/run-request.ts';
import { surveySettled } from '../../engine/settle.ts';
import { withContext } from '../../engine/with-context.ts';
import type { TribEvent } from '../../events/events.ts';
import { idsOf, refTo } from '../../plan/steps/step-kind.ts';
import { formatRanges } from '../../protocol/slots/slot-set.ts';
import { planOrExplain } from '../../survey/explain-node.ts';
import { nodeNamed } from '../../survey/named-node.ts';
import { masterWith, planReshard, type ReshardRequest } from './plan.ts';
import { planRange, type RangeRequest } from './plan-range.ts';

/** Throws a TribError ("usage") unless the word names a master. */
export type MasterIdOf = (word: string, as?: 'target') => Promise<string>;

export type SlotsRequest = ReshardRequest | RangeRequest;

export interface ReshardOptions extends SeededOptions {
  /**
   * Gets the cluster, and returns which slots move where, with nodes named by ID or address. `idOf` resolves
   * the name of a master to its ID, and `anyIdOf` that of any node.
   */
  readonly request: (
    topology: Topology,
    idOf: MasterIdOf,
    anyIdOf: (word: string) => Promise<string>,
  ) => SlotsRequest | Promise<SlotsRequest>;
}

/** Ends with a "finished" event. Throws a TribError: "usage" or "unsafe" before any change, and others. */
export function reshard(options: ReshardOptions): AsyncGenerator<TribEvent, void> {
  return withContext(options, async function* (context) {
    const found = await surveySettled(context, options.seeds);
    yield { type: 'checked', topology: found, findings: findProblems(found) };
    const start = yield* resumeEarlier(found, context);
    if ('type' in start) return void (yield start);
    const { projected: topology, earlier } = start;
    const anyIdOf = async (word: string) => (await nodeNamed(context, topology, word)).id;
    const idOf: MasterIdOf = async (word, as) => {
      const named = await (as === 'target' ? targetNamed : nodeNamed)(context, topology, word);
      // A repeated command uses the node's successor, because it may have failed over since the earlier run.
      const id = earlier === undefined ? named.id : successorOf(named, start);
      return findMaster(topology, id, as === 'target' ? (replica) => howToFree(replica, topology) : undefined)
        .id;
    };
    const asked = await withIds(await options.request(topology, idOf, anyIdOf), idOf);
    const plan = await planOrExplain(
      (cluster) => ('ranges' in asked ? planRange(cluster, asked) : planReshard(cluster, asked)),
      { pool: context.pool, topology },
      [asked.targetId, ...('ranges' in asked || asked.sourceIds === 'all' ? [] : asked.sourceIds)],
      (dead, promotedReplica) =>
        lineOf(asked, topology, (id) => (id === dead.id ? promotedReplica : nameOfId(topology, id))),
    );
    yield* runRequest({ ...start, plan, request: requestOf(asked, topology) }, context);
  });
}

/**
 * Finds the target. `--to all` gets its own advice: it looks like `--from all`, but a reshard has one target.
 */
function targetNamed(context: Context, topology: Topology, word: string): Promise<ClusterNode> {
  return nodeNamed(context, topology, word, { joinsWith: [] }).catch((error: unknown) => {
    if (word.trim() !== 'all') throw error;
    const seeds = seedsOf(topology);
    throw noMatch(word, [
      say`A reshard has one target. To give all slots of a master to the others: ${advice`trib drain ${seeds} NODE`}`,
      asAlternative(say`To even out the masters instead: ${advice`trib rebalance ${seeds}`}`),
    ]);
  });
}

function lineOf(asked: SlotsRequest, topology: Topology, nameOf: (id: string) => string): AdvisedCommand {
  const which =
    'ranges' in asked
      ? ['--range', formatRanges(asked.ranges, ',')]
      : [
          '--from',
          asked.sourceIds === 'all' ? 'all' : asked.sourceIds.map(nameOf).join(),
          '--slots',
          String(asked.slots),
        ];
  return advice`trib reshard ${seedsOf(topology)} ${which} --to ${nameOf(asked.targetId)}`;
}

/**
 * Advises how to turn a replica into an empty master. The commands use its master as their seed, because that
 * stays in the cluster.
 */
function howToFree(replica: ClusterNode, topology: Topology): Hint {
  const [name, seed] = [nameOfNode(replica), nameOfId(topology, replica.masterId ?? '')];
  return [
    asAlternative(
      withDetails(
        'To make it an empty master instead, which costs its shard a replica, remove it and add it again:',
        [advice`trib del-node ${seed} ${name}`, advice`trib add-node ${name} ${seed}`],
      ),
    ),
  ];
}

function requestOf(asked: SlotsRequest, topology: Topology): Planned['request'] {
  const target = refTo(masterWith(topology, asked.targetId));
  if ('ranges' in asked) return { operation: 'reshard', target, ranges: asked.ranges };
  const all = idsOf(mastersOf(topology)).filter((id) => id !== target.id);
  const sourceIds = asked.sourceIds === 'all' ? all : asked.sourceIds;
  return asked.roundsLikeRedisCli
    ? undefined
    : { operation: 'reshard', target, sourceIds, slots: asked.slots };
}

export async function withIds(request: SlotsRequest, idOf: MasterIdOf): Promise<SlotsRequest> {
  const targetId = await idOf(request.targetId, 'target');
  if ('ranges' in request || request.sourceIds === 'all') return { ...request, targetId };
  return { ...request, targetId, sourceIds: await Promise.all(request.sourceIds.map((word) => idOf(word))) };
}
