import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { afterEach, describe, expect, it } from 'vitest';
import { RewriteLimit } from '../../../../src/node/persistence/aof/rewrite-limit.ts';
import { request } from '../../../../src/protocol/resp/encode.ts';
import { useTempDir } from '../../../helpers/data/temp-dirs.ts';
import { until } from '../../../helpers/servers/servers.ts';
import { type Standalone, startStandalone } from '../../../helpers/servers/standalone.ts';

/** Key delay that keeps a rewrite running until the test ends it. */
const SLOW = '10000000';

describe('an AOF rewrite', () => {
  const dir = useTempDir();
  let node: Standalone;
  const file = (name: string): string => dir('appendonlydir', name);
  const names = (): string[] => readdirSync(dir('appendonlydir')).sort();
  const manifest = (): string => readFileSync(file('appendonly.aof.manifest'), 'latin1');
  const start = async (...directives: string[]): Promise<Standalone> => {
    node = await startStandalone('bundled', ['--dir', dir(), ...directives]);
    return node;
  };
  const again = async (): Promise<Standalone> => {
    await node.stop();
    return start('--appendonly', 'yes');
  };
  const text = (...words: string[]): Promise<string> => node.client.text(...words);
  const set = (name: string, value: string): Promise<string> => text('CONFIG', 'SET', name, value);
  // Check both fields at once: a scheduled rewrite may start at any moment, and a failed one is scheduled again.
  const idle = (): Promise<void> =>
    until(async () => {
      const info = await text('INFO', 'persistence');
      return /aof_rewrite_in_progress:0\r\naof_rewrite_scheduled:0\r\n/.test(info);
    }, 'the end of the rewrite');
  const logged = (what: string, count = 1): Promise<void> =>
    until(() => node.log.filter((line) => line.includes(what)).length >= count, `"${what}" in the log`);
  const killWriter = (): void => {
    const pid = node.log.findLast((line) => line.includes('rewriting started'))?.match(/pid (\d+)$/)?.[1];
    process.kill(Number(pid), 'SIGKILL');
  };

  afterEach(() => node.stop());

  it('saves the data set of its start, and later writes to the increment', async () => {
    await start('--appendonly', 'yes', '--aof-use-rdb-preamble', 'no', '--rdb-key-save-delay', '20000');
    for (let n = 0; n < 20; n++) await text('SET', `key:${n}`, 'before');
    await text('BGREWRITEAOF');
    for (let n = 0; n < 20; n++) await text('APPEND', `key:${n}`, ' and after');
    await text('DEL', 'key:7');
    await idle();
    const base = readFileSync(file('appendonly.aof.2.base.aof'), 'latin1');
    expect(base.match(/before\r\n/g)).toHaveLength(20);
    expect(base).not.toContain('after');
    const increment = readFileSync(file('appendonly.aof.2.incr.aof'), 'latin1');
    expect(increment.startsWith(request(['SELECT', '0']) + request(['APPEND', 'key:0', ' and after']))).toBe(
      true,
    );
    expect(names()).toEqual([
      'appendonly.aof.2.base.aof',
      'appendonly.aof.2.incr.aof',
      'appendonly.aof.manifest',
    ]);
    const digest = await text('DEBUG', 'DIGEST');
    await again();
    expect(await text('DEBUG', 'DIGEST')).toBe(digest);
  });

  it('loses no data if its process is killed', async () => {
    await start('--appendonly', 'yes', '--rdb-key-save-delay', SLOW);
    await text('SET', 'a', '1');
    for (let failure = 1; failure <= 2; failure++) {
      await text('BGREWRITEAOF');
      await text('INCR', 'a');
      killWriter();
      await logged('Background AOF rewrite terminated by signal 9', failure);
      expect(await node.info('aof_last_bgrewrite_status')).toBe('err');
      expect(await node.info('aof_rewrites_consecutive_failures')).toBe(String(failure));
    }
    expect(manifest().match(/type i/g)).toHaveLength(3);
    expect(readdirSync(dir())).toEqual(['appendonlydir']);
    await again();
    expect(await text('GET', 'a')).toBe('3');
    await text('BGREWRITEAOF');
    await idle();
    expect(await node.info('aof_rewrites_consecutive_failures')).toBe('0');
    expect(manifest()).toBe(
      'file appendonly.aof.2.base.rdb seq 2 type b\nfile appendonly.aof.4.incr.aof seq 4 type i\n',
    );
  });

  it('starts when appendonly is enabled at runtime', async () => {
    await start('--appendonly', 'no');
    await text('SET', 'a', '1');
    expect(await set('appendonly', 'yes')).toBe('OK');
    await text('INCR', 'a');
    expect(await node.info('aof_enabled')).toBe('1');
    await idle();
    await text('INCR', 'a');
    expect(await set('appendonly', 'no')).toBe('OK');
    await text('INCR', 'a');
    expect(await node.info('aof_enabled')).toBe('0');
    expect(await text('GET', 'a')).toBe('4');
    await again();
    expect(await text('GET', 'a')).toBe('3');
  });

  it('collects writes in a temporary increment until the first base is complete', async () => {
    await start('--appendonly', 'no', '--rdb-key-save-delay', SLOW);
    await text('SET', 'a', '1');
    await set('appendonly', 'yes');
    await text('INCR', 'a');
    expect(names()).toEqual(['temp-appendonly.aof.incr']);
    killWriter();
    await logged('Removing the temp incr aof file');
    // The retry starts at once, and its base contains the earlier writes.
    await logged('rewriting started', 2);
    await text('INCR', 'a');
    await set('rdb-key-save-delay', '0');
    killWriter();
    await idle();
    expect(names()).toEqual([
      'appendonly.aof.1.base.rdb',
      'appendonly.aof.1.incr.aof',
      'appendonly.aof.manifest',
    ]);
    await text('INCR', 'a');
    await again();
    expect(await text('GET', 'a')).toBe('4');
  });

  it('is killed and cleaned up when appendonly is disabled', async () => {
    await start('--appendonly', 'no', '--rdb-key-save-delay', SLOW);
    await text('SET', 'a', '1');
    await set('appendonly', 'yes');
    await set('appendonly', 'no');
    expect(node.log.join('\n')).toContain('Killing running AOF rewrite child: ');
    await until(() => readdirSync(dir()).length === 1 && names().length === 0, 'the folder to be empty');
    expect(await node.info('aof_rewrite_in_progress')).toBe('0');
    await set('rdb-key-save-delay', '0');
    await set('appendonly', 'yes');
    await idle();
    await again();
    expect(await text('GET', 'a')).toBe('1');
  });

  it('waits for the end of a BGSAVE or a transaction', async () => {
    await start('--appendonly', 'yes', '--rdb-key-save-delay', SLOW);
    await text('SET', 'a', '1');
    await text('BGSAVE');
    expect(await text('BGREWRITEAOF')).toBe('Background append only file rewriting scheduled');
    expect(await node.info('aof_rewrite_scheduled')).toBe('1');
    expect(await node.info('aof_pending_rewrite')).toBe('1');
    await set('rdb-key-save-delay', '0');
    const pid = node.log
      .findLast((line) => line.includes('Background saving started'))
      ?.match(/pid (\d+)$/)?.[1];
    process.kill(Number(pid), 'SIGKILL');
    await idle();
    expect(await node.info('aof_rewrites')).toBe('1');
    await text('MULTI');
    await text('INCR', 'a');
    await text('BGREWRITEAOF');
    await text('INCR', 'a');
    expect(await text('EXEC')).toBe('2,Background append only file rewriting scheduled,3');
    await idle();
    expect(await node.info('aof_rewrites')).toBe('2');
    await again();
    expect(await text('GET', 'a')).toBe('3');
  });

  it('starts automatically when the files have grown enough', async () => {
    await start(
      ...['--appendonly', 'yes', '--auto-aof-rewrite-min-size', '20000'],
      ...['--auto-aof-rewrite-percentage', '0'],
    );
    for (let n = 0; n < 30; n++) await text('SET', 'a', 'x'.repeat(1000));
    // The rewrite is allowed only now, because writes after its start would remain in the increment.
    await set('auto-aof-rewrite-percentage', '100');
    await logged('Starting automatic rewriting of AOF on ');
    await idle();
    expect(await node.info('aof_rewrites')).toBe('1');
    expect(Number(await node.info('aof_current_size'))).toBeLessThan(20_000);
    expect(await node.info('aof_base_size')).toBe(await node.info('aof_current_size'));
  });

  it('keeps history files while aof-disable-auto-gc is set', async () => {
    await start('--appendonly', 'yes', '--aof-disable-auto-gc', 'yes');
    await text('SET', 'a', '1');
    await text('BGREWRITEAOF');
    await idle();
    expect(manifest().match(/type h/g)).toHaveLength(2);
    expect(existsSync(file('appendonly.aof.1.incr.aof'))).toBe(true);
    await set('aof-disable-auto-gc', 'no');
    expect(manifest()).not.toContain('type h');
    expect(existsSync(file('appendonly.aof.1.incr.aof'))).toBe(false);
  });

  it('blocks SHUTDOWN until the first base is complete', async () => {
    await start('--appendonly', 'no', '--rdb-key-save-delay', SLOW);
    await text('SET', 'a', '1');
    await set('appendonly', 'yes');
    await expect(text('SHUTDOWN', 'NOSAVE')).rejects.toThrow('Errors trying to SHUTDOWN. Check logs.');
    expect(node.log.join('\n')).toContain("Writing initial AOF, can't exit.");
    await set('rdb-key-save-delay', '0');
    killWriter();
    await idle();
    await text('INCR', 'a');
    await node.client.call('SHUTDOWN', 'NOSAVE').catch(() => undefined);
    expect(await node.node?.ended).toBe(0);
    expect(node.log.join('\n')).toContain('Calling fsync() on the AOF file.');
    await again();
    expect(await text('GET', 'a')).toBe('2');
  });
});

describe('the limit of failed AOF rewrites', () => {
  it('doubles the delay from one minute to an hour, and resets it after a success', () => {
    const limit = new RewriteLimit();
    const pauses: number[] = [];
    let nowMs = 1_700_000_000_000;
    const forbids = (): boolean => limit.isPaused(nowMs, (minutes) => pauses.push(minutes));
    for (limit.failures = 0; limit.failures < 3; limit.failures++) expect(forbids()).toBe(false);
    for (const minutes of [1, 2, 4, 8, 16, 32, 60, 60]) {
      expect(forbids()).toBe(true);
      expect(pauses.at(-1)).toBe(minutes);
      nowMs += minutes * 60_000 - 1;
      expect(forbids()).toBe(true);
      nowMs += 1;
      expect(forbids()).toBe(false);
    }
    expect(pauses).toHaveLength(8);
    limit.failures = 0;
    expect(forbids()).toBe(false);
    limit.failures = 3;
    forbids();
    expect(pauses.at(-1)).toBe(1);
  });
});
