/**
 * Finds the address at which the source of a move reaches its target with MIGRATE. It can differ from the address
 * that trib uses: a node behind NAT announces another one, and with tls-cluster the nodes need the TLS port even if
 * trib uses the plain one. Source: cluster.c migrateGetSocket, clusterGenNodeDescription.
 */

import type { NodeClient } from '../../client/node-client.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { askSettings } from '../../survey/ask-settings.ts';
import { addressForPeers } from '../../survey/peer-address.ts';

/** `seen`: the target's line in the source's CLUSTER NODES. Throws a TribError if a node does not answer. */
export async function targetForSource(
  source: NodeClient,
  target: NodeClient,
  seen: NodeLine | undefined,
): Promise<Address> {
  const host = seen === undefined || seen.ip === '' ? (await addressForPeers(target)).host : seen.ip;
  const port = seen?.port ?? target.address.port;
  // To TLS clients, nodes report TLS ports.
  if (source.speaksTls || (await askSettings(source, ['tls-cluster']))?.get('tls-cluster') !== 'yes')
    return { host, port };
  const ports = await askSettings(target, ['cluster-announce-tls-port', 'tls-port']);
  return {
    host,
    port: Number(ports?.get('cluster-announce-tls-port')) || Number(ports?.get('tls-port')) || port,
  };
}
