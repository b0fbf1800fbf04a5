import { spawn } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster } from 'ioredis';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { systemClock } from '../../../src/core/clock.ts';
import { systemRandom } from '../../../src/core/random.ts';
import { engines } from '../../../src/local/engine.ts';
import { makeTlsFiles, type TlsFiles, tlsFilesOf } from '../../../src/local/tls.ts';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { redisCli, trib, tribScript } from '../../helpers/programs/run.ts';
import { describeOn, needs } from '../../helpers/servers/engines.ts';
import { until } from '../../helpers/servers/servers.ts';

const password = `hunter2 is "secret"`;
const env = { REDISCLI_AUTH: password };

let parent: string;
let dir: string;
beforeEach(() => {
  parent = mkdtempSync(join(tmpdir(), 'trib-test-'));
  dir = join(parent, 'cluster');
});
afterEach(async () => {
  if (existsSync(join(dir, 'cluster.json'))) await trib(['down', '--dir', dir, '--purge']);
  rmSync(parent, { recursive: true, force: true });
});

interface UpData {
  readonly user?: string;
  readonly tls?: TlsFiles;
  readonly processes: readonly { readonly pid: number; readonly port: number }[];
}

async function up(
  words: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): Promise<UpData> {
  const ran = await trib(['up', '--port', '0', '--dir', dir, '--detach', '--json', ...words], {
    env: environment,
  });
  expect([ran.code, ran.stderr]).toEqual([0, '']);
  expect(ran.stdout).not.toContain('hunter2');
  return JSON.parse(ran.stdout) as UpData;
}

function firstPort({ processes }: UpData): number {
  return processes[0]?.port ?? 0;
}

/** The content of all files in the folder, and the command lines and environments of the nodes. */
function everythingAbout({ processes }: UpData): string {
  const files = readdirSync(dir, { recursive: true, encoding: 'utf8', withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));
  const procFiles = processes.flatMap(({ pid }) => [`/proc/${pid}/cmdline`, `/proc/${pid}/environ`]);
  return [...files, ...procFiles].map(textOf).join('\n');
}

/** Returns "" for a missing file: nodes replace their files, and some systems have no /proc. */
function textOf(file: string): string {
  try {
    return readFileSync(file, 'latin1');
  } catch (reason) {
    if (reason instanceof Error && 'code' in reason && /^(?:ENOENT|ESRCH)$/.test(String(reason.code)))
      return '';
    throw reason;
  }
}

