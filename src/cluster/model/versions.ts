/** Names the versions of nodes, and finds those that trib was not tested with. Pure. */

import { groupBy } from '../../core/collections.ts';
import { say } from '../../core/text.ts';
import { isNewerThanKnown, isTested } from '../../protocol/text/releases.ts';
import { nameOfServer, versionFrom } from '../../protocol/text/server-replies.ts';
import { type Finding, finding, listNodes } from '../findings/finding.ts';
import { type NodeView, type Topology, viewsOf } from './topology.ts';

/** "7.0.15" or "bundled". */
export function shortVersion(view: NodeView | undefined): string | undefined {
  return view?.isBundled ? 'bundled' : view?.version;
}

export function findUntestedVersions(topology: Topology): Finding[] {
  const untested = viewsOf(topology).filter((view) => view.version !== '' && !isTested(versionFrom(view)));
  return [...groupBy(untested, nameOfServer)].map(([server, views]) => {
    const newer = isNewerThanKnown(versionFrom(views[0])) ? ', which is newer than it' : '';
    const message = say`trib was not tested with ${server}${newer}: ${listNodes(views)}.`;
    return finding('untested-version', 'note', message, views);
  });
}
