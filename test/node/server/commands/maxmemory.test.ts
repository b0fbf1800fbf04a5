import { describe, expect, it } from 'vitest';
import { RawConnection } from '../../../helpers/clients/raw-connection.ts';
import { until } from '../../../helpers/servers/servers.ts';
import { startStandalone } from '../../../helpers/servers/standalone.ts';
import { useStarted } from '../../../helpers/servers/use-started.ts';

describe('memory limits of a node', () => {
  const node = useStarted(() => startStandalone('bundled', ['--maxmemory-clients', '300kb']));

  it('maxmemory-clients disconnects the largest client, except after CLIENT NO-EVICT', async () => {
    using small = await RawConnection.open(node().port);
    using large = await RawConnection.open(node().port);
    using kept = await RawConnection.open(node().port);
    await kept.text('CLIENT', 'NO-EVICT', 'ON');
    const queued = ['SET', 'key', 'x'.repeat(200_000)];
    await kept.pipeline([['MULTI'], queued]);
    await small.pipeline([['MULTI'], ['SET', 'key', 'x'.repeat(10_000)]]);
    // If the request arrives in pieces, it may exceed the limit before the last one.
    await large.pipeline([['MULTI'], ['SET', 'key', 'x'.repeat(150_000)]]).catch(() => {});
    await expect(large.call('PING')).rejects.toThrow('closed');
    expect(await small.text('EXEC')).toBe('OK');
    expect(await kept.text('EXEC')).toBe('OK');
    expect(await node().info('evicted_clients')).toBe('1');
    expect(node().log.some((line) => line.includes('Evicting client: id='))).toBe(true);
  });

  it.each([
    ['0', '0', 0],
    ['0', '5mb', 5 * 1024 * 1024],
    ['0', '5%', 0],
    ['10000000', '5%', 500_000],
    ['10000000', '1000', 128 * 1024],
  ])('with maxmemory %s, maxmemory-clients %s is %i bytes', async (maxmemory, given, bytes) => {
    await node().client.text('CONFIG', 'SET', 'maxmemory', maxmemory, 'maxmemory-clients', given);
    expect(node().node?.parts.clientEviction.limitBytes).toBe(bytes);
    await node().client.text('CONFIG', 'SET', 'maxmemory', 0, 'maxmemory-clients', '300kb');
  });

  it('mem_clients_normal shrinks after DISCARD and disconnects', async () => {
    const used = async (): Promise<number> => Number(await node().info('mem_clients_normal'));
    await until(() => node().node?.parts.clients.count === 1, 'the other connections to end');
    const before = await used();
    const client = await RawConnection.open(node().port);
    await client.pipeline([['MULTI'], ['SET', 'key', 'x'.repeat(100_000)]]);
    expect(await used()).toBeGreaterThan(before + 100_000);
    await client.text('DISCARD');
    expect(await used()).toBeLessThan(before + 10_000);
    client.close();
    await until(async () => (await used()) === before, 'the memory of the connection to be released');
  });

  it('a replica evicts keys only without replica-ignore-maxmemory', async () => {
    await using replica = await startStandalone('bundled', [
      ...['--maxmemory', '1', '--maxmemory-policy', 'allkeys-lru'],
      ...['--replicaof', `127.0.0.1 ${node().port}`, '--repl-diskless-load', 'swapdb'],
    ]);
    await node().client.text('SET', 'key', 'value');
    await until(async () => (await replica.client.call('GET', 'key'))?.toString() === 'value', 'the key');
    const [ofMaster, ofReplica] = [node(), replica].map((each) => each.node?.parts.databases[0]?.memoryBytes);
    expect(ofReplica).toBe(ofMaster);
    expect(await replica.info('evicted_keys')).toBe('0');
    await replica.client.text('CONFIG', 'SET', 'replica-ignore-maxmemory', 'no');
    expect(await replica.client.call('GET', 'key')).toBeNull();
    expect(await replica.info('evicted_keys')).toBe('1');
  });
});
