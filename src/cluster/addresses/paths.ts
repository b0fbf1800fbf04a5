/** Finds the settings that keep one server from connecting to another. Pure. */

import { shortList } from '../../core/short-list.ts';
import { joinText, say, type Text } from '../../core/text.ts';
import { isLoopback, mention } from '../../protocol/text/addresses.ts';
import { isRoutable, sharedBits } from '../../protocol/text/ips.ts';
import { hasTrait } from '../../protocol/text/releases.ts';
import { versionFrom } from '../../protocol/text/server-replies.ts';
import { type ClusterNode, type NodeView, nameOfNode } from '../model/topology.ts';
import { type Network, networkOf, pinOf, type Transport } from './endpoints.ts';

export interface PathEnd {
  readonly name: string;
  readonly network: Network;
  /** True if it replicates from the port for tls-cluster, whatever tls-replication says. */
  readonly knowsOnePort?: boolean;
}

/** Two sentences without their full stops. */
export interface PathFault {
  readonly cause: Text;
  readonly remedy: Text;
}

/** For a connection that fails although no setting explains it. */
export const clientPortRemedy =
  'Nodes must reach the client ports of each other, not only the bus ports. Check firewalls, cluster-announce-ip and cluster-announce-port (with TLS, also cluster-announce-tls-port and the certificates)';

/** Undefined if the settings of the node are unknown. */
export function pathEndOf(
  node: Pick<ClusterNode, 'address' | 'view'>,
  network = networkOf(node.view?.settings, node.view?.serverOnlyAt),
): PathEnd | undefined {
  return network && { name: nameOfNode(node), network, knowsOnePort: knowsOnePort(node.view) };
}

function knowsOnePort(view: NodeView | undefined): boolean {
  return view !== undefined && !hasTrait(versionFrom(view), 'knows-both-ports');
}

/** Why these nodes cannot all open links to each other. The bus verifies certificates whatever tls-auth-clients says. */
export function busFaults(ends: readonly PathEnd[]): PathFault[] {
  if (ends.length < 2) return [];
  const secure = ends.filter(({ network }) => network.bus === 'tls');
  const plain = ends.filter(({ network }) => network.bus === 'plain');
  if (secure.length > 0 && plain.length > 0) {
    const cause = say`tls-cluster is yes on ${namesOfEnds(secure)}, but no on ${namesOfEnds(plain)}`;
    return [{ cause, remedy: 'Start all nodes with the same tls-cluster' }];
  }
  const refused = secure.filter(({ network }) => network.lacksClientCertificate);
  return refused.length === 0 ? [] : [certificateFault(refused)];
}

/** Peers connect back to the address from which a node has connected to them. */
export function sourceFault({ name, network }: PathEnd, seenIp: string): PathFault | undefined {
  const { boundIps, announcedIp, clientIps } = network;
  if (boundIps === undefined || announcedIp !== '' || [...boundIps, ...clientIps].includes(seenIp))
    return undefined;
  return {
    cause: say`${mention(name)} connects to other nodes from ${seenIp}, but listens only on ${boundIps.join(', ')} (bind)`,
    remedy: isLoopback(seenIp)
      ? 'Set cluster-announce-ip or bind-source-addr of each such node to the address on which it listens'
      : `Add ${seenIp} to its bind. Only if the other nodes are in the network of ${boundIps.join(', ')} too, set cluster-announce-ip or bind-source-addr instead`,
  };
}

/** For a node that has peers on other hosts. */
export function loopbackFault({ name, network }: PathEnd): PathFault | undefined {
  const { announcedIp, boundIps } = network;
  const remedy = (setting: string): string => `Set ${setting} to an address that the other hosts can reach`;
  if (isLoopback(announcedIp))
    return { cause: say`${mention(name)} announces ${announcedIp}`, remedy: remedy('cluster-announce-ip') };
  if (announcedIp !== '' || boundIps?.every(isLoopback) !== true) return undefined;
  return { cause: say`${mention(name)} listens only on ${boundIps.join(', ')}`, remedy: remedy('bind') };
}

/** For a node that the operator has named by `givenIp`. */
export function bindOrderFault({ name, network }: PathEnd, givenIp: string): PathFault | undefined {
  const pin = pinOf(network);
  if (
    pin?.setting !== 'bind' ||
    pin.ip === givenIp ||
    !isRoutable(givenIp) ||
    !network.boundIps?.includes(givenIp)
  )
    return undefined;
  return {
    cause: say`${mention(name)} connects to other nodes from ${pin.ip}, the first address of its bind`,
    remedy: 'Change the order in bind, or set cluster-announce-ip',
  };
}

