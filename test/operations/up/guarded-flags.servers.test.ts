import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { trib } from '../../helpers/programs/run.ts';
import { startTrib } from '../../helpers/programs/running-program.ts';
import { until } from '../../helpers/servers/servers.ts';
import { dir, parent, useSetUp } from './folder.shared.ts';
import { password, up } from './guarded-up.shared.ts';

useSetUp();

describe('trib up in the foreground', () => {
  it('hides the password of --pass from the process list', async () => {
    const running = startTrib(['up', '--port', '0', '--dir', dir, '--replicas', '0', '--pass', password]);
    await until(() => running.stdout.includes('To stop:    Ctrl-C'), 'the cluster');
    const commandLine = `/proc/${running.pid}/cmdline`;
    if (existsSync(commandLine)) expect(readFileSync(commandLine, 'latin1')).not.toContain('hunter2');
    running.signal('SIGINT');
    expect((await running.ended).code).toBe(130);
    expect(running.stdout).not.toContain('hunter2');
    expect(readdirSync(parent)).toEqual([]);
  });
});

describe('trib up refuses', () => {
  it.each<[string, string[], string]>([
    ['a user without a password', ['--user', 'bob'], '--user needs a password.'],
    ['a user with a space', ['--user', 'b ob', '--pass', password], 'has no spaces'],
    ['an empty password', ['--pass', ''], '--pass is empty.'],
    ['a missing password', ['--askpass'], 'got no password'],
    ['files without --tls', ['--cert', 'x'], '--cert needs --tls'],
    [
      'half of the files',
      ['--tls', '--cert', 'x', '--key', 'x'],
      '--cert, --key and --cacert must be used together',
    ],
    ['missing files', ['--tls', '--cert', 'x', '--key', 'x', '--cacert', 'x'], 'there is no such file'],
    ['flags for existing nodes', ['--tls', '--insecure'], 'Unknown flag: --insecure'],
  ])('%s', async (_, words, message) => {
    const ran = await trib(['up', '--port', '0', '--dir', dir, ...words], { cwd: parent });
    expect([ran.code, ran.stderr]).toEqual([2, expect.stringContaining(message)]);
    expect(ran.stdout + ran.stderr).not.toMatch(/hunter2|\n\s+at /);
    expect(readdirSync(parent)).toEqual([]);
  });

  it('a folder with other files', async () => {
    mkdirSync(join(dir, 'tls'), { recursive: true });
    const ran = await trib(['up', '--port', '0', '--dir', dir, '--tls']);
    expect([ran.code, ran.stderr]).toEqual([1, expect.stringContaining('already exists')]);
    expect(readdirSync(dir)).toEqual(['tls']);
  });

  it('settings that differ from those of a kept cluster', async () => {
    await up(['--keep', '--replicas', '0']);
    await trib(['down', '--dir', dir]);
    for (const [words, message] of [
      [['--masters', '4'], '--masters differs'],
      [['--replicas', '1'], '--replicas differs'],
      [['--port', '7000'], '--port differs'],
      [['--engine', 'redis-server'], '--engine differs'],
      [['--pass', password], 'was made without a password'],
      [['--tls'], 'was made without TLS'],
    ] as const) {
      const ran = await trib(['up', '--dir', dir, '--detach', ...words]);
      expect([ran.code, ran.stderr]).toEqual([2, expect.stringContaining(message)]);
    }
    await up(['--keep', '--masters', '3', '--replicas', '0']);
  });
});
