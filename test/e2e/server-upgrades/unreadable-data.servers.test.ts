/** The preflight refuses to give a node data that it cannot read, whichever command and engine would do it. */
import { expect, it, onTestFinished } from 'vitest';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { moveCount } from '../../helpers/programs/reshards.ts';
import { trib } from '../../helpers/programs/run.ts';
import { needs, type TestEngine, titleOf } from '../../helpers/servers/engines.ts';
import { startServers } from '../../helpers/servers/servers.ts';

/** In slot 0. */
const key = '{06S}key';
const hash = ['HSET', key, 'f', 'v'];
const vectorSet = ['VADD', key, 'VALUES', 2, 1, 2, 'a'];
const fieldExpiry = ['HEXPIRE', key, 1000, 'FIELDS', 1, 'f'];

async function start(engines: readonly TestEngine[]) {
  const servers = await startServers(engines, { nodeTimeoutMs: 2000 });
  onTestFinished(() => servers.stop());
  const clients = await Promise.all(servers.nodes.map(({ port }) => RawConnection.open(port)));
  onTestFinished(() => {
    for (const client of clients) client.close();
  });
  const state = (): Promise<unknown> =>
    Promise.all(
      clients.map(async (client) => {
        const lines = (await client.text('CLUSTER', 'NODES')).split('\n');
        return [
          lines.length,
          lines
            .find((line) => line.includes('myself'))
            ?.split(' ')
            .slice(8),
          await client.text('DBSIZE'),
        ];
      }),
    );
  return {
    addresses: servers.addresses,
    first: clients[0] as RawConnection,
    async create(): Promise<void> {
      expect(await trib(['create', ...servers.addresses.slice(0, 3), '--yes', '--wait'])).toMatchObject({
        code: 0,
      });
    },
    async expectRefused(words: readonly string[], ...phrases: string[]): Promise<void> {
      const before = await state();
      const result = await trib(words);
      expect(result, words.join(' ')).toMatchObject({ code: 5 });
      for (const phrase of phrases) expect(result.stderr, words.join(' ')).toContain(phrase);
      expect(await state()).toEqual(before);
    },
  };
}

const cases = [
  {
    from: 'redis-8.8',
    to: 'redis-8.6',
    writes: [hash],
    remedy: 'upgrade 127.0.0.1',
    reason: 'cannot read the keys of',
    asReplica: 'cannot be a replica',
  },
  {
    from: 'redis-8.8',
    to: 'bundled',
    writes: [hash],
    remedy: 'Use a server with Redis 8.8',
    reason: '(bundled node) cannot read',
    asReplica: '(bundled node) cannot be',
  },
  {
    from: 'valkey-9',
    to: 'valkey-8',
    writes: [hash, fieldExpiry],
    remedy: 'upgrade 127.0.0.1',
    reason: 'cannot read the keys of',
    asReplica: 'cannot be a replica',
  },
  {
    from: 'redis-8',
    to: 'redis-7.4',
    writes: [vectorSet],
    remedy: 'Run a server with the module',
    reason: 'it has the type vectorset',
    asReplica: key,
  },
  {
    from: 'bundled',
    to: 'redis-server',
    writes: [hash, fieldExpiry],
    remedy: 'Run Redis 7.4, Valkey 9 or newer',
    reason: 'its fields have times to live',
    asReplica: key,
  },
  {
    from: 'redis-7.4',
    to: 'valkey-8',
    writes: [hash],
    remedy: 'to a new cluster with trib sync',
    reason: 'cannot read the keys of',
    asReplica: 'cannot be a replica',
  },
] as const;

for (const { from, to, writes, remedy, reason, asReplica } of cases) {
  it(`Data of ${titleOf(from)} is not given to ${titleOf(to)}: ${reason}`, needs(from, to), async () => {
    const { addresses, first, create, expectRefused } = await start([from, to, to, to]);
    const [source = '', target = '', , spare = ''] = addresses;
    await create();
    for (const command of writes) await first.call(...command);
    const reshard = ['reshard', source, '--from', source, '--to', target, '--slots', '2'];
    await expectRefused([...reshard, '--dry-run'], reason, remedy);
    await expectRefused([...reshard, '--yes'], reason);
    await expectRefused([...reshard, '--yes', '--engine', 'migrate'], reason);
    await expectRefused(['drain', source, source, '--yes'], reason);
    await expectRefused(['add-node', spare, source, '--replica', '--master-id', source], asReplica);
    await expectRefused(['replace-node', source, source, spare, '--yes'], asReplica);
    await first.text('DEL', key);
    expect(await trib([...reshard, '--yes'])).toMatchObject({ code: 0 });
  });
}

it('Keys move atomically to a newer Redis', needs('redis-8.6', 'redis-8.8'), async () => {
  const { addresses, first, create } = await start(['redis-8.8', 'redis-8.6', 'redis-8.6']);
  const [target = '', source = ''] = addresses;
  await create();
  await trib(['call', source, 'XADD', 'c', '1-1', 'f', 'v']);
  expect(
    await trib([...moveCount(source, source, target, 3000), '--engine', 'atomic', '--yes']),
  ).toMatchObject({ code: 0 });
  expect(await first.text('XLEN', 'c')).toBe('1');
});

it(
  'An emptied master does not follow a release that it cannot read',
  needs('redis-server', 'redis-8.8'),
  async () => {
    const { addresses, first, create } = await start(['redis-server', 'redis-8.8', 'redis-8.8']);
    const [source = '', target = ''] = addresses;
    await create();
    await first.call(...hash);
    const { code, stdout } = await trib(['reshard', source, '--range', '0-5460', '--to', target, '--yes']);
    expect([code, stdout]).toEqual([0, expect.not.stringContaining('full synchronization')]);
    expect(await first.text('INFO', 'replication')).toContain('role:master');
    expect(String(await first.call('CONFIG', 'GET', 'cluster-allow-replica-migration'))).toContain('yes');
    expect(await trib(['check', source])).toMatchObject({ code: 0 });
  },
);

it(
  'The plan warns of an emptied master that cannot be kept from following',
  needs('redis-6', 'redis-8.8'),
  async () => {
    const { addresses, create } = await start(['redis-6', 'redis-8.8', 'redis-8.8']);
    const [source = '', target = ''] = addresses;
    await create();
    const { stdout } = await trib(['reshard', source, '--range', '0-5460', '--to', target, '--dry-run']);
    expect(stdout).toContain(`${source} cannot read the data of ${target}`);
  },
);

it('create refuses replicas of the other family', needs('redis-7.4', 'valkey-9'), async () => {
  const { addresses, expectRefused } = await start([
    ...Array(3).fill('redis-7.4'),
    ...Array(3).fill('valkey-9'),
  ]);
  await expectRefused(['create', ...addresses, '--replicas', '1', '--yes'], 'cannot be a replica');
});
