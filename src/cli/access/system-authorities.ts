/**
 * Reads the certificate authorities that the system trusts, so that --tls accepts the same certificates as redis-cli.
 * Like OpenSSL, uses SSL_CERT_FILE and SSL_CERT_DIR, or the default paths of the distributions.
 */

import { readdir } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { ifSystemError } from '../../core/expected-errors.ts';
import { limits } from '../../core/limits.ts';
import { readLimited } from '../../core/read-limited.ts';

/** Debian and Alpine, Fedora and RHEL, openSUSE, macOS and the BSDs. */
const usualFiles = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/ssl/cert.pem',
];
const usualFolders = ['/etc/ssl/certs', '/etc/pki/tls/certs'];
/** OpenSSL finds an authority by a hash of its name and ignores other files in the folder. */
const hashedName = /^[0-9a-f]{8}\.\d+$/;
const certificate = /-----BEGIN ((?:TRUSTED )?CERTIFICATE)-----([^-]+)-----END/g;

/** Authorities of the system and of Node.js, in PEM. Empty if the system adds none: Node.js then uses its own. */
export async function systemAuthorities(env: NodeJS.ProcessEnv): Promise<Buffer[]> {
  const folders = env['SSL_CERT_DIR'] === undefined ? usualFolders : env['SSL_CERT_DIR'].split(delimiter);
  const files = env['SSL_CERT_FILE'] === undefined ? usualFiles : [env['SSL_CERT_FILE']];
  const texts = await Promise.all([...files, ...(await filesIn(folders))].map(textOf));
  const known = certificatesIn([...rootCertificates, await textOf(env['NODE_EXTRA_CA_CERTS'] ?? '')]);
  const others = certificatesIn(texts).filter((text) => !known.includes(text));
  // An explicit list replaces the defaults of Node.js, so include them.
  return others.length === 0 ? [] : [...new Set([...others, ...known])].map((text) => Buffer.from(text));
}

async function filesIn(folders: readonly string[]): Promise<string[]> {
  const names = await Promise.all(
    folders.map(async (folder) => {
      const entries = await readdir(folder).catch(ifSystemError([]));
      return entries.filter((name) => hashedName.test(name)).map((name) => join(folder, name));
    }),
  );
  return names.flat();
}

/** Ignores unreadable files, as OpenSSL does. */
function textOf(file: string): Promise<string> {
  return readLimited(file, limits.tlsFile).then((bytes) => bytes.latin1Slice(), ifSystemError(''));
}

/** Normalises the certificates, so that duplicates compare equal. */
function certificatesIn(texts: readonly string[]): string[] {
  return texts.flatMap((text) =>
    [...text.matchAll(certificate)].map(([, kind = '', body = '']) => {
      const lines = body.replace(/\s+/g, '').match(/.{1,64}/g) ?? [];
      return `-----BEGIN ${kind}-----\n${lines.join('\n')}\n-----END ${kind}-----\n`;
    }),
  );
}