/** Redis 6 with `bind 127.0.0.1 IP`. Other hosts cannot be reached from there, so for them it falls back to the route. */
export function connectsFromLoopback({
  network: { sourceIp, announcedIp, boundIps = [] },
}: PathEnd): boolean {
  return (
    sourceIp === undefined && announcedIp === '' && isLoopback(boundIps[0] ?? '') && boundIps.some(isRoutable)
  );
}

/** For nodes with a peer on their own host, in a cluster that is not on loopback. No MEET changes it. */
export function loopbackSourceFault(ends: readonly PathEnd[]): PathFault | undefined {
  const names = ends.filter(connectsFromLoopback).map(({ name }) => name);
  if (names.length === 0) return undefined;
  return {
    cause: say`bind begins with a loopback address on ${shortList(names.map(mention))}. Redis 6 connects from there, so nodes on the same host send clients to that address`,
    remedy:
      'Set cluster-announce-ip on each, which needs no restart, or put the loopback address last in bind',
  };
}

/**
 * For a node that lists a peer at `seenIp`, while others list it at `usualIp`. If a setting puts the node into another network,
 * its peers connect to it from there, and no MEET changes that.
 */
export function otherNetworkFault(
  { name, network }: PathEnd,
  seenIp: string,
  usualIp: string,
): PathFault | undefined {
  const pin = pinOf(network);
  if (pin === undefined || sharedBits(pin.ip, seenIp) <= sharedBits(pin.ip, usualIp)) return undefined;
  return {
    cause: say`${mention(name)} is at ${pin.ip} because of its ${pin.setting}, so it lists the other nodes in that network too`,
    remedy: say`Set ${pin.setting} of ${mention(name)} to its address in the network of the other nodes, and restart it`,
  };
}

export function migrateFault(source: PathEnd, target: PathEnd): PathFault | undefined {
  if (source.network.bus !== target.network.bus) return busFaults([source, target])[0];
  return dataFault(source, target, source.network.bus, 'tls-cluster');
}

/** For slots that go from one node to another. */
export function tlsClientFault(from: PathEnd, to: PathEnd): PathFault | undefined {
  const hasPort = ({ network }: PathEnd): boolean => network.ports.tls + network.announcedPorts.tls > 0;
  if (!hasPort(from) || hasPort(to)) return undefined;
  return { cause: 'that node has no tls-port', remedy: 'If clients use TLS, give it one first' };
}

export function replicationFault(replica: PathEnd, master: PathEnd): PathFault | undefined {
  const { replication, bus } = replica.network;
  // An announced port may lead to either listener.
  if (!replica.knowsOnePort || replication === bus || master.network.announcedPorts.plain !== 0)
    return dataFault(replica, master, replication, 'tls-replication');
  return {
    cause: say`tls-replication differs from tls-cluster on ${mention(replica.name)}, which needs Redis 7.2 or newer`,
    remedy: `Set tls-replication ${switches[bus]} on all nodes`,
  };
}

const switches = { tls: 'yes', plain: 'no' } as const;

function dataFault(from: PathEnd, to: PathEnd, transport: Transport, setting: string): PathFault | undefined {
  const { ports, announcedPorts, verifiesClients } = to.network;
  const other = transport === 'tls' ? 'plain' : 'tls';
  // A proxy at an announced port may add or remove TLS.
  if (ports[transport] === 0 && [0, ports[other]].includes(announcedPorts[transport]))
    return {
      cause: say`${mention(from.name)} has ${setting} ${switches[transport]}, but ${mention(to.name)} has ${other === 'tls' ? 'only a' : 'no'} tls-port`,
      remedy: `Set ${setting} ${switches[other]} on all nodes`,
    };
  const isRefused = transport === 'tls' && verifiesClients && from.network.lacksClientCertificate;
  return isRefused ? certificateFault([from]) : undefined;
}

function certificateFault(ends: readonly PathEnd[]): PathFault {
  return {
    cause: say`the tls-cert-file of ${namesOfEnds(ends)} is valid only for servers, but nodes also connect as clients`,
    remedy:
      'Use certificates with the extended key usages serverAuth and clientAuth, or set tls-client-cert-file and tls-client-key-file',
  };
}

function namesOfEnds(ends: readonly PathEnd[]): Text {
  return joinText(
    ends.map(({ name }) => mention(name)),
    ', ',
  );
}
