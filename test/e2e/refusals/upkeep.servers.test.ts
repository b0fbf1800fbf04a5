/** Restarts, rewritten files and mixed releases, on real servers. */

import { chmodSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { assert, describe, expect, it } from 'vitest';
import { apply, restart, type TribError } from '../../../src/index.ts';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { fc, forAll } from '../../helpers/data/for-all.ts';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { eventsOf } from '../../helpers/programs/events-of.ts';
import { expectDone, trib } from '../../helpers/programs/run.ts';
import { needs, type RealServer } from '../../helpers/servers/engines.ts';
import { startGroup } from '../../helpers/servers/live-group.ts';
import { type Servers, startServers, untilShown } from '../../helpers/servers/servers.ts';
import { textAt } from '../../operations/unfit-servers.shared.ts';
import { clusterOf, run, serverOf } from './risks.shared.ts';

const quickSync = ['repl-diskless-sync-delay', '0'] as const;

async function shardOf(engine: RealServer, ...directives: (readonly [string, string])[]) {
  const servers = await startServers([engine, engine], { directives: [quickSync, ...directives] });
  const [master = '', replica = ''] = servers.addresses;
  await expectDone('create', master, '--allow-few-masters', '--yes');
  await expectDone('add-node', replica, master, '--replica');
  await expectDone('wait', master, '--for', 'replicas');
  return servers;
}

const restarting =
  (servers: Servers, engine: RealServer) =>
  ({ port }: { readonly port: number }) =>
    servers.restart(
      servers.nodes.findIndex((node) => node.port === port),
      engine,
    );

describe('A rolling restart', () => {
  it.each([
    [5, true],
    [0, false],
  ])(
    'keeps the writes to database %i there; full copies: %s',
    needs('valkey-9'),
    async (database, copies) => {
      await using servers = await shardOf('valkey-9', ['cluster-databases', '16'], ['save', '3600 1']);
      const [seed = ''] = servers.addresses;
      const inDatabase = async (port: number, ...words: string[]): Promise<string> => {
        using client = await RawConnection.open(port);
        return String((await client.pipeline([['SELECT', database], words])).at(-1));
      };
      const write = (key: string) =>
        Promise.allSettled(servers.nodes.map(({ port }) => inDatabase(port, 'SET', key, '1')));
      await write('first');
      const restartNode = async (node: { readonly port: number }): Promise<void> => {
        await restarting(servers, 'valkey-9')(node);
        await write(`after:${node.port}`);
      };
      const events = await eventsOf(restart({ seeds: seed, restartNode }));
      expect(JSON.stringify(events).includes('gets a full copy')).toBe(copies);
      for (const { port } of servers.nodes) await untilShown(() => inDatabase(port, 'DBSIZE'), '3');
    },
  );

  it.each([
    [['ACL', 'SETUSER', 'app', 'on', '>secret'], /other users than before \(user app\).*trib acl sync/s],
    [['CONFIG', 'SET', 'appendonly', 'yes'], /without its append only file.*appendonly yes --rewrite/s],
  ])(
    'stops at the first node that has forgotten %j, and resume accepts that',
    needs('redis-7.4'),
    async (change, text) => {
      await using servers = await shardOf('redis-7.4');
      const [seed = ''] = servers.addresses;
      for (const address of servers.addresses) await textAt(address, ...change);
      const restartNode = restarting(servers, 'redis-7.4');
      const first = restart({ seeds: seed, restartNode });
      let plan: Parameters<typeof apply>[0]['plan'] | undefined;
      const running = async (): Promise<void> => {
        for await (const event of first) if (event.type === 'planned') plan = event.plan;
      };
      const error = await running().catch((cause: TribError) => `${cause.message} ${cause.hint}`);
      expect(error).toMatch(text);
      expect(plan && (await apply({ plan, restartNode }))).toMatchObject({ outcome: 'done' });
    },
  );

  it.each([
    [['ACL', 'SETUSER', 'app', 'on', '>secret'], 'other users than before (user app)'],
    [['CONFIG', 'SET', 'appendonly', 'yes'], 'without its append only file'],
  ])(
    'that is resumed for another reason still stops at a master that has forgotten %j',
    needs('redis-7.4'),
    async (change, text) => {
      await using servers = await shardOf('redis-7.4');
      const [seed = ''] = servers.addresses;
      await textAt(seed, ...change);
      const restartNode = restarting(servers, 'redis-7.4');
      const onlyReplica = async (node: { readonly port: number }): Promise<void> => {
        if (seed.endsWith(`:${node.port}`)) throw new Error('No route to host');
        await restartNode(node);
      };
      const { plan } = await restart({ seeds: seed, dryRun: true });
      assert(plan);
      await expect(apply({ plan, restartNode: onlyReplica })).rejects.toThrow('No route to host');
      await expect(apply({ plan, restartNode })).rejects.toMatchObject({
        message: expect.stringContaining(text),
        // No other node has the user, so copying the users would not help.
        hint: expect.not.stringContaining('acl sync'),
      });
    },
  );

  it.each([
    [16_378, /stream "events".*Run Redis 8\.8\.5 or newer/s],
    [16_377, /^done$/],
  ])(
    'to Redis 8.8.0 with a message of %i bytes ends with %s',
    needs('redis-7.4', 'redis-8.8'),
    async (bytes, ending) => {
      await using servers = await shardOf('redis-7.4');
      const [seed = ''] = servers.addresses;
      await textAt(seed, 'XADD', 'events', '1-1', 'body', 'x'.repeat(bytes));
      const upgrade = restart({ seeds: seed, restartNode: restarting(servers, 'redis-8.8') });
      const said = await upgrade.then(
        ({ outcome }) => outcome,
        (error: TribError) => `${error.message} ${error.hint}`,
      );
      expect(said).toMatch(ending);
    },
  );
});

it(
  'A cutover keeps the mode of a file that it rewrites, and adds no default user',
  needs('redis-7.4'),
  async () => {
    await using group = await startGroup({ servers: ['redis-7.4'], sentinels: [] });
    const [[port], { seed }] = [group.servers, await clusterOf()];
    const file = /config_file:(.*)\r/.exec(await group.call(port, 'INFO', 'server'))?.[1] ?? '';
    chmodSync(file, 0o600);
    await group.call(port, 'SET', 'a', '1');
    expect(await run(`sync ${seed} --from ${group.at(port)} --cutover --yes`)).toEqual({
      code: 0,
      text: expect.not.stringContaining('readable for all'),
    });
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(readFileSync(file, 'utf8').match(/^(min-replicas-to-write|user default)/gm)).toEqual([
      'min-replicas-to-write',
    ]);
  },
);

describe('A listpack entry whose length releases write differently', () => {
  const engines = ['redis-7.4', 'redis-8.8', 'valkey-8', 'valkey-9'] as const;

  it('is restored in the form that its target reads', needs(...engines), async () => {
    const servers = await Promise.all(
      engines.map(async (engine) => {
        const dir = tempDir();
        return { dir, ...(await serverOf(engine, '--dir', dir, '--hash-max-listpack-value', '3000000')) };
      }),
    );
    // An entry has a header of 1, 2 or 5 bytes.
    const lengths = [63, 125, 4095, 16_378, 2_097_146].flatMap((length) => [length - 1, length, length + 1]);
    const source = fc.constantFrom(...servers);
    const sameForAll = servers.map((server): [typeof server, number] => [server, 120]);
    await forAll(
      [source, fc.integer({ min: 97, max: 122 })],
      { numRuns: 4, examples: sameForAll },
      async (from, code) => {
        const values = lengths.map((length) => String.fromCharCode(code).repeat(length));
        for (const { client } of servers) await client.call('FLUSHALL');
        for (const [at, value] of values.entries())
          await from.client.pipeline([
            ['XADD', 'stream', `1-${at + 1}`, 'a', value, 'b', 'after'],
            ['HSET', 'hash', `field${at}`, value],
            ['RPUSH', 'list', value],
          ]);
        await from.client.call('SAVE');
        const reads = [
          ['XRANGE', 'stream', '-', '+'],
          ['XREVRANGE', 'stream', '+', '-'],
          ['HMGET', 'hash', ...values.map((_, at) => `field${at}`)],
          ['LRANGE', 'list', 0, -1],
        ];
        const wanted = String(await from.client.pipeline(reads));
        for (const { address, client, engine } of servers.filter((server) => server !== from)) {
          const restored = await trib([
            'restore',
            join(from.dir, 'dump.rdb'),
            address,
            '--standalone',
            '--yes',
          ]);
          expect(
            [restored.code, String(await client.pipeline(reads)) === wanted],
            `${engine} ${restored.stderr}`,
          ).toEqual([0, true]);
        }
      },
    );
  });

  it.each([
    [16_378, 5, /stream "\{b\}events".*Run Redis 8\.8\.5 or newer/s],
    [16_377, 0, /No sign of a loss/],
  ])(
    'in a message of %i bytes ends a move to Redis 8.8.0 with %i',
    needs('redis-7.4', 'redis-8.8'),
    async (bytes, code, text) => {
      await using servers = await startServers(['redis-7.4', 'redis-8.8']);
      const [a = '', b = ''] = servers.addresses;
      expect(await run(`create ${a} ${b} --allow-few-masters --yes`)).toMatchObject({ code: 0 });
      await textAt(a, 'XADD', '{b}events', '1-1', 'body', 'x'.repeat(bytes));
      expect(await run(`reshard ${a} --range 3300 --to ${b} --yes`)).toEqual({
        code,
        text: expect.stringMatching(text),
      });
    },
  );
});

it(
  'check finds a master without slots in the shard of another, and its advice heals that',
  needs('valkey-8'),
  async () => {
    await using servers = await shardOf('valkey-8', ['cluster-allow-replica-migration', 'no']);
    const [a = '', b = ''] = servers.addresses;
    expect(await run(`check ${a}`)).toMatchObject({
      text: expect.not.stringContaining('without slots in the shard'),
    });
    // This release keeps the shard ID of a replica that is reset.
    await textAt(b, 'CLUSTER', 'RESET', 'SOFT');
    await textAt(b, 'CLUSTER', 'MEET', ...a.split(':'));
    await expectDone('wait', a, '--for', 'ok,converged');
    const { text } = await run(`check ${a}`);
    const [advised = ''] = /(?<=trib )replicate [\d.:, ]+\d/.exec(text) ?? [text];
    expect(await run(`${advised} --yes`)).toMatchObject({ code: 0 });
    expect(await run(`check ${a}`)).toMatchObject({
      text: expect.not.stringContaining('without slots in the shard'),
    });
  },
);

it.each([
  ['redis-6.2', 'master'],
  ['redis-7.4', 'slave'],
] as const)(
  'The weight 0 leaves a master of %s a %s',
  needs('redis-6.2', 'redis-7.4'),
  async (engine, role) => {
    await using servers = await startServers([engine, engine]);
    const [a = '', b = ''] = servers.addresses;
    expect(await run(`create ${a} ${b} --allow-few-masters --yes`)).toMatchObject({ code: 0 });
    const { code, text } = await run(
      `--cluster rebalance ${a} --cluster-weight ${await textAt(b, 'CLUSTER', 'MYID')}=0`,
    );
    expect([code, text.includes('trib drain')]).toEqual([0, role === 'slave']);
    await untilShown(() => textAt(b, 'INFO', 'replication'), `role:${role}`);
    expect(await textAt(b, 'CONFIG', 'GET', 'cluster-allow-replica-migration')).toContain('yes');
  },
);
