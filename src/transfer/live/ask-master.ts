/** Queries what a layout needs to know of a server. */

import { NotNow } from '../../client/command.ts';
import type { Peer } from '../../client/peer.ts';
import type { ClientPool } from '../../client/pool.ts';
import { say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type InfoFields, parseInfo } from '../../protocol/text/info.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { linesIn, nodesQuestion } from '../../survey/cluster-nodes.ts';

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
  const replies = await client.callAllOrFail(
    isCluster ? [...sections, nodesQuestion(client)] : sections,
    surveyOptions,
  );
  const lines = isCluster ? linesIn(client, replies.pop()) : [];
  client.noteMembers(lines);
  const info = parseInfo(replies.join('\n'));
  if (info.get('loading') === '1') {
    // The server refuses this, so that the client follows the progress of the load.
    await client.pipeline([['PING']], surveyOptions);
    throw new NotNow(say`${mention(address)} is loading its data.`);
  }
  return { id: peer.id, address, info, lines };
}
