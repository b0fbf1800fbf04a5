/** Describes a cluster as a layout from which it does not differ. Pure. */

import {
  type ClusterNode,
  hasAddress,
  lineIn,
  nodeById,
  slotHolders,
  type Topology,
} from '../../cluster/model/topology.ts';
import type { Layout, LayoutNode } from '../../cluster/placement/layout.ts';
import { compareTexts } from '../../core/compare-texts.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { balance } from '../../plan/balance.ts';
import { SLOT_COUNT } from '../../protocol/slots/key-slot.ts';
import { type Address, formatAddress, mention } from '../../protocol/text/addresses.ts';
import { layoutThresholdPercent } from '../topology/plan-differences.ts';

/** Masters in the order of their slots, each followed by its replicas. Throws a TribError ("failed") without any. */
export function layoutOf(topology: Topology): Layout {
  const holders = slotHolders(topology).map((node) => ({ node, weight: 1 }));
  if (holders.length === 0)
    throw new TribError('failed', say`${mention(topology.seed)} is not in a cluster yet: no node has slots.`);
  const isEven = balance(holders, layoutThresholdPercent, undefined).transfers.length === 0;
  const rankOf = ({ id, masterId }: ClusterNode): number =>
    2 * (nodeById(topology, masterId ?? id)?.slots[0]?.first ?? SLOT_COUNT) + Number(masterId !== undefined);
  const nameOf = (node: ClusterNode): string => formatAddress(addressOf(node, topology));
  const nodes = topology.nodes
    .filter(hasAddress)
    .sort((a, b) => rankOf(a) - rankOf(b) || compareTexts(nameOf(a), nameOf(b)))
    .map((node): LayoutNode => {
      const master = nodeById(topology, node.masterId ?? '');
      return {
        address: addressOf(node, topology),
        zone: node.view?.zone || undefined,
        role: node.role,
        replicaOf: master?.role === 'master' && hasAddress(master) ? addressOf(master, topology) : undefined,
        weight: node.role === 'replica' || (isEven && node.slotCount > 0) ? 1 : node.slotCount,
      };
    });
  return { masters: undefined, replicas: undefined, nodes };
}

/** The seed may have been reached as localhost or through a service, so it gets the address that its peers use. */
function addressOf(node: ClusterNode, { nodes: [seed, ...others], listed }: Topology): Address {
  const peer = node === seed && listed === undefined ? others.find(({ view }) => view)?.view : undefined;
  const line = peer && lineIn(peer, node.id);
  return line === undefined || line.ip === '' ? node.address : { host: line.ip, port: line.port };
}
