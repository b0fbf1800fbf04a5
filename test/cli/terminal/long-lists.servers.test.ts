/** What a terminal of 80 columns shows of many differences, conflicts, files and lost keys. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { SavedPlans } from '../../../src/cli/runs/saved-plans.ts';
import { keyLines } from '../../../src/core/key-lines.ts';
import { joinText } from '../../../src/core/text.ts';
import { keySlot } from '../../../src/protocol/slots/key-slot.ts';
import { startCluster, type TestCluster } from '../../../src/testing/index.ts';
import { trib } from '../../helpers/programs/run.ts';
import { openTerminal, type Terminal } from '../../helpers/programs/terminal.ts';

const names = (prefix: string, length: number): string[] => Array.from({ length }, (_, n) => `${prefix}${n}`);

describe('a long list', () => {
  let cluster: TestCluster;
  let terminal: Terminal;
  let seed: string;
  beforeAll(async () => {
    cluster = await startCluster({ masters: 2 });
    seed = cluster.masterOf('b').address;
    terminal = await openTerminal({ columns: 80 });
  });
  afterAll(async () => {
    await terminal.close();
    await cluster.stop();
  });
  beforeEach(() => cluster.flush());

  const set = async (keys: readonly string[], value: string): Promise<void> => {
    for (const key of keys) await cluster.masterOf(key).call('SET', key, value);
  };

  it('of verify has a count for each kind, and the missing key first', async () => {
    await set([...names('counter:', 150), 'user:1'], 'old');
    await terminal.run(`trib backup ${seed} saved`);
    await set(names('counter:', 150), 'new');
    await cluster.masterOf('user:1').call('DEL', 'user:1');
    const screen = await terminal.run(`trib verify ${seed} --from saved`);
    expect(screen.slice(screen.indexOf('151 differences')).split('\n')).toEqual([
      '151 differences in 151 keys:',
      '      1  missing on the target',
      '    150  another value',
      '  For example:',
      '    - user:1: missing on the target',
      ...['0', '1', '10', '100', '101'].map((n) => `    - counter:${n}: another value`),
      '    and 145 more; --json lists 151',
    ]);
  });

  it('of restore has all pairs of files, and the newer one of each', async () => {
    const word = (text: string): string => String.fromCharCode(text.length) + text;
    mkdirSync(join(terminal.dir, 'files'));
    const write = (name: string, key: string, fields: Record<string, string>): void => {
      const aux = Object.entries(fields).map(([field, value]) => `\xfa${word(field)}${word(value)}`);
      const bytes = `REDIS0009${aux.join('')}\0${word(key)}${word('v')}\xff${'\0'.repeat(8)}`;
      writeFileSync(join(terminal.dir, 'files', `${name}.rdb`), bytes, 'latin1');
    };
    write('1', 'a', { ctime: '1700000009', 'repl-id': 'one' });
    write('2', 'b', { ctime: '1700000000', 'repl-id': 'two', 'repl-offset': '900' });
    write('3', 'c', { ctime: '1700000000' });
    write('4', 'a', { ctime: '1700000000', 'repl-id': 'one' });
    write('5', 'b', { ctime: '1700000009', 'repl-id': 'two', 'repl-offset': '100' });
    write('6', 'c', { ctime: '1700000009' });
    const screen = (await terminal.run(`trib restore files ${seed} --yes`)).replace(/\s+/g, ' ');
    expect(terminal.exitCode()).toBe(5);
    const twins = 'are snapshots of the same server or its replicas';
    expect(screen).toContain(`1.rdb and 4.rdb ${twins}; 1.rdb is newer.`);
    expect(screen).toContain(`2.rdb and 5.rdb ${twins}; 2.rdb is newer.`);
    expect(screen).toContain('3.rdb and 6.rdb both have the key "c"; 6.rdb is newer.');
  });

  it('of a saved loss is on a line of its own, and has no marks for scripts', async () => {
    await set(names('{b}', 200), 'v');
    const move = `--range ${keySlot('b')}-${keySlot('b') + 1},0-3000 --to ${cluster.masterOf('a').address}`;
    await terminal.start(`trib reshard ${seed} ${move} --engine migrate --rate 10 --yes`);
    await terminal.see(/\d+\/200 keys/);
    await terminal.press('C-c');
    await terminal.ended();
    vi.stubEnv('XDG_STATE_HOME', terminal.dir);
    const plans = new SavedPlans();
    const message = joinText(['*** 40 keys were lost:', ...keyLines(names('user:', 40))]);
    for (const { file } of plans.ended())
      plans.noteFailure(file, [{ isLost: true, message, parts: [] }], true);
    vi.unstubAllEnvs();
    const screen = await terminal.run(`trib resume ${seed} --dry-run`);
    await terminal.run(`trib resume ${seed} --forget --yes; trib fix ${seed} --yes`);
    expect(screen).toMatch(/\n {2}40 keys were lost:\n {4}user:0, user:1, .* and \d+ more\n/);
    expect(screen).not.toContain('***');
  });

  it('of fix has five slots and a sum, while JSON and a pipe of --cluster have all', async () => {
    const [owner, other] = [cluster.masterOf('a'), cluster.masterOf('b')];
    const keys = names('k', 100)
      .filter((key) => cluster.masterOf(key) === owner)
      .slice(0, 30);
    await set(keys, 'old');
    for (const key of keys) {
      await other.call('CLUSTER', 'SETSLOT', keySlot(key), 'IMPORTING', owner.id);
      await owner.call('MIGRATE', other.host, other.port, key, 0, 5000, 'COPY');
    }
    await set(keys, 'new');
    const count = (text: string): number | undefined =>
      text.match(/Slot \d+\b.* 1 key has different/g)?.length;
    const screen = await terminal.run(`trib fix ${seed} --yes`);
    expect([count(screen), screen]).toEqual([5, expect.stringContaining('25 more keys in 25 slots')]);
    expect(count((await trib(['fix', seed])).stdout)).toBe(5);
    expect(count((await trib(['--cluster', 'fix', seed])).stdout)).toBe(30);
    expect(JSON.parse((await trib(['fix', seed, '--json'])).stdout).differing).toHaveLength(30);
  });
});
