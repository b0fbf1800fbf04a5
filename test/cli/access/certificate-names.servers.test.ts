/**
 * The name in a certificate: when trib verifies it, and which names fit. The certificates have no IP address.
 */
import { X509Certificate } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createSecureContext, type DetailedPeerCertificate, rootCertificates } from 'node:tls';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { isOfPublicAuthority } from '../../../src/client/tls.ts';
import { check } from '../../../src/index.ts';
import { startCluster, type TestCluster } from '../../../src/testing/index.ts';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { eventsOf, expectRejection } from '../../helpers/programs/events-of.ts';
import { cleanly, expectFailure, trib } from '../../helpers/programs/run.ts';
import { Authority } from '../../helpers/servers/certificates.ts';
import { until } from '../../helpers/servers/servers.ts';

const authority = new Authority();
let cluster: TestCluster;
let target: TestCluster;
let [byIp, byName] = ['', ''];
const env = { SSL_CERT_FILE: authority.cert, REDISCLI_AUTH: 'secret', TRIB_FROM_AUTH: 'secret' };
const run = (...words: string[]) => trib(words, { env });
const wrongName = 'is for another name';

/** The connections that the test has opened before stay as they are. */
async function certify(name: string, nodes = cluster.nodes): Promise<void> {
  const { cert, key } = authority.sign(name);
  for (const node of nodes) await node.call('CONFIG', 'SET', 'tls-cert-file', cert, 'tls-key-file', key);
}
const logins = async () =>
  /cmdstat_auth:calls=\d+/.exec(String(await cluster.nodes[0]?.call('INFO', 'commandstats')))?.[0];

beforeAll(async () => {
  [cluster, target] = await Promise.all([
    startCluster({ masters: 3, tls: true, password: 'secret' }),
    startCluster({ masters: 1 }),
  ]);
  const both = join(authority.dir, 'both.crt');
  writeFileSync(both, `${cluster.tls?.ca}\n${readFileSync(authority.cert)}`);
  for (const node of cluster.nodes) await node.call('CONFIG', 'SET', 'tls-ca-cert-file', both);
  await certify('localhost');
  [byIp, byName] = [
    `rediss://127.0.0.1:${cluster.nodes[0]?.port}`,
    `rediss://localhost:${cluster.nodes[0]?.port}`,
  ];
});
afterAll(async () => {
  await Promise.all([cluster?.stop(), target?.stop()]);
  authority.remove();
});

it('refuses another name before it sends the password', async () => {
  const before = await logins();
  expectFailure(await run('check', byIp), 4, `${wrongName} (localhost).`);
  expectFailure(await run('check', byIp, '--cacert', authority.cert, '--verify-name'), 4, wrongName);
  expectFailure(
    await run('sync', `${target.nodes[0]?.address}`, '--from', byIp, '--once'),
    4,
    /--from-sni.*--no-from-verify-name/,
  );
  const config = tempDir();
  mkdirSync(join(config, 'trib'));
  writeFileSync(
    join(config, 'trib/profiles.yaml'),
    `profiles:\n  prod:\n    addresses: ['${byIp}']\n  lax:\n    addresses: ['${byIp}']\n    verify-name: false\n`,
  );
  expectFailure(await trib(['check', '@prod'], { env: { ...env, XDG_CONFIG_HOME: config } }), 4, wrongName);
  const context = createSecureContext({ ca: readFileSync(authority.cert) });
  const tls = { context, serverName: undefined, verify: true, verifyName: true };
  const credentials = { username: undefined, password: 'secret' };
  await expectRejection(eventsOf(check({ seeds: byIp, tls, credentials })), 'auth', wrongName);
  expect(await logins()).toBe(before);
  expect(await trib(['check', '@lax'], { env: { ...env, XDG_CONFIG_HOME: config } })).toMatchObject({
    code: 0,
  });
  // A context with the operator's own authority is like --cacert.
  await eventsOf(check({ seeds: byIp, tls: { ...tls, verifyName: undefined }, credentials }));
});

it('accepts for all nodes the name that was given, and that of --sni', async () => {
  await cleanly(run('check', byName, '--verify-name'));
  await cleanly(run('check', byIp, '--verify-name', '--sni', 'localhost'));
  await cleanly(run('verify', `${target.nodes[0]?.address}`, '--from', byName, '--from-verify-name'));
});

it('accepts any name with --no-verify-name', async () => {
  await cleanly(run('check', byIp, '--no-verify-name'));
  await cleanly(run('verify', `${target.nodes[0]?.address}`, '--from', byIp, '--no-from-verify-name'));
});

it('does not advise --sni for the source of an import, since the cluster would get that name too', async () => {
  const source = `${cluster.nodes[0]?.address}`;
  await using other = await startCluster({ masters: 1, tls: true, password: 'secret' });
  const { cert, key } = authority.sign('other');
  await other.nodes[0]?.call('CONFIG', 'SET', 'tls-cert-file', cert, 'tls-key-file', key);
  const ran = await run('import', `${other.nodes[0]?.address}`, '--from', source, '--tls', '--sni', 'other');
  expectFailure(ran, 4, /another name \(localhost\).*trib sync --once.*--from-sni.*--no-verify-name/s);
});

it('recognizes a public authority, whose certificates the library checks by default', () => {
  const chainTo = (pem: string) => ({ raw: new X509Certificate(pem).raw }) as DetailedPeerCertificate;
  const roots = [rootCertificates[0] ?? '', readFileSync(authority.cert, 'utf8')];
  expect(roots.map((pem) => isOfPublicAuthority(chainTo(pem)))).toEqual([true, false]);
});

it('is silent for a name that fits, an authority of the operator, and --insecure', async () => {
  for (const words of [
    [byName],
    [byIp, '--cacert', authority.cert],
    [byIp, '--cacertdir', authority.dir],
    [byIp, '--insecure'],
  ])
    await cleanly(run('check', ...words));
});

it('accepts the hostname of a node only for that node', async () => {
  const [seed, ...others] = cluster.nodes;
  await certify('second.test', others.slice(0, 1));
  await others[0]?.call('CONFIG', 'SET', 'cluster-announce-hostname', 'second.test');
  await until(
    async () => String(await seed?.call('CLUSTER', 'NODES')).includes('second.test'),
    'the hostname',
  );
  await cleanly(run('check', byName, '--verify-name'));
  await certify('second.test', others.slice(1));
  const ran = await run('check', byName, '--verify-name');
  expect([ran.code === 0, ran.stdout + ran.stderr]).toEqual([false, expect.stringContaining(wrongName)]);
});
