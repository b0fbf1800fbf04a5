/**
 * Finds the present masters of a cluster, of a single server, or behind Sentinels. Unlike a survey it queries only
 * masters, so that it can run many times a second.
 */
import { ConnectionLost } from '../../client/command.ts';
import type { ClientPool } from '../../client/pool.ts';
import { TribError } from '../../core/errors.ts';
import { SLOT_COUNT } from '../../protocol/slots/key-slot.ts';
import { rangesOf, SlotSet } from '../../protocol/slots/slot-set.ts';
import { type Address, formatAddress } from '../../protocol/text/addresses.ts';
import { type InfoFields, infoNumber, parseInfo } from '../../protocol/text/info.ts';
import { type NodeLine, parseNodes } from '../../protocol/text/nodes.ts';
import { isSentinelInfo, isUnavailable } from '../../protocol/text/server-replies.ts';
import { findMasterNamed } from '../../sentinel/find.ts';
import { clusterNodes, isMaster, ownLineOf } from '../../survey/cluster-nodes.ts';
import { surveySentinel } from '../../survey/sentinels.ts';
import { allSlots, positionIn, type Shard } from './shard.ts';

export interface Layout {
  /** The masters that own or import slots. Together they own all slots. */
  readonly shards: readonly Shard[];
  /** All masters and replicas. */
  readonly nodes: readonly Address[];
  /** Layouts that have a name in common belong to the same data set: node IDs, or addresses outside a cluster. */
  readonly names: readonly string[];
}

/** Throws a ConnectionLost while a slot has no master that answers. */
export type Finder = (earlier: Layout | undefined) => Promise<Layout>;

const timeoutMs = 3000;
const sections = ['server', 'persistence', 'replication', 'keyspace'].map((section) => ['INFO', section]);
const maxReplicaChain = 8;

/** `masterName` chooses among the masters that Sentinels watch. Throws a TribError. */
export async function finderFor(
  pool: ClientPool,
  seeds: readonly Address[],
  masterName: string | undefined,
): Promise<Finder> {
  const info = parseInfo(String(await firstOf(seeds, (seed) => pool.at(seed).demand(['INFO']))));
  if (isSentinelInfo(info)) return sentinelFinder(pool, seeds, masterName);
  if (masterName !== undefined)
    throw new TribError('usage', '--from-master needs the address of a Sentinel in --from.');
  if (info.get('cluster_enabled') === '1') return (earlier) => findInCluster(pool, seeds, earlier);
  // Without Sentinels nobody has the authority to name another master, so only the given servers count.
  return () => firstOf(seeds, (seed) => findMasterOf(pool, seed, maxReplicaChain));
}

/** The first result, or the first error if there is none. */
async function firstOf<T>(addresses: readonly Address[], ask: (address: Address) => Promise<T>): Promise<T> {
  let failure: unknown;
  for (const { host, port } of addresses) {
    try {
      return await ask({ host, port });
    } catch (error) {
      failure ??= error;
    }
  }
  throw failure;
}

function sentinelFinder(pool: ClientPool, seeds: readonly Address[], name: string | undefined): Finder {
  let sentinels = seeds;
  return async () => {
    const group = await surveySentinel(pool, sentinels);
    const { master, replicas } = findMasterNamed(group, name, '--from-master');
    sentinels = group.sentinels.map(({ address }) => address);
    const { shards } = await findMasterOf(pool, master.address, 0);
    // Sentinels list a replication link of trib as a replica with port 0.
    const nodes = [master, ...replicas].map(({ address }) => address).filter(({ port }) => port !== 0);
    return { shards, nodes, names: nodes.map(formatAddress) };
  };
}

async function findMasterOf(pool: ClientPool, address: Address, hops: number): Promise<Layout> {
  const { info } = await ask(pool, address, false);
  if (info.get('role') !== 'master') {
    if (hops === 0) throw new ConnectionLost(`${formatAddress(address)} is no longer a master.`);
    const master = { host: info.get('master_host') ?? '', port: infoNumber(info, 'master_port') ?? 0 };
    return findMasterOf(pool, master, hops - 1);
  }
  const replicas = [...info].flatMap(([field, value]) => {
    const [, host, port] = (/^slave\d+$/.test(field) && /^ip=([^,]+),port=([1-9]\d*)/.exec(value)) || [];
    return host === undefined ? [] : [{ host, port: Number(port) }];
  });
  const nodes = [address, ...replicas];
  const position = positionIn(info);
  return {
    shards: [{ address, info, position, replicas, slots: allSlots, migrating: [], importing: [] }],
    nodes,
    names: nodes.map(formatAddress),
  };
}

