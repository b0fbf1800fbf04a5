/** Names the addresses that the operator has listed, and that a command leaves out because they are no members. Pure. */

import { isAlone } from '../cluster/model/node-state.ts';
import type { ClusterNode, Topology } from '../cluster/model/topology.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { type TribEvent, warning } from '../events/events.ts';
import { mention, sameAddress } from '../protocol/text/addresses.ts';

function listedOutsiders({ outsiders = [], listed = [] }: Topology): ClusterNode[] {
  return outsiders.filter(({ address, view }) => view && listed.some((one) => sameAddress(one, address)));
}

export function outsiderWarnings(topology: Topology): TribEvent[] {
  return listedOutsiders(topology).map((node) =>
    warning(say`${mention(node)} is left out: it is not in the cluster of ${mention(topology.seed)}.`),
  );
}

/** For a comparison, whose success would seem to hold for both clusters. Throws a TribError ("usage"). */
export function refuseSecondCluster(topology: Topology): void {
  const other = listedOutsiders(topology).find((node) => !isAlone(node) || node.slotCount > 0);
  if (other === undefined) return;
  throw new TribError(
    'usage',
    say`${mention(topology.seed)} and ${mention(other)} are in different clusters.`,
    {
      hint: 'This command compares the nodes of one cluster. List only its addresses.',
    },
  );
}
