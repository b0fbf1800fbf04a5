/** Finds the address at which other servers reach a node. Behind a tunnel it is not the one that trib uses. */
import { isIP } from 'node:net';
import type { NodeClient } from '../client/node-client.ts';
import { TribError } from '../core/errors.ts';
import { type Address, formatAddress, isLoopback } from '../protocol/text/addresses.ts';
import { askSettings } from './ask-settings.ts';
import { fetchOwnNode } from './cluster-nodes.ts';

const answers = new WeakMap<NodeClient, Address>();

/** Its host is an IP address. Throws a TribError. */
export async function addressForPeers(client: NodeClient): Promise<Address> {
  const address = answers.get(client) ?? (await ask(client));
  answers.set(client, address);
  return address;
}

async function ask(client: NodeClient): Promise<Address> {
  const [own, reached] = await Promise.all([fetchOwnNode(client), client.remoteIp()]);
  const port = own?.port ?? client.address.port;
  const isSamePort = port === client.address.port;
  if (isSamePort && isRoutable(reached)) return { host: reached, port };
  const [settings, [info]] = await Promise.all([
    askSettings(client, ['cluster-announce-ip']),
    client.pipeline([['CLIENT', 'INFO']], { repeatable: true }),
  ]);
  // The address at which the node accepted this connection; Redis tells it since 6.2.
  const local = /\bladdr=\[?([^\s\]]+)\]?:\d+/.exec(String(info))?.[1];
  // A node's own line is the last choice: it keeps an old address after a restart on another host.
  const known = [settings?.get('cluster-announce-ip'), local, own?.ip];
  const isDirect = isSamePort && (local ?? reached) === reached;
  const host = [...known.filter(isRoutable), ...(isDirect ? [] : known), reached].find(isAddress);
  if (host !== undefined) return { host, port };
  throw new TribError('failed', `The IP address of ${formatAddress(client.address)} is unknown.`, {
    hint: 'Give its IP address instead of its name, or set cluster-announce-ip on it.',
  });
}

function isAddress(host: string | undefined): host is string {
  return isIP(host ?? '') !== 0;
}

function isRoutable(host: string | undefined): boolean {
  return isAddress(host) && !isLoopback(host);
}
