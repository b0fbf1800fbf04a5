/** Tests the connections over which a plan moves keys, and those that replicas need after its failovers. */

import { ifFailed } from '../client/command.ts';
import type { ClientPool } from '../client/pool.ts';
import { nodeById, type Topology } from '../cluster/model/topology.ts';
import { groupBy } from '../core/collections.ts';
import { say } from '../core/text.ts';
import { operationTraits } from '../plan/operation-traits.ts';
import type { Plan } from '../plan/plan.ts';
import { slotsOfPlan } from '../plan/slots-of-plan.ts';
import { type StepOf, stepsOf } from '../plan/steps/kinds.ts';
import type { Way } from '../plan/steps/step-kind.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { mention } from '../protocol/text/addresses.ts';
import { probeClientPort, proberFor } from '../transfer/migrate/probe-port.ts';
import { type BrokenPath, type Facts, type Flow, hasSource, type WithSource } from './facts.ts';

export class PathProbe {
  readonly #pool: ClientPool;
  /** Each pair is tested once, although the preflight runs twice. */
  readonly #results = new Map<string, Promise<BrokenPath | undefined>>();

  constructor(pool: ClientPool) {
    this.#pool = pool;
  }

  async find({ plan, flows, topology, options, dialect }: Facts): Promise<BrokenPath[]> {
    if (options.dryRun === true || operationTraits[plan.operation].isUrgent) return [];
    // The source of Valkey's atomic migration connects as MIGRATE does. In that of Redis, the target connects.
    const isFallback = (way: Way): boolean => way === 'atomic' && dialect === 'redis';
    const ways =
      dialect === 'redis' && plan.options.engine === 'atomic' ? ['migrate'] : ['migrate', 'atomic'];
    const moves = flows
      .filter(hasSource)
      .filter(({ way, sample }) => ways.includes(way) && sample.length > 0);
    const ofSources = [...groupBy(moves, ({ source }) => source.id).values()].map(async (own) => {
      for (const flow of own) {
        const way = isFallback(flow.way) ? 'migrate' : flow.way;
        const test = () => probe({ ...flow, way }, plan, topology, this.#pool).catch(ifFailed(undefined));
        const broken = await this.#results.getOrInsertComputed(`${flow.source.id} ${flow.target.id}`, test);
        if (broken === undefined) continue;
        return [isFallback(flow.way) ? { ...broken, isNeeded: false, onlyFor: 'fallback' as const } : broken];
      }
      return [];
    });
    const ofFailovers = stepsOf(plan.steps, 'failover').map(async (step) => {
      const test = () => probeFailover(step, plan, topology, this.#pool).catch(ifFailed(undefined));
      return (await this.#results.getOrInsertComputed(step.replica.id, test)) ?? [];
    });
    return (await Promise.all([...ofSources, ...ofFailovers])).flat();
  }
}

/** Only a warning, since the host of the master may have to be vacated anyway. */
async function probeFailover(
  { master, replica, way }: StepOf<'failover'>,
  plan: Plan,
  topology: Topology,
  pool: ClientPool,
): Promise<BrokenPath | undefined> {
  const view = way === 'manual' ? proberFor(master, replica, topology)?.view : undefined;
  const closed = view && (await probeClientPort(pool, view, replica, 'replication', slotsOfPlan(plan)));
  const effect = say`${mention(master)} may be unable to replicate ${mention(replica)}, which another master cannot reach`;
  return closed && { effect, cause: closed.cause, remedy: closed.remedy, isNeeded: false };
}

async function probe(
  flow: WithSource<Flow>,
  plan: Plan,
  topology: Topology,
  pool: ClientPool,
): Promise<BrokenPath | undefined> {
  const view = nodeById(topology, flow.source.id)?.view;
  const use = flow.way === 'migrate' ? 'migrate' : 'replication';
  const moves = stepsOf(plan.steps, 'move-slots').filter(({ target }) => target.id === flow.target.id);
  const arriving = SlotSet.fromRanges(moves.flatMap(({ slots }) => slots));
  const closed = view && (await probeClientPort(pool, view, flow.target, use, arriving));
  if (closed === undefined) return undefined;
  const { address, ...fault } = closed;
  return {
    ...fault,
    effect: say`${mention(flow.source.name)} cannot send keys to ${mention(address)}`,
    isNeeded: true,
  };
}
