/**
 * Makes all nodes list new replicas in CLUSTER SLOTS and CLUSTER SHARDS, without writing a key. A node lists
 * a replica only after that replica has reported an offset above 0. With an idle master, that can take until
 * the master's first ping, after 10 s.
 */

import { asFailure } from '../../client/command.ts';
import type { ClientPool } from '../../client/pool.ts';
import { isSettled, mergeViews } from '../../cluster/model/merge.ts';
import type { Unlisted } from '../../cluster/model/readiness.ts';
import { missingFor, unlistedReplicas } from '../../cluster/model/readiness.ts';
import type { ClusterNode, NodeView, Topology } from '../../cluster/model/topology.ts';
import { lineIn, mastersOf, nodeById, viewsOf } from '../../cluster/model/topology.ts';
import type { Context } from '../../context/context.ts';
import { advice, hintText } from '../../core/advice.ts';
import { allEnded } from '../../core/all-ended.ts';
import { Interrupted, TribError } from '../../core/errors.ts';
import type { Attempt } from '../../core/poll.ts';
import { poll } from '../../core/poll.ts';
import { withoutFullStop } from '../../core/sentence.ts';
import { say, type Text } from '../../core/text.ts';
import { note } from '../../events/events.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { NodesParser } from '../../protocol/text/many-nodes.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { introduce, type Pair } from '../../routines/meets.ts';
import { askNode } from '../../survey/ask-node.ts';
import { SlotsDenied, withListedReplicas } from '../../survey/listed-replicas.ts';

const limitMs = 5000;
const replyTimeoutMs = 2000;
/** A replica waits this long between two rounds of MEETs. */
const meetPauseMs = 400;

/**
 * Waits until every node lists the replicas, which must already be connected to their masters. After a
 * failure or a few seconds it emits a note and returns, because clients will find the replicas later anyway.
 * Throws Interrupted.
 */
export async function untilListed(nodes: readonly NodeView[], context: Context): Promise<void> {
  if (nodes.every(({ masterLinkUp }) => masterLinkUp === undefined)) return;
  const obstacle = await hurry(nodes, context).catch(asFailure);
  if (obstacle === undefined) return;
  if (context.signal.aborted) throw new Interrupted();
  const seed = formatAddress((nodes[0] as NodeView).address);
  const reason = obstacle instanceof TribError ? withoutFullStop(obstacle.text) : obstacle;
  const way =
    obstacle instanceof SlotsDenied
      ? hintText(obstacle.remedies)
      : say`To wait for that: ${advice`trib wait ${seed} --for listed`}`;
  context.emit(note(say`Clients may not find all replicas yet: ${reason}. ${way}`));
}

/**
 * Sends WAIT and MEET until every replica is listed. Returns a description of what is still missing at the
 * time limit, if anything. Throws a TribError.
 */
async function hurry(nodes: readonly NodeView[], context: Context): Promise<Text | undefined> {
  const { pool, clock, signal } = context;
  const nextMeetMs = new Map<string, number>();
  const ask = async ({ count }: Attempt): Promise<Topology> => {
    const options = { parser: new NodesParser(), timeoutMs: replyTimeoutMs, waitMs: 0 };
    const views = count === 1 ? nodes : await Promise.all(nodes.map((node) => askNode(pool, node, options)));
    return withListedReplicas(pool, mergeViews((views[0] as NodeView).address, views), replyTimeoutMs);
  };
  const last = await poll(ask, {
    clock,
    signal,
    timeoutMs: limitMs,
    triesAfterTimeout: true,
    until: (topology) =>
      unlistedReplicas(topology).length === 0 && (nextMeetMs.size === 0 || !isReconnecting(topology)),
    onWait: async (topology, { elapsedMs }) => {
      const unlisted = unlistedReplicas(topology);
      const due = unlisted.filter(
        ({ replica }) => hasOffset(replica) && elapsedMs >= (nextMeetMs.get(replica.id) ?? 0),
      );
      for (const { replica } of due) nextMeetMs.set(replica.id, elapsedMs + meetPauseMs);
      await introduce(meetingsOf(due), context);
      const masters = mastersOf(topology).filter(({ id }) =>
        unlisted.some(({ replica }) => replica.masterId === id),
      );
      await allEnded(
        masters
          .filter((master) => master.view && !hasOffset(master))
          .map((master) => raiseOffset(pool, master, topology)),
      );
    },
  });
  return missingFor('listed', last)[0];
}

/**
 * Pairs each replica with the nodes that know it but do not list it yet. A node that does not know the
 * replica is skipped: it may have received CLUSTER FORGET, and a MEET would add the replica again.
 */
function meetingsOf(unlisted: readonly Unlisted[]): Pair[] {
  return unlisted
    .filter(({ replica, by }) => by.id !== replica.id && lineIn(by, replica.id) !== undefined)
    .map(({ replica, by }) => [replica, by]);
}

/**
 * Returns true while a handshake is pending or a link is down. A MEET to a known node can cause both, and a
 * check would report them as problems.
 */
function isReconnecting(topology: Topology): boolean {
  const isDown = ({ id, linkState }: NodeLine): boolean =>
    linkState !== 'connected' && nodeById(topology, id)?.view !== undefined;
  return viewsOf(topology).some(({ lines }) => lines.some((line) => !isSettled(line) || isDown(line)));
}

function hasOffset({ view }: ClusterNode): boolean {
  return (view?.replication.offset ?? 0) > 0;
}

/**
 * Raises the master's replication offset without writing a key. A WAIT for more replicas than exist makes the
 * master send REPLCONF GETACK, which counts towards the offset.
 */
async function raiseOffset(pool: ClientPool, master: ClusterNode, { nodes }: Topology): Promise<void> {
  await pool
    .at(master)
    .callOrFail(['WAIT', nodes.length, 1], { repeatable: true, timeoutMs: replyTimeoutMs, waitMs: 0 });
}
