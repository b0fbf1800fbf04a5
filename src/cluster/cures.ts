/**
 * Suggests a remedy for each finding about a cluster: a sentence with command lines between backquotes, so that a
 * view can highlight them. Pure.
 */
import type { Finding } from './health.ts';
import {
  type ClusterNode,
  nameOfNode,
  nodeById,
  replicasOf,
  slotHolders,
  type Topology,
} from './topology.ts';

/** Undefined if the message suffices or nothing has to be done. */
export function cureOf(finding: Finding, topology: Topology): string | undefined {
  const seed = nameOfNode({ address: topology.seed });
  const [node] = finding.nodes.flatMap((id) => nodeById(topology, id) ?? []);
  const name = node === undefined ? 'HOST:PORT' : nameOfNode(node);
  switch (finding.kind) {
    case 'not-in-cluster':
      return `Create a cluster: \`trib create ${name} HOST:PORT HOST:PORT ...\`, or add it to one: \`trib add-node ${name} EXISTING_HOST:PORT\`.`;
    case 'unreachable':
      return node === undefined ? undefined : unreachableCure(node, topology, seed);
    case 'uncovered-slots':
      return node === undefined
        ? `\`trib fix ${seed}\` assigns them to the masters.`
        : unreachableCure(node, topology, seed);
    case 'failing':
      return node?.view === undefined && node !== undefined
        ? unreachableCure(node, topology, seed)
        : `Open the ports ${node?.address.port} and ${node?.busPort} of this host to all other nodes.`;
    case 'broken-link':
      return `Open port ${node?.busPort} of this host to all other nodes.`;
    case 'disagreement':
      return `If it lasts longer than a few seconds: \`trib fix ${seed}\`.`;
    case 'open-slots':
      return `\`trib fix ${seed}\` finishes or cancels the move.`;
    case 'open-on-replica':
      return `\`trib fix ${seed}\` closes them.`;
    case 'multiple-owners':
      return `\`trib fix ${seed}\` leaves them to one master, with all keys.`;
    case 'unknown-node':
      return `If it was added a moment ago, wait: \`trib wait ${seed} --for converged\`. Otherwise connect it: \`trib call ${seed} cluster meet ${node?.address.host} ${node?.address.port}\`.`;
    case 'unknown-master':
      return `Remove the replica and add it again: \`trib del-node ${seed} ${name}\`, then \`trib add-node ${name} ${seed} --replica\`.`;
    case 'epoch-collision':
      return 'The masters resolve this themselves within seconds.';
    case 'replica-without-link':
      return node?.view?.replication.syncing === true
        ? `Wait for it: \`trib wait ${seed} --for replicas\`.`
        : 'If this persists, see the log of the replica; often masterauth is missing or wrong.';
    case 'replica-behind':
      return `Wait for it: \`trib wait ${seed} --for replicas\`. If it does not catch up, check the load and the network of its host.`;
    case 'master-without-replica':
      return `Add one: \`trib add-node NEW_HOST:PORT ${seed} --replica --master-id ${name}\`.`;
    case 'not-serving':
      return `New masters serve after their node timeout, at most 5 s: \`trib wait ${seed}\`.`;
    case 'replica-beside-master':
      return 'Write the wanted layout into a topology file, with a zone for each node, and run `trib apply FILE`.';
    case 'refuses-writes':
      // It depends on the reason.
      return finding.cure;
    case 'majority-at-risk':
      return `Promote replicas on other hosts or in other zones: \`trib failover ${seed} REPLICA\`.`;
    case 'configuration-drift':
      return driftCure(finding, seed);
    case 'incompatible-servers':
      return `Remove the nodes of one kind: \`trib del-node ${seed} NODE --drain\`.`;
    case 'failed-migration':
      return `\`trib fix ${seed}\` cancels it. The source has all keys.`;
    case 'untested-version':
    case 'migrating-slots':
      return undefined;
    default:
      // Does not compile if a kind has no case.
      return finding.kind satisfies never;
  }
}

/** Remedy for a node that does not answer. */
function unreachableCure(node: ClusterNode, topology: Topology, seed: string): string {
  const name = nameOfNode(node);
  if (node.slotCount === 0) return `Start it again, or remove it: \`trib del-node ${seed} ${name}\`.`;
  const successor = replicasOf(topology, node.id).find(({ view }) => view !== undefined);
  // Without a majority of the masters, no replica can be elected.
  const voters = slotHolders(topology);
  const hasMajority = voters.filter(({ view }) => view !== undefined).length > voters.length / 2;
  const way = hasMajority ? '--force' : '--takeover';
  return successor === undefined
    ? `Start it again. If its data is lost, assign its slots to other masters: \`trib fix ${seed} --fix-with-unreachable-masters\`.`
    : `Start it again, or promote its replica: \`trib failover ${seed} ${nameOfNode(successor)} ${way}\`.`;
}

function driftCure({ message }: Finding, seed: string): string | undefined {
  const setting = /^Setting (\S+) is not/.exec(message)?.[1];
  if (setting === undefined) return undefined;
  return `\`trib call ${seed} config set ${setting} VALUE\` sets it everywhere.`;
}
