import { createServer } from 'node:net';
import { networkInterfaces } from 'node:os';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { type Ran, trib } from '../helpers/programs/run.ts';
import { type LiveCluster, startAlone, startCluster } from '../helpers/servers/clusters.ts';
import { describeOnRedis7, needs } from '../helpers/servers/engines.ts';
import { until } from '../helpers/servers/servers.ts';

const password = 'hunter2-is-secret';
const hasIpv6 = networkInterfaces()['lo']?.some(({ family }) => family === 'IPv6') === true;
const ipv6Note = hasIpv6 ? '' : ' (skipped: this machine has no IPv6)';

describeOnRedis7('connecting to a cluster', (redis7) => {
  let live: LiveCluster;
  beforeAll(async () => {
    live = await startCluster(3, { ...redis7, password });
  });
  afterAll(() => live?.stop());

  const withPassword = (words: readonly string[]): Promise<Ran> =>
    trib(words, { env: { REDISCLI_AUTH: password } });
  const on = async (index: number, ...command: (string | number)[]): Promise<string> => {
    const connection = await RawConnection.open(live.ports[index] ?? 0);
    await connection.text('AUTH', password);
    const text = await connection.text(...command);
    connection.close();
    return text;
  };

  it.each<[string, (a: string, b: string) => string[]]>([
    ['after an unreachable one', (a) => ['127.0.0.1:1', a]],
    ['in a list with commas', (a) => [`127.0.0.1:1,${a}`]],
    ['as two arguments', (a) => a.split(':')],
    ['with a host name', (a) => [a.replace('127.0.0.1', 'localhost')]],
    ['as a URL, after an unreachable one', (a) => ['redis://127.0.0.1:1', `redis://${a}/0`]],
    ['in the format of CLUSTER NODES', (a) => [`${a}@1`]],
    ['without a host', (a) => [a.split(':')[1] ?? '']],
    ['followed by another', (a, b) => [a, b]],
  ])('works with an address %s', async (_, seedsOf) => {
    const [a = '', b = ''] = live.addresses;
    const ran = await withPassword(['info', ...seedsOf(a, b)]);
    expect([ran.code, ran.stderr]).toEqual([0, '']);
    expect(ran.stdout).toContain('[OK] 0 keys in 3 masters.');
  });

  it('skips a node that accepts connections but never replies', needs('time'), async () => {
    const silent = createServer(() => {});
    await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
    const address = silent.address();
    const port = typeof address === 'object' && address !== null ? address.port : 0;
    try {
      const startMs = performance.now();
      const ran = await withPassword(['info', `127.0.0.1:${port}`, live.addresses[0] ?? '']);
      expect([ran.code, ran.stderr]).toEqual([0, '']);
      expect(performance.now() - startMs).toBeLessThan(12_000);
    } finally {
      silent.close();
    }
  });

  it('queries all nodes in parallel, so hanging nodes cost little time', needs('time'), async () => {
    const timed = async (): Promise<[ran: Ran, tookMs: number]> => {
      const startMs = performance.now();
      const ran = await withPassword(['check', live.addresses[0] ?? '']);
      return [ran, performance.now() - startMs];
    };
    const [, usualMs] = await timed();
    const stopped = live.nodes.slice(1);
    for (const node of stopped) node.pause();
    try {
      const [ran, tookMs] = await timed();
      // One after the other, the two nodes would take ten seconds more than usual.
      expect(tookMs - usualMs).toBeLessThan(9500);
      expect(ran.code).toBe(1);
      for (const address of live.addresses.slice(1)) {
        expect(ran.stdout).toMatch(
          new RegExp(`Node ${address} is unreachable: .* did not answer .* within 5000 ms`),
        );
      }
    } finally {
      for (const node of stopped) node.resume();
    }
  });

  it.each<[string, string[], string, Record<string, string>]>([
    ['from a pipe', ['--askpass'], `${password}\n`, {}],
    ['from a pipe without a line break', ['--askpass'], password, {}],
    ['before any other', ['--askpass', '-a', 'wrong'], `${password}\n`, { REDISCLI_AUTH: 'wrong too' }],
    ["from Valkey's environment", [], '', { VALKEYCLI_AUTH: password }],
    ["from Redis's environment", [], '', { REDISCLI_AUTH: password }],
    ['from the flag before the environment', ['--pass', password], '', { REDISCLI_AUTH: 'wrong' }],
  ])('accepts the password %s', async (_, words, input, env) => {
    const ran = await trib(['info', live.addresses[0] ?? '', ...words], { input, env });
    expect([ran.code, ran.stderr]).toEqual([0, '']);
    expect(ran.stdout).not.toContain(password);
  });

  it('reads the password and the answers from one pipe', async () => {
    const words = ['reshard', live.addresses[0] ?? '', '--askpass', '--from', 'all', '--to', live.idOf(0)];
    const ran = await trib([...words, '--slots', '1'], { input: `${password}\nno\n` });
    expect([ran.code, ran.stderr]).toEqual([1, '']);
    expect(ran.stdout).toContain('Nothing was changed.');
    expect(ran.stdout).not.toContain(password);
    const asked = await trib([...words], { input: `${password}\n1\nno\n` });
    expect(asked.stdout).toContain('How many slots do you want to move');
    expect(asked.stdout).toContain('Nothing was changed.');
  });

  it('reports a missing password', async () => {
    const ran = await trib(['info', live.addresses[0] ?? '', '--askpass']);
    expect([ran.code, ran.stdout]).toEqual([2, '']);
    expect(ran.stderr).toBe('--askpass got no password from the terminal or a pipe.\n');
  });

  it.each(['REDISCLI_CLUSTER_YES', 'VALKEYCLI_CLUSTER_YES'])(
    'takes yes for an answer from %s',
    async (name) => {
      const words = [
        'reshard',
        live.addresses[0] ?? '',
        '--from',
        live.idOf(1),
        '--to',
        live.idOf(0),
        '--slots',
        '1',
      ];
      const env = { REDISCLI_AUTH: password, [name]: '1' };
      expect((await trib(words, { env })).code).toBe(0);
      const unanswered = await trib(words, { env: { ...env, [name]: '0' } });
      expect([unanswered.code, unanswered.stderr]).toEqual([2, expect.stringContaining('Missing --yes.')]);
    },
  );

  it('moves keys between nodes that announce other addresses than the given one', async () => {
    // 127.0.0.2 is also this machine; the given address is localhost.
    for (const index of [0, 1, 2])
      await on(index, 'CONFIG', 'SET', 'cluster-announce-hostname', `host-${index}.example`);
    await on(0, 'CONFIG', 'SET', 'cluster-preferred-endpoint-type', 'hostname');
    await on(1, 'CONFIG', 'SET', 'cluster-preferred-endpoint-type', 'unknown-endpoint');
    const slot = Number(await on(2, 'CLUSTER', 'KEYSLOT', 'foo'));
    expect(await on(2, 'SET', 'foo', 'bar')).toBe('OK');
    const seed = `localhost:${live.ports[0]}`;
    const all = ['--from', live.idOf(2), '--to', `host-0.example:${live.ports[0]}`];
    const moved = await withPassword([
      'reshard',
      seed,
      ...all,
      '--slots',
      String(slot - 10923 + 1),
      '--yes',
      '--json',
    ]);
    expect([moved.code, moved.stderr]).toEqual([0, '']);
    expect(JSON.parse(moved.stdout)).toMatchObject({ ok: true, keys: 1 });
    expect(await on(0, 'GET', 'foo')).toBe('bar');
  });
});

