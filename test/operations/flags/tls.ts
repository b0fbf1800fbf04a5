/** The rows for the flags that a simulation cannot run: those of TLS, and --pass-command. */
import { mkdirSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { createServer, type TlsOptions } from 'node:tls';
import { expect, onTestFinished } from 'vitest';
import { seededRandom } from '../../../src/core/random.ts';
import { generateCertificates } from '../../../src/local/certificates.ts';
import { startCluster } from '../../../src/testing/index.ts';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { trib } from '../../helpers/programs/run.ts';
import { rowsOf } from './row.ts';

let dir = '';
let identity: TlsOptions = {};

/** Writes an authority, and a certificate for 127.0.0.1 that serves both the server and trib. */
export async function writeCertificates(): Promise<void> {
  const { authority, cert, key } = await generateCertificates(Date.now(), seededRandom(1));
  identity = { ca: authority, cert, key };
  dir = tempDir();
  mkdirSync(join(dir, 'authorities'));
  for (const [name, text] of Object.entries({ 'authorities/ca.pem': authority, cert, key }))
    writeFileSync(join(dir, name), text);
}

const cacert = '--cacert=authorities/ca.pem';

interface Seen {
  readonly name: unknown;
  readonly cipher: string;
  readonly knowsClient: boolean;
}

/** Runs fix on a TLS server that refuses every login. Returns the connection that has carried a request. */
async function connection(
  flags: readonly string[],
  options?: TlsOptions,
  host = '127.0.0.1',
): Promise<Seen | undefined> {
  let seen: Seen | undefined;
  const server = createServer({ ...identity, requestCert: true, rejectUnauthorized: false, ...options });
  server.on('secureConnection', (socket) => {
    // trib may reset the connection.
    socket.on('error', () => socket.destroy());
    socket.once('data', () => {
      seen = { name: socket.servername, cipher: socket.getCipher().name, knowsClient: socket.authorized };
      socket.end('-WRONGPASS invalid username-password pair\r\n');
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  await trib(['fix', `${host}:${port}`, '--pass=secret', ...flags], { cwd: dir });
  return seen;
}

const reaches =
  (...others: string[]) =>
  async (flags: readonly string[]) =>
    (await connection([...others, ...flags])) !== undefined;

/** trib refuses either of --cert and --key alone. */
const knowsClient = (other: string) => async (flags: readonly string[]) =>
  (await connection(['--tls', cacert, ...(flags.length > 0 ? [other, ...flags] : [])]))?.knowsClient;

export const tlsRows = rowsOf('fix', [
  {
    flag: 'tls',
    promise: 'connects with TLS',
    observe: (flags) => reaches(...flags)(flags.length > 0 ? [cacert] : []),
    without: false,
    with: true,
  },
  {
    flag: 'cacert',
    typed: cacert,
    promise: 'trusts that authority',
    observe: reaches('--tls'),
    without: false,
    with: true,
  },
  {
    flag: 'cacertdir',
    typed: '--cacertdir=authorities',
    promise: 'trusts the authorities in that folder',
    observe: reaches('--tls'),
    without: false,
    with: true,
  },
  {
    flag: 'insecure',
    promise: 'accepts a certificate of an unknown authority',
    observe: reaches('--tls'),
    without: false,
    with: true,
  },
  {
    flag: 'cert',
    typed: '--cert=cert',
    promise: 'presents that certificate',
    observe: knowsClient('--key=key'),
    without: false,
    with: true,
  },
  {
    flag: 'key',
    typed: '--key=key',
    promise: 'proves the certificate with that key',
    observe: knowsClient('--cert=cert'),
    without: false,
    with: true,
  },
  {
    flag: 'sni',
    typed: '--sni=node.example',
    promise: 'requests that name',
    observe: async (flags) => (await connection(['--tls', cacert, ...flags]))?.name,
    without: false,
    with: 'node.example',
  },
  {
    flag: 'verify-name',
    promise: 'sends nothing to a server whose certificate is for another name',
    async observe(flags) {
      // This address reaches 127.0.0.1, but the certificate does not have it.
      return (await connection(['--tls', cacert, ...flags], {}, '[::ffff:127.0.0.1]')) !== undefined;
    },
    without: true,
    with: false,
  },
  {
    flag: 'tls-expected-peer-name',
    typed: '--tls-expected-peer-name=other.example',
    promise: 'sends nothing to a server whose certificate lacks that name',
    observe: async (flags) => (await connection(['--tls', cacert, ...flags])) !== undefined,
    without: true,
    with: false,
  },
  {
    flag: 'tls-ciphers',
    typed: '--tls-ciphers=ECDHE-RSA-CHACHA20-POLY1305',
    promise: 'chooses the cipher of TLS 1.2',
    observe: async (flags) =>
      (await connection(['--tls', cacert, ...flags], { maxVersion: 'TLSv1.2' }))?.cipher,
    without: expect.stringContaining('-AES'),
    with: 'ECDHE-RSA-CHACHA20-POLY1305',
  },
  {
    flag: 'tls-ciphersuites',
    typed: '--tls-ciphersuites=TLS_CHACHA20_POLY1305_SHA256',
    promise: 'chooses the cipher suite of TLS 1.3',
    observe: async (flags) => (await connection(['--tls', cacert, ...flags]))?.cipher,
    without: expect.stringContaining('_AES'),
    with: 'TLS_CHACHA20_POLY1305_SHA256',
  },
  {
    flag: 'tls-groups',
    typed: '--tls-groups=P-384',
    promise: 'offers only these groups for the key exchange',
    observe: async (flags) =>
      (await connection(['--tls', cacert, ...flags], { ecdhCurve: 'X25519' })) !== undefined,
    without: true,
    with: false,
  },
  {
    flag: 'pass-command',
    typed: '--pass-command=echo secret',
    promise: 'logs in with what the command prints',
    async observe(flags) {
      await using cluster = await startCluster({ masters: 1, password: 'secret' });
      return (await trib(['fix', `${cluster.nodes[0]?.address}`, ...flags])).code;
    },
    without: 4,
    with: 0,
  },
]);