describeOn(engines, (engine) => {
  const flags = ['--engine', engine];

  it(
    '--askpass protects the nodes, leaks no password, and allows failovers',
    needs('redis-cli'),
    async () => {
      const cluster = await up([...flags, '--keep', '--node-timeout', '1000'], env);
      expect(cluster.user).toBe('default');
      expect(everythingAbout(cluster)).not.toMatch(/hunter2|REDISCLI_AUTH/);
      const port = firstPort(cluster);

      expect((await redisCli(['-p', String(port), 'ping'])).stdout).toContain('NOAUTH');
      expect((await redisCli(['-p', String(port), 'ping'], { env })).stdout).toBe('PONG\n');
      expect((await trib(['check', `127.0.0.1:${port}`], { env })).code).toBe(0);
      expect((await trib(['status', '--dir', dir], { env })).code).toBe(0);
      const withoutPassword = await trib(['status', '--dir', dir]);
      expect([withoutPassword.code, withoutPassword.stderr]).toEqual([
        4,
        expect.stringMatching(/^The cluster in \S+ has a password, and none was given\.\n/),
      ]);

      const replica = cluster.processes.slice(1).map(({ port: other }) => other);
      process.kill(cluster.processes[0]?.pid ?? 0, 'SIGKILL');
      await until(async () => {
        const roles = await Promise.all(replica.map((other) => askWithPassword(other, 'ROLE')));
        return roles.filter((role) => role.includes('master')).length === 3;
      }, 'a replica to take over');
      expect(everythingAbout(cluster)).not.toContain('hunter2');

      // The killed node returns as a replica and logs in to its new master.
      const again = ['up', '--dir', dir, '--detach'];
      const wrong = await trib([...again, '--askpass'], { input: 'hunter3\n' });
      expect([wrong.code, wrong.stderr]).toEqual([
        4,
        expect.stringContaining('was made with another password.'),
      ]);
      const missing = await trib(again);
      expect([missing.code, missing.stderr]).toEqual([4, expect.stringContaining('and none was given.')]);
      expect((await trib(again, { env })).code).toBe(0);
      expect(await askWithPassword(port, 'ROLE')).toContain('connected');

      const down = await trib(['down', '--dir', dir, '--purge']);
      expect(down.stdout).toContain('Stopped 6 nodes; the cluster in');
      expect(readdirSync(parent)).toEqual([]);
    },
  );

  it(
    '--user and --tls accept only this user, over TLS with generated certificates',
    needs('redis-cli'),
    async () => {
      const made = await up([...flags, '--tls', '--user', 'bob'], env);
      expect(made).toMatchObject({ user: 'bob', tls: tlsFilesOf(dir, 'made') });
      expect(everythingAbout(made)).not.toContain('hunter2');
      const port = firstPort(made);
      const tls = ['--tls', '--cacert', made.tls?.cacert ?? ''];

      const cli = ['-c', '-p', String(port), ...tls];
      expect((await redisCli([...cli, '--user', 'bob', 'set', 'key', 'value'], { env })).stdout).toBe('OK\n');
      expect((await redisCli([...cli, 'ping'], { env })).stderr).toContain('WRONGPASS');
      expect((await redisCli(['-p', String(port), 'ping'])).stdout).not.toContain('PONG');
      const checked = await trib(['check', `127.0.0.1:${port}`, '--user', 'bob', ...tls], { env });
      expect([checked.code, checked.stderr]).toEqual([0, '']);
      // trib status finds the certificates and the user.
      expect((await trib(['status', '--dir', dir], { env })).code).toBe(0);

      const client = new Cluster([{ host: 'localhost', port }], {
        redisOptions: {
          username: 'bob',
          password,
          tls: { ca: readFileSync(made.tls?.cacert ?? '') },
        },
        scaleReads: 'slave',
      });
      try {
        // Replicas have the key only if they could log in to their masters.
        await until(async () => (await client.get('key')) === 'value', 'the value at a replica');
      } finally {
        client.disconnect();
      }
      await trib(['down', '--dir', dir]);
      expect(readdirSync(parent)).toEqual([]);
    },
  );

  it('--cert, --key and --cacert use existing certificates and keep them', needs('time'), async () => {
    await makeTlsFiles(parent, systemClock, systemRandom);
    const { cacert, cert, key } = tlsFilesOf(parent, 'made');
    const files = ['--tls', '--cacert', 'tls/ca.crt', '--cert', 'tls/node.crt', '--key', 'tls/node.key'];
    const words = ['up', '--port', '0', '--dir', dir, '--detach', '--keep', '--replicas', '0', ...flags];
    const ran = await trib([...words, ...files], { cwd: parent });
    expect([ran.code, ran.stderr]).toEqual([0, '']);
    expect(ran.stdout).toMatch(new RegExp(`redis-cli -c -p \\d+ --tls --cacert ${cacert}\n`));
    await trib(['down', '--dir', dir]);
    const again = await up([]);
    expect(again.tls).toEqual({ cacert, cert, key });
    expect((await trib(['status', '--dir', dir])).code).toBe(0);
    await trib(['down', '--dir', dir, '--purge']);
    expect(readdirSync(parent)).toEqual(['tls']);
  });
});

async function askWithPassword(port: number, ...command: string[]): Promise<string> {
  const connection = await RawConnection.open(port);
  await connection.text('AUTH', password);
  const reply = JSON.stringify(await connection.text(...command));
  connection.close();
  return reply;
}

describe('trib up in the foreground', () => {
  it('hides the password of --pass from the process list', async () => {
    const args = [tribScript, 'up', '--port', '0', '--dir', dir, '--replicas', '0', '--pass', password];
    const child = spawn(process.execPath, args, { stdio: 'pipe' });
    let stdout = '';
    child.stdout.on('data', (chunk) => {
      stdout += chunk;
    });
    const ended = new Promise((resolve) => child.once('close', resolve));
    await until(() => stdout.includes('To stop:    Ctrl-C'), 'the cluster');
    const commandLine = `/proc/${child.pid}/cmdline`;
    if (existsSync(commandLine)) expect(readFileSync(commandLine, 'latin1')).not.toContain('hunter2');
    child.kill('SIGINT');
    expect(await ended).toBe(130);
    expect(stdout).not.toContain('hunter2');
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
    ['missing files', ['--tls', '--cert', 'x', '--key', 'x', '--cacert', 'x'], 'cannot be read'],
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
      [['--node-timeout', '900'], '--node-timeout differs'],
      [['--pass', password], 'was made without a password'],
      [['--tls'], 'was made without TLS'],
    ] as const) {
      const ran = await trib(['up', '--dir', dir, '--detach', ...words]);
      expect([ran.code, ran.stderr]).toEqual([2, expect.stringContaining(message)]);
    }
    await up(['--keep', '--masters', '3', '--replicas', '0']);
  });
});
