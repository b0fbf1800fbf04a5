/** Finds the connections of servers and clients that a plan needs, and that settings or addresses prevent. Only reads. */

import { ifFailed } from '../client/command.ts';
import type { Peer } from '../client/peer.ts';
import type { ClientPool } from '../client/pool.ts';
import { configuredIpOf } from '../cluster/addresses/endpoints.ts';
import { knownIp } from '../cluster/addresses/listed-addresses.ts';
import {
  bindOrderFault,
  busFaults,
  connectsFromLoopback,
  loopbackFault,
  loopbackSourceFault,
  migrateFault,
  type PathEnd,
  type PathFault,
  pathEndOf,
  replicationFault,
  sourceFault,
  tlsClientFault,
} from '../cluster/addresses/paths.ts';
import { unprotectRemedy } from '../cluster/addresses/protection.ts';
import { clientFaults } from '../cluster/checks/client-faults.ts';
import { isAlone } from '../cluster/model/node-state.ts';
import { lineIn, type NodeView, nodeById, type Topology, viewsOf } from '../cluster/model/topology.ts';
import { filterAsync } from '../core/collections.ts';
import { say } from '../core/text.ts';
import { operationTraits } from '../plan/operation-traits.ts';
import type { Plan } from '../plan/plan.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import type { NodeRef } from '../plan/steps/step-kind.ts';
import { idsOf, type Way } from '../plan/steps/step-kind.ts';
import { formatAddress, isLoopback, mention } from '../protocol/text/addresses.ts';
import { isRoutable } from '../protocol/text/ips.ts';
import { serverHas } from '../protocol/text/server-replies.ts';
import { announcedFaults } from '../survey/announced-address.ts';
import { askNode } from '../survey/ask-node.ts';
import { askNetwork, contactIp, isOfThisMachine, memberIp } from '../survey/peer-address.ts';
import { isProtectedMember, refusesOtherHosts } from '../survey/protected-nodes.ts';
import { hasJoined } from './ask-setups.ts';
import type { Flow } from './facts.ts';
import { type BrokenPath, type Facts, hasSource } from './facts.ts';

type Scope = Pick<Facts, 'plan' | 'topology' | 'flows' | 'dialect'>;

const givesSlots: readonly Way[] = ['migrate', 'atomic', 'take-over', 'promote'];

interface AskedEnd extends PathEnd {
  readonly view: NodeView;
  /** The address at which trib reaches it. */
  readonly reached: string;
}

/** Undefined for a node that does not answer, or denies CONFIG. */
type Ask = (node: Peer) => Promise<AskedEnd | undefined>;

export async function askBrokenPaths(scope: Scope, pool: ClientPool): Promise<BrokenPath[]> {
  const ends = new Map<string, ReturnType<Ask>>();
  const ask: Ask = (node) =>
    ends.getOrInsertComputed(node.id, () => askEnd(node, scope.topology, pool).catch(ifFailed(undefined)));
  const found = (
    await Promise.all([
      ofBus(scope, ask),
      ofHiddenBus(scope, pool).catch(ifFailed([])),
      ofData(scope, ask),
      ofClients(scope, ask, pool),
      ofProtection(scope, ask, pool),
    ])
  ).flat();
  found.push(...ofElections(scope));
  // Most of a repair is of use without them.
  return operationTraits[scope.plan.operation].isUrgent
    ? found.map((path) => ({ ...path, isNeeded: false }))
    : found;
}

async function askEnd(node: Peer, topology: Topology, pool: ClientPool): ReturnType<Ask> {
  const member = nodeById(topology, node.id);
  if (member !== undefined && member.view === undefined) return undefined;
  const client = pool.at(node);
  const [view, network] = await Promise.all([member?.view ?? askNode(pool, node), askNetwork(client)]);
  const end = pathEndOf({ address: node.address, view }, network);
  return end && { ...end, view, reached: await client.remoteIp() };
}

