import { expect, it } from 'vitest';
import { startTraffic } from '../../helpers/clients/traffic.ts';
import { loadNewDataset } from '../../helpers/data/dataset.ts';
import { expectNoErrors, expectNothingLost, expectUndisturbed } from '../../helpers/data/intact.ts';
import { trib } from '../../helpers/programs/run.ts';
import { startCluster } from '../../helpers/servers/clusters.ts';
import { describeOn, needs, type TestEngine, titleOf } from '../../helpers/servers/engines.ts';
import { type Servers, startServers, until } from '../../helpers/servers/servers.ts';

// Follows docs/maintain.md: replicas are replaced first, since an older replica cannot replicate a newer master.
const seed = 20_261_219;
const keyCount = 5000;
/** Two masters with a replica each: a failover then needs the votes of both, the old and the new one. */
const nodeCount = 4;
/** A new node takes over only after its node timeout. */
const nodeTimeoutMs = 1500;

async function membersOf(address: string): Promise<{ address: string; role: string }[]> {
  const { stdout } = await trib(['nodes', address, '--json']);
  const { nodes } = JSON.parse(stdout) as { nodes: { host: string; port: number; role: string }[] };
  return nodes.map(({ host, port, role }) => ({ address: `${host}:${port}`, role }));
}

/** Replaces each member by a node of the new version. Returns the address of one of them. */
async function upgrade(member: string, fresh: readonly string[]): Promise<string> {
  const waiting = [...fresh];
  let seedAddress = member;
  for (const role of ['replica', 'master']) {
    const old = (await membersOf(seedAddress)).filter(
      (each) => each.role === role && !fresh.includes(each.address),
    );
    for (const { address } of old) {
      const replacement = waiting.shift() ?? '';
      const replaced = await trib(['replace-node', seedAddress, address, replacement, '--yes']);
      expect([address, replaced.code, replaced.stderr]).toEqual([address, 0, '']);
      seedAddress = replacement;
    }
  }
  return seedAddress;
}

const ways: readonly (readonly TestEngine[])[] = [
  ['redis-server', 'valkey-8', 'valkey-9'],
  ['redis-server', 'redis-8'],
  ['redis-6.2', 'redis-7.2', 'redis-7.4', 'redis-8.8'],
  // grown-up.servers.test.ts goes from Redis 7.0 to bundled nodes.
  ['bundled', 'redis-8', 'bundled'],
  ['valkey-8', 'bundled', 'valkey-9', 'bundled'],
];

for (const [from, ...steps] of ways) {
  if (from === undefined) continue;
  describeOn([from], () => {
    it(
      `A cluster is upgraded to ${steps.map(titleOf).join(', then ')} while clients write`,
      needs(...steps),
      async () => {
        const running: Pick<Servers, 'stop'>[] = [];
        try {
          const old = await startCluster(nodeCount, {
            engine: from,
            replicas: 1,
            processes: true,
            nodeTimeoutMs,
          });
          running.push(old);
          const port = old.nodes[0]?.port ?? 0;
          const dataset = await loadNewDataset(port, keyCount, seed);
          const traffic = startTraffic(port, 3);
          await until(() => traffic.writes > 200, 'traffic');
          let member = old.addresses[0] ?? '';
          for (const server of steps) {
            const fresh = await startServers(Array(nodeCount).fill(server), { nodeTimeoutMs });
            running.push(fresh);
            traffic.seeds.push(...fresh.addresses);
            member = await upgrade(member, fresh.addresses);
            expect((await membersOf(member)).map(({ address }) => address).sort()).toEqual(
              [...fresh.addresses].sort(),
            );
          }
          await expectUndisturbed(traffic);
          const newPort = Number(member.split(':')[1]);
          await expectNothingLost(newPort, dataset);
          await expectNoErrors(newPort);
        } finally {
          await Promise.all(running.map((servers) => servers.stop()));
        }
      },
    );
  });
}
