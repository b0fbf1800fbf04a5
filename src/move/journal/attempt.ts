/** Records who the masters of a move are at this moment. */

import { ifFailed } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import type { Context } from '../../context/context.ts';
import { within } from '../../core/clock.ts';
import type { MoveAttempt, ServerStats } from '../../losses/evidence/records.ts';
import type { MoveSlots } from '../../plan/steps/move-slots.ts';
import type { NodeRef } from '../../plan/steps/step-kind.ts';
import { readingOf } from '../../protocol/text/history.ts';
import { type InfoFields, parseInfo } from '../../protocol/text/info.ts';
import { askSettings } from '../../survey/ask-settings.ts';
import { fetchNodes, replicasIn } from '../../survey/cluster-nodes.ts';
import { askInfo, countersOf, fullInfo, transfersOf } from '../../survey/removals.ts';

/** Timeout for the INFO of a replica: one that hangs must not delay the move. */
const replicasWithinMs = 200;

/** The present masters of the two shards. */
export interface Masters {
  readonly step: Pick<MoveSlots, 'source' | 'target' | 'formerIds'>;
  readonly source: NodeClient;
  readonly target: NodeClient;
  /** The target has neither returned nor a successor. */
  readonly isGone?: boolean;
}

/**
 * Describes a new attempt: reads the run IDs, offsets and statistics with which the nodes are compared after a failure.
 * Throws a TribError if the target does not answer.
 */
export async function beginAttempt(
  { step, source, target }: Masters,
  engine: MoveAttempt['engine'],
  { pool, clock, random }: Context,
): Promise<MoveAttempt> {
  const [ofSource, ofTarget, lines] = await Promise.all([
    askStats(source, step.source).catch(ifFailed(undefined)),
    askStats(target, step.target),
    fetchNodes(target),
  ]);
  const ofReplica = async (replica: NodeRef): Promise<ServerStats> =>
    statsOf(replica, await within(clock, replicasWithinMs, askInfo(pool.at(replica))));
  return {
    id: random.hex(12),
    engine,
    begunMs: Math.floor(clock.nowMs()),
    source: ofSource ?? statsOf(step.source),
    target: ofTarget,
    sourceReplicas: replicasIn(lines, step.source, pool),
    targetReplicas: await Promise.all(replicasIn(lines, step.target, pool).map(ofReplica)),
  };
}

async function askStats(client: NodeClient, node: NodeRef): Promise<ServerStats> {
  const [replies, settings] = await Promise.all([
    client.callAllOrFail(fullInfo, { repeatable: true }),
    askSettings(client, ['dir', 'dbfilename']),
  ]);
  const info = parseInfo(replies.join('\n'));
  const file = settings?.has('dir') ? `${settings.get('dir')}/${settings.get('dbfilename')}` : undefined;
  return { ...statsOf(node, info), file };
}

function statsOf(
  { id, address: { host, port }, busPort }: NodeRef,
  info: InfoFields = new Map(),
): ServerStats {
  return {
    id,
    address: { host, port },
    busPort,
    ...readingOf(info),
    counters: countersOf(info),
    transfers: transfersOf(info),
  };
}