async function ofBus({ plan: { steps }, topology }: Scope, ask: Ask): Promise<BrokenPath[]> {
  const joins = stepsOf(steps, 'join').filter(({ node }) => !hasJoined(node, topology));
  const nodes = [
    ...stepsOf(steps, 'meet').flatMap((step) => step.nodes),
    ...joins.flatMap(({ node, members }) => [node, ...members]),
  ];
  const ends = [...new Set(await Promise.all(nodes.map(ask)))].filter((end) => end !== undefined);
  if (ends.length < 2) return [];
  const views = viewsOf(topology);
  const joiningNodes = ends.filter(({ view }) => isAlone({ view }));
  const faults = [
    ...busFaults(ends),
    ...addressFaults(ends, views),
    ...joiningNodes.flatMap((end) => twinFault(end, ends) ?? []),
  ];
  const surprises = [
    ...(joins.length > 0 ? [] : joiningNodes.flatMap((end) => bindOrderFault(end, end.reached) ?? [])),
    ...(leavesLoopback(joiningNodes, topology) ? neighborFaults(ends) : []),
  ];
  return [
    ...faults.map((fault) => ({
      ...fault,
      effect: 'The nodes cannot connect to each other',
      isNeeded: true,
    })),
    ...surprises.map((fault) => ({
      ...fault,
      effect: 'Clients will get another address than you gave',
      isNeeded: false,
    })),
  ];
}

/** The fault of nodes that share their host with another. */
function neighborFaults(ends: readonly AskedEnd[]): PathFault[] {
  const ipsOf = ({ network, reached }: AskedEnd): string[] => [
    reached,
    ...(network.boundIps ?? []).filter(isRoutable),
  ];
  const hasNeighbor = (end: AskedEnd): boolean =>
    ends.some((other) => other !== end && ipsOf(other).some((ip) => ipsOf(end).includes(ip)));
  const fault = loopbackSourceFault(ends.filter((end) => connectsFromLoopback(end) && hasNeighbor(end)));
  return fault ? [fault] : [];
}

/** A configuration file was copied with its cluster-announce-ip. */
function twinFault(end: AskedEnd, ends: readonly AskedEnd[]): PathFault | undefined {
  const busOf = ({ view, network }: AskedEnd): string => {
    const own = lineIn(view, view.id);
    return formatAddress({ host: network.announcedIp || (own?.ip ?? ''), port: own?.busPort ?? 0 });
  };
  if ([end.reached, ''].includes(end.network.announcedIp)) return undefined;
  const twin = ends.find((other) => other !== end && busOf(other) === busOf(end));
  return (
    twin && {
      cause: say`${mention(end.name)} announces the same bus address as ${mention(twin.name)}, ${mention(busOf(end))}`,
      remedy: 'Give each node its own cluster-announce-ip or cluster-announce-bus-port',
    }
  );
}

/** If no member shows its address on the bus, they meet the new node. At its address for clients, they would adopt that network. */
async function ofHiddenBus({ plan, topology }: Scope, pool: ClientPool): Promise<BrokenPath[]> {
  for (const { node, members } of stepsOf(plan.steps, 'join').filter(
    ({ node }) => !hasJoined(node, topology),
  )) {
    const network = await askNetwork(pool.at(node));
    if (!network?.clientIps.length || configuredIpOf(network) !== undefined) continue;
    const ip = await contactIp(pool.at(node), undefined);
    const known = await Promise.all(
      members.map((one) => memberIp(pool.at(one), nodeById(topology, one.id)?.ip ?? '')),
    );
    if (!isRoutable(ip) || known.some(Boolean)) continue;
    if (!network.clientIps.includes(ip))
      return [
        {
          effect: `The members will use the network of ${ip} for the bus of the new node`,
          cause: 'none shows its own address on the bus',
          remedy: 'If their bus is in another network, set cluster-announce-ip on all nodes',
          isNeeded: false,
        },
      ];
    const effect = say`${mention(node)} could move the cluster bus to the network of the clients`;
    const remedy =
      'Name it by the address that other nodes are to use, or set its cluster-announce-ip to that';
    return [
      {
        effect,
        cause: `${ip} is its address for clients, and no member shows its own on the bus`,
        remedy,
        isNeeded: true,
      },
    ];
  }
  return [];
}

