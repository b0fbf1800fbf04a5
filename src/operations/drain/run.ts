/** Moves all slots of a master to the others. */

import type { ClientPool } from '../../client/pool.ts';
import { nameOfId, nodeById, replicasOf, type Topology } from '../../cluster/model/topology.ts';
import type { SeededOptions } from '../../context/options.ts';
import { say, type Text } from '../../core/text.ts';
import { refuseReplacedSource, resumeEarlier } from '../../engine/requests/resume-earlier.ts';
import { nothingLeftOf, runRequest } from '../../engine/requests/run-request.ts';
import { surveySettled } from '../../engine/settle.ts';
import { withContext } from '../../engine/with-context.ts';
import { note, type TribEvent, warning } from '../../events/events.ts';
import { hasMovedAll } from '../../plan/earlier/half-done.ts';
import type { Plan } from '../../plan/plan.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { refTo } from '../../plan/steps/step-kind.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { maySetConfig } from '../../steps/temporary-settings.ts';
import { measureRoom } from '../../survey/measure-room.ts';
import { masterNamed, nodeNamed } from '../../survey/named-node.ts';
import { type DrainRequest, planDrain } from './plan.ts';

export interface DrainOptions extends SeededOptions {
  /** Gets the cluster, and returns which master to drain. */
  readonly request: (topology: Topology) => DrainRequest | Promise<DrainRequest>;
}

/** Ends with a "finished" event. Throws a TribError: "usage" or "unsafe" before any change, and others. */
export function drain(options: DrainOptions): AsyncGenerator<TribEvent, void> {
  return withContext(options, async function* (context) {
    const found = await surveySettled(context, options.seeds, { parts: { settings: true } });
    yield { type: 'surveyed', topology: found };
    const start = yield* resumeEarlier(found, context);
    if ('type' in start) return void (yield start);
    const { projected: topology, earlier } = start;
    const asked = await options.request(topology);
    // A drained node need not be a master, because it may have become a replica of its last slot's new owner.
    const isDrained = earlier !== undefined && hasMovedAll(earlier.plan, topology);
    if (earlier !== undefined && !isDrained)
      refuseReplacedSource(await nodeNamed(context, topology, asked.nodeId), start);
    const node = await (isDrained ? nodeNamed : masterNamed)(context, topology, asked.nodeId);
    if (isDrained && node.role !== 'master')
      return yield* runRequest({ ...start, plan: nothingLeftOf(earlier) }, context);
    const room = await measureRoom(context.pool, start.actual, node.id, earlier?.halfMoved);
    const facts = { room, earlier: earlier?.plan };
    const plan = yield* withinRights(planDrain(topology, { ...asked, nodeId: node.id }, facts), context.pool);
    const request = { operation: 'drain', node: refTo(node) } as const;
    const remarks = (after: Topology) => whatFollows(topology, after, node.id).map(note);
    yield* runRequest({ ...start, plan, request, remarks }, context);
  });
}

/** The rights that redis-cli needs are enough for a drain, whether or not the user may read the setting. */
async function* withinRights(plan: Plan, pool: ClientPool): AsyncGenerator<TribEvent, Plan> {
  const [pin] = stepsOf(plan.steps, 'replica-migration');
  if (pin === undefined || (await maySetConfig(pin.node, pool))) return plan;
  yield warning(
    say`${mention(pin.node)} refuses CONFIG SET, so it will become a replica of the master that takes its last slot.`,
  );
  return { ...plan, steps: plan.steps.filter(({ kind }) => kind !== 'replica-migration') };
}

/** Reports nodes that changed their master: they do so by themselves when their master gives up its last slot. */
function whatFollows(before: Topology, now: Topology, id: string): Text[] {
  return [id, ...replicasOf(before, id).map((replica) => replica.id)].flatMap((nodeId) => {
    const node = nodeById(now, nodeId);
    const masterId = node?.masterId;
    if (node === undefined || masterId === undefined || masterId === nodeById(before, nodeId)?.masterId)
      return [];
    // A failover within the drained shard.
    if (nodeById(now, masterId)?.slotCount === 0) return [];
    const name = mention(node);
    return [
      say`${name} became a replica of ${mention(nameOfId(now, masterId))}, which took the last slot of ${nodeId === id ? 'the node' : 'its master'} (cluster-allow-replica-migration).`,
    ];
  });
}
