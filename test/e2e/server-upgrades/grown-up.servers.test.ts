import { describe, expect, it } from 'vitest';
import type { Engine } from '../../../src/local/engine.ts';
import { startTraffic } from '../../helpers/clients/traffic.ts';
import { loadAllTypesIntoCluster } from '../../helpers/data/all-types.ts';
import { compareCopies, copiesOn } from '../../helpers/data/copies.ts';
import { ownerPorts } from '../../helpers/data/dataset.ts';
import { expectUndisturbed } from '../../helpers/data/intact.ts';
import { expectDone } from '../../helpers/programs/run.ts';
import { textAt } from '../../helpers/servers/clusters.ts';
import { needs } from '../../helpers/servers/engines.ts';
import { startServers, until } from '../../helpers/servers/servers.ts';

// Follows the README: a cluster changes from one kind of server to the other while clients write and read.
const keyCount = 2000;
const seed = 20_261_120;

const portOf = (address: string): number => Number(address.slice(address.lastIndexOf(':') + 1));

/** The address of a replica's master, as the replica reports it. */
async function masterOf(replica: string): Promise<string> {
  const [role, host, port] = (await textAt(portOf(replica), 'ROLE')).split(',');
  expect(role).toBe('slave');
  return `${host}:${port}`;
}

async function mastersOf(address: string): Promise<number[]> {
  return [...new Set(await ownerPorts(portOf(address)))];
}

/** Replaces each node by a new one. */
async function replaceEach(old: readonly string[], young: readonly string[]): Promise<void> {
  for (const [index, address] of old.entries()) {
    const [seat = ''] = index === 0 ? old.slice(1) : young;
    await expectDone('replace-node', seat, address, young[index] ?? '', '--yes');
  }
}

/** Gives each shard two new replicas, promotes one of them and removes the old nodes. */
async function outgrow(old: readonly string[], young: readonly string[]): Promise<void> {
  const [seat = ''] = old;
  const masters = old.slice(0, 3);
  for (const [index, master] of masters.entries()) {
    for (const replica of young.slice(2 * index, 2 * index + 2))
      await expectDone('add-node', replica, seat, '--replica', '--master-id', master);
  }
  await expectDone('wait', seat, '--for', 'ok,converged,replicas');
  for (const index of masters.keys()) await expectDone('failover', seat, young[2 * index] ?? '');
  const [stays = ''] = young;
  for (const address of old) await expectDone('del-node', stays, address, '--yes');
  for (const index of masters.keys())
    expect(await masterOf(young[2 * index + 1] ?? '')).toBe(young[2 * index]);
}

/** Expects a healthy cluster of exactly these nodes, which the others have forgotten. */
async function expectMoved(old: readonly string[], young: readonly string[]): Promise<number[]> {
  const [seat = ''] = young;
  await expectDone('wait', seat, '--for', 'ok,converged,replicas');
  await expectDone('check', seat);
  const masters = await mastersOf(seat);
  expect(masters).toHaveLength(3);
  expect(masters.filter((port) => !young.includes(`127.0.0.1:${port}`))).toEqual([]);
  for (const address of old) {
    expect(await textAt(portOf(address), 'CLUSTER', 'INFO')).toContain('cluster_known_nodes:1\r');
    expect(await textAt(portOf(address), 'DBSIZE')).toBe('0');
  }
  return masters;
}

describe('Replacing all nodes of a cluster', needs('redis-server'), () => {
  it('moves it from bundled nodes to redis-servers and back under traffic, without losing or corrupting a key', async () => {
    await using all = await startServers(
      [...Array<Engine>(6).fill('bundled'), ...Array<Engine>(6).fill('redis-server')],
      { nodeTimeoutMs: 1500 },
    );
    const [bundled, real] = [all.addresses.slice(0, 6), all.addresses.slice(6)];
    const [first = ''] = bundled;
    await expectDone('create', ...bundled, '--replicas', '1', '--yes');
    await expectDone('wait', first, '--for', 'ok,converged,replicas');
    await loadAllTypesIntoCluster(portOf(first), keyCount, Date.now() + 3_600_000, seed);
    const before = await copiesOn(await mastersOf(first));
    expect(before.size).toBe(keyCount);
    const traffic = startTraffic(portOf(first), 4, 100);
    traffic.seeds.push(...all.addresses);
    await until(() => traffic.writes > 200, 'traffic');
    await outgrow(bundled, real);
    await expectMoved(bundled, real);
    const writes = traffic.writes;
    await until(() => traffic.writes > writes + 200, 'traffic on redis-servers');
    await replaceEach(real, bundled);
    const masters = await expectMoved(real, bundled);
    await expectUndisturbed(traffic);
    const after = await copiesOn(masters);
    for (const key of after.keys()) if (key.startsWith('traffic:')) after.delete(key);
    expect(compareCopies(before, after)).toEqual([]);
  }, 180_000);
});
