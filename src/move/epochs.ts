/** Raises config epochs where the protocol alone would not. CLUSTER BUMPEPOCH does nothing on the node that has the highest. */

import { ifFailed } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import { type Peer, peerOfLine } from '../client/peer.ts';
import { isFailing } from '../cluster/model/merge.ts';
import type { StepContext } from '../context/context.ts';
import { within } from '../core/clock.ts';
import { growing, poll } from '../core/poll.ts';
import { nodesOfShard, shardsIn } from '../plan/shards.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { idsOf } from '../plan/steps/step-kind.ts';
import { parseInfo } from '../protocol/text/info.ts';
import type { NodeLine } from '../protocol/text/nodes.ts';
import { isMaster, ownLineOf } from '../protocol/text/nodes.ts';
import { introduce } from '../routines/meets.ts';
import { fetchOwnNode } from '../survey/cluster-nodes.ts';
import type { Ends } from './ends.ts';
import { learnsOwner } from './gossip.ts';

const bumpEpoch = ['CLUSTER', 'BUMPEPOCH'];
const timeoutMs = 1000;

/**
 * Makes the next BUMPEPOCH of the target take effect, because nothing else lets Valkey broadcast slots that ADDSLOTS has
 * taken. Until it has, a failover of the source would claim them, and the target would delete their keys. A replica raises
 * the epoch for that, since it claims nothing with it. If none answers, "announce" makes up for the broadcast.
 */
export async function raiseCurrentEpoch(
  { target, targetReplicas, silent }: Ends,
  { clock }: StepContext,
): Promise<void> {
  for (const replica of targetReplicas.filter(({ id }) => !silent.has(id))) {
    if (await isOutranked(target)) return;
    const bumping = replica.callOrFail(bumpEpoch, { waitMs: 0 }).catch(ifFailed(null));
    const reply = await within(clock, timeoutMs, bumping);
    if (reply === undefined) silent.add(replica.id);
    if (reply && (await poll(() => isOutranked(target), { clock, timeoutMs, pauseMs: growing(1, 50) })))
      return;
  }
}

/** The node whose epoch makes room for a higher one of the target: the source, or any replica if the source must keep its epoch. */
export interface Helper {
  readonly node: Peer;
  readonly client: NodeClient;
}

/** The first that answers: a replica may have failed together with the target, and have no FAIL flag yet. */
export async function liveReplicaIn(
  lines: readonly NodeLine[],
  { pool }: StepContext,
): Promise<Helper | undefined> {
  for (const node of lines
    .filter((line) => line.masterId !== undefined && !isFailing(line))
    .map(peerOfLine)) {
    const client = pool.at(node);
    const own = await fetchOwnNode(client, { timeoutMs: timeoutMs / 2, waitMs: 0 }).catch(
      ifFailed(undefined),
    );
    if (own?.masterId !== undefined) return { node, client };
  }
  return undefined;
}

/**
 * A target that fails right after it has taken a slot can have an epoch that no other node knows of, and its successor is
 * elected with the same one. When it returns, it may then win all its slots back, with its old data. So the successor and the
 * helper go beyond that epoch. No slot may be "taken" meanwhile: the source would get it back.
 */
export async function outrankFormerTarget(
  { step, target }: Ends,
  { node, client }: Helper,
  { clock, pool }: StepContext,
): Promise<void> {
  const bump = (one: NodeClient) => one.callOrFail(bumpEpoch).catch(ifFailed(undefined));
  const ownEpoch = async (): Promise<number> => (await fetchOwnNode(target))?.configEpoch ?? 0;
  const goal = (await ownEpoch()) + 2;
  // If the helper has the same epoch as the successor, the first round only resolves that collision.
  for (let round = 0; round < 2 && (await ownEpoch()) < goal; round++) {
    const before = await ownEpoch();
    if ((await bump(client)) === undefined) return;
    await introduce([[node, step.target]], { clock, pool });
    await poll(async () => (await isOutranked(target)) || (await ownEpoch()) > before, { clock, timeoutMs });
    await bump(target);
    await introduce([[step.target, node]], { clock, pool });
    await poll(() => isOutranked(client), { clock, timeoutMs });
  }
}

/**
 * Another target of the plan may have given itself the same epoch as the former one. If that returned and heard of it first, it
 * would resolve the collision with the highest epoch of all, and win its shard back. `lines`: the view of the successor before
 * `outrankFormerTarget`. Sources are left alone, since they may still claim slots that they have given away.
 */
export async function raiseOtherTargets(
  ends: Ends,
  formers: readonly NodeLine[],
  lines: readonly NodeLine[],
  context: StepContext,
): Promise<void> {
  const [{ step, target }, { clock, plan, pool }] = [ends, context];
  const moves = stepsOf(plan.steps, 'move-slots');
  const membersOf = (end: 'source' | 'target'): string[] => {
    const masters = idsOf(moves.map((move) => move[end]));
    const shards = shardsIn(plan).map((shard) => idsOf(nodesOfShard(shard)));
    return [...masters, ...shards.filter((ids) => ids.some((id) => masters.includes(id))).flat()];
  };
  const [sources, targets] = [membersOf('source'), membersOf('target')];
  const mayCollide = ({ configEpoch }: NodeLine): boolean =>
    formers.some((former) => former.configEpoch <= configEpoch) &&
    configEpoch <= (ownLineOf(lines)?.configEpoch ?? 0);
  const others = lines
    .filter(({ id }) => id !== step.target.id && targets.includes(id) && !sources.includes(id))
    .filter((line) => isMaster(line) && !isFailing(line) && !formers.includes(line) && mayCollide(line));
  for (const other of others.map(peerOfLine)) {
    // Otherwise it would take an epoch that the source or the successor has by now.
    const configEpoch = (await fetchOwnNode(target))?.configEpoch ?? 0;
    await introduce([[step.target, other]], context);
    await within(clock, timeoutMs, learnsOwner(pool.at(other), ends, [], context, { configEpoch }));
    const raising = pool.at(other).callOrFail(bumpEpoch, { waitMs: 0 }).catch(ifFailed(undefined));
    await within(clock, timeoutMs, raising);
    await introduce(
      [
        [other, step.target],
        [other, step.source],
      ],
      { clock, pool },
    );
  }
}

async function isOutranked(master: NodeClient): Promise<boolean> {
  const info = parseInfo(String(await master.callOrFail(['CLUSTER', 'INFO'], { repeatable: true })));
  return info.get('cluster_current_epoch') !== info.get('cluster_my_epoch');
}
