/** Each cause of a slow or full master is the first row of one command. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished } from 'vitest';
import { startCluster, type TestCluster, type TestNode } from '../../src/testing/index.ts';
import { expectDone, expectFailure, trib } from '../helpers/programs/run.ts';
import { allEngines, describeOn, on } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';

describeOn(allEngines, (engine) => {
  let cluster: TestCluster;
  let master: TestNode;
  const sockets: Socket[] = [];
  beforeAll(async () => {
    cluster = await startCluster({ replicas: 0, config: { 'cluster-node-timeout': '15000' }, ...on(engine) });
    master = cluster.masterOf('b');
  });
  afterEach(() => {
    for (const socket of sockets.splice(0)) socket.destroy();
  });
  afterAll(() => cluster?.stop());

  const json = async (command: string, ...flags: string[]) =>
    JSON.parse(await expectDone(command, cluster.masterOf('a').address, ...flags, '--json'));
  const set = (name: string, value: string | number) => master.call('CONFIG', 'SET', name, value);
  const open = async (name: string): Promise<Socket> => {
    const socket = connect(master.port, '127.0.0.1').on('error', () => {});
    sockets.push(socket);
    socket.write(`CLIENT SETNAME ${name}\r\n`);
    await once(socket, 'data');
    return socket;
  };

  it('slowlog puts the read of a large key first, and shows no password', async () => {
    await master.call('HSET', '{b}\x1b[2J', ...Array.from({ length: 40_000 }, (_, index) => `f${index}`));
    // trib/testing polls the node meanwhile, which can fill a log of the default length.
    await set('slowlog-max-len', 10_000);
    await master.call('SLOWLOG', 'RESET');
    await set('slowlog-log-slower-than', 0);
    for (let count = 0; count < 20; count++) await master.call('HGETALL', '{b}\x1b[2J');
    await master.call('SET', '{b}note', 'private');
    await set('masterauth', 'hunter2');
    await set('masterauth', '');
    await set('slowlog-log-slower-than', -1);
    const { commands, notes } = await json('slowlog');
    expect(commands[0]).toMatchObject({
      command: 'HGETALL',
      key: '{b}\\x1b[2J',
      count: 20,
      nodes: [master.address],
    });
    expect(notes[0].message).toContain(`The slow log is off on ${master.address}`);
    expect(JSON.stringify(commands)).not.toContain('private');
    const withValues = JSON.stringify(await json('slowlog', '--values'));
    expect([withValues.includes('private'), withValues.includes('hunter2')]).toEqual([true, false]);
    expect((await trib(['slowlog', master.address])).stdout.split('\n')[1]).toContain('HGETALL');
    expect(await master.call('SLOWLOG', 'LEN')).toBeGreaterThan(20);
  });

  it('slowlog says that a log is too short', async () => {
    await set('slowlog-max-len', 2);
    await set('slowlog-log-slower-than', 0);
    const { notes } = await json('slowlog', '--since', '1h');
    await set('slowlog-log-slower-than', 10_000);
    expect(notes[0].message).toContain(`has dropped older entries on ${master.address}`);
  });

  it('clients puts a leak first, of which check warns', async () => {
    await set('maxclients', 200);
    for (let count = 0; count < 182; count++) await open(`worker-${count}`);
    const { groups, nodes } = await json('clients');
    expect(groups[0]).toMatchObject({
      host: '127.0.0.1',
      name: 'worker-<n>',
      connections: 182,
      node: master.address,
    });
    expect(nodes[0]).toMatchObject({ node: master.address, maxClients: 200 });
    expect(await expectDone('check', master.address)).toMatch(/of its 200 connections.*trib clients/s);
    await set('maxclients', 1000);
  });

  it('clients puts a client first that does not read, and check advises no rebalance', async () => {
    for (let count = 0; count < 30; count++) await open('pool');
    await master.call('SET', '{b}page', 'x'.repeat(10_000));
    (await open('stuck')).pause().write('GET {b}page\r\n'.repeat(6000));
    const buffered = async () =>
      Number(/mem_clients_normal:(\d+)/.exec(String(await master.call('INFO', 'memory')))?.[1]);
    await until(async () => (await buffered()) > 30e6, 'the buffer to grow');
    await set('maxmemory', '30mb');
    const [{ groups }, { stdout }] = [await json('clients'), await trib(['check', master.address])];
    await set('maxmemory', 0);
    expect(groups[0]).toMatchObject({ name: 'stuck', connections: 1, node: master.address });
    expect(stdout).toMatch(/buffers of clients take.*trib clients/s);
    expect(stdout).not.toContain('rebalance');
  });

  /** Reads one key far more often than some others. */
  const besideReads = async <Result>(work: () => Promise<Result>): Promise<Result> => {
    for (const key of ['{b}hot', '{b}warm']) await master.call('SET', key, 'v');
    const socket = await open('reader');
    const read = () => socket.write(`${'GET {b}hot\r\n'.repeat(200)}GET {b}warm\r\n`);
    for (let count = 0; count < 20; count++) read();
    socket.resume();
    const timer = setInterval(read, 10);
    return work().finally(() => clearInterval(timer));
  };
  const hottest = (...flags: string[]) =>
    besideReads(() => json('keys', '--hottest', '2', '--measure', '1', ...flags));
  const first = () => ({ key: '{b}hot', slot: 3300, master: master.address });

  it('keys --hottest puts a hot key first with MONITOR, which then ends', async () => {
    const { method, hottest: keys, notes } = await hottest('--monitor');
    expect(notes).not.toContainEqual(
      expect.objectContaining({ message: expect.stringContaining('by bytes') }),
    );
    expect([method, keys]).toMatchObject(['monitor', [first(), { key: '{b}warm' }]]);
    await until(
      async () => !String(await master.call('CLIENT', 'LIST')).includes('cmd=monitor'),
      'MONITOR to end',
    );
  });

  if (/^(?:redis-8\.[68]|valkey-9)/.test(engine))
    it('keys --hottest puts a large value first by bytes', async () => {
      await master.call('SET', '{b}large', 'x'.repeat(1_100_000));
      await master.call('GET', '{b}large');
      const socket = (await open('pages')).resume();
      const timer = setInterval(() => socket.write('GET {b}large\r\n'), 50);
      onTestFinished(() => clearInterval(timer));
      const { stdout } = await besideReads(() =>
        trib(['keys', master.address, '--hottest=1', '--measure=1', '--json']),
      );
      const [heaviest] = JSON.parse(stdout).heaviest;
      expect(heaviest).toMatchObject({ key: '{b}large', slot: 3300 });
      expect(String(heaviest.bytesPerSecond)).toMatch(/^\d{7,8}$/);
    });

  if (/^redis-8\.[68]/.test(engine))
    it('keys --hottest uses HOTKEYS, unless somebody else does', async () => {
      const { method, hottest: keys } = await hottest();
      expect([method, keys[0], await master.call('HOTKEYS', 'GET')]).toMatchObject([
        'hotkeys',
        first(),
        null,
      ]);
      await master.call('HOTKEYS', 'START', 'METRICS', 1, 'NET');
      const { code, stderr } = await trib(['keys', master.address, '--hottest', '2', '--measure', '1']);
      expect([code, stderr]).toEqual([1, expect.stringContaining(`${master.address} is left out`)]);
      expect(String(await master.call('INFO', 'hotkeys'))).toContain('hotkeys-tracking-active:1');
      for (const [, word = ''] of stderr.matchAll(/redis-cli .* hotkeys (\w+)$/gm))
        await master.call('HOTKEYS', word);
      expect(await master.call('HOTKEYS', 'GET')).toBeNull();
    });
  else
    it('keys --hottest offers --monitor, and uses LFU counters where they are on', async () => {
      expectFailure(await trib(['keys', master.address, '--hottest', '2']), 1, '--monitor');
      for (const node of cluster.nodes) await node.call('CONFIG', 'SET', 'maxmemory-policy', 'allkeys-lfu');
      // The field of a key's counter had its time of use before.
      await master.call('FLUSHALL');
      const { method, hottest: keys } = await hottest();
      expect([method, keys[0]]).toMatchObject(['lfu', first()]);
    });

  it('A node that denies the command or is down is named, and the others are shown', async () => {
    const down = cluster.masterOf('c');
    await master.call('ACL', 'SETUSER', 'default', '-slowlog', '-monitor');
    await down.kill();
    for (const words of [['slowlog'], ['keys', '--hottest=1', '--monitor', '--measure=1'], ['clients']]) {
      const { code, stdout } = await trib([...words, master.address, '--json']);
      const named = JSON.parse(stdout).unavailable.map(({ node }: { node: string }) => node);
      const expected = words[0] === 'clients' ? [down] : [down, master];
      expect([code, named.sort()]).toEqual([1, expected.map(({ address }) => address).sort()]);
    }
  });
});
