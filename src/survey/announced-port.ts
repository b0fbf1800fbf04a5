/** Tests whether the port that a node announces leads to it. No setting shows that, since the port may be forwarded. */

import { isRefused } from '../client/dial.ts';
import { ClientPool } from '../client/pool.ts';
import { OtherServer } from '../client/proof.ts';
import type { PathFault } from '../cluster/paths.ts';
import { lineIn, type NodeView, nameOfNode } from '../cluster/topology.ts';
import { TribError } from '../core/errors.ts';
import type { Address } from '../protocol/text/addresses.ts';
import { isRoutable } from '../protocol/text/ips.ts';
import { askNetwork, isOfThisMachine } from './peer-address.ts';

const timeoutMs = 2000;

/** Why the node cannot be reached at an address that it announces; undefined if it can. */
export async function failureAt(
  pool: ClientPool,
  id: string,
  address: Address,
): Promise<TribError | undefined> {
  // Its own directory has no detours.
  const own = new ClientPool({ ...pool.options, retryTimeoutMs: 0, connectTimeoutMs: timeoutMs }, pool.clock);
  try {
    await own.at({ id, address }).connect(timeoutMs);
    return undefined;
  } catch (error) {
    if (error instanceof TribError) return error;
    throw error;
  } finally {
    own.close();
  }
}

/** Undefined too if the port may work for others, as behind NAT. Throws a TribError if the node does not answer. */
export async function announcedPortFault(pool: ClientPool, view: NodeView): Promise<PathFault | undefined> {
  const own = lineIn(view, view.id);
  if (!own?.port || own.port === view.address.port) return undefined;
  const client = pool.at(view);
  const [network, host] = await Promise.all([askNetwork(client), client.remoteIp()]);
  const port = network?.ports[client.speaksTls ? 'tls' : 'plain'];
  const isDirect = port === view.address.port && [host, ''].includes(own.ip);
  // A rule that forwards a port often applies only to packets from other machines.
  if (!isDirect || network?.clientHostname !== '' || (isRoutable(host) && isOfThisMachine(host)))
    return undefined;
  const setting = Object.entries({
    'cluster-announce-client-port': network.clientPorts.plain,
    'cluster-announce-client-tls-port': network.clientPorts.tls,
    'cluster-announce-port': network.announcedPorts.plain,
    'cluster-announce-tls-port': network.announcedPorts.tls,
  }).find(([, value]) => value === own.port)?.[0];
  const failure = setting && (await failureAt(pool, view.id, { host, port: own.port }));
  if (!failure || !(failure instanceof OtherServer || isRefused(failure))) return undefined;
  const found = failure instanceof OtherServer ? 'another server answers' : 'nothing listens';
  return {
    cause: `${nameOfNode(view)} announces port ${own.port}, at which ${found}`,
    remedy: `Set its ${setting} to 0, or forward port ${own.port} to ${port}`,
  };
}
