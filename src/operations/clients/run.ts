/** Lists the connections of all nodes. Changes nothing. */

import type { NodeClient } from '../../client/node-client.ts';
import { connectionsOf } from '../../cluster/checks/client-limits.ts';
import { type ClusterNode, nameOfNode } from '../../cluster/model/topology.ts';
import { memoryOf } from '../../cluster/settings/memory.ts';
import type { SeededOptions } from '../../context/options.ts';
import { sumOf } from '../../core/collections.ts';
import type { Text } from '../../core/text.ts';
import { withContext } from '../../engine/with-context.ts';
import { finishedWithoutMoves, leftOut, type TribEvent, warning } from '../../events/events.ts';
import type { NodeClients } from '../../plan/load-reports.ts';
import { parseClients } from '../../protocol/text/client-list.ts';
import { askSettings } from '../../survey/ask-settings.ts';
import { askEachNode, patiently, surveyMembers } from '../../survey/each-node.ts';
import { groupsOf, type Share, sharesOf, withoutOwn } from './groups.ts';
import { stuckReaders } from './stuck.ts';

/** Without maxmemory, buffers are weighed against the memory in use, but against no less than this. */
const leastMemoryBytes = 64 * 2 ** 20;
/** A list of 10,000 connections has 4 MB. */
const nodesAtOnce = 4;

/** Yields "clients-listed", and ends with a "finished" event; `ok` if every node was read. Throws a TribError. */
export function clients(options: SeededOptions): AsyncGenerator<TribEvent, void> {
  return withContext(options, async function* ({ pool, elapsedMs, options: { seeds } }) {
    const topology = await surveyMembers(pool, seeds);
    const { answers, unavailable } = await askEachNode(
      pool,
      topology.nodes,
      (client, member) => readClients(client, member, topology.nodes.length),
      nodesAtOnce,
    );
    const shareOf = ({ connections, maxClients }: NodeClients): number =>
      connections / (maxClients ?? Number.POSITIVE_INFINITY);
    const nodes = answers.map(({ ofNode }) => ofNode).sort((a, b) => shareOf(b) - shareOf(a));
    yield {
      type: 'clients-listed',
      ...groupsOf(answers.flatMap(({ shares }) => shares)),
      nodes,
      unavailable,
    };
    yield* answers.flatMap(({ warnings }) => warnings).map(warning);
    yield* leftOut(unavailable);
    yield finishedWithoutMoves('clients', unavailable.length === 0, elapsedMs());
  });
}

async function readClients(
  client: NodeClient,
  member: ClusterNode,
  nodes: number,
): Promise<{ ofNode: NodeClients; shares: Share[]; warnings: Text[] }> {
  const list = await client.callOrFail(['CLIENT', 'LIST'], patiently);
  const [[ownId], info] = await Promise.all([
    client.pipeline([['CLIENT', 'ID']], patiently),
    client.info('default', patiently),
  ]);
  const settings = info.has('maxclients') ? undefined : await askSettings(client, ['maxclients']);
  const others = withoutOwn(parseClients(Buffer.isBuffer(list) ? list.latin1Slice() : ''), ownId);
  const [{ used, limit }, { limitBytes, usedBytes }] = [connectionsOf(info, settings, nodes), memoryOf(info)];
  const limits = { node: nameOfNode(member), maxClients: limit ?? null };
  const memoryBytes = Number.isFinite(limitBytes) ? limitBytes : Math.max(usedBytes, leastMemoryBytes);
  return {
    ofNode: { ...limits, connections: used, bufferBytes: sumOf(others, ({ bufferBytes }) => bufferBytes) },
    shares: sharesOf(others, { ...limits, memoryBytes }),
    warnings: stuckReaders(others, member, info),
  };
}
