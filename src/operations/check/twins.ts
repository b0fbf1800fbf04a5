/**
 * Finds node IDs that two servers use at once, as they do if copies of the volumes of a running cluster are started. The
 * nodes then send clients and replicas to the wrong server. Only reads.
 */

import { ifFailed } from '../../client/command.ts';
import type { Peer } from '../../client/peer.ts';
import { ClientPool } from '../../client/pool.ts';
import { type Finding, finding } from '../../cluster/findings/finding.ts';
import {
  distinctViews,
  lineIn,
  type NodeView,
  type Topology,
  viewsOf,
} from '../../cluster/model/topology.ts';
import { inspect, seedsOf } from '../../cluster/remedies/remedy.ts';
import { advice } from '../../core/advice.ts';
import { filterAsync } from '../../core/collections.ts';
import { shortList } from '../../core/short-list.ts';
import { joinText, say } from '../../core/text.ts';
import { type Address, formatAddress, mention, sameAddress } from '../../protocol/text/addresses.ts';
import { runIdOf } from '../../protocol/text/history.ts';

/** An announced address may lead nowhere from this machine, which must not hold up a check for long. */
const timeoutMs = 500;

/**
 * Returns the findings for node IDs that two servers use. It sends no request if each node has answered at the only
 * address that is listed for it.
 */
export async function twinFindings(
  pool: ClientPool,
  topology: Topology,
  seeds: readonly Address[],
): Promise<Finding[]> {
  const views = viewsOf(topology);
  const peerViews = distinctViews(views);
  // This pool has not learned any forwarded addresses, so it reaches the same servers as a client would.
  const direct = new ClientPool(
    { ...pool.options, retryTimeoutMs: 0, connectTimeoutMs: timeoutMs },
    pool.clock,
  );
  const runIdAt = (id: string, address: Address, via: ClientPool) =>
    via.at({ id, address }).info('server', { timeoutMs }).then(runIdOf, ifFailed(undefined));
  const named = await otherSeeds(direct, seeds.length > 1 ? seeds : [], views);
  const twinsOf = async (view: NodeView) => {
    const twins = await filterAsync(
      otherAddresses(view, peerViews, named),
      async (address) => ![undefined, view.runId].includes(await runIdAt(view.id, address, direct)),
    );
    // A node that has restarted since the survey has another run ID too.
    if (twins.length === 0 || (await runIdAt(view.id, view.address, pool)) !== view.runId) return [];
    return { id: view.id, names: joinText([view.address, ...twins].map(mention), ' and ') };
  };
  const pairs = (await Promise.all(views.map(twinsOf)).finally(() => direct.close())).flat();
  if (pairs.length === 0) return [];
  const message = say`Servers run with the same node ID, so one was started from a copy of the other's files, and clients may be sent to it: ${shortList(
    pairs.map(({ names }) => names),
    '; ',
  )}.`;
  const remedies = [
    inspect(
      'Stop the copies, and keep their files, which may have recent writes. Then check the original nodes',
      advice`trib check ${seedsOf(topology)}`,
    ),
  ];
  return [{ ...finding('duplicate-id', 'error', message, pairs), remedies, cure: remedies }];
}

/**
 * Asks the seeds that are not known members for their IDs, because the operator may have named
 * both servers with one ID.
 */
async function otherSeeds(
  direct: ClientPool,
  seeds: readonly Address[],
  views: readonly NodeView[],
): Promise<Peer[]> {
  const others = seeds.filter((seed) => !views.some(({ address }) => sameAddress(address, seed)));
  const asking = others.map(async (address) => {
    const id = await direct.whoeverIsAt(address).call(['CLUSTER', 'MYID'], { timeoutMs }).catch(ifFailed(''));
    return { id: String(id), address };
  });
  return Promise.all(asking);
}

function otherAddresses(view: NodeView, peerViews: readonly NodeView[], named: readonly Peer[]): Address[] {
  const own = lineIn(view, view.id);
  const listed = [own, ...peerViews.map((peerView) => lineIn(peerView, view.id))].flatMap((line) =>
    line?.ip && !(view.isNameOfOwnIp && line.ip === own?.ip) ? { host: line.ip, port: line.port } : [],
  );
  for (const { id, address } of named) if (id === view.id) listed.push(address);
  const byName = new Map(listed.map((address) => [formatAddress(address), address]));
  byName.delete(formatAddress(view.address));
  return [...byName.values()];
}
