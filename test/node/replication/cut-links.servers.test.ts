/**
 * Cuts replication links at random under write load, in both directions and in chains: no data may be lost, and
 * partial syncs must suffice.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { seededRandom } from '../../../src/core/random.ts';
import type { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { anyWrite, startTraffic } from '../../helpers/clients/write-traffic.ts';
import { forward, type Listener, listen } from '../../helpers/fakes/listen.ts';
import { describeOnEach, pairsWithBundled, runsSlowTests } from '../../helpers/servers/engines.ts';
import { until } from '../../helpers/servers/servers.ts';
import { type Standalone, startUndelayed } from '../../helpers/servers/standalone.ts';

const seed = Number(process.env['TRIB_SEED'] ?? 20261217);
const CUTS = 4;
const largeBacklog = ['--repl-backlog-size', '100mb'];

/** Makes the replica connect to the master through a proxy that can cut the connection. */
async function follow(replica: Standalone, master: Standalone): Promise<Listener> {
  const link = await listen((socket) => forward(socket, master.port));
  onTestFinished(link.stop);
  await replica.client.text('REPLICAOF', '127.0.0.1', link.port);
  return link;
}

const isUp = async (replica: Standalone): Promise<boolean> =>
  (await replica.info('master_link_status')) === 'up';

/** Returns the digest of every key in every database. */
async function digests(client: RawConnection): Promise<Map<string, string>> {
  const found = new Map<string, string>();
  for (const db of [0, 1, 2, 3]) {
    await client.text('SELECT', db);
    const keys = (await client.call('KEYS', '*')) as Buffer[];
    const values = keys.length > 0 ? ((await client.call('DEBUG', 'DIGEST-VALUE', ...keys)) as string[]) : [];
    for (const [at, key] of keys.entries()) found.set(`${db} ${key.toString('hex')}`, String(values[at]));
  }
  await client.text('SELECT', 0);
  return found;
}

async function expectSame(master: Standalone, replica: Standalone): Promise<void> {
  await until(
    async () => (await master.info('master_repl_offset')) === (await replica.info('slave_repl_offset')),
    'equal offsets',
  );
  await until(
    async () =>
      (await master.client.text('DEBUG', 'DIGEST')) === (await replica.client.text('DEBUG', 'DIGEST')),
    'equal digests',
  ).catch(async () => {
    // Compare key by key for a useful failure message.
    expect(await digests(replica.client)).toEqual(await digests(master.client));
  });
  expect(await digests(replica.client)).toEqual(await digests(master.client));
}

describeOnEach(
  pairsWithBundled.filter((pair) => pair.some(runsSlowTests)),
  '%s as master, %s as replica',
  (masterEngine, replicaEngine) => {
    it.each([
      ['yes', 'disabled'],
      ['no', 'swapdb'],
    ])(
      `resume with a partial sync (diskless-sync %s, diskless-load %s, seed ${seed})`,
      async (sync, load) => {
        const random = seededRandom(seed);
        const master = await startUndelayed(masterEngine, ...largeBacklog, '--repl-diskless-sync', sync);
        const replica = await startUndelayed(replicaEngine, '--repl-diskless-load', load);
        await master.client.text('DEBUG', 'POPULATE', 20_000, 'filled', 200);
        const stop = startTraffic(master.client, random, anyWrite);
        const link = await follow(replica, master);
        // The first cuts hit the full sync.
        for (let cut = 0; cut < 3; cut++) {
          await sleep(random.below(60));
          link.cut();
        }
        await until(() => isUp(replica), 'the link');
        const fullSyncs = Number(await master.info('sync_full'));
        for (let cut = 0; cut < CUTS; cut++) {
          await sleep(random.below(80));
          const before = link.connections();
          link.cut();
          await until(async () => link.connections() > before && (await isUp(replica)), 'the link again');
        }
        expect(await stop()).toBeGreaterThan(0);
        await expectSame(master, replica);
        expect(Number(await master.info('sync_full'))).toBe(fullSyncs);
        expect(Number(await master.info('sync_partial_ok'))).toBeGreaterThanOrEqual(CUTS);
      },
    );
  },
);

describeOnEach(
  [
    ['redis-server', 'bundled', 'redis-server'],
    ['bundled', 'redis-server', 'bundled'],
    ['bundled', 'bundled', 'bundled'],
  ] as const,
  'a chain of %s, %s and %s',
  (first, second, third) => {
    it(`survives cuts of either link (seed ${seed})`, async () => {
      const random = seededRandom(seed + 1);
      const top = await startUndelayed(first, ...largeBacklog);
      const middle = await startUndelayed(second, ...largeBacklog);
      const bottom = await startUndelayed(third, ...largeBacklog);
      await top.client.text('DEBUG', 'POPULATE', 2000, 'filled', 100);
      const stop = startTraffic(top.client, random, anyWrite);
      const links = [await follow(middle, top)];
      await until(() => isUp(middle), 'the upper link');
      links.push(await follow(bottom, middle));
      await until(() => isUp(bottom), 'the lower link');
      for (let cut = 0; cut < CUTS; cut++) {
        await sleep(random.below(60));
        links[random.below(2)]?.cut();
      }
      await stop();
      await until(async () => (await isUp(middle)) && (await isUp(bottom)), 'both links');
      await expectSame(top, middle);
      await expectSame(top, bottom);
      expect(await top.info('sync_full')).toBe('1');
      expect(await middle.info('sync_full')).toBe('1');
      expect(await bottom.info('master_replid')).toBe(await top.info('master_replid'));
    });
  },
);
