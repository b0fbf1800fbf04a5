/** Finds the remedies for single nodes, and for findings that do not depend on where the data is. Pure. */

import { advice, asAlternative, type Remedy } from '../../core/advice.ts';
import { BUS_PORT_OFFSET } from '../../core/ports.ts';
import { shortList } from '../../core/short-list.ts';
import { type AdvisedCommand, say, type Text } from '../../core/text.ts';
import { mention, sameAddress } from '../../protocol/text/addresses.ts';
import { isRoutable } from '../../protocol/text/ips.ts';
import { hasTrait } from '../../protocol/text/releases.ts';
import { versionFrom } from '../../protocol/text/server-replies.ts';
import { listedIp, peersOverLoopback } from '../addresses/listed-addresses.ts';
import { pathEndOf } from '../addresses/paths.ts';
import { unprotectRemedy } from '../addresses/protection.ts';
import { syncRemedies } from '../checks/sync-failure.ts';
import type { Finding } from '../findings/finding.ts';
import { hasReturnedAnew, isUp, seemsJustFailed, stateOf } from '../model/node-state.ts';
import {
  answeringNodes,
  type ClusterNode,
  countSlots,
  lineIn,
  mastersOf,
  nameOfNode,
  nodeById,
  replicasOf,
  slotHolders,
  type Topology,
  viewsOf,
} from '../model/topology.ts';
import { deadPredecessors } from '../outages/broken-moves.ts';
import { secondsGone } from '../outages/copy-age.ts';
import { peersOf } from '../outages/sides.ts';
import { fewestMasters } from '../placement/new-cluster.ts';
import { loneMasterRemedies } from './by-spread.ts';
import { argumentFor, inspect, redisCli, seedsOf, waitRemedy, withPlural } from './remedy.ts';

/** `fix`: makes the remedy that runs `trib fix`. Empty if the message suffices or nothing has to be done. */
export function remediesOfFinding(
  finding: Finding,
  topology: Topology,
  fix: (text: string) => Remedy,
): readonly Remedy[] {
  if (finding.remedies !== undefined) return finding.remedies;
  const seed = seedsOf(topology);
  const node = nodeById(topology, finding.nodes[0] ?? '');
  if (node === undefined)
    return finding.kind === 'uncovered-slots'
      ? [...forgottenShard(finding, topology), fix('Assign them to the masters')]
      : [];
  const name = nameOfNode(node);
  switch (finding.kind) {
    case 'not-in-cluster':
      return loneRemedies(topology, name);
    case 'unreachable':
      return nodeRemedies(topology, node);
    case 'failing': {
      const open = withPlural(
        {
          action: 'connect',
          text: `Open the ports ${node.address.port} and ${node.busPort} of ${node.address.host} to all other nodes`,
        },
        'Open their client and bus ports to all other nodes',
      );
      const peers = new Set(peersOf(topology, node).map(({ id }) => id));
      if (!node.suspectedBy.every((id) => peers.has(id))) return [open];
      const text = 'If it has just returned, wait: the others accept it within twice the node timeout';
      return [
        { action: 'wait', text },
        asAlternative({ ...open, text: `Otherwise open its bus port ${node.busPort} to them` }),
      ];
    }
    case 'broken-link':
      return [
        ...(Number(node.view?.settings?.get('cluster-announce-bus-port')) > 0
          ? [inspect(`Check that its cluster-announce-bus-port ${node.busPort} leads to it`)]
          : []),
        { action: 'connect', text: `Open port ${node.busPort} of this host to all other nodes` },
      ];
    case 'address-mismatch':
      return mismatchRemedies(topology, node, fix);
    case 'disagreement':
    case 'uncovered-slots':
      return [fix('If it lasts longer than a few seconds')];
    case 'open-slots':
      // These slots stay open until the former target has returned or is removed.
      return topology.nodes.some((one) => deadPredecessors(topology, one).length > 0)
        ? [checkAgain(topology)]
        : [fix('Finish or cancel the move')];
    case 'split-shard':
      return [fix('Merge their keys, and make it a replica again')];
    case 'open-on-replica':
      return [fix('Close them')];
    case 'failed-migration':
      return [fix('The owner of the slots has all keys. Cancel the migration')];
    case 'multiple-owners':
      return [fix('Leave them to one master, with all keys')];
    case 'unknown-node':
      return [
        fix('Unless you have removed one of these nodes, or one is being added, reconnect them'),
        ...removals(topology),
      ];
    case 'unknown-master':
      return [fix('Give it a master')];
    case 'epoch-collision':
      return [{ action: 'wait', text: 'The masters resolve this themselves within seconds' }];
    case 'replica-without-link':
      return syncRemedies(topology, node);
    case 'replica-behind':
      return [
        waitRemedy(topology, 'Wait for it', '--for', 'replicas'),
        asAlternative(inspect('If it does not catch up, check the load and the network of its host')),
      ];
    case 'master-without-replica':
      return slotHolders(topology).every(isUp) ? loneMasterRemedies(topology, finding.nodes) : [];
    case 'not-serving':
      return [
        waitRemedy(
          topology,
          'Masters that have joined or returned serve after their node timeout, at most 5 s',
        ),
      ];
    case 'replica-beside-master':
      return relocatingRemedies(topology, node);
    case 'majority-at-risk':
      return movingRemedies(topology, finding);
    case 'no-failover-majority':
      return [moreVotersRemedy(topology)];
    case 'incompatible-servers':
      return [inspect('Remove the nodes of one kind', advice`trib del-node ${seed} NODE --drain`)];
    default:
      return [];
  }
}

