/**
 * Waits until nodes that have just met list each other at their addresses for clients. Servers send those only with a later
 * PING, and until then redirect clients to the address of the bus, or to the hostname "?".
 */

import { ifFailed } from '../../client/command.ts';
import { lineIn, type NodeView } from '../../cluster/model/topology.ts';
import { joinLimits, type StepContext, stillWaiting } from '../../context/context.ts';
import { poll } from '../../core/poll.ts';
import { say } from '../../core/text.ts';
import type { NodeRef } from '../../plan/plan.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { ipFamily } from '../../protocol/text/ips.ts';
import { tryAskNodes } from '../../survey/ask-node.ts';
import { askNetwork } from '../../survey/peer-address.ts';

/** Two PINGs at the default node timeout. A release without these addresses never lists them. */
const limitMs = 16_000;

export async function untilClientAddressesSpread(
  nodes: readonly NodeRef[],
  context: StepContext,
): Promise<void> {
  const { pool } = context;
  const networks = await Promise.all(
    nodes.map((node) => askNetwork(pool.at(node)).catch(ifFailed(undefined))),
  );
  // Of two ports, gossip carries only that of the bus at first.
  const haveBothPorts = networks.every((network) => network?.ports.plain && network.ports.tls);
  if (!haveBothPorts && !networks.some((network) => network?.clientIps.length || network?.clientHostname))
    return;
  // The family of trib's connection decides which address a node lists.
  const reached = await Promise.all(nodes.map((node) => pool.at(node).remoteIp()));
  const isOutdated = (view: NodeView, viewer: number): boolean =>
    nodes.some(({ id }, at) => {
      const { clientIps = [], clientHostname = '' } = networks[at] ?? {};
      const ip = clientIps.find((one) => ipFamily(one) === ipFamily(reached[viewer] ?? ''));
      const line = lineIn(view, id);
      if (haveBothPorts && line?.port === 0) return true;
      return (ip !== undefined && line?.ip !== ip) || (clientHostname !== '' && line?.hostname === '');
    });
  const hasSpread = async (): Promise<boolean> => {
    const views = await tryAskNodes(pool, nodes);
    const outdated = Array.isArray(views) ? views.find(isOutdated) : undefined;
    if (outdated)
      stillWaiting(context, say`${mention(outdated)} does not know all addresses for clients yet`);
    return outdated === undefined;
  };
  await poll(hasSpread, { ...joinLimits(context), timeoutMs: Math.min(context.joinTimeoutMs, limitMs) });
}
