/** Reports addresses of nodes that their peers or clients cannot use. Pure. */

import { say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { isRoutable } from '../../protocol/text/ips.ts';
import { networkOf } from '../addresses/endpoints.ts';
import {
  addressMismatches,
  bindFault,
  knownIp,
  listedAtLoopback,
  listedIp,
} from '../addresses/listed-addresses.ts';
import { busFaults, loopbackFault, type PathFault, pathEndOf, sourceFault } from '../addresses/paths.ts';
import { type Finding, finding, listNodes } from '../findings/finding.ts';
import {
  type ClusterNode,
  distinctViews,
  lineIn,
  namesOf,
  type Topology,
  viewsOf,
} from '../model/topology.ts';
import { inspect } from '../remedies/remedy.ts';
import { clientFaults } from './client-faults.ts';
import { describeValues } from './drift.ts';

export function findAddressProblems(topology: Topology): Finding[] {
  const { nodes } = topology;
  const mismatches = addressMismatches(topology).map(({ node, fault }) => {
    const ips = describeValues(
      viewsOf(topology),
      (view) => listedIp(view, node.id),
      (views) => (views.length > 10 ? listNodes(views) : namesOf(views)),
    );
    const message = say`Clients get different addresses for ${mention(node)}: ${ips ?? ''}.`;
    const found = finding('address-mismatch', 'warning', message, [node]);
    return fault ? { ...found, remedies: [inspect(say`${fault.cause}. ${fault.remedy}`)] } : found;
  });
  // On a single host, all peers agree on the loopback address.
  const onLoopback = mismatches.length > 0 ? [] : listedAtLoopback(topology);
  const ofBind = bindFault(topology, onLoopback);
  const ofAll = busFaults(nodes.flatMap((node) => pathEndOf(node) ?? []));
  const ofClients = clientFaults(
    viewsOf(topology).map((view) => ({ view, network: networkOf(view.settings) })),
  );
  return [
    ...mismatches,
    ...(ofBind ? [unusableAddress(ofBind, onLoopback, 'Clients get a wrong address')] : []),
    ...ofAll.map((fault) => unusableAddress(fault, nodes)),
    ...unreachedNodes(topology),
    ...wrongForClients(ofClients, topology),
  ];
}

/** `faults`: by ID. */
export function wrongForClients(faults: ReadonlyMap<string, PathFault>, { nodes }: Topology): Finding[] {
  return nodes.flatMap((node) => {
    const fault = faults.get(node.id);
    return fault ? unusableAddress(fault, [node], 'Clients get a wrong address') : [];
  });
}

/** Nodes whose settings explain why no peer is connected to them. */
function unreachedNodes(topology: Topology): Finding[] {
  const views = viewsOf(topology);
  const distinct = distinctViews(views);
  const spansHosts = topology.nodes.some(({ ip }) => isRoutable(ip));
  return topology.nodes.flatMap((node) => {
    const cut = distinct
      .map((view) => lineIn(view, node.id))
      .find((line) => line?.linkState === 'disconnected');
    const end = cut && pathEndOf(node);
    if (cut === undefined || end === undefined || isRoutable(knownIp(views, node.id))) return [];
    // The address of a node that has moved is outdated, which no setting explains.
    const isSource = cut.ip !== '' && cut.ip !== node.ip;
    const fault = (spansHosts && loopbackFault(end)) || (isSource && sourceFault(end, cut.ip));
    return fault ? [unusableAddress(fault, [node])] : [];
  });
}

function unusableAddress(
  { cause, remedy }: PathFault,
  nodes: readonly ClusterNode[],
  effect = 'Links of the cluster bus cannot be opened',
): Finding {
  const message = say`${effect}: ${cause}.`;
  const remedies = [inspect(remedy)];
  return {
    ...finding('unusable-address', 'warning', message, nodes),
    remedies,
    cure: remedies,
  };
}
