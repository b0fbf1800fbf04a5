/** Notes the subscriptions to shard channels that a plan ends. Servers unsubscribe such clients, and leave them connected. Only reads. */

import { ifFailed } from '../client/command.ts';
import type { ClientPool } from '../client/pool.ts';
import { type ClusterNode, nameOfNode, nodeById, type Topology } from '../cluster/model/topology.ts';
import { shortList } from '../core/short-list.ts';
import { say } from '../core/text.ts';
import type { Plan, Step } from '../plan/plan.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { restartedNode } from '../plan/steps/restart.ts';
import { keySlot } from '../protocol/slots/key-slot.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { mention } from '../protocol/text/addresses.ts';
import type { EndedSubscriptions } from './facts.ts';
import { note, type Rule } from './rule.ts';

/** Listing more channels would block their node. */
const maxListed = 100_000;
const answering = { repeatable: true, timeoutMs: 2000 };

export class SubscriptionFinder {
  /** By node ID, so that each node lists its channels once in a run. */
  readonly #slots = new Map<string, Promise<number[] | undefined>>();

  /** Asks only the nodes that have shard channels and keep some of their slots. */
  async find({ steps }: Plan, topology: Topology, pool: ClientPool): Promise<EndedSubscriptions[]> {
    const judge = async (node: ClusterNode): Promise<EndedSubscriptions[]> => {
      const master = nodeById(topology, node.masterId ?? node.id) ?? node;
      const ended = { node: nameOfNode(node), isCertain: true };
      if (steps.some((step) => changesMaster(step, node, topology))) return [ended];
      const moves = stepsOf(steps, 'move-slots').filter(({ source }) => source.id === master.id);
      const moving = SlotSet.fromRanges(moves.flatMap(({ slots }) => slots));
      const given = [...SlotSet.fromRanges(master.slots)].filter((slot) => moving.has(slot)).length;
      if (given === 0) return [];
      if (given === master.slotCount) return [ended];
      const slots = await this.#slots.getOrInsertComputed(node.id, () => askSubscribedSlots(node, pool));
      if (slots === undefined) return [{ ...ended, isCertain: false }];
      return slots.some((slot) => moving.has(slot)) ? [ended] : [];
    };
    return (await Promise.all(topology.nodes.filter(({ view }) => view?.shardChannels).map(judge))).flat();
  }
}

/** A failover ends the subscriptions on all nodes of its shard. Observed on Redis 7.2 to 8.8, and Valkey 8.1 and 9.1. */
function changesMaster(step: Step, node: ClusterNode, topology: Topology): boolean {
  const masterId = node.masterId ?? node.id;
  switch (step.kind) {
    case 'failover':
    case 'take-over':
      return step.master.id === masterId;
    case 'restart':
      return step.handsOver && step.node.id === masterId && restartedNode(step, topology) === undefined;
    case 'fail-back':
      return nodeById(topology, step.node.id)?.masterId === masterId;
    case 'replicate':
      return step.node.id === node.id && step.master.id !== masterId;
    default:
      return false;
  }
}

/** Undefined if the channels cannot be listed. */
async function askSubscribedSlots(node: ClusterNode, pool: ClientPool): Promise<number[] | undefined> {
  if ((node.view?.shardChannels ?? 0) > maxListed) return undefined;
  const channels = await pool
    .at(node)
    .call(['PUBSUB', 'SHARDCHANNELS'], answering)
    .catch(ifFailed(undefined));
  if (!Array.isArray(channels)) return undefined;
  return [...new Set(channels.filter(Buffer.isBuffer).map((name) => keySlot(name.toString('latin1'))))];
}

export const shardChannelsRule: Rule = {
  name: 'shard-channels',
  judge({ endedSubscriptions: ended = [] }) {
    if (ended.length === 0) return undefined;
    const verb = ended.every(({ isCertain }) => isCertain) ? 'ends' : 'may end';
    const names = ended.map(({ node }) => node).sort();
    return [
      note(
        say`The plan ${verb} subscriptions to shard channels on ${shortList(names.map(mention))}. A client that does not send SSUBSCRIBE again, such as go-redis or ioredis, gets no more messages and no error.`,
        'Restart such subscribers afterwards.',
      ),
    ];
  },
};
