import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from 'ioredis';
import { expect, it } from 'vitest';
import { systemClock } from '../../../src/core/clock.ts';
import { systemRandom } from '../../../src/core/random.ts';
import { engines } from '../../../src/local/engine.ts';
import { makeTlsFiles, tlsFilesOf } from '../../../src/local/tls.ts';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { cleanly, expectFailure, redisCli, trib } from '../../helpers/programs/run.ts';
import { describeOn, runsSlowTests } from '../../helpers/servers/engines.ts';
import { until } from '../../helpers/servers/servers.ts';
import { dir, parent, useSetUp } from './folder.shared.ts';
import { password, type UpData, up } from './guarded-up.shared.ts';

const env = { REDISCLI_AUTH: password };

useSetUp();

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

  it('--askpass protects the nodes, leaks no password, and allows failovers', async () => {
    const cluster = await up([...flags, '--keep', '--node-timeout', '1000'], env);
    expect(cluster.user).toBe('default');
    expect(everythingAbout(cluster)).not.toMatch(/hunter2|REDISCLI_AUTH/);
    const port = firstPort(cluster);

    expect((await redisCli(['-p', String(port), 'ping'])).stdout).toContain('NOAUTH');
    expect((await redisCli(['-p', String(port), 'ping'], { env })).stdout).toBe('PONG\n');
    expect((await trib(['check', `127.0.0.1:${port}`], { env })).code).toBe(0);
    expect((await trib(['status', '--dir', dir], { env })).code).toBe(0);
    const withoutPassword = await trib(['status', '--dir', dir]);
    expectFailure(withoutPassword, 4, /^The cluster in \S+ has a password, and none was given\.\n/);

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
    expectFailure(wrong, 4, 'was made with another password.');
    const missing = await trib(again);
    expectFailure(missing, 4, 'and none was given.');
    expect((await trib(again, { env })).code).toBe(0);
    expect(await askWithPassword(port, 'ROLE')).toContain('connected');

    const down = await trib(['down', '--dir', dir, '--purge']);
    expect(down.stdout).toContain('Stopped 6 nodes; the cluster in');
    expect(readdirSync(parent)).toEqual([]);
  });

  it('--user and --tls accept only this user, over TLS with generated certificates', async () => {
    const made = await up([...flags, '--tls', '--user', 'bob'], env);
    expect(made).toMatchObject({ user: 'bob', tls: tlsFilesOf(dir, 'made') });
    expect(everythingAbout(made)).not.toContain('hunter2');
    const port = firstPort(made);
    const tls = ['--tls', '--cacert', made.tls?.cacert ?? ''];

    const cli = ['-c', '-p', String(port), ...tls];
    expect((await redisCli([...cli, '--user', 'bob', 'set', 'key', 'value'], { env })).stdout).toBe('OK\n');
    expect((await redisCli([...cli, 'ping'], { env })).stderr).toContain('WRONGPASS');
    expect((await redisCli(['-p', String(port), 'ping'])).stdout).not.toContain('PONG');
    await cleanly(trib(['check', `127.0.0.1:${port}`, '--user', 'bob', ...tls], { env }));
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
  });

  if (runsSlowTests(engine))
    it('--cert, --key and --cacert use existing certificates and keep them', async () => {
      await makeTlsFiles(parent, systemClock, systemRandom);
      const { cacert, cert, key } = tlsFilesOf(parent, 'made');
      const files = ['--tls', '--cacert', 'tls/ca.crt', '--cert', 'tls/node.crt', '--key', 'tls/node.key'];
      const words = ['up', '--port', '0', '--dir', dir, '--detach', '--keep', '--replicas', '0', ...flags];
      const ran = await cleanly(trib([...words, ...files], { cwd: parent }));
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
  using connection = await RawConnection.open(port);
  await connection.text('AUTH', password);
  const reply = JSON.stringify(await connection.text(...command));
  return reply;
}