function addressFaults(ends: readonly AskedEnd[], views: readonly NodeView[]): PathFault[] {
  const known = ends.map(({ view }) => knownIp(views, view.id));
  const members = ends.filter((_, at) => known[at] !== undefined);
  const joiningNodes = ends.filter((_, at) => known[at] === undefined);
  const remote = ends.filter(({ reached }) => isRoutable(reached) && !isOfThisMachine(reached));
  if (remote.length === 0) return joiningNodes.flatMap((end) => aliasFault(end) ?? []);
  if (new Set(ends.map(({ reached }) => reached)).size === 1) return [];
  const [member] = members;
  if (member === undefined || known.some((host) => host !== undefined && !isLoopback(host)))
    return joiningNodes.flatMap((end) => loopbackFault(end) ?? []);
  return joiningNodes
    .filter((end) => remote.includes(end) && !members.some(({ reached }) => reached === end.reached))
    .map(({ name }) => ({
      cause: say`the members know each other at loopback addresses, and ${mention(name)} is on another host`,
      remedy: 'First set cluster-announce-ip of each member to an address that other hosts can reach',
    }));
}

/** Linux connects to every IPv4 loopback address from 127.0.0.1. */
function aliasFault(end: AskedEnd): PathFault | undefined {
  const { network, view, reached } = end;
  const isAlias = reached.startsWith('127.') && network.boundIps?.every(isLoopback) === true;
  const isAffected =
    process.platform === 'linux' && network.sourceIp === '' && !serverHas(view, 'connects-from-own-address');
  return isAlias && isAffected ? sourceFault(end, '127.0.0.1') : undefined;
}

/** Without these links a failover times out, and its master holds the writes of clients at each attempt. */
function ofElections({ plan, topology }: Scope): BrokenPath[] {
  return stepsOf(plan.steps, 'failover').flatMap(({ replica, way }) => {
    const lines = viewsOf(topology).flatMap((view) =>
      view.id === replica.id ? [] : (lineIn(view, replica.id) ?? []),
    );
    if (way !== 'manual' || lines.length < 2 || lines.some(({ linkState }) => linkState === 'connected'))
      return [];
    return {
      effect: say`${mention(replica)} cannot be elected`,
      cause: `no other node is connected to its bus port ${replica.busPort}`,
      remedy: 'Check firewalls and its cluster-announce-bus-port, and do not force the failover before that',
      isNeeded: false,
    };
  });
}

/** A node that only joins does no harm yet. */
async function ofClients(
  { plan, flows, topology }: Scope,
  ask: Ask,
  pool: ClientPool,
): Promise<BrokenPath[]> {
  const owners = flows.filter(({ way }) => givesSlots.includes(way)).map(({ target }) => target);
  const joining = joiningIn(plan);
  if (owners.length + joining.length === 0) return [];
  const peers = [
    ...flows.flatMap(({ source }) => (source?.id ? source : [])),
    ...stepsOf(plan.steps, 'join').flatMap(({ members }) => members),
  ];
  const ends = [...new Set(await Promise.all([...owners, ...joining, ...peers].map(ask)))].filter(
    (end) => end !== undefined,
  );
  const [members, suspects] = [viewsOf(topology), new Set(idsOf([...owners, ...joining]))];
  const asked = new Set(ends.map(({ view }) => view.id));
  const others = members.filter(({ id }) => !asked.has(id)).map((view) => ({ view, network: undefined }));
  const views = ends.map(({ view }) => view).filter(({ id }) => suspects.has(id));
  const faults = new Map([
    ...(await announcedFaults(pool, views, members)),
    ...clientFaults([...ends, ...others]),
  ]);
  return [...faults]
    .filter(([id]) => suspects.has(id))
    .map(([id, fault]) => ({
      ...fault,
      effect: 'Clients would get a wrong address',
      isNeeded: owners.some((owner) => owner.id === id),
    }));
}

