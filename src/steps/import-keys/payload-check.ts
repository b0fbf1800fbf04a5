/**
 * Refuses an import before its first key moves if a master cannot read the payloads of the source: servers read only
 * those of older versions. Tests the masters, since version numbers alone do not tell.
 */

import type { NodeClient } from '../../client/node-client.ts';
import type { ClientPool } from '../../client/pool.ts';
import { slotOwners, type Topology } from '../../cluster/topology.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { type DatabaseKeys, parseInfo } from '../../protocol/text/info.ts';
import { brandedVersion } from '../../protocol/text/server-replies.ts';
import { askReadsFormat } from '../../transfer/migrate/payload-version.ts';

/** `found`: the databases to import. Throws a TribError ("unsafe") for a master that cannot read the payloads. */
export async function refuseNewerSource(
  source: NodeClient,
  found: readonly DatabaseKeys[],
  topology: Topology,
  pool: ClientPool,
): Promise<void> {
  if (found.length === 0) return;
  const info = await source.info('server');
  const masters = [...new Set(slotOwners(topology))].filter((owner) => owner !== undefined);
  await Promise.all(
    masters.map(async (master) => {
      const target = pool.at(master);
      // If the format is unknown, the first MIGRATE will show.
      if ((await askReadsFormat(source, info, target, await target.info('server'))) === false)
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
