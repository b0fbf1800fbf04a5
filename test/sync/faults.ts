/** What the searches of `sync` share: drawing, and faults that end with a healthy cluster. */
import type { Random } from '../../src/core/random.ts';
import type { TestCluster, TestNode } from '../../src/testing/index.ts';
import { until, untilIs } from '../helpers/servers/servers.ts';
import { loopback, type Quality } from '../sim/world/network.ts';
import { infoOf } from './scene.ts';

/** Lets replicas take over soon, and stay with their masters. */
export const quickFailovers = {
  'cluster-node-timeout': '1000',
  'cluster-replica-validity-factor': '0',
  'cluster-allow-replica-migration': 'no',
};

/** One machine, one data centre, two of them, and a network that stalls. */
export const qualities: readonly Quality[] = [
  loopback,
  { latencyMs: 0.2, late: 5, split: 50 },
  { latencyMs: 2, late: 0, split: 10 },
  { latencyMs: 0.5, late: 30, split: 300 },
];

export function pick<T>(items: readonly T[], random: Random): T {
  return items[random.below(items.length)] as T;
}

/** Unlike `ready`, does not wait for replicas to have the very last write. */
export async function untilHealthy(cluster: TestCluster): Promise<void> {
  await until(
    async () => {
      await cluster.refresh();
      const running = cluster.nodes.filter(({ isRunning }) => isRunning);
      const isMaster = ({ id }: { id: string }): boolean =>
        cluster.masters.some((master) => master.id === id);
      return running.every(
        ({ report, role }) =>
          report?.owners.every(isMaster) && !report.problem && (role === 'master' || report.linkUp),
      );
    },
    'a healthy cluster',
    90_000,
  );
}

export async function crash(cluster: TestCluster, master: TestNode): Promise<void> {
  await master.kill();
  await untilHealthy(cluster);
  await master.restart();
  await untilIs(() => infoOf(master, 'role').catch(() => ''), 'slave');
}

export function otherMaster({ masters }: TestCluster, master: TestNode, random: Random): TestNode {
  const others = masters.filter((other) => other !== master);
  return pick(others, random);
}