/**
 * Advises replacing a replica that shares a host or zone with its master. If giving it another master would help, the
 * finding has that remedy already.
 */
function relocatingRemedies(topology: Topology, replica: ClusterNode): Remedy[] {
  if (!slotHolders(topology).every(isUp)) return [];
  const lineFor = (name: string): AdvisedCommand =>
    advice`trib replace-node ${seedsOf(topology)} ${name} NEW_HOST:PORT`;
  const textFor = (name: string): string =>
    `Replace ${name} with an empty node that shares no host or zone with its master`;
  return [
    withPlural(inspect(textFor('it'), lineFor(argumentFor(replica))), textFor('each'), lineFor('NODE')),
  ];
}

/** Advises more masters. `scale` adds only whole shards, so its command has a placeholder for each node of a shard. */
function moreVotersRemedy(topology: Topology): Remedy {
  const seeds = seedsOf(topology);
  if (mastersOf(topology).filter((master) => master.slotCount > 0 || isUp(master)).length >= fewestMasters)
    return inspect('Give slots to the empty masters', advice`trib rebalance ${seeds} --use-empty-masters`);
  const replicas = Math.max(...slotHolders(topology).map(({ id }) => replicasOf(topology, id).length));
  const shard = Array.from({ length: 1 + replicas }, () => 'NEW_HOST:PORT').join();
  return inspect(
    `Add shards until there are ${fewestMasters}`,
    advice`trib scale ${seeds} --add ${shard} --replicas ${replicas}`,
  );
}

/**
 * Advises moving masters out of a host or zone that has too many of them. If failovers can end the risk, the
 * finding has that remedy already.
 */
function movingRemedies(topology: Topology, { nodes }: Finding): Remedy[] {
  const masters = slotHolders(topology);
  // The address that the operator has given is probably in scripts too, so that node stays.
  const moved = masters.find(({ id, address }) => nodes.includes(id) && !sameAddress(address, topology.seed));
  // Fewer than three masters never have a spare vote.
  if (moved === undefined || masters.length < 3) return [];
  return [
    inspect(
      'Move masters to further hosts or zones, until each has fewer than half of them',
      advice`trib replace-node ${seedsOf(topology)} ${argumentFor(moved)} NEW_HOST:PORT`,
    ),
  ];
}

function mismatchRemedies(topology: Topology, node: ClusterNode, fix: (text: string) => Remedy): Remedy[] {
  const ofBind = bindRemedies(topology, node);
  if (ofBind.length > 0) return ofBind;
  return [
    fix('Make all nodes use the network that most of them use'),
    asAlternative(
      inspect('Or choose the address', redisCli(node, 'config', 'set', 'cluster-announce-ip', 'IP')),
    ),
  ];
}

