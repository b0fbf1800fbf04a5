/** Keeps a repair from making a cluster of a node that a service mesh has kept from joining the others. */

import type { ClientPool } from '../../client/pool.ts';
import { nameOfNode, type Topology } from '../../cluster/model/topology.ts';
import { advice, asAlternative } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { isRoutable } from '../../protocol/text/ips.ts';
import { askNetwork } from '../../survey/peer-address.ts';
import { findSidecar } from '../../survey/sidecar.ts';

/**
 * Throws a TribError ("unsafe") for an empty node behind a sidecar that knows no other and announces no
 * address.
 */
export async function refuseLoneBehindSidecar(pool: ClientPool, { nodes }: Topology): Promise<void> {
  const [node] = nodes;
  if (node?.view === undefined || nodes.length > 1 || node.slotCount + node.view.keyCount > 0) return;
  const sidecar = await findSidecar(pool, [node.view]);
  if (sidecar === undefined) return;
  // If CONFIG is denied, a routable address in the node's own line is taken as cluster-announce-ip.
  if (isRoutable(node.ip) && (await askNetwork(pool.at(node))) === undefined) return;
  const name = nameOfNode(node);
  throw new TribError(
    'unsafe',
    say`${mention(name)} knows no other node, and would get all slots. ${sidecar.message}`,
    {
      reason: 'cluster-unhealthy',
      node: name,
      unchanged: true,
      hint: [
        ...sidecar.remedies,
        say`Then create the cluster from all its nodes: ${advice`trib create ${name} HOST:PORT HOST:PORT...`}`,
        asAlternative(
          say`For a cluster of this node alone: ${advice`trib create ${name} --allow-few-masters`}`,
        ),
      ],
    },
  );
}
