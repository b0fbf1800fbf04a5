/**
 * Gives the only node of a cluster its address. A node learns that from a MEET, so without peers it gives clients an empty
 * one, which ioredis and node-redis take for localhost.
 */

import { lineIn } from '../../cluster/model/topology.ts';
import { joinLimits, type StepContext, stillWaiting } from '../../context/context.ts';
import { poll } from '../../core/poll.ts';
import { say } from '../../core/text.ts';
import { warning } from '../../events/events.ts';
import type { NodeRef } from '../../plan/plan.ts';
import { isLoopback, mention } from '../../protocol/text/addresses.ts';
import { isRoutable } from '../../protocol/text/ips.ts';
import { listingOf, sendMeets } from '../../routines/meets.ts';
import { askNetwork } from '../../survey/peer-address.ts';

/** Throws a TribError. */
export async function meetItself(node: NodeRef, context: StepContext): Promise<void> {
  const own = lineIn(await listingOf(node, context), node.id);
  if (own?.ip !== '') return;
  const ip = own.port === node.address.port ? await ipForAllClients(node, context) : undefined;
  if (ip !== undefined) {
    await sendMeets([[node, { ip, port: own.port, busPort: own.busPort }]], context);
    // The handshake has a line of its own until it succeeds or times out.
    const view = await poll(() => listingOf(node, context), {
      ...joinLimits(context),
      until: ({ lines }) => lines.length === 1,
      onWait: () => stillWaiting(context, say`${mention(node)} has not reached its own bus port yet`),
    });
    if (lineIn(view, node.id)?.ip) return;
  }
  if (own.hostname === '')
    context.emit(
      warning(
        say`${mention(node)} gives clients an empty address, which ioredis and node-redis on other hosts cannot use. Set cluster-announce-ip on it.`,
      ),
    );
}

/** Loopback would be worse than no address for clients on other hosts, of which many keep the one they connected to. */
async function ipForAllClients(node: NodeRef, { pool }: StepContext): Promise<string | undefined> {
  const client = pool.at(node);
  const ip = await client.remoteIp();
  if (isRoutable(ip)) return ip;
  const bound = (await askNetwork(client))?.boundIps;
  return bound?.includes(ip) && bound.every(isLoopback) ? ip : undefined;
}
