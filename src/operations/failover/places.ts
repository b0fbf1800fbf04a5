/** Finds the nodes of the host or zone that an operator names, and plans the failovers for a placement. */

import type { ClientPool } from '../../client/pool.ts';
import type { ClusterNode, Topology } from '../../cluster/model/topology.ts';
import { namesOfPlaces, type PlaceKind, placeOf } from '../../cluster/placement/master-spread.ts';
import { zoneKey } from '../../cluster/placement/zone-names.ts';
import { TribError } from '../../core/errors.ts';
import { quotedInput } from '../../core/secrets.ts';
import { shortList } from '../../core/short-list.ts';
import type { Planned } from '../../engine/requests/run-request.ts';
import { note, type TribEvent } from '../../events/events.ts';
import { idsOf } from '../../plan/steps/step-kind.ts';
import { nodesWithName, onHost } from '../../survey/named-node.ts';
import { type PlacementRequest, planAwayFrom, planSpread } from './plan-places.ts';

/** Yields notes. Throws a TribError: "usage" for an unknown place, "unsafe". */
export async function* planPlacement(
  topology: Topology,
  request: PlacementRequest,
  pool: ClientPool,
): AsyncGenerator<TribEvent, Pick<Planned, 'plan' | 'request'>> {
  if (!('awayFrom' in request)) {
    const plan = planSpread(topology);
    if (plan.steps.length === 0)
      yield note('The masters are spread as evenly as the replicas that are in sync allow.');
    return { plan };
  }
  const place = request.awayFrom.trim();
  const there = await nodesIn(pool, topology, place);
  const plan = planAwayFrom(topology, place, there);
  if (plan.steps.length === 0) yield note(`${place} has no master with slots.`);
  return { plan, request: { operation: 'failover', place, nodeIds: idsOf(there) } };
}

async function nodesIn(pool: ClientPool, topology: Topology, place: string): Promise<ClusterNode[]> {
  const { nodes } = topology;
  const inZone = nodes.filter((node) => place !== '' && placeOf(node, 'zone') === zoneKey(place));
  if (inZone.length > 0) return inZone;
  // A name that one node announces stands for its machine, with the other nodes on it.
  const there = await onHost(pool, nodes, place.replace(/^\[(.*)\]$/, '$1'));
  const named = there.length > 0 ? there : await nodesWithName(pool, topology, place);
  const hosts = new Set(named.map((node) => placeOf(node, 'host')));
  if (hosts.size > 0) return nodes.filter((node) => hosts.has(placeOf(node, 'host')));
  const list = (kind: PlaceKind): string => shortList(namesOfPlaces(nodes, kind).filter(Boolean));
  throw new TribError('usage', `${quotedInput(place)} is neither a host nor a zone of this cluster.`, {
    hint: `Hosts: ${list('host')}. Zones (--zones or availability-zone): ${list('zone') || 'none'}.`,
  });
}
