import { afterAll, beforeAll, expect, it } from 'vitest';
import { withoutPasswords } from '../../../src/operations/call/command.ts';
import { trib } from '../../helpers/programs/run.ts';
import { countKeys, startCluster } from '../../helpers/servers/clusters.ts';
import { describeOn } from '../../helpers/servers/engines.ts';
import { type LiveGroup, startGroup } from '../../helpers/servers/live-group.ts';

describeOn(['redis-server'], (engine) => {
  let group: LiveGroup;
  let seed: string;
  const names = ['cache', 'sessions'];
  beforeAll(async () => {
    group = await startGroup({ names, servers: [engine, engine], password: 'secret' });
    seed = group.at(group.sentinels[0]);
  });
  afterAll(() => group?.stop());
  const env = { REDISCLI_AUTH: 'secret' };

  it('trib call reaches servers, masters, one master or the Sentinels', async () => {
    const called = async (...words: string[]): Promise<string[]> => {
      const { code, stdout } = await trib(['call', '--json', ...words], { env });
      expect(code).toBe(0);
      const { replies } = JSON.parse(stdout) as { readonly replies: readonly { readonly port: number }[] };
      return replies.map(({ port }) => group.normalise(group.at(port)));
    };
    expect(await called(seed, 'ping')).toEqual(['master', 'replica-1', 'replica-2', 'replica-3']);
    expect(await called(seed, '--masters', 'ping')).toEqual(['master', 'replica-2']);
    expect(await called('--master', 'sessions', seed, 'ping')).toEqual(['replica-2', 'replica-3']);
    const sentinels = ['sentinel-1', 'sentinel-2', 'sentinel-3'];
    expect(await called(seed, 'sentinel', 'ckquorum', 'cache')).toEqual(sentinels);
    expect(await called(seed, '--sentinels', 'ping')).toEqual(sentinels);
  });

  it('trib call hides the password of a master', () => {
    const words = ['sentinel', 'set', 'cache', 'auth-pass', 'secret'];
    expect(withoutPasswords(words)).toEqual([...words.slice(0, 4), '***']);
  });

  it('trib keys, which has no flag for the master, advises the addresses', async () => {
    const { code, stderr } = await trib(['keys', seed]);
    expect(code).toBe(2);
    expect(stderr).toMatch(/\nUse the address of one instead: \S+:\d+, \S+:\d+\.\n$/);
  });

  it('trib import finds the master through a Sentinel', async () => {
    await using live = await startCluster(3, { engine: 'redis-server' });
    const master = group.servers[2];
    for (let number = 0; number < 20; number++) await group.call(master, 'SET', `key:${number}`, 'value');
    const words = ['import', live.addresses[0] ?? '', '--from', seed, '--yes'];
    const secret = { env: { TRIB_FROM_AUTH: 'secret' } };
    const unnamed = await trib(words, secret);
    expect([unnamed.code, unnamed.stderr]).toEqual([
      2,
      'The Sentinels watch 2 masters: cache, sessions.\nChoose one with --from-master NAME.\n',
    ]);
    const { code, stdout } = await trib([...words, '--from-master', 'sessions', '--copy'], secret);
    expect(code).toBe(0);
    expect(stdout).toContain(`The keys come from ${group.at(master)}, the master of sessions.`);
    expect(await countKeys(live)).toBe(20);
    expect(await group.call(master, 'DBSIZE')).toBe('20');
  });

  it('trib wait says what is missing', async () => {
    await group.call(group.servers[1], 'REPLICAOF', '127.0.0.1', '1');
    const { code, stderr } = await trib(['wait', seed, '--timeout', '300ms'], { env });
    expect([code, group.normalise(stderr)]).toEqual([
      6,
      `The cluster is not ready after 300 ms:\n  replica replica-1 is not up to date: it does not follow master yet\nSee why, and what to do: trib check ${group.normalise(seed)}\n`,
    ]);
    await group.call(group.servers[1], 'REPLICAOF', '127.0.0.1', String(group.servers[0]));
    const all = ['ok', 'converged', 'replicas'].flatMap((condition) => ['--for', condition]);
    expect((await trib(['wait', seed, ...all], { env })).code).toBe(0);
  });
});