/** For a node whose settings are unknown, and that may have a `loopbackSourceFault`. The command helps in any case. */
function bindRemedies(topology: Topology, node: ClusterNode): Remedy[] {
  const [neighbor] = peersOverLoopback(topology, node);
  if (neighbor === undefined || pathEndOf(node) !== undefined) return [];
  const host = [node.ip, neighbor.address.host, listedIp(neighbor, neighbor.id)].find(isRoutable);
  if (host === undefined || versionFrom(node.view ?? neighbor).major >= 7) return [];
  const text = say`${mention(neighbor)} lists it at a loopback address, as happens on Redis 6 if bind begins with one. Let it announce its address`;
  const command = redisCli(
    { address: { ...node.address, host } },
    'config',
    'set',
    'cluster-announce-ip',
    host,
  );
  return [{ ...inspect(text, command), nodes: [node.id] }];
}

/** A node that was reset does not know that it had a cluster, whose other nodes may be down. */
function loneRemedies({ unanswered = [] }: Topology, name: string): Remedy[] {
  const create = inspect('Create a cluster', advice`trib create ${name} HOST:PORT HOST:PORT ...`);
  const add = asAlternative(inspect('Or add it to one', advice`trib add-node ${name} EXISTING_HOST:PORT`));
  if (unanswered.length === 0) return [create, add];
  const text = say`Nothing answers at ${shortList(unanswered.map(mention))}. If a cluster ran there, start the node with the newest data on disk, and check again`;
  return [{ action: 'start', text }, asAlternative({ ...create, text: 'Otherwise create a cluster' }), add];
}

/** A master that all others have forgotten leaves no trace but its slots, and deletes its keys once they are assigned. */
function forgottenShard({ slots }: Finding, topology: Topology): Remedy[] {
  const smallest = Math.min(...slotHolders(topology).map(({ slotCount }) => slotCount));
  if (countSlots(slots) < smallest / 2) return [];
  return [
    listRemedy(
      topology,
      'If a node that the cluster has forgotten may have their keys, add its address first; start it if it is down',
    ),
  ];
}

export function listRemedy(topology: Topology, text: string, command: 'check' | 'fix' = 'check'): Remedy {
  return { action: 'list', text, command: advice`trib ${command} ${seedsOf(topology)},HOST:PORT` };
}

/** A replica without a link to its master refuses to send a snapshot. */
export function saveRemedy(node: ClusterNode): Remedy {
  const isUnlinked = node.view?.masterLinkUp === false;
  return {
    action: 'save',
    nodes: [node.id],
    text: say`Save the keys of ${mention(node)}${isUnlinked ? ', and copy the RDB file out of its folder' : ''}`,
    command: isUnlinked ? redisCli(node, 'save') : redisCli(node, '--rdb', savedFileOf(node)),
  };
}

export function savedFileOf({ address }: ClusterNode): string {
  return `${address.host}-${address.port}.rdb`;
}

/** A node whose bus port is not its port + 10000, among nodes whose bus ports are, probably announces another port. */
function portRemedies(topology: Topology, node: ClusterNode): Remedy[] {
  const isUsual = ({ address, busPort }: ClusterNode): boolean => busPort === address.port + BUS_PORT_OFFSET;
  const port = node.busPort - BUS_PORT_OFFSET;
  if (isUsual(node) || port <= 0 || !answeringNodes(topology).every(isUsual)) return [];
  const text = `Its bus port suggests that it listens on port ${port}. If so, correct its cluster-announce-port, -tls-port or -client-port`;
  return [{ ...inspect(text), nodes: [node.id] }];
}

