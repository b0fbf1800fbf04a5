/** Queries CLUSTER NODES of one node. */
import type { NodeClient } from '../client/node-client.ts';
import { type NodeLine, parseNodes } from '../protocol/text/nodes.ts';

export const clusterNodes = ['CLUSTER', 'NODES'] as const;

/** `waitMs`: as for a request. Throws a TribError. */
export async function fetchNodes(client: NodeClient, waitMs?: number): Promise<NodeLine[]> {
  return parseNodes(String(await client.callOrFail(clusterNodes, { repeatable: true, waitMs })));
}

/** The line of the queried node. */
export function ownLineOf(lines: readonly NodeLine[]): NodeLine | undefined {
  return lines.find(({ flags }) => flags.includes('myself'));
}

/** The node's own line. Throws a TribError. */
export async function fetchOwnNode(client: NodeClient): Promise<NodeLine | undefined> {
  return ownLineOf(await fetchNodes(client));
}

export function isMaster(line: NodeLine | undefined): line is NodeLine {
  return line?.flags.includes('master') === true && !line.flags.includes('handshake');
}
