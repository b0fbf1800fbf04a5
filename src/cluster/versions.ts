/** Names the versions of nodes, and finds those that trib was not tested with. Pure. */
import { isNewerThanKnown, isTested } from '../protocol/text/releases.ts';
import { nameOfServer, versionFrom } from '../protocol/text/server-replies.ts';
import type { Finding } from './finding.ts';
import { type ClusterNode, type NodeView, namesOf, type Topology } from './topology.ts';

/** "7.0.15" or "bundled". */
export function shortVersion(view: NodeView | undefined): string | undefined {
  return view?.isBundled ? 'bundled' : view?.version;
}

export function findUntestedVersions(topology: Topology): Finding[] {
  const groups = new Map<string, { readonly isNewer: boolean; readonly nodes: ClusterNode[] }>();
  for (const node of topology.nodes) {
    const { view } = node;
    if (view === undefined || view.version === '' || view.isBundled || isTested(versionFrom(view))) continue;
    const group = groups.get(nameOfServer(view)) ?? {
      isNewer: isNewerThanKnown(versionFrom(view)),
      nodes: [],
    };
    group.nodes.push(node);
    groups.set(nameOfServer(view), group);
  }
  return [...groups].map(([server, { isNewer, nodes }]) => ({
    kind: 'untested-version',
    severity: 'note',
    message: `trib was not tested with ${server}${isNewer ? ', which is newer than it' : ''}: ${namesOf(nodes)}.`,
    nodes: nodes.map(({ id }) => id),
    slots: [],
  }));
}
