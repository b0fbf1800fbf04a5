/** One side of a migration, a cluster or a single server, and the faults that can hit it. */
import type { Random } from '../../../src/core/random.ts';
import { startServer, type TestCluster, type TestNode } from '../../../src/testing/index.ts';
import { until } from '../../helpers/servers/servers.ts';
import { contentsOf } from '../contents.ts';
import { crash, otherMaster, pick, quickFailovers, untilHealthy } from '../faults.ts';
import { clusterOn, handOver, moveSlots } from '../scene.ts';

/** The text of each key. */
export type Contents = ReadonlyMap<string, string>;

export interface Fault {
  readonly name: string;
  /** What the fault itself can take from the data. */
  readonly harms: 'nothing' | 'expiries' | 'last writes' | 'keys';
  /** Ends when the side is healthy again. */
  cause(random: Random): Promise<unknown>;
}

export interface Side {
  readonly name: string;
  readonly shape: string;
  readonly isCluster: boolean;
  readonly nodes: readonly { readonly host: string; readonly port: number }[];
  /** Those that are possible now. */
  faults(): Promise<Fault[]>;
}

export async function keysOf({ nodes }: Side): Promise<Contents> {
  const all = [...(await contentsOf(nodes))];
  return new Map(all.flatMap(([name, text]) => (name.startsWith('0 ') ? [[name.slice(2), text]] : [])));
}

function restarts(what: string, restart: (data: boolean, random: Random) => Promise<unknown>): Fault[] {
  return [
    { name: `restart of ${what}`, harms: 'last writes', cause: (random) => restart(true, random) },
    { name: `empty restart of ${what}`, harms: 'keys', cause: (random) => restart(false, random) },
  ];
}

export async function serverSide(name: string): Promise<Side> {
  const server = await startServer();
  const faults = async () => restarts('the server', (data) => server.restart({ data }));
  return { name, shape: 'a single server', isCluster: false, nodes: [server], faults };
}

/** `keys` are those whose slots a reshard with MIGRATE may move. */
export async function clusterSide(
  name: string,
  hasReplicas: boolean,
  keys: readonly string[],
): Promise<Side> {
  // Two masters cannot vote for a replica.
  const shape = hasReplicas ? { masters: 3, replicas: 1 } : { masters: 2 };
  const config = hasReplicas ? quickFailovers : { 'cluster-node-timeout': '3000' };
  const cluster = await clusterOn('bundled', { ...shape, config });
  const restart = async (nodes: readonly TestNode[], data: boolean): Promise<void> => {
    await Promise.all(nodes.map((node) => node.kill()));
    for (const node of nodes) await node.restart({ data });
  };
  const faults = async (): Promise<Fault[]> => [
    ...restarts('a master', (data, random) => restart([pick(cluster.masters, random)], data)),
    ...restarts('all nodes', (data) => restart(cluster.nodes, data)),
    ...(hasReplicas ? [...failovers(cluster), ...failovers(cluster)] : []),
    ...((await isLocked(cluster)) ? [] : [...reshards(cluster, keys), ...reshards(cluster, keys)]),
  ];
  return {
    name,
    shape: hasReplicas ? '3 masters with replicas' : '2 masters',
    isCluster: true,
    nodes: cluster.addresses,
    faults: async () =>
      (await faults()).map((fault) => ({
        ...fault,
        cause: (random) => fault.cause(random).then(() => untilHealthy(cluster)),
      })),
  };
}

/** A locked node refuses MIGRATE and RESTORE. */
async function isLocked({ nodes }: TestCluster): Promise<boolean> {
  const replies = await Promise.all(nodes.map((node) => node.call('CONFIG', 'GET', 'min-replicas-to-write')));
  return replies.some((reply) => !String(reply).endsWith(',0'));
}

async function agreeOnEpoch({ masters }: TestCluster): Promise<boolean> {
  const infos = await Promise.all(masters.map((master) => master.call('CLUSTER', 'INFO')));
  return new Set(infos.map((info) => /cluster_current_epoch:\d+/.exec(String(info))?.[0])).size === 1;
}

function failovers(cluster: TestCluster): Fault[] {
  return [
    {
      name: 'failover',
      harms: 'nothing',
      cause: (random) => handOver(cluster, pick(cluster.masters, random)),
    },
    { name: 'crash', harms: 'last writes', cause: (random) => crash(cluster, pick(cluster.masters, random)) },
  ];
}

function reshards(cluster: TestCluster, keys: readonly string[]): Fault[] {
  const sizeOf = ({ slots }: TestNode): number =>
    slots.reduce((sum, { first, last }) => sum + last - first, 0);
  const migrate = async (random: Random): Promise<void> => {
    for (let moves = 0; moves < 5; moves++) {
      const key = pick(keys, random);
      await cluster.moveSlot(key, otherMaster(cluster, cluster.masterOf(key), random));
      // A target that has not heard of the last epoch takes no newer one, and a late message makes it drop the keys.
      await until(() => agreeOnEpoch(cluster), 'the new epoch');
    }
  };
  const atomic = (random: Random): Promise<void> => {
    const [largest] = cluster.masters.sort((a, b) => sizeOf(b) - sizeOf(a)) as [TestNode];
    return moveSlots(largest, otherMaster(cluster, largest, random), 2000, 'auto');
  };
  return [
    { name: 'reshard with MIGRATE', harms: 'expiries', cause: migrate },
    { name: 'atomic reshard', harms: 'expiries', cause: atomic },
  ];
}
