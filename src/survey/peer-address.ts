/** Finds the address at which other servers reach a node. It need not be the one that trib or clients use. */

import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import type { Command } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import { configuredIpOf, type Network, networkOf, networkSettings } from '../cluster/addresses/endpoints.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { mention } from '../protocol/text/addresses.ts';
import { isRoutable } from '../protocol/text/ips.ts';
import type { NodeLine } from '../protocol/text/nodes.ts';
import { askSettings } from './ask-settings.ts';

const networks = new WeakMap<NodeClient, Promise<Network | undefined>>();

/** Asks once per operation. Undefined if CONFIG is denied. Throws a TribError. */
export function askNetwork(client: NodeClient): Promise<Network | undefined> {
  return networks.getOrInsertComputed(client, async () => {
    try {
      return networkOf(await askSettings(client, networkSettings), client.certificate?.serverOnlyAt);
    } catch (error) {
      networks.delete(client);
      throw error;
    }
  });
}

/**
 * The address by which peers know a member that they list at `listedIp`. Undefined if that is an address for clients, and
 * nothing shows the other: no command of Valkey returns it. Throws a TribError.
 */
export async function memberIp(client: NodeClient, listedIp: string): Promise<string | undefined> {
  const network = await askNetwork(client);
  if (network?.clientIps.includes(listedIp) !== true) return listedIp;
  // Replication uses the addresses of the bus.
  const links = ['master', 'replica'].map((type) => ['CLIENT', 'LIST', 'TYPE', type]);
  return configuredIpOf(network) ?? (await localIp(client, links));
}

/**
 * The address for a node to which no peer is connected, judged by how trib reaches it. `own`: its own line. Throws a
 * TribError.
 */
export async function contactIp(client: NodeClient, own: NodeLine | undefined): Promise<string> {
  const [network, reached] = await Promise.all([askNetwork(client), client.remoteIp()]);
  if (network !== undefined && isRoutable(network.announcedIp)) return network.announcedIp;
  const isForPeers = (ip = ''): boolean => network?.clientIps.includes(ip) !== true;
  const isSamePort = own === undefined || own.port === client.address.port;
  if (isSamePort && isRoutable(reached) && isForPeers(reached) && !network?.sourceIp) return reached;
  const local = await localIp(client, [['CLIENT', 'INFO']]);
  // A node's own line is the last choice: it keeps an old address after a restart on another host.
  const known = [network?.announcedIp, network?.sourceIp, local, ...[own?.ip].filter(isForPeers)];
  const isDirect = isSamePort && (local ?? reached) === reached;
  const ip = [...known.filter(isRoutable), ...(isDirect ? [] : known), reached].find((one) =>
    isIP(one ?? ''),
  );
  if (ip !== undefined) return ip;
  throw new TribError('failed', say`The IP address of ${mention(client.address)} is unknown.`, {
    hint: 'Give its IP address instead of its name, or set cluster-announce-ip on it.',
  });
}

export function isOfThisMachine(ip: string): boolean {
  return Object.values(networkInterfaces()).some((its) => its?.some(({ address }) => address === ip));
}

/** The node's end of the first connection that these commands list; Redis reports it since 6.2. */
async function localIp(client: NodeClient, commands: readonly Command[]): Promise<string | undefined> {
  const replies = await client.pipeline(commands, { repeatable: true });
  return /\bladdr=\[?([^\s\]]+)\]?:\d+/.exec(replies.join('\n'))?.[1];
}
