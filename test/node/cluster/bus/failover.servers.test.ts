import { describe, expect, it } from 'vitest';
import { startTraffic } from '../../../helpers/clients/traffic.ts';
import { loadAllTypesIntoCluster } from '../../../helpers/data/all-types.ts';
import { compareCopies, copiesOn } from '../../../helpers/data/copies.ts';
import { needs } from '../../../helpers/servers/engines.ts';
import {
  type ClusterEngine,
  type ClusterMember,
  type MixedCluster,
  startJoined,
} from '../../../helpers/servers/mixed-cluster.ts';
import { until } from '../../../helpers/servers/servers.ts';
import { simulated } from '../../../sim/world/vitest.ts';
import { currentWorld } from '../../../sim/world/world.ts';

const NODE_TIMEOUT_MS = 1500;
const VOTE_PAUSE_MS = 2 * NODE_TIMEOUT_MS + 500;
const RETRY_MS = 4 * NODE_TIMEOUT_MS + 500;
const FAILOVER_LIMIT_MS = 2 * NODE_TIMEOUT_MS + 2000;
const keyCount = 600;
const seed = 20_261_121;

type Engines = readonly [master: ClusterEngine, replica: ClusterEngine, third: ClusterEngine];

const roleOf = (member: ClusterMember): Promise<string> => member.infoLine('role');

/** Waits until `replica` is connected to `master` and has reached its offset. */
async function untilSynced(master: ClusterMember, replica: ClusterMember): Promise<void> {
  await until(async () => {
    if ((await roleOf(master)) !== 'master' || (await replica.infoLine('master_link_status')) !== 'up')
      return false;
    if (Number(await replica.infoLine('master_port')) !== master.port) return false;
    const offset = await master.infoLine('master_repl_offset');
    return Number(await replica.infoLine('slave_repl_offset')) >= Number(offset);
  }, `${replica.port} in step with ${master.port}`);
}

/** Compares every key and the digests. Requires that no writes are running. */
async function expectSameData(master: ClusterMember, replica: ClusterMember): Promise<void> {
  const expected = await copiesOn([master.port]);
  expect(expected.size).toBeGreaterThan(keyCount / 6);
  expect(compareCopies(expected, await copiesOn([replica.port]))).toEqual([]);
  expect(await replica.text('DEBUG', 'DIGEST')).toBe(await master.text('DEBUG', 'DIGEST'));
}

/** CLUSTER FAILOVER. It times out after five seconds, which may be too short on a busy machine, so retry once. */
async function handOver(from: ClusterMember, to: ClusterMember): Promise<void> {
  const isMaster = async (): Promise<boolean> => (await roleOf(to)) === 'master';
  expect(await to.text('CLUSTER', 'FAILOVER')).toBe('OK');
  await until(isMaster, 'the promotion', 6000).catch(() => to.call('CLUSTER', 'FAILOVER'));
  await until(isMaster, 'the promotion', 6000);
  await until(async () => (await roleOf(from)) === 'slave', 'the former master as a replica', 6000);
}

/** Starts three masters, and a replica of the first. */
async function startShards([master, replica, third]: Engines): Promise<MixedCluster> {
  const directives = ['--cluster-node-timeout', String(NODE_TIMEOUT_MS), '--appendonly', 'no'];
  const mixed = await startJoined([master, 'bundled', third, replica], ...directives);
  await mixed.member(3).replicate(mixed.member(0));
  await mixed.untilAgreed();
  return mixed;
}

async function failsOver(engines: Engines): Promise<void> {
  const mixed = await startShards(engines);
  const [first, successor] = [mixed.member(0), mixed.member(3)];
  const port = mixed.member(1).port;
  await loadAllTypesIntoCluster(port, keyCount, Date.now() + 3_600_000, seed);
  await untilSynced(first, successor);

  const rough = startTraffic(port, 4, 100, (worker, index) => `rough:${worker}:${index}`);
  await until(() => rough.writes > 200, 'traffic');
  const killedMs = performance.now();
  await first.stop();
  await until(async () => (await roleOf(successor)) === 'master', 'the promotion');
  await until(async () => (await successor.info('cluster_state')) === 'ok', 'the cluster ok');
  if (currentWorld() !== undefined) expect(performance.now() - killedMs).toBeLessThan(FAILOVER_LIMIT_MS);
  const promotedMs = performance.now();
  const before = rough.writes;
  await until(() => rough.writes > before + 200, 'further writes');

  await first.start();
  await until(async () => (await roleOf(first)) === 'slave', 'the old master as a replica');
  await mixed.untilAgreed();
  await rough.stop();
  await untilSynced(successor, first);
  await expectSameData(successor, first);
  const calm = startTraffic(port, 4, 100);
  for (const [from, to] of [
    [successor, first],
    [first, successor],
  ] as const) {
    // Masters vote only once per period about the same master, and redis-server would count late votes for a
    // new election.
    const waitMs = engines[1] === 'redis-server' ? RETRY_MS : VOTE_PAUSE_MS;
    if (to === successor)
      await until(() => performance.now() > promotedMs + waitMs, 'the end of the vote pause');
    await untilSynced(from, to);
    await handOver(from, to);
    const before = calm.writes;
    await until(() => calm.writes > before + 100, 'traffic');
  }
  await mixed.untilAgreed();
  const { lostWrites, wrongReads } = await calm.stop();
  expect({ lostWrites, wrongReads }).toEqual({ lostWrites: 0, wrongReads: 0 });
}

describe('a replica takes over from a killed master, and CLUSTER FAILOVER loses no write', () => {
  it('of redis-server from a bundled node', needs('redis-server'), () =>
    failsOver(['bundled-process', 'redis-server', 'redis-server']),
  );

  it('of a bundled node from redis-server', needs('redis-server'), () =>
    failsOver(['redis-server', 'bundled-process', 'redis-server']),
  );

  describe('among bundled nodes', () => {
    simulated();

    it('within two node timeouts and two seconds', () => failsOver(['bundled', 'bundled', 'bundled']));
  });
});
