/**
 * Connects nodes with CLUSTER MEET. In a small cluster every pair is connected, which avoids rounds of gossip; in a
 * large one each node meets those 1, 2, 4, ... places before it, and gossip connects the rest.
 */

import { lookup } from 'node:dns/promises';
import type { Command } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { messageOf, TribError } from '../../core/errors.ts';
import { BUS_PORT_OFFSET } from '../../core/ports.ts';
import type { Meet, NodeRef } from '../../plan/plan.ts';
import type { StepContext } from '../../runtime/context.ts';

const maxNodesInPairs = 16;
const maxExtraPairs = 500;

export async function meet({ nodes }: Meet, context: StepContext): Promise<'done'> {
  const pairs: [NodeRef, NodeRef][] = [];
  for (const [index, node] of nodes.entries()) {
    for (let back = 1; back <= index; back = nodes.length <= maxNodesInPairs ? back + 1 : back * 2) {
      pairs.push([node, nodes[index - back] as NodeRef]);
    }
  }
  await introduce(pairs, context);
  return 'done';
}

/** Makes the first node of each pair meet the second. Meeting a known node is harmless. */
export async function introduce(
  pairs: readonly (readonly [NodeRef, NodeRef])[],
  context: StepContext,
): Promise<void> {
  const byNode = new Map<NodeRef, Command[]>();
  for (const [node, other] of pairs) {
    const commands = byNode.get(node) ?? [];
    commands.push(await meetCommand(other, context.pool.at(other.address)));
    byNode.set(node, commands);
  }
  await Promise.all(
    [...byNode].map(([node, commands]) =>
      Promise.all(
        commands.map((command) => context.pool.at(node.address).demand(command, { repeatable: true })),
      ),
    ),
  );
}

/**
 * Like `introduce`, for pairs that gossip would connect too. Each MEET opens a connection, and thousands at once keep a
 * large cluster from answering its PINGs.
 */
export function introduceSome(
  pairs: readonly (readonly [NodeRef, NodeRef])[],
  context: StepContext,
): Promise<void> {
  return introduce(pairs.slice(0, maxExtraPairs), context);
}

async function meetCommand({ address, busPort }: NodeRef, client: NodeClient): Promise<Command> {
  const ip = await ipOf(client);
  const usual = busPort === 0 || busPort === address.port + BUS_PORT_OFFSET;
  return ['CLUSTER', 'MEET', ip, address.port, ...(usual ? [] : [busPort])];
}

/** CLUSTER MEET accepts only IP addresses. Throws a TribError ("connect") if the name cannot be resolved. */
async function ipOf(client: NodeClient): Promise<string> {
  const { host } = client.address;
  try {
    return await client.remoteIp();
  } catch {
    // The node does not answer at present, but may still be met.
  }
  try {
    return (await lookup(host)).address;
  } catch (error) {
    throw new TribError('connect', `Cannot resolve the host name ${host}: ${messageOf(error)}.`);
  }
}