function joiningIn({ steps }: Plan): NodeRef[] {
  return [
    ...stepsOf(steps, 'meet').flatMap(({ nodes }) => nodes),
    ...stepsOf(steps, 'join').map(({ node }) => node),
  ];
}

/** Only warns of a node that gets no slots yet, and of one that ends an outage. */
async function ofProtection(
  { plan, flows, topology }: Scope,
  ask: Ask,
  pool: ClientPool,
): Promise<BrokenPath[]> {
  const giving = flows.filter(({ way }) => givesSlots.includes(way));
  const isRescue = ({ source, step }: Flow): boolean =>
    source === undefined || (step.kind === 'failover' && step.way !== 'manual');
  const owners = new Set([
    ...giving.flatMap((flow) => (isRescue(flow) ? [] : flow.target.id)),
    ...stepsOf(plan.steps, 'assign-slots').map(({ node }) => node.id),
  ]);
  const concerned = new Set([
    ...owners,
    ...giving.map(({ target }) => target.id),
    ...[...stepsOf(plan.steps, 'take-slots'), ...stepsOf(plan.steps, 'adopt')].map(({ node }) => node.id),
  ]);
  const joining = (await Promise.all(joiningIn(plan).map(ask))).filter((end) => end !== undefined);
  const [members, joiningNodes] = await Promise.all([
    filterAsync(
      topology.nodes.filter(({ id }) => concerned.has(id)),
      (node) => isProtectedMember(pool, node),
    ),
    filterAsync(leavesLoopback(joining, topology) ? joining : [], ({ view, network }) =>
      refusesOtherHosts(pool, view, network.announcedIp),
    ),
  ]);
  return [...members, ...joiningNodes.map(({ view }) => view)].map((node) => ({
    effect: 'Applications on other hosts would be refused',
    cause: say`${mention(node)} is in protected mode without a password`,
    remedy: unprotectRemedy(node),
    isNeeded: owners.has(node.id),
  }));
}

/** False for a cluster that stays on loopback when these nodes have joined. */
function leavesLoopback(joining: readonly AskedEnd[], { nodes }: Topology): boolean {
  const ips = joining.map(({ network, reached }) => network.announcedIp || reached);
  return [...ips, ...nodes.map(({ ip }) => ip)].some(isRoutable);
}

async function ofData({ plan, flows, dialect }: Scope, ask: Ask): Promise<BrokenPath[]> {
  const test = async (from: Peer, to: Peer, find: typeof migrateFault, verb: string, isNeeded = true) => {
    const [one, other] = await Promise.all([ask(from), ask(to)]);
    const fault = one && other && find(one, other);
    return fault ? [{ ...fault, effect: say`${mention(from)} ${verb} ${mention(to)}`, isNeeded }] : [];
  };
  const replicates = (replica: Peer, master: Peer) =>
    test(replica, master, replicationFault, 'cannot replicate');
  const ofFlows = flows.filter(hasSource).flatMap(({ way, source, target }) => {
    if (way === 'migrate') return test(source, target, migrateFault, 'cannot send keys to');
    if (way === 'replicate' || way === 'take-over') return replicates(target, source);
    if (way === 'promote')
      return test(source, target, replicationFault, 'will be unable to replicate', false);
    // Otherwise a failed atomic migration is followed by MIGRATE.
    if (way !== 'atomic' || plan.options.engine !== 'atomic') return [];
    return dialect === 'redis'
      ? test(target, source, replicationFault, 'cannot import slots from')
      : test(source, target, replicationFault, 'cannot migrate slots to');
  });
  const ofTlsClients = flows
    .filter(hasSource)
    .filter(({ way }) => givesSlots.includes(way))
    .map(({ source, target }) =>
      test(source, target, tlsClientFault, 'cannot redirect its TLS clients to', false),
    );
  // No keys flow in a new cluster.
  const created = plan.operation === 'create' ? stepsOf(plan.steps, 'replicate') : [];
  return (
    await Promise.all([
      ...ofFlows,
      ...ofTlsClients,
      ...created.map(({ node, master }) => replicates(node, master)),
    ])
  ).flat();
}
