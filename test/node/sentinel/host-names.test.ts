import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startSentinel, type TestSentinel } from '../../helpers/servers/sentinels.ts';
import { until } from '../../helpers/servers/servers.ts';
import { type Standalone, startStandalone } from '../../helpers/servers/standalone.ts';

describe('a Sentinel with host names', () => {
  let servers: Standalone[] = [];
  const sentinels: TestSentinel[] = [];

  beforeAll(async () => {
    const master = await startStandalone('bundled');
    const replicaOf = ['--replicaof', '127.0.0.1', String(master.port), '--replica-announce-ip', 'localhost'];
    servers = [master, await startStandalone('bundled', replicaOf)];
    await master.untilInfo('connected_slaves', '1');
  });
  afterAll(() => Promise.all([...sentinels, ...servers].map((each) => each.stop())));

  it('resolves the names of masters and replicas, and announces names or addresses', async () => {
    const port = servers[0]?.port;
    const sentinel = await startSentinel('bundled', [
      `sentinel monitor mymaster localhost ${port} 1`,
      'sentinel resolve-hostnames yes',
    ]);
    sentinels.push(sentinel);
    const { client } = sentinel;
    const replicas = async (): Promise<string> =>
      String(await client.call('SENTINEL', 'REPLICAS', 'mymaster'));
    await until(async () => (await replicas()) !== '', 'the replica');
    expect(await replicas()).toMatch(/^name,(?:127\.0\.0\.1|\[::1\]):\d+,ip,(?:127\.0\.0\.1|::1),port,/);
    expect(await client.text('SENTINEL', 'MONITOR', 'other', 'localhost', 1, 1)).toBe('OK');
    await client.text('SENTINEL', 'CONFIG', 'SET', 'announce-hostnames', 'yes');
    expect(await client.text('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'mymaster')).toBe(`localhost,${port}`);
    expect(await replicas()).toContain('ip,localhost,');
    expect(sentinel.file()).toContain(`sentinel monitor mymaster localhost ${port} 1`);
  });

  it('accepts no names without resolve-hostnames', async () => {
    await expect(startSentinel('bundled', ['sentinel monitor mymaster localhost 1 1'])).rejects.toThrow(
      "Can't resolve instance hostname.",
    );
  });
});