/** Brings back a node that is not up. Not for a master that is gone and still has slots. */
export function nodeRemedies(topology: Topology, node: ClusterNode): Remedy[] {
  const [name, nodes] = [mention(node), [node.id]];
  const onNode = (text: Text, command?: AdvisedCommand): Remedy[] => [
    { action: 'inspect', text, nodes, ...(command !== undefined && { command }) },
  ];
  switch (stateOf(topology, node)) {
    case 'up':
      return node.view?.countFailure === undefined ? [] : [{ ...checkAgain(topology), text: 'Check again' }];
    case 'loading':
      return [
        {
          action: 'wait',
          text: say`Wait until ${name} has loaded its data`,
          nodes,
          several: { text: 'Wait until they have loaded their data' },
        },
      ];
    case 'busy':
      return onNode(
        'Wait for the script, or end it (FUNCTION KILL for a function)',
        redisCli(node, 'script', 'kill'),
      );
    case 'max-clients':
      return onNode(say`Close some clients of ${name}, then raise its maxclients`);
    case 'denied':
      if (node.silenceKind === 'tls')
        return onNode(say`Correct the certificate or the TLS settings of ${name}`);
      return onNode(say`Give ${name} the password and the ACL users of the other nodes`);
    case 'protected':
      return [unprotectRemedy(node)];
    case 'stale':
      return onNode('Let it answer', redisCli(node, 'config', 'set', 'replica-serve-stale-data', 'yes'));
    case 'not-clustered':
      return onNode(
        say`Save the data of ${name}, and restart it with cluster-enabled yes and its nodes.conf`,
      );
    case 'unreachable-from-here':
      return seemsJustFailed(topology, node)
        ? [justFailedRemedy(topology, node)]
        : [...bindRemedies(topology, node), ...portRemedies(topology, node), reachRemedy(node)];
    case 'down':
      return startRemedies(topology, node);
    case 'replaced':
    case 'other-cluster':
      return [
        ...(topology.outsiders === undefined
          ? [listRemedy(topology, 'To see which keys the new node has, add its address')]
          : []),
        isRemovable(topology, node) ? removal(topology, node, 'Remove its old ID') : checkAgain(topology),
      ];
  }
}

function justFailedRemedy(topology: Topology, node: ClusterNode): Remedy {
  const text = say`${mention(node)} has probably just failed, or runs a slow command. Check again after the node timeout`;
  return withPlural(
    { ...checkAgain(topology), nodes: [node.id], text },
    'They have probably just failed. Check again after the node timeout',
  );
}

function reachRemedy(node: ClusterNode): Remedy {
  const textFor = (name: Text): Text =>
    say`Run trib on a host that reaches ${name}, add --proxy, or list a forwarded port for it too. If that is not its address, correct its cluster-announce-* settings. If it has just failed, check again after the node timeout${node.silenceKind === 'no-reply' ? '. If it accepts connections but answers no client, it may be under CLIENT PAUSE ALL, which ends only by itself' : ''}`;
  return withPlural(
    { action: 'connect', nodes: [node.id], text: textFor(mention(node)) },
    textFor('each node'),
  );
}

function startRemedies(topology: Topology, node: ClusterNode): Remedy[] {
  const saves = fileRemedies(topology, node);
  // Nothing shows any more whether a replica has replaced it, and with all its writes.
  const caveat = (whose: string): string =>
    node.role === 'master' && saves.length === 0
      ? `, after you have copied ${whose} files: they may have writes that no other node has`
      : '';
  const start = withPlural(
    { action: 'start', text: say`Start ${mention(node)} again${caveat('its')}`, nodes: [node.id] },
    `Start them again${caveat('their')}`,
  );
  if (!isRemovable(topology, node)) return [...saves, start];
  if (hasReturnedAnew(topology, node))
    return [
      ...saves,
      withPlural(
        removal(topology, node, 'Another node has its hostname now. Remove its old ID'),
        'Other nodes have their hostnames now. Remove the old IDs, and any other dead node',
        advice`trib del-node ${seedsOf(topology)} --failed`,
      ),
    ];
  const remove = asAlternative(removal(topology, node, 'Or remove it'));
  return [
    ...saves,
    start,
    ...replacementRemedies(topology, node),
    withPlural(
      remove,
      'Or remove each, or all with --failed',
      advice`trib del-node ${seedsOf(topology)} NODE`,
    ),
  ];
}

