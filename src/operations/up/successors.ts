/**
 * Has replicas take over before killed masters are restarted without their data. A master that returned first would
 * keep its role, and its replicas would copy its empty data set.
 */

import { ReplyError } from '../../client/command.ts';
import { isUp } from '../../cluster/model/node-state.ts';
import {
  allAgreeAboutSlots,
  type ClusterNode,
  replicasOf,
  slotHolders,
  type Topology,
  viewsOf,
} from '../../cluster/model/topology.ts';
import { type Context, defaultJoinTimeoutMs, stillWaiting } from '../../context/context.ts';
import type { OperationOptions } from '../../context/options.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { poll } from '../../core/poll.ts';
import { say, type Text } from '../../core/text.ts';
import { withContext } from '../../engine/with-context.ts';
import { note, type TribEvent, warning } from '../../events/events.ts';
import { isRunning } from '../../local/process.ts';
import { addressOf, type LocalCluster, serversIn } from '../../local/state.ts';
import { type Address, mention } from '../../protocol/text/addresses.ts';
import { isMasterAlready } from '../../protocol/text/server-replies.ts';
import { askLocalServer } from '../../survey/sentinels.ts';
import { survey } from '../../survey/survey.ts';

const pauseMs = 100;
const takeover = ['CLUSTER', 'FAILOVER', 'TAKEOVER'];

/** Returns when no running server replicates one that has ended. Throws a TribError. */
export function replaceEndedMasters(
  cluster: LocalCluster,
  nodeTimeoutMs: number,
  options: OperationOptions,
): AsyncGenerator<TribEvent, void> {
  const servers = serversIn(cluster.nodes);
  const running = servers.filter(isRunning).map(addressOf);
  const hasEnded = (address: Address | undefined): boolean =>
    servers.some((node) => node.port === address?.port && !isRunning(node));
  return withContext(options, async function* (context) {
    if (running.length === 0) {
      yield lossWarning('all servers');
      return;
    }
    const { masters } = await poll(() => findOrphans(cluster, running, hasEnded, context), {
      clock: context.clock,
      signal: context.signal,
      timeoutMs: nodeTimeoutMs + defaultJoinTimeoutMs,
      pauseMs,
      until: ({ reason }) => reason === undefined,
      onWait: async ({ topology, masters, reason }) => {
        stillWaiting(context, reason as Text);
        if (topology !== undefined) await promoteOne(topology, masters, context);
      },
      giveUp: ({ reason }) =>
        new TribError('timeout', say`No server was restarted: ${reason ?? ''}, which would return empty.`, {
          hint: say`To see why, use ${advice`trib status`}.`,
        }),
    });
    for (const master of masters) yield lossWarning(mention(master));
  });
}

/** `masters`: those with slots that have ended. `reason`: set while a running server replicates one that has ended. */
async function findOrphans(
  { masterName }: LocalCluster,
  running: readonly Address[],
  hasEnded: (address: Address | undefined) => boolean,
  { pool }: Context,
) {
  // Sentinels promote a replica themselves.
  const topology = masterName === undefined ? await survey(pool, running) : undefined;
  const masters =
    topology === undefined ? [] : slotHolders(topology).filter(({ address }) => hasEnded(address));
  const views = await Promise.all(running.map((address) => askLocalServer(pool, address)));
  const followed =
    masters.find(({ id }) => topology?.nodes.some((node) => node.masterId === id && !hasEnded(node.address)))
      ?.address ?? views.map(({ master }) => master).find(hasEnded);
  return {
    topology,
    masters,
    reason: followed && say`no replica has taken over from ${mention(followed)}`,
  };
}

/** No vote is needed, and there may be no majority for one: the process of the master is known to have ended. */
async function promoteOne(
  topology: Topology,
  masters: readonly ClusterNode[],
  { pool, emit }: Context,
): Promise<void> {
  // Wait until the last promotion has propagated, so that no shard gets two.
  if (!allAgreeAboutSlots(viewsOf(topology))) return;
  const offsetOf = ({ view }: ClusterNode): number => view?.replication.offset ?? 0;
  for (const master of masters) {
    const [best] = replicasOf(topology, master.id)
      .filter(isUp)
      .sort((a, b) => offsetOf(b) - offsetOf(a));
    if (best === undefined) continue;
    // It refuses if it has just been elected.
    const reply = await pool.at(best).callUnless(takeover, isMasterAlready, { repeatable: false });
    const message = say`${mention(best)} has the keys of ${mention(master)}, and takes its place as master.`;
    if (!(reply instanceof ReplyError)) emit(note(message));
    return;
  }
}

function lossWarning(name: Text): TribEvent {
  const message = say`The keys of ${name} were in memory only, and no running replica has them. To keep data, use --keep.`;
  return warning(message);
}
