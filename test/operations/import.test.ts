import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from 'vitest';
import { keySlot } from '../../src/protocol/slots/key-slot.ts';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { loadAllTypes } from '../helpers/data/all-types.ts';
import { compareCopies, copiesOn } from '../helpers/data/copies.ts';
import { ownerPorts } from '../helpers/data/dataset.ts';
import { scriptedServer } from '../helpers/fakes/scripted-server.ts';
import { goOnWords, redisCli, signalled, trib } from '../helpers/programs/run.ts';
import { countKeys, type LiveCluster, startCluster, textsOf } from '../helpers/servers/clusters.ts';
import { describeOnRedis7, needs } from '../helpers/servers/engines.ts';
import { type Standalone, startStandalone } from '../helpers/servers/standalone.ts';

const seed = 20_251_124;
const keyCount = 600;
/** MIGRATE sends the remaining time to live, so the expiry moves later by the transfer time. */
const driftMs = 2000;

describeOnRedis7('trib import', (redis7) => {
  let source: Standalone;
  let live: LiveCluster;
  let first: string;
  let from: string[];
  beforeAll(async () => {
    live = await startCluster(3, { ...redis7, nodeTimeoutMs: 3000 });
    first = live.addresses[0] ?? '';
    source = await startStandalone(redis7.engine);
    from = ['--from', `127.0.0.1:${source.port}`];
  });
  afterAll(async () => {
    await source?.stop();
    await live?.stop();
  });
  beforeEach(async () => {
    await source.client.text('FLUSHALL');
    await onMasters('FLUSHALL');
  });

  const onMasters = (...command: string[]): Promise<string[]> => textsOf(live, ...command);
  const keysThere = (): Promise<number> => countKeys(live);
  const someThere = async (): Promise<boolean> => (await keysThere()) > 500;
  const load = async (): ReturnType<typeof copiesOn> => {
    await loadAllTypes(source.client, keyCount, Date.now() + 3_600_000, seed);
    return copiesOn([source.port]);
  };
  const migrated = (text: string): string[] =>
    text
      .split('\n')
      .filter((line) => line.startsWith('Migrating '))
      .sort();

  it('moves keys of all types and prints the lines of redis-cli', needs('redis-cli'), async () => {
    const expected = await load();
    // redis-cli prints binary keys unescaped and cuts them at the first zero byte.
    const printable = (line: string): boolean => !/bytes/.test(line) && !/^Migrating \d+ to/.test(line);
    const theirs = await redisCli(
      ['--cluster', 'import', first, '--cluster-from', from[1] ?? '', '--cluster-copy'],
      { env: { TERM: 'dumb' } },
    );
    await onMasters('FLUSHALL');
    const ours = await trib(['import', first, ...from, '--yes']);
    expect([ours.code, ours.stderr]).toEqual([0, '']);
    expect(migrated(ours.stdout)).toHaveLength(keyCount);
    expect(migrated(ours.stdout).filter(printable)).toEqual(migrated(theirs.stdout).filter(printable));
    const frame = (text: string): string[] =>
      text.split('\n').filter((line) => /^(>>> Importing|\*\*\*)/.test(line));
    expect(frame(ours.stdout)).toEqual(frame(theirs.stdout));
    expect(compareCopies(expected, await copiesOn(live.ports), driftMs)).toEqual([]);
    expect(await source.client.text('DBSIZE')).toBe('0');
  });

  it('matches the transcript', async () => {
    await source.client.text('MSET', 'a', '1', 'b', '2', 'k\u0000\u001b[31m', '3');
    await source.client.text('SELECT', 2);
    await source.client.text('SET', 'elsewhere', '1');
    await source.client.text('SELECT', 0);
    const ours = await trib(['import', first, ...from, '--yes']);
    const text = live.normalise(ours.stdout).replaceAll(String(source.port), '6379');
    const lines = text.split('\n');
    const sortedLines = lines.filter((line) => line.startsWith('Migrating ')).sort();
    const rest = lines.filter((line) => !line.startsWith('Migrating '));
    await expect([...rest, ...sortedLines].join('\n')).toMatchFileSnapshot('../transcripts/import.txt');
  });

  it('--copy keeps the keys on the source; the next run skips identical keys', needs('time'), async () => {
    const expected = await load();
    const copied = JSON.parse((await trib(['import', first, ...from, '--copy', '--yes', '--json'])).stdout);
    expect(copied).toMatchObject({ ok: true, operation: 'import', keys: { written: keyCount, already: 0 } });
    expect(compareCopies(expected, await copiesOn([source.port]))).toEqual([]);
    expect(compareCopies(expected, await copiesOn(live.ports), driftMs)).toEqual([]);
    const again = JSON.parse((await trib(['import', first, ...from, '--copy', '--yes', '--json'])).stdout);
    expect(again).toMatchObject({ ok: true, keys: { written: 0, already: keyCount, differing: [] } });
    // Without --copy, identical keys are only deleted on the source.
    const moved = JSON.parse((await trib(['import', first, ...from, '--yes', '--json'])).stdout);
    expect(moved).toMatchObject({ ok: true, keys: { written: 0, already: keyCount } });
    expect(await source.client.text('DBSIZE')).toBe('0');
    expect(compareCopies(expected, await copiesOn(live.ports), driftMs)).toEqual([]);
  });

  it.each<[string, string[]]>([
    ['with --copy', ['--copy']],
    ['without --copy', []],
  ])('reports conflicting keys and does not overwrite them %s', async (_, more) => {
    const expected = await load();
    const owner = await RawConnection.open((await ownerPorts(live.ports[0] ?? 0))[keySlot('all:7')] ?? 0);
    await owner.text('SET', 'all:7', 'precious');
    const refused = await trib(['import', first, ...from, ...more, '--yes']);
    expect(refused.code).toBe(5);
    expect(refused.stderr).toContain('*** 1 key(s) exist in the cluster with another value');
    expect(refused.stderr).toContain('    - all:7\n');
    expect(await owner.text('GET', 'all:7')).toBe('precious');
    expect(await source.client.text('EXISTS', 'all:7')).toBe('1');
    expect(await keysThere()).toBe(keyCount);
    const replaced = await trib(['import', first, ...from, ...more, '--replace', '--yes']);
    expect([replaced.code, replaced.stderr]).toEqual([0, '']);
    expect(compareCopies(expected, await copiesOn(live.ports), driftMs)).toEqual([]);
    owner.close();
  });

  it('follows slots that move during the import', needs('time'), async () => {
    await source.client.text('DEBUG', 'POPULATE', 60_000, 'key', 100);
    const words = ['reshard', first, '--from', 'all', '--to', live.idOf(2), '--slots', '3000', '--yes'];
    const [moved, imported] = await Promise.all([trib(words), trib(['import', first, ...from, '--yes'])]);
    expect([moved.code, moved.stderr, imported.code, imported.stderr]).toEqual([0, '', 0, '']);
    expect([await keysThere(), await source.client.text('DBSIZE')]).toEqual([60_000, '0']);
    expect((await trib(['check', first])).code).toBe(0);
  });

  it.each<[string, string[]]>([
    ['with --copy', ['--copy']],
    ['without --copy', []],
  ])('trib resume continues after kill -9 %s', needs('time'), async (_, more) => {
    await source.client.text('DEBUG', 'POPULATE', 100_000, 'key', 50);
    const words = ['import', first, ...from, ...more, '--yes', '--pipeline', '50'];
    await signalled(words, 'SIGKILL', someThere);
    expect(await keysThere()).toBeLessThan(100_000);
    const resumed = await trib(['resume', first, '--yes', '--json']);
    expect([resumed.code, resumed.stderr]).toEqual([0, '']);
    expect(await keysThere()).toBe(100_000);
    expect(await source.client.text('DBSIZE')).toBe(more.length > 0 ? '100000' : '0');
  });

  it('SIGINT finishes the keys in progress and prints the command to continue', needs('time'), async () => {
    await source.client.text('DEBUG', 'POPULATE', 100_000, 'key', 50);
    const ended = await signalled(
      ['import', first, ...from, '--yes', '--pipeline', '20'],
      'SIGINT',
      someThere,
    );
    expect(ended.code).toBe(130);
    expect(await keysThere()).toBe(100_000 - Number(await source.client.text('DBSIZE')));
    const words = goOnWords(ended);
    expect([words[0], (await trib(words)).code]).toEqual(['resume', 0]);
    expect(await keysThere()).toBe(100_000);
  });

  it('--big-keys skip leaves big keys on the source and lists them', async () => {
    await source.client.text('SET', 'small', '1');
    await source.client.text('SET', 'big', 'x'.repeat(3_000_000));
    const skipped = await trib(['import', first, ...from, '--yes', '--big-keys', 'skip']);
    expect([skipped.code, skipped.stderr]).toEqual([5, expect.stringContaining('    - big\n')]);
    expect(skipped.stderr).toContain('too large for the allowed pause');
    expect([await keysThere(), await source.client.text('EXISTS', 'big')]).toEqual([1, '1']);
    expect((await trib(['import', first, ...from, '--yes'])).code).toBe(0);
    expect(await keysThere()).toBe(2);
  });

  it('--dry-run changes nothing', async () => {
    await load();
    const dry = await trib(['import', first, ...from, '--dry-run']);
    expect([dry.code, dry.stderr]).toEqual([0, '']);
    expect(dry.stdout).toContain(`move ${keyCount} keys from ${from[1]} to 3 masters`);
    expect([await keysThere(), await source.client.text('DBSIZE')]).toEqual([0, String(keyCount)]);
  });

  it('succeeds if the source has no keys', async () => {
    const done = await trib(['import', first, ...from, '--json']);
    expect([done.code, JSON.parse(done.stdout)]).toMatchObject([
      0,
      { ok: true, outcome: 'done', source: { keys: 0 } },
    ]);
  });

  it.each<[string, string[], number, string]>([
    ['no source', [':FIRST'], 2, '--from HOST:PORT'],
    [
      'a source that is a node of a cluster',
      [':FIRST', '--from', ':NODE'],
      2,
      '[ERR] The source node should not be a cluster node.',
    ],
    ['a half-typed source', [':FIRST', '--from', 'localhost'], 2, 'is not an address of a node'],
    ['a closed source', [':FIRST', '--from', '127.0.0.1:1'], 3, 'Cannot connect to 127.0.0.1:1'],
    [
      'a server without cluster mode',
      [':SOURCE', '--from', ':SOURCE'],
      1,
      'is not configured as a cluster node',
    ],
  ])('refuses %s', async (_, words, code, message) => {
    const given = words.map((word) =>
      word
        .replace(':FIRST', first)
        .replace(':NODE', live.addresses[1] ?? '')
        .replace(':SOURCE', from[1] ?? ''),
    );
    const refused = await trib(['import', ...given, '--yes']);
    expect([refused.code, refused.stderr]).toEqual([code, expect.stringContaining(message)]);
    expect(await keysThere()).toBe(0);
  });

  it('reports a source that cannot connect to the masters', needs('time'), async () => {
    const cut = await scriptedServer(([name = '']) => {
      switch (name.toUpperCase()) {
        case 'INFO':
          return bulk('cluster_enabled:0\r\nused_memory_dataset:100\r\ndb0:keys=1,expires=0\r\n');
        case 'SCAN':
          return '*2\r\n$1\r\n0\r\n*1\r\n$1\r\nk\r\n';
        case 'MIGRATE':
          return '-IOERR error or timeout reading to target instance\r\n';
        default:
          return '-ERR unknown command\r\n';
      }
    });
    try {
      const refused = await trib(['import', first, '--from', `127.0.0.1:${cut.address.port}`, '--yes']);
      expect(refused.code).toBe(6);
      expect(refused.stderr).toContain(`127.0.0.1:${cut.address.port} could not send keys to 127.0.0.1:`);
      expect(refused.stderr).toContain('The source must reach the masters');
    } finally {
      await cut.stop();
    }
  });
});

