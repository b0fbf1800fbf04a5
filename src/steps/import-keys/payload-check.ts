/**
 * Refuses an import before its first key moves if a master cannot read the payloads of the source: servers read only
 * those of older versions. Tests the masters, since version numbers alone do not tell.
 */

import { ReplyError } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import type { ClientPool } from '../../client/pool.ts';
import { slotHolders, type Topology } from '../../cluster/topology.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { type DatabaseKeys, parseInfo } from '../../protocol/text/info.ts';
import { brandedVersion, isBundledNode, isUnreadableVersion } from '../../protocol/text/server-replies.ts';
import { sampleDatabase } from '../../survey/key-samples.ts';
import { possiblePayloads, versionQuestion } from '../../transfer/migrate/payload-version.ts';
import { probeKeyIn } from '../../transfer/module-probe.ts';

/** Number of sampled keys, of which the smallest is used to keep the transfer short. */
const drawnKeys = 20;

/** `source` has database 0 selected. Throws a TribError ("unsafe") for a master that cannot read the payload. */
export async function refuseNewerSource(
  source: NodeClient,
  found: readonly DatabaseKeys[],
  topology: Topology,
  pool: ClientPool,
): Promise<void> {
  const [first] = found;
  const payload = first === undefined ? undefined : await smallPayload(source, first);
  if (payload === undefined) return;
  const [info] = await source.pipeline([['INFO', 'server']], { repeatable: true });
  const payloads = possiblePayloads(payload, isBundledNode(parseInfo(String(info))));
  await Promise.all(
    slotHolders(topology).map(async (node) => {
      const target = pool.at(node);
      const questions = payloads.map((each) => versionQuestion(Buffer.from(probeKeyIn(node.slots)), each));
      const replies = await target.pipeline(questions, { repeatable: true });
      // Other replies are inconclusive; the first MIGRATE will show.
      if (replies.every((reply) => reply instanceof ReplyError && isUnreadableVersion(reply.message)))
        throw await newerSource(source, target);
    }),
  );
}

/** The error for a source whose payloads the target cannot read. */
export async function newerSource(source: NodeClient, target: NodeClient): Promise<TribError> {
  const [from, to] = await Promise.all([source, target].map(nameAndAddress));
  return new TribError('unsafe', `${from} writes keys in a format that ${to} cannot read.`, {
    hint: `Run SAVE on the source, copy its RDB file to a folder, then run: ${advice`trib restore FOLDER HOST:PORT`}`,
  });
}

async function nameAndAddress(client: NodeClient): Promise<string> {
  const [reply] = await client.pipeline([['INFO', 'server']], { repeatable: true });
  return `${brandedVersion(parseInfo(String(reply)))} (${formatAddress(client.address)})`;
}

/** DUMP of a small key; undefined if there is none or the server refuses. */
async function smallPayload(server: NodeClient, counted: DatabaseKeys): Promise<Buffer | undefined> {
  const { keys } = await sampleDatabase(server, counted, drawnKeys);
  const source = server.in(counted.database);
  const sizes = await source.pipeline(
    keys.map((key) => ['MEMORY', 'USAGE', key]),
    { repeatable: true },
  );
  const bytesOf = (index: number): number => (typeof sizes[index] === 'number' ? sizes[index] : 0);
  const [smallest] = keys
    .map((key, index) => ({ key, bytes: bytesOf(index) }))
    .sort((a, b) => a.bytes - b.bytes);
  if (smallest === undefined) return undefined;
  const [payload] = await source.pipeline([['DUMP', smallest.key]], { repeatable: true });
  return Buffer.isBuffer(payload) ? payload : undefined;
}
