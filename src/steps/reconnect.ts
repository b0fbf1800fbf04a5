/**
 * Reconnects the members of a cluster after their addresses changed or they forgot each other. A MEET to a known
 * node ID updates its address (cluster.c nodeUpdateAddressIfNeeded).
 *
 * Masters come first: a replica that joins while masters still mark each other as failed could win an election with
 * older data.
 */

import type { ClientPool } from '../client/pool.ts';
import { missingAmong } from '../cluster/addresses/links.ts';
import { usesFormerAddress, usesFormerPort } from '../cluster/addresses/listed-addresses.ts';
import { mergeViews } from '../cluster/model/merge.ts';
import { type NodeView, nameOfNode } from '../cluster/model/topology.ts';
import { hasKeysBeyond } from '../cluster/outages/copies.ts';
import { findSides, rivalry } from '../cluster/outages/sides.ts';
import { joinLimits, type StepContext, type StepOutcome } from '../context/context.ts';
import { groupBy } from '../core/collections.ts';
import { TribError } from '../core/errors.ts';
import { poll } from '../core/poll.ts';
import { say, type Text } from '../core/text.ts';
import type { Reconnect } from '../plan/steps/reconnect.ts';
import type { NodeRef } from '../plan/steps/step-kind.ts';
import { isMaster, ownLineOf } from '../protocol/text/nodes.ts';
import { hasTrait } from '../protocol/text/releases.ts';
import { versionFrom } from '../protocol/text/server-replies.ts';
import { tryAskNodes } from '../survey/ask-node.ts';
import { withLiveKeysOf } from '../survey/outage.ts';
import { askNetwork } from '../survey/peer-address.ts';
import type { Group } from './meet/addresses.ts';
import { connect } from './meet/run.ts';
import { untilLinked } from './meet/wait-joined.ts';

/** MEET commands per node and round; in large clusters gossip distributes the other addresses. */
const maxMeetings = 16;
/** For this time after a FORGET, newer servers tell each other to forget the node again. */
const banMs = 60_000;
/** Each node sends a packet at least once a second, so a ban shows within this time. */
const banShowsWithinMs = 3000;

export async function reconnect({ nodes, forgotten }: Reconnect, context: StepContext): Promise<StepOutcome> {
  const views = (await poll(() => tryAskNodes(context.pool, nodes), {
    ...joinLimits(context),
    until: (answer) => Array.isArray(answer),
    giveUp: (reason) => new TribError('timeout', say`Some nodes do not answer: ${reason as Text}.`),
  })) as readonly NodeView[];
  if (context.options.allowDataLoss !== true) refuseConcurrentRuns(views);
  const mayBeBanned =
    forgotten === true && views.some((view) => hasTrait(versionFrom(view), 'gossips-forgotten-nodes'));
  const masters = nodes.filter((_, index) => isMaster(ownLineOf(views[index]?.lines ?? [])));
  const prolonged = mayBeBanned ? { ...context, joinTimeoutMs: context.joinTimeoutMs + banMs } : context;
  const hasMoved = forgotten !== true;
  const outcomes = [
    await connectAll({ nodes: masters, hasMoved }, 0, prolonged),
    await connectAll({ nodes, hasMoved }, mayBeBanned ? banShowsWithinMs : 0, prolonged),
  ];
  if (hasMoved) await pointReplicasAnew(nodes, context);
  return outcomes.includes('done') ? 'done' : 'already';
}

/** A replica may have been elected since the plan was made, unknown to its master. That would delete its keys. */
export function refuseConcurrentRuns([first, ...others]: readonly NodeView[]): void {
  if (first === undefined) return;
  const { rivals } = findSides(mergeViews(first.address, [first, ...others]), true);
  const rival = rivals.find(({ losesData }) => losesData);
  if (rival !== undefined) throw rivalry(rival, [rival.winner, rival.loser].map(nameOfNode).join());
}

/**
 * A replica of Redis that learns the new address of its master from gossip keeps replicating from the old one. One that has more
 * keys than its master is left alone: it may have the only copy.
 */
async function pointReplicasAnew(nodes: readonly NodeRef[], { pool }: StepContext): Promise<void> {
  const views = await tryAskNodes(pool, nodes);
  if (!Array.isArray(views)) return;
  for (const view of views) {
    const master = views.find(({ id }) => id === ownLineOf(view.lines)?.masterId);
    if (master === undefined || master.masterLinkUp !== undefined) continue;
    if (!usesFormerAddress(view) && !(await isAtFormerPort(view, master, pool))) continue;
    const isOfOtherShard = views.some(
      (other) =>
        other !== master && other.masterLinkUp === undefined && other.replication.id === view.replication.id,
    );
    const isFuller = async (): Promise<boolean> =>
      hasKeysBeyond(view, master) && hasKeysBeyond(await withLiveKeysOf(pool, view), master);
    if (isOfOtherShard || !(await isFuller()))
      await pool.at(view).callOrFail(['CLUSTER', 'REPLICATE', master.id], { repeatable: true });
  }
}

async function isAtFormerPort(replica: NodeView, master: NodeView, pool: ClientPool): Promise<boolean> {
  // The settings are queried only if the ports differ.
  if (!usesFormerPort(replica, undefined, undefined)) return false;
  const [own, ofMaster] = await Promise.all([askNetwork(pool.at(replica)), askNetwork(pool.at(master))]);
  // Without the settings, only a broken link counts, because a working one may use the master's other port.
  return own && ofMaster ? usesFormerPort(replica, own, ofMaster) : replica.masterLinkUp === false;
}

/** `holdMs`: how long the nodes must stay connected. */
async function connectAll(
  group: Omit<Group, 'views'>,
  holdMs: number,
  context: StepContext,
): Promise<StepOutcome> {
  const { nodes } = group;
  let apartMs = 0;
  return untilLinked(context, {
    async find(elapsedMs) {
      const views = await tryAskNodes(context.pool, nodes);
      if (!Array.isArray(views)) return views;
      const missing = missingAmong(views, nodes);
      if (missing.length > 0) apartMs = elapsedMs;
      return missing.length > 0 || elapsedMs - apartMs >= holdMs
        ? { ...group, views, missing }
        : 'a forgotten node may still be banned';
    },
    meet(links) {
      const byNode = groupBy(
        links.missing.filter(({ why }) => why !== 'failing'),
        ({ from }) => from,
      );
      const some = [...byNode.values()].flatMap((own) => own.slice(0, maxMeetings));
      return connect(
        some.map(({ from, to }) => [from, to]),
        links,
        context,
      );
    },
    giveUp: ([reason]) =>
      new TribError('timeout', say`The nodes have not reconnected: ${reason as Text}.`, {
        hint: 'Use addresses at which the nodes reach each other, including their bus ports (usually the port + 10000). A failed master is accepted again after twice the node timeout; then run trib fix again.',
      }),
  });
}
