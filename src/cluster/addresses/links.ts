/** Finds the links of the cluster bus that a node still lacks. Pure. */
import { say, type Text } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { isFailing, isSettled } from '../model/merge.ts';
import { type ClusterNode, lineIn, type NodeView } from '../model/topology.ts';

type End = Pick<ClusterNode, 'id' | 'address' | 'busPort'>;

export interface MissingLink {
  readonly from: End;
  readonly to: End;
  readonly why: 'unknown' | 'handshake' | 'disconnected' | 'failing';
}

/** `view`: that of `from`. */
export function missingLinks(view: NodeView, from: End, others: readonly End[]): MissingLink[] {
  const handshakes = view.lines.filter((line) => !isSettled(line));
  return others.flatMap((to): MissingLink[] => {
    const line = lineIn(view, to.id);
    if (line !== undefined && line.linkState !== 'connected') return [{ from, to, why: 'disconnected' }];
    if (line !== undefined) return isFailing(line) ? [{ from, to, why: 'failing' }] : [];
    const { host, port } = to.address;
    const isName = !/^[\d.]+$|:/.test(host);
    const isMet = handshakes.some((seen) => seen.port === port && (seen.ip === host || isName));
    return [{ from, to, why: isMet ? 'handshake' : 'unknown' }];
  });
}

/** `views`: those of the nodes, in their order. */
export function missingAmong(views: readonly NodeView[], nodes: readonly End[]): MissingLink[] {
  return nodes.flatMap((node, index) => missingLinks(views[index] as NodeView, node, nodes));
}

export function describeLink({ from, to, why }: MissingLink): Text {
  const [a, b] = [mention(from.address), mention(to.address)];
  return {
    unknown: say`${a} does not know ${b} (bus port ${to.busPort}) yet`,
    handshake: say`${a} gets no reply to its handshake from the bus port ${to.busPort} of ${b}`,
    disconnected: say`${a} is not connected to the bus port ${to.busPort} of ${b}`,
    failing: say`${a} still reports ${b} as failing`,
  }[why];
}
