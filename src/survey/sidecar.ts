/**
 * Recognises nodes behind the sidecar proxy of a service mesh. The proxy opens each incoming connection anew
 * from a loopback address, so a node without cluster-announce-ip is listed there by its peers. Only reads.
 */

import { ifFailed } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import type { Peer } from '../client/peer.ts';
import type { ClientPool } from '../client/pool.ts';
import type { NodeView } from '../cluster/model/topology.ts';
import { inspect, redisCli } from '../cluster/remedies/remedy.ts';
import type { Remedy } from '../core/advice.ts';
import { say } from '../core/text.ts';
import { isLoopback, mention } from '../protocol/text/addresses.ts';
import { isRoutable } from '../protocol/text/ips.ts';
import { askNetwork } from './peer-address.ts';

/** The addresses from which Istio connects to the server in its pod. */
const istioIps = ['127.0.0.6', '::6'];

type Member = Peer & Pick<NodeView, 'lines'>;

export interface Sidecar {
  readonly message: string;
  readonly remedies: readonly Remedy[];
}

/**
 * True if nodes list their peers at a loopback address, or have lost their addresses. Without that sign, the
 * mesh may exclude the bus port, and so do no harm.
 */
export function hasStrayAddresses(members: readonly Pick<NodeView, 'id' | 'lines'>[]): boolean {
  return members.some(({ lines }) => {
    // One lost address is not enough. A node drops a peer's address if it reaches itself there, but also if
    // that peer was replaced.
    const lost = lines.filter(({ flags }) => flags.includes('noaddr'));
    const hasLostAll = lost.length > 1 && lost.length === lines.length - 1;
    const hasLostMember = lost.some(({ id }) => members.some((member) => member.id === id));
    return hasLostAll || hasLostMember || lines.some(({ ip }) => isLocal(ip));
  });
}

/**
 * Looks for signs of a sidecar proxy. Call it only for nodes that cannot connect to each other, or know no
 * other.
 */
export async function findSidecar(
  pool: ClientPool,
  members: readonly Member[],
): Promise<Sidecar | undefined> {
  const listed = members.flatMap(({ lines }) => lines);
  const asking = members.map((member) => askSight(pool.at(member), member).catch(ifFailed(undefined)));
  const sights = (await Promise.all(asking)).flatMap((sight) => sight ?? []);
  const remote = sights.filter(({ reachedIp }) => isRoutable(reachedIp));
  const spansHosts = new Set(remote.map(({ reachedIp }) => reachedIp)).size > 1;
  const source =
    [...remote.map(({ tribIp }) => tribIp), ...listed.map(({ ip }) => ip)].find((ip) =>
      istioIps.includes(ip),
    ) ?? (spansHosts && remote.every(({ tribIp }) => isLocal(tribIp)) ? remote[0]?.tribIp : undefined);
  const unannounced = sights.filter(({ isAnnounced }) => !isAnnounced);
  if (source === undefined || remote.length === 0 || unannounced.length === 0) return undefined;
  return {
    message: `Connections to the nodes arrive from ${source}, as behind the sidecar proxy of a service mesh. So a node without cluster-announce-ip gets that address from its peers.`,
    remedies: [
      ...unannounced.map(({ member, reachedIp }) =>
        inspect(
          say`Let ${mention(member.address)} announce its own address`,
          redisCli(member, 'config', 'set', 'cluster-announce-ip', isRoutable(reachedIp) ? reachedIp : 'IP'),
        ),
      ),
      inspect(
        'Put cluster-announce-ip into the configuration of each node too, because a restart forgets it',
      ),
    ],
  };
}

function isLocal(ip: string): boolean {
  return isLoopback(ip) || istioIps.includes(ip);
}

/** `tribIp`: the address from which the node sees trib connect, or "" if it does not tell. */
async function askSight(client: NodeClient, member: Member) {
  const [network, reachedIp, [info]] = await Promise.all([
    askNetwork(client),
    client.remoteIp(),
    client.pipeline([['CLIENT', 'INFO']], { repeatable: true }),
  ]);
  const tribIp = /\baddr=\[?([\da-f.:]+?)\]?:\d+ /.exec(String(info))?.[1] ?? '';
  return { member, reachedIp, tribIp, isAnnounced: Boolean(network?.announcedIp) };
}