describeOnRedis7('nodes that announce wrong ports', (redis7) => {
  it('are reached at the given addresses', async () => {
    const live = await startCluster(3, redis7);
    try {
      for (const port of live.ports) {
        const connection = await RawConnection.open(port);
        await connection.text('CONFIG', 'SET', 'cluster-announce-port', 1);
        connection.close();
      }
      const [first = ''] = live.addresses;
      const alone = async (): Promise<string> => (await trib(['check', first])).stdout;
      await until(async () => /Node 127.0.0.1:1 is unreachable/.test(await alone()), 'the ports to be known');
      const together = await trib(['check', live.addresses.join(',')]);
      expect([together.code, together.stderr]).toEqual([0, '']);
      for (const address of live.addresses) expect(together.stdout).toContain(` ${address}\n`);
    } finally {
      await live.stop();
    }
  });
});

describe.skipIf(!hasIpv6)(`IPv6${ipv6Note}`, needs('redis-server'), () => {
  it('works for create, reshard and check', async () => {
    const live = await startAlone(3, {
      engine: 'redis-server',
      directives: [['bind', '127.0.0.1 ::1']],
      nodeTimeoutMs: 1000,
    });
    try {
      const addresses = live.ports.map((port) => `[::1]:${port}`);
      const made = await trib(['create', ...addresses, '--yes', '--wait']);
      expect([made.code, made.stderr]).toEqual([0, '']);
      const connection = await RawConnection.open(live.ports[2] ?? 0);
      expect(await connection.text('SET', 'foo', 'bar')).toBe('OK');
      connection.close();
      const [first = '', , third = ''] = addresses;
      const words = [
        'reshard',
        '::1',
        String(live.ports[0]),
        '--from',
        third,
        '--to',
        first,
        '--slots',
        '1300',
      ];
      const moved = await trib([...words, '--yes', '--json']);
      expect([moved.code, JSON.parse(moved.stdout).keys]).toEqual([0, 1]);
      for (const seed of [[first], [`redis://${first}`], ['::1', String(live.ports[1])]]) {
        const ran = await trib(['check', ...seed]);
        expect([ran.code, ran.stderr]).toEqual([0, '']);
        expect(ran.stdout).toContain(`(using node ${seed[0]?.includes('redis') ? first : `[::1]:`}`);
      }
    } finally {
      await live.stop();
    }
  });
});
