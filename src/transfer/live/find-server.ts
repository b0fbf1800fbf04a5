/**
 * Finds the present master of a data set outside a cluster. Servers belong together if they share a replication
 * history; their addresses prove nothing.
 */

import { ConnectionLost, ifFailed, NotNow } from '../../client/command.ts';
import { type Peer, replicaAt } from '../../client/peer.ts';
import type { ClientPool } from '../../client/pool.ts';
import { describeServer, OtherServer } from '../../client/proof.ts';
import { orWithFlag } from '../../core/advice.ts';
import type { TribError } from '../../core/errors.ts';
import { forEitherSide } from '../../core/sides.ts';
import { say } from '../../core/text.ts';
import { type Address, formatAddress, mention, sameAddress } from '../../protocol/text/addresses.ts';
import { replicationIdsOf } from '../../protocol/text/history.ts';
import { type InfoFields, infoKeyCount, infoNumber, infoReplicas } from '../../protocol/text/info.ts';
import { findMasterNamed } from '../../sentinel/find.ts';
import { type FoundServer, findServer, notTogether } from '../../survey/addresses.ts';
import { findListedServer, refuseOtherGroups, surveySentinel } from '../../survey/sentinels.ts';
import { askMaster, surveyOptions, type View } from './ask-master.ts';
import { NeedsRoute } from './needs-route.ts';
import { allSlots, type Finder, type Layout, positionIn } from './shard.ts';

const maxReplicaChain = 8;

/** Without Sentinels nobody has the authority to name another master, so only the given servers count. */
export function serverFinder(pool: ClientPool, seeds: readonly Address[]): Finder {
  let given: readonly FoundServer[] = [];
  let seenMs = 0;
  const refused = new Set<string>();
  const findAnew = async (earlier: Layout | undefined): Promise<View> => {
    const answers = await Promise.allSettled(seeds.map((seed) => findServer(pool, seed, surveyOptions)));
    const found = answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
    const failure: unknown = answers.find((answer) => answer.status === 'rejected')?.reason;
    const sinceMs = pool.clock.monotonicMs() - seenMs;
    const isOwn = (server: FoundServer): boolean => {
      if (earlier === undefined || sharesName(earlier, server)) return true;
      // Remember a refusal: the uptime is not exact, so a later survey could accept the same server.
      if (!isRestartOf(earlier, server, sinceMs)) refused.add(server.id);
      return !refused.has(server.id);
    };
    // A known replica may have followed its master into a new history.
    const own = found.filter((server) => isOwn(server) || given.some(({ id }) => id === server.id));
    const [first] = own;
    if (first === undefined) throw found[0] === undefined ? failure : otherDataSet(found[0]);
    const master = await masterOf(pool, first, own);
    if (!isOwn(master)) throw otherDataSet(master);
    given = own.filter(({ id, info }) => id === master.id || sharesHistory(info, master.info));
    const other = found.find((server) => !given.includes(server));
    if (earlier === undefined && other !== undefined) throw notTogether(first.address, other.address);
    return master;
  };
  return async (earlier) => {
    const [known] = earlier?.shards ?? [];
    const still = known && (await askMaster(pool, known, false).catch(ifFailed(undefined)));
    // A replica that leads the list decides: it may be promoted, or follow another master.
    const isSettled = still?.info.get('role') === 'master' && given[0]?.id === still.id;
    const master = isSettled ? still : await findAnew(earlier);
    seenMs = pool.clock.monotonicMs();
    return layoutOf(master, replicasOf(master.info, given), [], []);
  };
}

export function sentinelFinder(
  pool: ClientPool,
  seeds: readonly Address[],
  name: string | undefined,
): Finder {
  let sentinels = seeds;
  return async (earlier) => {
    const group = await surveySentinel(pool, sentinels);
    if (earlier === undefined) await refuseOtherGroups(pool, group, seeds);
    const watched = findMasterNamed(group, name, pool.options.isOfSource ? '--from-master' : null);
    const names = group.sentinels.flatMap(({ id }) => (id === '' ? [] : `${id} ${watched.name}`));
    const server = await findListedServer(pool, group, watched.master, surveyOptions);
    const master = await askMaster(pool, server, false);
    if (master.info.get('role') !== 'master')
      throw new NotNow(say`${mention(master.address)} is no longer a master.`);
    // Sentinels list a replication link of trib as a replica with port 0.
    const replicas = watched.replicas
      .filter(({ address }) => address.port !== 0)
      .map(({ address }) => replicaAt(address, replicationIdsOf(master.info)));
    const layout = layoutOf(master, replicasOf(master.info, []), replicas, names);
    if (earlier !== undefined && !layout.names.some((each) => earlier.names.includes(each)))
      throw otherDataSet(master);
    sentinels = group.sentinels.map(({ address }) => address);
    return layout;
  };
}