/** `replace-node` needs all masters with slots. For a dead master, it finds the successor by its shard ID. */
function replacementRemedies(topology: Topology, node: ClusterNode): Remedy[] {
  const holders = slotHolders(topology);
  const isShardKnown =
    node.masterId === undefined
      ? holders.every(({ view }) => view !== undefined && hasTrait(versionFrom(view), 'shard-ids'))
      : holders.some(({ id }) => id === node.masterId);
  if (!isShardKnown || !holders.every(isUp)) return [];
  const lineFor = (name: string): AdvisedCommand =>
    advice`trib replace-node ${seedsOf(topology)} ${name} NEW_HOST:PORT --copy-setup`;
  const replace = asAlternative(inspect('Or replace it with an empty node', lineFor(argumentFor(node))));
  return [withPlural(replace, 'Or replace each with an empty node', lineFor('NODE'))];
}

/** A node without slots copies a master when it returns. If that has restarted since, it may have less data. */
function fileRemedies(topology: Topology, node: ClusterNode): Remedy[] {
  const master = nodeById(topology, node.masterId ?? '');
  const goneSeconds = secondsGone(topology, node) ?? Number.POSITIVE_INFINITY;
  // Uptimes are rounded down to seconds.
  const mayHaveRestarted = ({ view }: ClusterNode): boolean =>
    view === undefined ||
    (view.failedSeconds?.has(node.id) !== true &&
      view.uptimeSeconds !== undefined &&
      view.uptimeSeconds <= goneSeconds + 1);
  const isInDoubt =
    master === undefined
      ? slotHolders(topology).some(mayHaveRestarted)
      : !isUp(master) || mayHaveRestarted(master);
  if (!isInDoubt || node.suspectedBy.length === 0) return [];
  const textFor = (name: Text): Text =>
    say`Copy the files of ${name} first: it overwrites them with the data of a master that may have lost writes since`;
  return [withPlural({ action: 'save', text: textFor(mention(node)), nodes: [node.id] }, textFor('each'))];
}

export function checkAgain(topology: Topology): Remedy {
  return {
    action: 'wait',
    text: 'Resolve the other errors first, then check again',
    command: advice`trib check ${seedsOf(topology)}`,
  };
}

function removal(topology: Topology, node: ClusterNode, text: string): Remedy {
  // Peers drop the address of an old ID as soon as they reach the node that has taken it.
  const name = stateOf(topology, node) === 'down' ? argumentFor(node) : node.id;
  return { action: 'run', text, command: advice`trib del-node ${seedsOf(topology)} ${name}` };
}

/** False while slots or the keys of replicas depend on the node, or a node that is loading could not forget it. */
function isRemovable(topology: Topology, { id }: ClusterNode): boolean {
  return (
    topology.nodes.every(({ refusal }) => refusal === undefined) &&
    replicasOf(topology, id).every(({ view }) => (view?.keyCount ?? 0) === 0) &&
    viewsOf(topology).every((view) => (lineIn(view, id)?.slots.length ?? 0) === 0) &&
    topology.nodes.every(({ migrating, importing }) =>
      [...migrating, ...importing].every(({ nodeId }) => nodeId !== id),
    )
  );
}

/**
 * Advises finishing the removal of nodes that were removed while they were down, and have returned. Such a
 * node knows members that do not know it.
 */
function removals(topology: Topology): Remedy[] {
  const views = viewsOf(topology);
  return topology.nodes.flatMap((node) => {
    const strangers = views.filter((view) => lineIn(view, node.id) === undefined);
    const member = strangers.find(({ id }) => node.view && lineIn(node.view, id));
    if (member === undefined || node.slotCount > 0 || 2 * strangers.length < views.length) return [];
    return asAlternative(
      inspect(
        say`If you have removed ${mention(node)}, finish that instead, because fix would bring it back`,
        advice`trib del-node ${nameOfNode(member)} ${nameOfNode(node)} --if-exists`,
      ),
    );
  });
}
