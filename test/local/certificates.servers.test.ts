import { X509Certificate } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import forge from 'node-forge';
import { beforeAll, describe, expect, it } from 'vitest';
import { systemClock } from '../../src/core/clock.ts';
import { systemRandom } from '../../src/core/random.ts';
import { type GeneratedCertificates, generateCertificates } from '../../src/local/certificates.ts';
import { makeTlsFiles, requireNoTlsFolder, type TlsFiles, testTls, tlsFilesOf } from '../../src/local/tls.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';

const dayMs = 24 * 3600 * 1000;
let dir: string;
let made: GeneratedCertificates;
beforeAll(async () => {
  dir = tempDir();
  made = await generateCertificates(systemClock.nowMs(), systemRandom);
});

function filesWith(name: string, { authority, cert, key }: GeneratedCertificates): TlsFiles {
  const folder = join(dir, name);
  mkdirSync(folder);
  const files = { cacert: join(folder, 'ca'), cert: join(folder, 'cert'), key: join(folder, 'key') };
  writeFileSync(files.cacert, authority);
  writeFileSync(files.cert, cert);
  writeFileSync(files.key, key);
  return files;
}

describe('the certificates of a local cluster', () => {
  it('are valid for all names of this machine, for servers and clients, and signed by their own authority', () => {
    const [cert, authority] = [new X509Certificate(made.cert), new X509Certificate(made.authority)];
    for (const address of ['127.0.0.1', '::1']) expect(cert.checkIP(address)).toBe(address);
    expect(cert.checkHost('localhost')).toBe('localhost');
    expect(cert.keyUsage).toEqual(['1.3.6.1.5.5.7.3.1', '1.3.6.1.5.5.7.3.2']);
    expect([authority.ca, cert.ca]).toEqual([true, false]);
    expect([cert.checkIssued(authority), cert.verify(authority.publicKey)]).toEqual([true, true]);
    expect(Date.parse(cert.validTo)).toBeGreaterThan(systemClock.nowMs() + 3000 * dayMs);
  });

  it('are stored in the folder of the cluster, with a key that only its owner can read', async () => {
    const own = join(dir, 'own');
    mkdirSync(own);
    requireNoTlsFolder(own);
    await makeTlsFiles(own, systemClock, systemRandom);
    expect(readdirSync(join(own, 'tls')).sort()).toEqual(['ca.crt', 'node.crt', 'node.key']);
    const files = tlsFilesOf(own, 'made');
    expect(statSync(files.key).mode & 0o777).toBe(0o600);
    expect(readFileSync(files.cacert, 'utf8')).not.toContain('PRIVATE');
    await testTls(files);
    expect(() => requireNoTlsFolder(own)).toThrow('already exists');
  });

  it('are rejected if nodes would not accept each other', async () => {
    const other = await generateCertificates(systemClock.nowMs(), systemRandom);
    const old = await generateCertificates(systemClock.nowMs() - 4000 * dayMs, systemRandom);
    const cases: [string, GeneratedCertificates, string][] = [
      ['another authority', { ...made, authority: other.authority }, 'it is not signed by --cacert'],
      ['expired', old, 'it has expired'],
      ['servers only', serversOnly(), 'it must allow both server and client authentication'],
      ['another key', { ...made, key: other.key }, 'does not belong to the certificate'],
      ['no authority', { ...made, authority: 'nothing' }, 'contains no PEM certificate'],
    ];
    for (const [name, material, message] of cases) {
      await expect(testTls(filesWith(name, material)), name).rejects.toMatchObject({
        code: 'usage',
        message: expect.stringContaining(message),
      });
    }
  });
});

/** Creates a certificate like those of public authorities, which no longer allow client authentication. */
function serversOnly(): GeneratedCertificates {
  const certificate = forge.pki.certificateFromPem(made.cert);
  const name = [{ name: 'commonName', value: 'server' }];
  certificate.setSubject(name);
  certificate.setIssuer(name);
  certificate.setExtensions([{ name: 'extKeyUsage', serverAuth: true }]);
  certificate.sign(forge.pki.privateKeyFromPem(made.key), forge.md.sha256.create());
  const cert = forge.pki.certificateToPem(certificate);
  return { authority: cert, cert, key: made.key };
}
