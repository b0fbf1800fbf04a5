/** Queries what a layout needs to know of a server. */
import { ConnectionLost } from '../../client/command.ts';
import type { Peer } from '../../client/peer.ts';
import type { ClientPool } from '../../client/pool.ts';
import { TribError } from '../../core/errors.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { type InfoFields, parseInfo } from '../../protocol/text/info.ts';
import { type NodeLine, parseNodes } from '../../protocol/text/nodes.ts';
import { isUnavailable } from '../../protocol/text/server-replies.ts';
import { clusterNodes } from '../../survey/cluster-nodes.ts';

export interface View extends Peer {
  readonly info: InfoFields;
  readonly lines: readonly NodeLine[];
}

export const surveyOptions = { timeoutMs: 3000 };
const sections = ['server', 'persistence', 'replication', 'keyspace'].map((section) => ['INFO', section]);

/** Throws a TribError. */
export async function askMaster(pool: ClientPool, peer: Peer, isCluster: boolean): Promise<View> {
  const client = pool.at(peer, 'layout');
  const { address } = client;
  const replies = await client
    .callAllOrFail(isCluster ? [...sections, clusterNodes] : sections, surveyOptions)
    .catch(asTemporary);
  const lines = isCluster ? parseNodes(String(replies.pop())) : [];
  const info = parseInfo(replies.join('\n'));
  if (info.get('loading') === '1') throw new ConnectionLost(`${formatAddress(address)} is loading its data.`);
  return { id: peer.id, address, info, lines };
}

/** Throws the error again; as a ConnectionLost if the server is only loading or busy. */
export function asTemporary(cause: unknown): never {
  throw cause instanceof TribError && isUnavailable(cause.message)
    ? new ConnectionLost(cause.message)
    : cause;
}
