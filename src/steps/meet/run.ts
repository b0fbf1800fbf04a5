/**
 * Connects nodes with CLUSTER MEET. In a small cluster every pair is connected, which avoids rounds of gossip; in a
 * large one each node meets those 1, 2, 4, ... places before it, and gossip connects the rest.
 */

import { type Command, ifFailed } from '../../client/command.ts';
import { OtherServer } from '../../client/proof.ts';
import type { StepContext } from '../../context/context.ts';
import { allEnded } from '../../core/all-ended.ts';
import { getOrAdd } from '../../core/collections.ts';
import { TribError } from '../../core/errors.ts';
import { BUS_PORT_OFFSET } from '../../core/ports.ts';
import type { Meet, NodeRef } from '../../plan/plan.ts';
import { ipsOf } from '../../survey/addresses.ts';
import { addressForPeers } from '../../survey/peer-address.ts';

const maxNodesInPairs = 16;
const maxExtraPairs = 500;

export async function meet({ nodes }: Meet, context: StepContext): Promise<'done'> {
  const pairs: [NodeRef, NodeRef][] = [];
  for (const [index, node] of nodes.entries()) {
    for (let back = 1; back <= index; back = nodes.length <= maxNodesInPairs ? back + 1 : back * 2) {
      pairs.push([node, nodes[index - back] as NodeRef]);
    }
  }
  await sendMeets(pairs, context);
  return 'done';
}

type Pairs = readonly (readonly [NodeRef, NodeRef])[];

/**
 * Makes the first node of each pair meet the second. This only hurries gossip, so a node that cannot do it is
 * skipped. Each MEET opens a connection, and thousands at once keep a large cluster from answering its PINGs.
 */
export async function introduce(pairs: Pairs, context: StepContext): Promise<void> {
  await sendMeets(pairs.slice(0, maxExtraPairs), context, 0).catch(ifFailed(undefined));
}

/** Meeting a known node is harmless. Throws a TribError. */
export async function sendMeets(pairs: Pairs, context: StepContext, waitMs?: number): Promise<void> {
  const byNode = new Map<NodeRef, Command[]>();
  for (const [node, other] of pairs) getOrAdd(byNode, node, () => []).push(await meetCommand(other, context));
  await allEnded(
    Array.from(byNode, ([node, commands]) =>
      context.pool.at(node).callAllOrFail(commands, { repeatable: true, waitMs }),
    ),
  );
}

async function meetCommand(node: NodeRef, { pool }: StepContext): Promise<Command> {
  const { host, port } = await addressForPeers(pool.at(node)).catch(async (error: unknown) => {
    if (!(error instanceof TribError) || error instanceof OtherServer) throw error;
    // The node does not answer at present, but may still be met. CLUSTER MEET accepts only IP addresses.
    const address = pool.directory.detours.get(node.id)?.announced ?? node.address;
    const [ip] = await ipsOf(pool, address.host);
    if (ip === undefined) throw error;
    return { host: ip, port: address.port };
  });
  const usual = node.busPort === 0 || node.busPort === port + BUS_PORT_OFFSET;
  return ['CLUSTER', 'MEET', host, port, ...(usual ? [] : [node.busPort])];
}