function sharesHistory(one: InfoFields, other: InfoFields): boolean {
  return replicationIdsOf(one).some((id) => replicationIdsOf(other).includes(id));
}

function sharesName({ names }: Layout, { id, info }: FoundServer): boolean {
  return [id, ...replicationIdsOf(info)].some((name) => names.includes(name));
}

/** A master loses its history in most restarts. `sinceMs`: how long ago it last answered. */
function isRestartOf({ shards: [master] }: Layout, { address, info }: FoundServer, sinceMs: number): boolean {
  if (master === undefined || !sameAddress(master.address, address)) return false;
  // The uptime is the difference of two whole seconds.
  const hasStarted = ((infoNumber(info, 'uptime_in_seconds') ?? 0) - 1) * 1000 <= sinceMs;
  const isAlike = ['tcp_port', 'config_file'].every((field) => info.get(field) === master.info.get(field));
  // Servers before 7.0 do not tell what they have loaded. A sync stops by itself if most keys are gone.
  const hasLoaded =
    info.get('loading') === '1' ||
    info.get('aof_enabled') === '1' ||
    info.get('rdb_last_load_keys_loaded') !== '0';
  return hasStarted && isAlike && (hasLoaded || infoKeyCount(info) * 2 <= infoKeyCount(master.info));
}

function otherDataSet({ address, info }: FoundServer): TribError {
  return new OtherServer(address, describeServer(info), 'one with the data that trib has read so far');
}

/** Follows a replica to its master, which is among the `given` servers or at the address that the replica uses. */
async function masterOf(pool: ClientPool, start: FoundServer, given: readonly FoundServer[]): Promise<View> {
  let view = await askMaster(pool, start, false);
  for (let hops = 0; view.info.get('role') !== 'master'; hops++) {
    const { info } = view;
    if (hops === maxReplicaChain) throw new NotNow(say`${mention(start.address)} has no master.`);
    const address = { host: info.get('master_host') ?? '', port: infoNumber(info, 'master_port') ?? 0 };
    const master =
      given.find((other) => other.info.get('role') === 'master' && sharesHistory(other.info, info)) ??
      (await findServer(pool, address, surveyOptions).catch(aboutMasterOf(view.address)));
    if (master.id === view.id || !sharesHistory(master.info, info))
      throw new OtherServer(
        address,
        describeServer(master.info),
        say`the master whose data ${mention(view.address)} has`,
      );
    view = await askMaster(pool, master, false);
  }
  return view;
}

function aboutMasterOf(replica: Address): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof ConnectionLost)) throw error;
    throw new NeedsRoute(say`${mention(replica)} is a replica, and trib needs its master. ${error.text}`, {
      reason: error.reason,
      node: error.node,
      hint: forEitherSide(({ flag }) =>
        orWithFlag(
          say`If the master runs, add ${flag('proxy')}, or list a forwarded port for it too.`,
          flag('proxy').words,
        ),
      ),
    });
  };
}

/** The replicas that a master lists. If all on one port are among the `given` servers, these have the addresses. */
function replicasOf(master: InfoFields, given: readonly FoundServer[]): Peer[] {
  const listed = infoReplicas(master);
  const own = [...new Map(given.map((one) => [one.id, one])).values()].filter(
    ({ info }) => info.get('master_link_status') === 'up',
  );
  const isGiven = ({ port }: Address): boolean =>
    own.filter(({ info }) => infoNumber(info, 'tcp_port') === port).length >=
    listed.filter((other) => other.port === port).length;
  const addresses = [...listed.filter((one) => !isGiven(one)), ...own.map(({ address }) => address)];
  const distinct = new Map(addresses.map((address) => [formatAddress(address), address]));
  return [...distinct.values()].map((address) => replicaAt(address, replicationIdsOf(master)));
}

/** `others`: replicas that the master may not list at present. */
function layoutOf(
  { id, address, info }: View,
  replicas: readonly Peer[],
  others: readonly Peer[],
  otherNames: readonly string[],
): Layout {
  const history = replicationIdsOf(info);
  const further = others.filter((other) => !replicas.some((one) => sameAddress(one.address, other.address)));
  const slots = { slots: allSlots, migrating: [], importing: [] };
  return {
    shards: [{ id, address, info, position: positionIn(info), replicas, ...slots }],
    nodes: [{ id, address }, ...replicas, ...further],
    names: [id, ...history, ...otherNames].filter((name) => name !== ''),
    lines: [],
  };
}
