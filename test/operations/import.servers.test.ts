import { expect, it } from 'vitest';
import { bulk } from '../../src/protocol/resp/encode.ts';
import { compareCopies, copiesOn } from '../helpers/data/copies.ts';
import { scriptedServer } from '../helpers/fakes/scripted-server.ts';
import { expectDone, redisCli, signalled, trib, wordsToContinue } from '../helpers/programs/run.ts';
import { describeOnRedis7, describeSimulated, runsSlowTests } from '../helpers/servers/engines.ts';
import {
  driftMs,
  first,
  from,
  keyCount,
  keysThere,
  live,
  load,
  onMasters,
  source,
  useSetUp,
} from './import.shared.ts';

describeOnRedis7('trib import', (redis7) => {
  useSetUp(redis7);
  const migrated = (text: string): string[] =>
    text
      .split('\n')
      .filter((line) => line.startsWith('Migrating '))
      .sort();

  it('moves keys of all types and prints the lines of redis-cli', async () => {
    const expected = await load();
    // redis-cli prints binary keys unescaped and cuts them at the first zero byte.
    const printable = (line: string): boolean => !/bytes/.test(line) && !/^Migrating \d+ to/.test(line);
    const theirs = await redisCli(
      ['--cluster', 'import', first, '--cluster-from', from[1] ?? '', '--cluster-copy'],
      { env: { TERM: 'dumb' } },
    );
    await onMasters('FLUSHALL');
    const ours = await expectDone('import', first, ...from, '--yes');
    expect(migrated(ours)).toHaveLength(keyCount);
    expect(migrated(ours).filter(printable)).toEqual(migrated(theirs.stdout).filter(printable));
    const frame = (text: string): string[] =>
      text.split('\n').filter((line) => /^(>>> Importing|\*\*\*)/.test(line));
    expect(frame(ours)).toEqual(frame(theirs.stdout));
    expect(compareCopies(expected, await copiesOn(live.ports), driftMs)).toEqual([]);
    expect(await source.client.text('DBSIZE')).toBe('0');
  });

  if (runsSlowTests(redis7.engine))
    it('--copy keeps the keys on the source; the next run skips identical keys', async () => {
      const expected = await load();
      const copied = JSON.parse((await trib(['import', first, ...from, '--copy', '--yes', '--json'])).stdout);
      expect(copied).toMatchObject({
        ok: true,
        operation: 'import',
        keys: { written: keyCount, already: 0 },
      });
      expect(compareCopies(expected, await copiesOn([source.port]))).toEqual([]);
      expect(compareCopies(expected, await copiesOn(live.ports), driftMs)).toEqual([]);
      const again = JSON.parse((await trib(['import', first, ...from, '--copy', '--yes', '--json'])).stdout);
      expect(again).toMatchObject({
        ok: true,
        changed: false,
        keys: { written: 0, already: keyCount, differing: [] },
      });
      // Without --copy, identical keys are only deleted on the source.
      const moved = JSON.parse((await trib(['import', first, ...from, '--yes', '--json'])).stdout);
      expect(moved).toMatchObject({ ok: true, changed: true, keys: { written: 0, already: keyCount } });
      expect(await source.client.text('DBSIZE')).toBe('0');
      expect(compareCopies(expected, await copiesOn(live.ports), driftMs)).toEqual([]);
    });

  it('follows slots that move during the import', async () => {
    await source.client.text('DEBUG', 'POPULATE', 20_000, 'key', 100);
    const words = ['reshard', first, '--from', 'all', '--to', live.idOf(2), '--slots', '1000', '--yes'];
    const [moved, imported] = await Promise.all([trib(words), trib(['import', first, ...from, '--yes'])]);
    expect([moved.code, moved.stderr, imported.code, imported.stderr]).toEqual([0, '', 0, '']);
    expect([await keysThere(), await source.client.text('DBSIZE')]).toEqual([20_000, '0']);
    expect((await trib(['check', first])).code).toBe(0);
  });
});

describeSimulated('an import that does not finish', (redis7) => {
  useSetUp(redis7);
  /** A real server must still be at work when the signal arrives. */
  const count = redis7.engine === 'bundled' ? 3000 : 30_000;
  const someThere = async (): Promise<boolean> => (await keysThere()) > 500;

  it.each<[string, string[]]>([
    ['with --copy', ['--copy']],
    ['without --copy', []],
  ])('trib resume continues after kill -9 %s', async (_, more) => {
    await source.client.text('DEBUG', 'POPULATE', count, 'key', 50);
    const words = ['import', first, ...from, ...more, '--yes', '--pipeline', '50'];
    await signalled(words, 'SIGKILL', someThere);
    expect(await keysThere()).toBeLessThan(count);
    await expectDone('resume', first, '--yes', '--json');
    expect(await keysThere()).toBe(count);
    expect(await source.client.text('DBSIZE')).toBe(more.length > 0 ? String(count) : '0');
  });

  it('SIGINT finishes the keys in progress and prints the command to continue', async () => {
    await source.client.text('DEBUG', 'POPULATE', count, 'key', 50);
    const ended = await signalled(
      ['import', first, ...from, '--yes', '--pipeline', '20'],
      'SIGINT',
      someThere,
    );
    expect(ended.code).toBe(130);
    expect(await keysThere()).toBe(count - Number(await source.client.text('DBSIZE')));
    const words = wordsToContinue(ended);
    expect([words[0], (await trib(words)).code]).toEqual(['resume', 0]);
    expect(await keysThere()).toBe(count);
  });

  it('reports a source that cannot connect to the masters', async () => {
    await using cut = await scriptedServer(([name = '']) => {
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
    const refused = await trib(['import', first, '--from', `127.0.0.1:${cut.address.port}`, '--yes']);
    expect(refused.code).toBe(6);
    expect(refused.stderr).toContain(`127.0.0.1:${cut.address.port} could not send keys to 127.0.0.1:`);
    expect(refused.stderr).toContain('The source must reach the masters');
  });
});
