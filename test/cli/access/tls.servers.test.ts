import { spawnSync } from 'node:child_process';
import { mkdirSync, symlinkSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { cleanly, expectFailure, type Ran, redisCli, trib } from '../../helpers/programs/run.ts';
import { Authority } from '../../helpers/servers/certificates.ts';
import { describeOn, serversAnd } from '../../helpers/servers/engines.ts';
import { freePort, type Servers, startServers } from '../../helpers/servers/servers.ts';

const password = 'hunter2-is-secret';

describeOn(serversAnd('redis-6'), (engine) => {
  describe('clusters with TLS', () => {
    let authority: Authority;
    const nodes: Servers[] = [];
    const ports: number[] = [];
    const tls: string[] = [];

    const start = async (cert: string, key: string, clients: string): Promise<number> => {
      const port = await freePort();
      const directives = [
        ['tls-port', String(port)],
        ['tls-cert-file', cert],
        ['tls-key-file', key],
        ['tls-ca-cert-file', authority.cert],
        ['tls-auth-clients', clients],
        ['tls-cluster', 'yes'],
        ['tls-replication', 'yes'],
        ['requirepass', password],
        ['masterauth', password],
      ] as const;
      nodes.push(await startServers([engine], { directives, nodeTimeoutMs: 2000 }));
      return port;
    };

    beforeAll(async () => {
      authority = new Authority();
      const { cert, key } = authority.sign('node');
      tls.push('--tls', '--cacert', authority.cert, '--cert', cert, '--key', key);
      for (let index = 0; index < 3; index++) ports.push(await start(cert, key, 'yes'));
    });
    afterAll(async () => {
      for (const node of nodes) await node.stop();
      authority?.remove();
    });

    const run = (words: readonly string[]): Promise<Ran> => trib(words, { env: { REDISCLI_AUTH: password } });
    const cli = (port: number, ...words: string[]): Promise<Ran> =>
      redisCli(['-p', String(port), '-c', ...tls, ...words], { env: { REDISCLI_AUTH: password } });

    it('create, reshard and check work', async () => {
      const addresses = ports.map((port) => `127.0.0.1:${port}`);
      const [first = '', second = ''] = addresses;
      await cleanly(run(['create', ...addresses, '--yes', '--wait', ...tls]));
      const keys = Array.from({ length: 40 }, (_, index) => `{06S}${index}`);
      for (const key of keys.slice(0, 3))
        expect((await cli(ports[0] ?? 0, 'set', key, key)).stdout).toBe('OK\n');
      const many = keys.slice(3).map((key) => `redis.call('set','${key}','${key}')`);
      expect((await cli(ports[0] ?? 0, 'eval', `${many.join(' ')} return 'done'`, '1', '{06S}')).stdout).toBe(
        'done\n',
      );

      const file = join(authority.dir, 'plan.json');
      const ends = ['--from', first, '--to', second, '--slots', '10', '--yes', '--plan', file];
      const moved = await cleanly(run(['reshard', `rediss://${first}`, ...ends, ...tls, '--json']));
      expect(JSON.parse(moved.stdout)).toMatchObject({ ok: true, slots: 10, keys: keys.length });
      expect(await readFile(file, 'utf8')).not.toMatch(/hunter2|\.key|\.crt/);

      for (const words of [
        ['check', first, ...tls],
        ['check', `rediss://:${password}@${first}`, ...tls.slice(1)],
        [...tls, '--cluster', 'check', first],
        ['check', first, '--tls', '--cacertdir', authority.dir, ...tls.slice(3)],
        ['call', first, ...tls, '--sni', 'node', 'ping'],
        ['backup', first, join(authority.dir, 'backup'), ...tls],
        ['rebalance', first, '--weight', `${second}=1.1`, ...tls],
        ['fix', first, ...tls],
        ['set-timeout', first, '2500', ...tls],
        ['wait', first, '--for', 'converged', ...tls],
        ['info', first, ...tls, '--tls-ciphers', 'ECDHE-RSA-AES256-GCM-SHA384'],
        ['info', first, ...tls, '--tls-ciphersuites', 'TLS_AES_128_GCM_SHA256'],
      ]) {
        const ran = await run(words);
        expect([words[0], ran.code, ran.stderr]).toEqual([words[0], 0, '']);
        expect(ran.stdout).not.toContain(password);
      }
      const theirs = await redisCli([
        ...tls,
        '-a',
        password,
        '--no-auth-warning',
        '--cluster',
        'check',
        first,
      ]);
      expect(theirs.code).toBe(0);
    });

    // Redis 6.0 announces TLS ports to all clients.
    const plainPorts = engine === 'redis-6' ? ' (skipped: Redis 6.0 does not announce them)' : '';
    it.skipIf(plainPorts !== '')(
      `moves keys also when the nodes are reached by their plain ports${plainPorts}`,
      async () => {
        const [plain = '', second = ''] = nodes.map(({ addresses }) => addresses[0] ?? '');
        // The second master received slot 0 above; the lowest slots move first.
        const ends = ['--from', second, '--to', plain, '--slots', '5', '--yes', '--json'];
        const moved = await cleanly(run(['reshard', plain, ...ends]));
        expect(JSON.parse(moved.stdout)).toMatchObject({ ok: true, slots: 5, keys: 40 });
        expect((await cli(ports[0] ?? 0, 'get', '{06S}39')).stdout).toBe('{06S}39\n');
      },
    );

    // The remaining tests do not depend on the server.
    if (engine !== 'redis-server') return;

    it.each<[string, () => string[], number, string]>([
      [
        'an authority that is not trusted',
        () => ['--tls', ...tls.slice(3)],
        4,
        'not signed by an authority that is trusted',
      ],
      ['no certificate of ours', () => tls.slice(0, 3), 4, 'it asks for a certificate'],
      ['no TLS', () => [], 3, 'The port speaks TLS. Add --tls.'],
      ['files without --tls', () => tls.slice(1), 2, 'needs --tls'],
      ['half an identity', () => tls.slice(0, 5), 2, '--cert and --key must be used together'],
      [
        'a file that is not there',
        () => ['--tls', '--cacert', '/nowhere/ca.crt'],
        2,
        'Cannot read the file of --cacert',
      ],
      [
        'a folder that is not there',
        () => ['--tls', '--cacertdir', '/nowhere'],
        2,
        'Cannot read the folder of --cacertdir',
      ],
      ['a file of another kind', () => ['--tls', '--cacert', tls[6] ?? ''], 2, 'contains no PEM certificate'],
      [
        'an unknown cipher',
        () => [...tls, '--tls-ciphers', 'NONSENSE'],
        2,
        'names no cipher that is known here',
      ],
    ])('refuse %s', async (_, words, code, message) => {
      const ran = await run(['check', `127.0.0.1:${ports[0]}`, ...words()]);
      expect(ran.stderr).toContain(message);
      expect([ran.code, ran.stdout]).toEqual([code, '']);
      expect(ran.stderr).not.toMatch(/\n\s+at |hunter2|openssl/);
    });

    it('refuse self-signed and expired certificates, except with --insecure', async () => {
      const expired = authority.sign('expired', 2);
      const own = authority.selfSigned('own');
      const strange = new Authority('stranger');
      const foreign = strange.sign('foreign');
      const cases = [
        [await start(expired.cert, expired.key, 'no'), 'has expired'],
        [await start(own.cert, own.key, 'no'), 'is self-signed, and not trusted here'],
      ] as const;
      onTestFinished(() => strange.remove());
      for (const [port, message] of cases) {
        const address = `127.0.0.1:${port}`;
        const refused = await run(['info', address, '--tls', '--cacert', authority.cert]);
        expectFailure(refused, 4, `The certificate of ${address} ${message}`);
        await cleanly(run(['info', address, '--tls', '--insecure']));
      }
      const ours = ['--tls', '--cacert', authority.cert, '--cert', foreign.cert, '--key', foreign.key];
      const refused = await run(['info', `127.0.0.1:${ports[0]}`, ...ours]);
      expectFailure(refused, 4, 'does not accept our certificate');
      const mixed = await run([
        'info',
        `127.0.0.1:${ports[0]}`,
        '--tls',
        '--cert',
        foreign.cert,
        '--key',
        own.key,
      ]);
      expectFailure(mixed, 2, 'does not belong to the certificate');
    });

    it('trust the authorities of the system by default', async () => {
      const address = `127.0.0.1:${ports[0]}`;
      // Under these authorities, trib warns unless it knows the name in the certificate.
      const identity = ['--tls', '--sni', 'node', ...tls.slice(3)];
      const folder = join(authority.dir, 'hashed');
      mkdirSync(folder);
      const hash = spawnSync('openssl', ['x509', '-hash', '-noout', '-in', authority.cert], {
        encoding: 'utf8',
      });
      symlinkSync(authority.cert, join(folder, `${hash.stdout.trim()}.0`));
      for (const env of [{ SSL_CERT_FILE: authority.cert }, { SSL_CERT_DIR: folder }]) {
        const words = ['info', address, ...identity];
        await cleanly(trib(words, { env: { REDISCLI_AUTH: password, ...env } }));
      }
    });

    it('report a port without TLS', async () => {
      const plain = nodes[0]?.addresses[0] ?? '';
      const ran = await run(['info', plain, ...tls, '--connect-timeout', '1s']);
      expect(ran.stderr).toMatch(/no word of TLS within|does not speak TLS/);
      expect(ran.stderr).toContain('Is the port one for TLS?');
    });
  });
});