interface View {
  readonly address: Address;
  readonly info: InfoFields;
  readonly lines: readonly NodeLine[];
}

async function ask(pool: ClientPool, address: Address, isCluster: boolean): Promise<View> {
  const replies = await pool
    .at(address, 'layout')
    .demandAll(isCluster ? [...sections, clusterNodes] : sections, { timeoutMs })
    .catch((cause: unknown) => {
      throw cause instanceof TribError && isUnavailable(cause.message)
        ? new ConnectionLost(cause.message)
        : cause;
    });
  const lines = isCluster ? parseNodes(String(replies.pop())) : [];
  const info = parseInfo(replies.join('\n'));
  if (info.get('loading') === '1') throw new ConnectionLost(`${formatAddress(address)} is loading its data.`);
  return { address, info, lines };
}

async function findInCluster(
  pool: ClientPool,
  seeds: readonly Address[],
  earlier: Layout | undefined,
): Promise<Layout> {
  const views = new Map<string, View & { readonly own: NodeLine }>();
  const asked = new Set<string>();
  const failures: TribError[] = [];
  const add = async ({ host, port }: Address): Promise<void> => {
    const name = formatAddress({ host, port });
    if (asked.has(name)) return;
    asked.add(name);
    try {
      const view = await ask(pool, { host, port }, true);
      const own = ownLineOf(view.lines);
      // A node of another cluster may have taken the address.
      const isMember = earlier === undefined || view.lines.some(({ id }) => earlier.names.includes(id));
      if (own !== undefined && isMember && !views.has(own.id)) views.set(own.id, { ...view, own });
    } catch (error) {
      if (!(error instanceof TribError)) throw error;
      failures.push(error);
    }
  };
  await Promise.all(earlier?.shards.map(({ address }) => add(address)) ?? []);
  for (const seed of [...seeds, ...(earlier?.nodes ?? [])]) if (views.size === 0) await add(seed);
  const listed = (): NodeLine[] =>
    [...views.values()].flatMap(({ lines }) => lines).filter(({ flags }) => !flags.includes('handshake'));
  const addressOf = ({ id, ip, hostname, port }: NodeLine): Address =>
    views.get(id)?.address ?? { host: ip || hostname, port };
  const mayServe = (line: NodeLine): boolean =>
    isMaster(line) && line.port !== 0 && (line.slots.length > 0 || !line.flags.includes('fail'));
  for (let count = 0; count < views.size; ) {
    count = views.size;
    await Promise.all(listed().filter(mayServe).map(addressOf).map(add));
  }

  const lines = listed().filter(({ port }) => port !== 0);
  const members = [...new Map(lines.map((line) => [line.id, line])).values()];
  const masters = [...views.values()].filter(({ own }) => isMaster(own));
  const owned = new SlotSet();
  const shards = masters
    .sort((a, b) => b.own.configEpoch - a.own.configEpoch)
    .map(({ address, info, own, lines }): Shard => {
      const replicas = lines.filter(({ masterId, flags }) => masterId === own.id && !flags.includes('fail'));
      return {
        ...{ address, info, position: positionIn(info), replicas: replicas.map(addressOf) },
        slots: claim(own, owned),
        migrating: own.migrating.map(({ slot }) => slot),
        importing: own.importing.map(({ slot }) => slot),
      };
    })
    .filter(({ slots, importing }) => slots.length + importing.length > 0);
  if (owned.size === SLOT_COUNT)
    return { shards, nodes: members.map(addressOf), names: members.map(({ id }) => id) };
  const seed = formatAddress(masters[0]?.address ?? (seeds[0] as Address));
  throw (
    failures[0] ??
    new ConnectionLost(`${SLOT_COUNT - owned.size} slots of the cluster of ${seed} have no master.`, {
      hint: `See trib check ${seed}`,
    })
  );
}

/** Adds the slots of a master to `owned`. Returns those that no master with a higher epoch has claimed before. */
function claim({ slots }: NodeLine, owned: SlotSet): Shard['slots'] {
  const claimed = SlotSet.fromRanges(slots);
  const before = owned.copy();
  owned.addAll(claimed);
  if (owned.size === before.size + claimed.size) return slots;
  return rangesOf([...claimed].filter((slot) => !before.has(slot)));
}
