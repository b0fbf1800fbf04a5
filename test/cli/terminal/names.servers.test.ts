/** How a terminal names nodes that announce hostnames, and flags under --cluster. */

import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { startCluster, type TestCluster } from '../../../src/testing/index.ts';
import { trib } from '../../helpers/programs/run.ts';
import { openTerminal, type Terminal } from '../../helpers/programs/terminal.ts';

let cluster: TestCluster;
let terminal: Terminal;
let seed: string;

beforeAll(async () => {
  cluster = await startCluster({ masters: 3, replicas: 1 });
  seed = cluster.masterOf('b').address;
  for (const [at, node] of cluster.nodes.entries())
    await node.call('CONFIG', 'SET', 'cluster-announce-hostname', `pod-${at}.cache.example`);
  await vi.waitFor(async () => {
    for (const node of cluster.nodes)
      expect(String(await node.call('CLUSTER', 'NODES')).match(/,pod-\d/g)).toHaveLength(6);
  }, 20_000);
  terminal = await openTerminal({ columns: 80 });
});
afterAll(async () => {
  await terminal.close();
  await cluster.stop();
});

const nameOf = (address: string): string =>
  `pod-${cluster.nodes.findIndex((node) => node.address === address)}`;

it('every step of a plan has the short name of its node', async () => {
  const address = cluster.replicas[0]?.address ?? '';
  const screen = await terminal.run(`trib del-node ${seed} ${address} --dry-run`);
  expect(screen).toContain(`remove ${nameOf(address)} from the cluster`);
  expect(screen).toContain(`reset ${nameOf(address)} (CLUSTER RESET)`);
});

it('locate has short names on a terminal, and addresses in a pipe', async () => {
  expect(await terminal.run(`trib locate ${seed} b`)).toMatch(
    new RegExp(`^b +3300 +${nameOf(seed)} +pod-\\d `, 'm'),
  );
  expect((await trib(['locate', seed, 'b'])).stdout).toContain(seed);
});

it('a plan under --cluster names a flag as redis-cli spells it', async () => {
  const drained = await trib(['drain', seed, cluster.masterOf('a').address, '--yes']);
  expect(drained.code, drained.stderr).toBe(0);
  expect(await terminal.run(`trib --cluster rebalance ${seed}`)).toContain('--cluster-use-empty-masters');
});
