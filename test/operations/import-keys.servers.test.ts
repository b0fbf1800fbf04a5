import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { keySlot } from '../../src/protocol/slots/key-slot.ts';
import { RawConnection } from '../helpers/clients/raw-connection.ts';
import { compareCopies, copiesOn } from '../helpers/data/copies.ts';
import { ownerPorts } from '../helpers/data/dataset.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import { cleanly, expectDone, expectFailure, trib } from '../helpers/programs/run.ts';
import { type LiveCluster, startCluster } from '../helpers/servers/clusters.ts';
import { describeOnRedis7 } from '../helpers/servers/engines.ts';
import { type Standalone, startStandalone } from '../helpers/servers/standalone.ts';
import { stopEach } from '../helpers/servers/use-started.ts';
import { simulated } from '../sim/world/vitest.ts';
import { driftMs, first, from, keyCount, keysThere, live, load, source, useSetUp } from './import.shared.ts';

describeOnRedis7('trib import', (redis7) => {
  if (redis7.engine === 'bundled') simulated();
  useSetUp(redis7);

  it('matches the transcript', async () => {
    await source.client.text('MSET', 'a', '1', 'b', '2', 'k\u0000\u001b[31m', '3');
    await source.client.text('SELECT', 2);
    await source.client.text('SET', 'elsewhere', '1');
    await source.client.text('SELECT', 0);
    const ours = await trib(['import', first, ...from, '--from-db', '0', '--yes']);
    const text = live.normalise(ours.stdout).replaceAll(String(source.port), '6379');
    const lines = text.split('\n');
    const sortedLines = lines.filter((line) => line.startsWith('Migrating ')).sort();
    const rest = lines.filter((line) => !line.startsWith('Migrating '));
    await expect([...rest, ...sortedLines].join('\n')).toMatchFileSnapshot(
      '../fixtures/transcripts/import.txt',
    );
  });

  it.each<[string, string[]]>([
    ['with --copy', ['--copy']],
    ['without --copy', []],
  ])('reports conflicting keys and does not overwrite them %s', async (_, more) => {
    const expected = await load();
    using owner = await RawConnection.open((await ownerPorts(live.ports[0] ?? 0))[keySlot('all:7')] ?? 0);
    await owner.text('SET', 'all:7', 'precious');
    const refused = await trib(['import', first, ...from, ...more, '--yes']);
    expectFailure(refused, 5, '*** 1 key(s) exist in the cluster with another value');
    expect(refused.stderr).toContain('    - all:7\n');
    expect(await owner.text('GET', 'all:7')).toBe('precious');
    expect(await source.client.text('EXISTS', 'all:7')).toBe('1');
    expect(await keysThere()).toBe(keyCount);
    await expectDone('import', first, ...from, ...more, '--replace', '--yes');
    expect(compareCopies(expected, await copiesOn(live.ports), driftMs)).toEqual([]);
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
    const dry = await expectDone('import', first, ...from, '--dry-run');
    expect(dry).toContain(`move ${keyCount} keys from ${from[1]} to 3 masters`);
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
});

describeOnRedis7('trib import with passwords', (redis7) => {
  const password = 'cluster-secret';
  const sourcePassword = 'source-secret';
  let source: Standalone;
  let live: LiveCluster;
  let state: string;
  beforeAll(async () => {
    state = tempDir();
    live = await startCluster(3, { ...redis7, nodeTimeoutMs: 3000, password });
    source = await startStandalone(redis7.engine);
    await source.client.text('ACL', 'SETUSER', 'mover', 'on', `>${sourcePassword}`, '~*', '+@all');
    await source.client.text('CONFIG', 'SET', 'requirepass', sourcePassword);
  });
  afterAll(() => stopEach(source, live));
  afterEach(() => source.client.text('FLUSHALL'));

  it.each<[string, string[], Record<string, string>, string]>([
    ['flags', ['-a', password, '--from-pass', sourcePassword], {}, ''],
    ['the environment', [], { REDISCLI_AUTH: password, TRIB_FROM_AUTH: sourcePassword }, ''],
    ['a user', ['-a', password, '--from-user', 'mover', '--from-pass', sourcePassword], {}, ''],
    ['a question', ['-a', password, '--from-askpass'], {}, `${sourcePassword}\n`],
  ])('reads them from %s', async (_, flags, env, input) => {
    await source.client.text('SET', 'k', 'v');
    const words = ['import', live.addresses[0] ?? '', '--from', `127.0.0.1:${source.port}`];
    const imported = await cleanly(trib([...words, ...flags, '--yes', '--events'], { env, input }));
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
