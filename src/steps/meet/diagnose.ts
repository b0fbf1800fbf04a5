/** Finds the setting that keeps nodes from connecting, where that shows only after they have tried. */

import { ifFailed } from '../../client/command.ts';
import type { ClientPool } from '../../client/pool.ts';
import type { MissingLink } from '../../cluster/addresses/links.ts';
import { type PathFault, sourceFault } from '../../cluster/addresses/paths.ts';
import { isSettled } from '../../cluster/model/merge.ts';
import { lineIn } from '../../cluster/model/topology.ts';
import { asState } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { nameOfRef } from '../../plan/plan.ts';
import { askNetwork } from '../../survey/peer-address.ts';
import type { Sidecar } from '../../survey/sidecar.ts';
import { findSidecar, hasStrayAddresses } from '../../survey/sidecar.ts';
import type { Group } from './addresses.ts';

/** Finds a node that a peer tries to reach at an address on which it does not listen. */
export async function findWrongSource(
  missing: readonly MissingLink[],
  { nodes, views }: Group,
  pool: ClientPool,
): Promise<PathFault | undefined> {
  const asking = nodes.map(
    async (node) => [node.id, await askNetwork(pool.at(node)).catch(ifFailed(undefined))] as const,
  );
  const networks = new Map(await Promise.all(asking));
  for (const { from, to } of missing) {
    const [view, network] = [views.find(({ id }) => id === from.id), networks.get(to.id)];
    // Behind NAT, a node is rightly listed at an address that it lacks.
    if (view === undefined || network?.boundIps?.includes(await pool.at(to).remoteIp()) !== true) continue;
    // A handshake has no ID yet, so it may be with any node that has this bus port.
    const isOfOther = (ip: string): boolean =>
      nodes.some(
        ({ id, busPort }) =>
          busPort === to.busPort && !lineIn(view, id) && networks.get(id)?.boundIps?.includes(ip) !== false,
      );
    const line =
      lineIn(view, to.id) ??
      view.lines.find((one) => !isSettled(one) && one.busPort === to.busPort && !isOfOther(one.ip));
    const fault = line?.ip && sourceFault({ name: nameOfRef(to), network }, line.ip);
    if (fault) return fault;
  }
  return undefined;
}

/** Throws a TribError ("timeout") if the sidecar proxy of a service mesh has given nodes wrong addresses. */
export async function refuseSidecar(group: Group, pool: ClientPool): Promise<void> {
  const sidecar = hasStrayAddresses(group.views) ? await suspectSidecar(group, pool) : undefined;
  if (sidecar !== undefined) throw new TribError('timeout', sidecar.message, { hint: sidecar.remedies });
}

/**
 * Looks for a sidecar proxy as the likely cause of missing links. This needs no wrong address as proof,
 * because a node that never gets into the cluster leaves none.
 */
export function suspectSidecar({ nodes, views }: Group, pool: ClientPool): Promise<Sidecar | undefined> {
  const linesOf = (id: string) => views.find((view) => view.id === id)?.lines ?? [];
  return findSidecar(
    pool,
    nodes.map((node) => ({ ...node, lines: linesOf(node.id) })),
  );
}

export function withSuspicion(error: Error, sidecar: Sidecar | undefined): Error {
  if (sidecar === undefined || !(error instanceof TribError)) return error;
  const hint = [asState(sidecar.message), ...sidecar.remedies, ...error.remedies];
  return new TribError(error.code, error.text, { ...error.asCause, hint });
}
