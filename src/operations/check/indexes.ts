/** Finds the masters with slots that lack a search index of another master. Only reads. */

import { ifFailed } from '../../client/command.ts';
import type { ClientPool } from '../../client/pool.ts';
import {
  describeGap,
  describeUnlisted,
  type ModuleHost,
  remediesOfGap,
} from '../../cluster/checks/search-indexes.ts';
import { type Finding, finding } from '../../cluster/findings/finding.ts';
import { type ClusterNode, nodeById, type Topology } from '../../cluster/model/topology.ts';
import { answeringMasters } from '../../cluster/slots/slot-facts.ts';
import type { Remedy } from '../../core/advice.ts';
import { searchModuleIn } from '../../protocol/modules/loaded.ts';
import { askIndexGaps, askModuleHost } from '../../survey/search-indexes.ts';

/** `topology`: surveyed with its settings. */
export async function indexFindings(pool: ClientPool, topology: Topology): Promise<Finding[]> {
  const masters = answeringMasters(topology);
  if (!masters.some(({ view }) => searchModuleIn(view?.modules ?? []))) return [];
  const ask = ({ id, address, view }: ClusterNode): Promise<ModuleHost> => {
    const modules = view?.modules ?? [];
    const unknown = { id, address, modules, indexes: undefined };
    return askModuleHost(pool.at({ id, address }), id, modules).catch(ifFailed(unknown));
  };
  const hosts = await Promise.all(masters.map(ask));
  // Redis 8 neither searches a master without slots nor creates an index on it.
  const serving = hosts.filter(({ id }) => nodeById(topology, id)?.slotCount !== 0);
  const gaps = await askIndexGaps(hosts, serving, (host) => pool.at(host));
  const unlisted = hosts.filter(({ indexes }) => indexes === undefined);
  return [
    ...gaps.map((gap) =>
      withRemedies(finding('missing-index', 'warning', describeGap(gap), gap.masters), remediesOfGap(gap)),
    ),
    ...describeUnlisted(unlisted).map((message) =>
      withRemedies(finding('unknown-indexes', 'note', message, unlisted), [
        { action: 'inspect', text: 'To let trib compare them, allow FT._LIST' },
      ]),
    ),
  ];
}

function withRemedies(found: Finding, remedies: readonly Remedy[]): Finding {
  return { ...found, remedies, cure: remedies };
}
