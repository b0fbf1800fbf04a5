/** FAILOVER between bundled nodes and redis-server: no write is lost, and a partial sync suffices. */

import { expect, it, onTestFinished } from 'vitest';
import { seededRandom } from '../../../src/core/random.ts';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { anyWrite } from '../../helpers/clients/write-traffic.ts';
import { describeOnEach, pairsWithBundled, type TestEngine } from '../../helpers/servers/engines.ts';
import { until } from '../../helpers/servers/servers.ts';
import { replicate, type Standalone, startUndelayed } from '../../helpers/servers/standalone.ts';

const seed = 20261217;

async function startPair(engines: readonly [TestEngine, TestEngine]) {
  const [master, replica] = [await startUndelayed(engines[0]), await startUndelayed(engines[1])];
  await replicate(replica, master);
  await until(async () => (await master.info('slave0')).includes('state=online'), 'the replica online');
  return { master, replica };
}

/** Resolves once the server has stopped responding; the returned `end` resolves when it responds again. */
async function suspend(server: Standalone, seconds: number): Promise<{ end: Promise<unknown> }> {
  const other = await RawConnection.open(server.port);
  onTestFinished(() => other.close());
  const end = server.client.text('DEBUG', 'SLEEP', seconds);
  const isAwake = async (): Promise<boolean> => {
    const answer = other.text('PING').then(() => true);
    return Promise.race([answer, new Promise<false>((resolve) => setTimeout(resolve, 300, false))]);
  };
  while (await isAwake());
  return { end };
}

const state = (server: Standalone): Promise<string> => server.info('master_failover_state');

describeOnEach(pairsWithBundled, 'from %s to %s', (masterEngine, replicaEngine) => {
  it(`FAILOVER loses no write (seed ${seed})`, async () => {
    const random = seededRandom(seed);
    const { master, replica } = await startPair([masterEngine, replicaEngine]);
    await master.client.pipeline(Array.from({ length: 300 }, () => anyWrite(random)).flat());
    const target = ['TO', '127.0.0.1', replica.port];
    expect(await master.client.text('FAILOVER', ...target, 'TIMEOUT', 20_000)).toBe('OK');
    // A concurrent write is blocked, then rejected because the node is a replica. Neither node has it.
    const late = master.client.call('SET', 'late', '1');
    expect(String(await late)).toContain('READONLY');
    await replica.untilInfo('role', 'master');
    await master.untilInfo('master_link_status', 'up');
    expect(await state(master)).toBe('no-failover');
    await replica.client.pipeline(Array.from({ length: 100 }, () => anyWrite(random)).flat());
    // Some keys expire within milliseconds, so the last DEL may still be in transit.
    const digest = (server: Standalone): Promise<string> => server.client.text('DEBUG', 'DIGEST');
    await until(async () => (await digest(replica)) === (await digest(master)), 'equal data');
    expect(await replica.info('sync_full')).toBe('0');
    expect(await replica.info('sync_partial_ok')).toBe('1');
    expect(await replica.client.call('EXISTS', 'late')).toBe(0);
  });

  it('FAILOVER can be aborted', async () => {
    const { master, replica } = await startPair([masterEngine, replicaEngine]);
    const stalled = await suspend(replica, 2);
    // The sleeping replica does not acknowledge this.
    await master.client.text('SET', 'a', '1');
    expect(await master.client.text('FAILOVER', 'TIMEOUT', 60_000)).toBe('OK');
    expect(await state(master)).toBe('waiting-for-sync');
    expect(await master.client.text('GET', 'a')).toBe('1');
    expect(String(await master.client.call('REPLICAOF', 'NO', 'ONE'))).toContain(
      'REPLICAOF not allowed while failing over.',
    );
    expect(await master.client.text('FAILOVER', 'ABORT')).toBe('OK');
    expect(await state(master)).toBe('no-failover');
    expect(await master.client.text('SET', 'b', '2')).toBe('OK');
    await stalled.end;
    expect(await master.info('role')).toBe('master');
  });
});
