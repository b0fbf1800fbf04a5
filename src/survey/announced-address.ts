/** Tests whether the address that a node announces leads to it. No setting shows that, since it may be forwarded. */

import { ifFailed } from '../client/command.ts';
import { isRefused } from '../client/dial.ts';
import { ClientPool } from '../client/pool.ts';
import { OtherServer } from '../client/proof.ts';
import type { PathFault } from '../cluster/addresses/paths.ts';
import { announcedBy, lineIn, type NodeView } from '../cluster/model/topology.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { type Address, mention } from '../protocol/text/addresses.ts';
import { isRoutable } from '../protocol/text/ips.ts';
import { serverHas } from '../protocol/text/server-replies.ts';
import { askNetwork, isOfThisMachine } from './peer-address.ts';
import { askPings, isOverdue, type Pings } from './pings.ts';

const timeoutMs = 2000;
const maxAskedNodes = 3;

/** The faults of those `suspects` whose announced address is wrong, by ID. `members`: the views of their cluster. */
export async function announcedFaults(
  pool: ClientPool,
  suspects: readonly NodeView[],
  members: readonly NodeView[],
): Promise<Map<string, PathFault>> {
  const asked = new Map<string, Promise<Pings>>();
  const pingsOf = (view: NodeView) => asked.getOrInsertComputed(view.id, () => askPings(pool.at(view)));
  const faults = new Map<string, PathFault>();
  const test = async (view: NodeView): Promise<void> => {
    const fault = (await portFault(pool, view)) ?? (await ipFault(pool, view, members, pingsOf));
    if (fault !== undefined) faults.set(view.id, fault);
  };
  // trib itself has reached the others at their announced addresses.
  const diverted = suspects.filter(({ id }) => pool.directory.detours.has(id));
  await Promise.all(diverted.map((view) => test(view).catch(ifFailed(undefined))));
  return faults;
}

/** Its own PINGs still arrive, so no peer reports such a node as failing. */
async function ipFault(
  pool: ClientPool,
  view: NodeView,
  members: readonly NodeView[],
  pingsOf: (view: NodeView) => Promise<Pings>,
): Promise<PathFault | undefined> {
  const address = announcedBy(view);
  const peers = members
    .filter((peer) => peer.id !== view.id && lineIn(peer, view.id))
    .slice(0, maxAskedNodes);
  if (address === undefined || peers.length === 0) return undefined;
  if (!(await Promise.all(peers.map(pingsOf))).every((pings) => isOverdue(pings, view.id))) return undefined;
  const [network, own] = await Promise.all([askNetwork(pool.at(view)), pingsOf(view)]);
  const isCutOff = peers.every(({ id }) => isOverdue(own, id));
  if (isCutOff || network?.announcedIp !== address.host || !(await failureAt(pool, view.id, address)))
    return undefined;
  return {
    cause: say`${mention(view)} announces ${address.host}, at which neither trib nor other nodes reach it`,
    remedy: 'Correct its cluster-announce-ip, or open its client and bus ports at that address',
  };
}

/** Why the node cannot be reached at an address that it announces; undefined if it can. */
export async function failureAt(
  pool: ClientPool,
  id: string,
  address: Address,
): Promise<TribError | undefined> {
  // Its own directory has no detours.
  using own = new ClientPool({ ...pool.options, retryTimeoutMs: 0, connectTimeoutMs: timeoutMs }, pool.clock);
  try {
    await own.at({ id, address }).connect(timeoutMs);
    return undefined;
  } catch (error) {
    if (error instanceof TribError) return error;
    throw error;
  }
}

/** Undefined too if the port may work for others, as behind NAT. Throws a TribError if the node does not answer. */
async function portFault(pool: ClientPool, view: NodeView): Promise<PathFault | undefined> {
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
  // A bundled node gets a port for clients when its container's ports are mapped, which cannot be seen from
  // inside.
  if (serverHas(view, 'announces-mapped-ports') && setting?.includes('client')) return undefined;
  const failure = setting && (await failureAt(pool, view.id, { host, port: own.port }));
  if (!failure || !(failure instanceof OtherServer || isRefused(failure))) return undefined;
  const found = failure instanceof OtherServer ? 'another server answers' : 'nothing listens';
  return {
    cause: say`${mention(view)} announces port ${own.port}, at which ${found}`,
    remedy: `Set its ${setting} to 0, or forward port ${own.port} to ${port}`,
  };
}
