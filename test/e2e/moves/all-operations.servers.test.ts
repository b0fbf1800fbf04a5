import { expect, it } from 'vitest';
import { keySlot } from '../../../src/protocol/slots/key-slot.ts';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { startTraffic } from '../../helpers/clients/traffic.ts';
import { loadAllTypesIntoCluster } from '../../helpers/data/all-types.ts';
import { compareCopies, copiesOn } from '../../helpers/data/copies.ts';
import { loadDataset, makeDataset, ownerPorts } from '../../helpers/data/dataset.ts';
import { expectNoErrors, expectUndisturbed } from '../../helpers/data/intact.ts';
import { expectDone, trib } from '../../helpers/programs/run.ts';
import { byDefault, describeOn, type TestEngine, withFieldExpiry } from '../../helpers/servers/engines.ts';
import { type Servers, startServers, until } from '../../helpers/servers/servers.ts';

// All operations in the life of a cluster, with keys of all types and clients under way. `npm run test:long -- keys`
// takes 100,000 keys.
const keyCount = Number(process.env['TRIB_KEYS'] ?? 10_000);
const ofAllTypes = keyCount / 10;
const strings = keyCount - ofAllTypes;
/** The slots of the reshard and the weight of the added master. Moves under traffic take most of the time. */
const [slots, weight] = process.env['TRIB_KEYS'] === undefined ? [300, 0.1] : [1000, 1];
const nodeTimeoutMs = 2000;
const seed = 20_261_218;
/** MIGRATE sends the remaining time to live, so an expiry moves by the transfer time. */
const driftMs = 5000;

async function mastersOf(address: string): Promise<number[]> {
  const { stdout } = await trib(['info', address, '--json']);
  return JSON.parse(stdout).masters.map(({ port }: { readonly port: number }) => port);
}

async function anyReplicaOf(address: string): Promise<string> {
  const { stdout } = await trib(['nodes', address, '--json']);
  const nodes: readonly { readonly role: string; readonly host: string; readonly port: number }[] =
    JSON.parse(stdout).nodes;
  const replica = nodes.find(({ role }) => role === 'replica');
  return `${replica?.host}:${replica?.port}`;
}

/** Redis 8, Valkey 9 and bundled nodes support times to live of hash fields. */
async function loadExpiringFields(seedPort: number, expireAtMs: number): Promise<void> {
  const owners = await ownerPorts(seedPort);
  for (const port of new Set(owners)) {
    const connection = await RawConnection.open(port);
    const keys = Array.from({ length: 1000 }, (_, index) => `fields:${index}`);
    const commands = keys
      .filter((key) => owners[keySlot(key)] === port)
      .flatMap((key) => [
        ['HSET', key, 'expires', '1', 'stays', '2'],
        ['HPEXPIREAT', key, expireAtMs, 'FIELDS', 1, 'expires'],
      ]);
    const refused = (await connection.pipeline(commands)).find((reply) => reply instanceof Error);
    connection.close();
    if (refused !== undefined) throw refused;
  }
}

async function operate(
  servers: Servers,
  databases: readonly number[],
  hasExpiringFields: boolean,
): Promise<void> {
  const { addresses } = servers;
  const [first = '', second = '', , , , , added = '', replacement = ''] = addresses;
  const port = servers.nodes[0]?.port ?? 0;
  await expectDone('create', ...addresses.slice(0, 6), '--replicas', '1', '--yes', '--wait');
  const nowMs = Date.now();
  await loadDataset(port, makeDataset(strings, seed, nowMs));
  for (const database of databases)
    await loadAllTypesIntoCluster(port, ofAllTypes / databases.length, nowMs + 3_600_000, seed, database);
  if (hasExpiringFields) await loadExpiringFields(port, nowMs + 3_600_000);
  const before = await copiesOn(await mastersOf(first), databases);
  expect(before.size).toBeGreaterThan(keyCount * 0.999);

  const traffic = startTraffic(port);
  await until(() => traffic.writes > 500, 'traffic');
  await expectDone('reshard', first, '--from', second, '--to', first, '--slots', String(slots), '--yes');
  await expectDone('add-node', added, first);
  await expectDone('rebalance', first, '--use-empty-masters', '--weight', `${added}=${weight}`, '--yes');
  await expectDone('drain', first, added, '--yes');
  await expectDone('replace-node', first, second, replacement, '--yes');
  await expectDone('wait', first, '--for', 'ok,converged,replicas');
  await expectDone('failover', first, await anyReplicaOf(first));
  await expectUndisturbed(traffic);

  const after = await copiesOn(await mastersOf(replacement), databases);
  for (const key of after.keys()) if (key.startsWith('traffic:')) after.delete(key);
  expect(compareCopies(before, after, driftMs)).toEqual([]);
  await expectNoErrors(port);
}

const timeoutMs = 300_000;

// Valkey has the test below.
describeOn(byDefault('redis-server', 'redis-8.8'), (engine: TestEngine) => {
  it('A cluster is created, resharded, extended, balanced, drained, upgraded and failed over without losing a key', {
    timeout: timeoutMs,
  }, async () => {
    await using servers = await startServers(Array(8).fill(engine), { nodeTimeoutMs });
    await operate(servers, [0], withFieldExpiry.includes(engine));
  });
});

describeOn(['valkey-9'], () => {
  it(
    'All operations work with three databases',
    async () => {
      await using servers = await startServers(Array(8).fill('valkey-9'), {
        nodeTimeoutMs,
        directives: [['cluster-databases', '6']],
      });
      await operate(servers, [0, 2, 5], true);
    },
    timeoutMs,
  );
});