const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;

describeOnRedis7('trib import with passwords', (redis7) => {
  const password = 'cluster-secret';
  const sourcePassword = 'source-secret';
  let source: Standalone;
  let live: LiveCluster;
  let state: string;
  beforeAll(async () => {
    state = mkdtempSync(join(tmpdir(), 'trib-import-'));
    live = await startCluster(3, { ...redis7, nodeTimeoutMs: 3000, password });
    source = await startStandalone(redis7.engine);
    await source.client.text('ACL', 'SETUSER', 'mover', 'on', `>${sourcePassword}`, '~*', '+@all');
    await source.client.text('CONFIG', 'SET', 'requirepass', sourcePassword);
  });
  afterAll(async () => {
    await source?.stop();
    await live?.stop();
    rmSync(state, { recursive: true, force: true });
  });
  afterEach(() => source.client.text('FLUSHALL'));

  it.each<[string, string[], Record<string, string>, string]>([
    ['flags', ['-a', password, '--from-pass', sourcePassword], {}, ''],
    ['the environment', [], { REDISCLI_AUTH: password, TRIB_FROM_AUTH: sourcePassword }, ''],
    ['a user', ['-a', password, '--from-user', 'mover', '--from-pass', sourcePassword], {}, ''],
    ['a question', ['-a', password, '--from-askpass'], {}, `${sourcePassword}\n`],
  ])('reads them from %s', async (_, flags, env, input) => {
    await source.client.text('SET', 'k', 'v');
    const words = ['import', live.addresses[0] ?? '', '--from', `127.0.0.1:${source.port}`];
    const imported = await trib([...words, ...flags, '--yes', '--events'], { env, input });
    expect([imported.code, imported.stderr]).toEqual([0, '']);
    expect(await source.client.text('DBSIZE')).toBe('0');
    expect(imported.stdout).not.toMatch(/-secret/);
    expect((await trib(['call', live.addresses[0] ?? '', '-a', password, 'flushall'])).code).toBe(0);
  });

  it('reports a wrong or missing password, and never prints or saves one', async () => {
    await source.client.text('SET', 'k', 'v');
    const words = [
      'import',
      live.addresses[0] ?? '',
      '--from',
      `127.0.0.1:${source.port}`,
      '-a',
      password,
      '--yes',
    ];
    const none = await trib(words);
    expect([none.code, none.stderr]).toEqual([4, expect.stringContaining('--from-pass')]);
    const wrong = await trib([...words, '--from-pass', 'wrong-secret']);
    expect([wrong.code, wrong.stderr]).toEqual([4, expect.stringContaining('refused the password')]);
    expect(wrong.stderr).not.toContain('wrong-secret');
    const plan = join(state, 'plan.json');
    const env = { XDG_STATE_HOME: state };
    expect((await trib([...words, '--from-pass', sourcePassword, '--plan', plan], { env })).code).toBe(0);
    for (const name of readdirSync(state, { recursive: true, encoding: 'utf8' }).filter((file) =>
      file.endsWith('.json'),
    ))
      expect(readFileSync(join(state, name), 'utf8')).not.toMatch(/-secret/);
    // Applying the plan again needs the password of the source again.
    await source.client.text('SET', 'k2', 'v');
    const again = await trib(['apply', plan, '--yes', '-a', password], {
      env: { TRIB_FROM_AUTH: sourcePassword },
    });
    expect([again.code, again.stderr, await source.client.text('DBSIZE')]).toEqual([0, '', '0']);
  });
});
