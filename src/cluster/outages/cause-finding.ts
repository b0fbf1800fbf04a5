/** Makes the finding for one cause of an outage, and describes the copies in it. Pure. */

import type { Remedy } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { shortList } from '../../core/short-list.ts';
import { say, type Text } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type CopyReport, type Finding, type FindingKind, finding } from '../findings/finding.ts';
import { type ClusterNode, nameOfNode } from '../model/topology.ts';
import { keysOf } from './copies.ts';

export function cause(
  kind: FindingKind,
  message: Text,
  nodes: readonly ClusterNode[],
  remedies: readonly Remedy[],
): Finding {
  return { ...finding(kind, 'error', message, nodes), remedies };
}
export function reportCopy(node: ClusterNode): CopyReport {
  const { id = null, offset = null } = node.view?.replication ?? {};
  return { id: node.id, address: nameOfNode(node), keys: keysOf(node), replicationId: id, offset };
}

export function holdings(nodes: readonly ClusterNode[]): Text {
  return shortList(nodes.map((node) => say`${mention(node)} has ${counted(keysOf(node), 'key')}`));
}
