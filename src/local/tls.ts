/**
 * Manages the TLS files of a local cluster, given by the user or generated. All nodes share one certificate, for
 * clients and for each other.
 */
import { once } from 'node:events';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { createServer, type TLSSocket } from 'node:tls';
import { holdsCertificate, openTlsSocket, type TlsSettings, tlsSettings } from '../client/tls.ts';
import type { Clock } from '../core/clock.ts';
import { messageOf, TribError } from '../core/errors.ts';
import { reasonOf } from '../core/file-errors.ts';
import { limits } from '../core/limits.ts';
import type { Random } from '../core/random.ts';
import { readLimitedSync } from '../core/read-limited.ts';
import { foreign } from '../core/secrets.ts';
import type { GeneratedCertificates } from './certificates.ts';

/** Absolute paths of PEM files. */
export interface TlsFiles {
  /** The authorities that signed `cert`. */
  readonly cacert: string;
  readonly cert: string;
  readonly key: string;
}

export interface ClusterTls {
  readonly files: TlsFiles;
  /** For trib's own connections. */
  readonly settings: TlsSettings;
}

/** Folder for generated files, relative to the cluster's folder. */
export const TLS_DIR = 'tls';

/** The files of the user, or 'made' for files that `trib up` generates in the cluster's folder. */
export type TlsChoice = TlsFiles | 'made';

export function tlsFilesOf(dir: string, choice: TlsChoice): TlsFiles {
  if (choice !== 'made') return choice;
  const folder = join(dir, TLS_DIR);
  return {
    cacert: join(folder, 'ca.crt'),
    cert: join(folder, 'node.crt'),
    key: join(folder, 'node.key'),
  };
}

/** Throws a TribError if the folder for generated files exists, because it would be removed with the cluster. */
export function requireNoTlsFolder(dir: string): void {
  const folder = join(dir, TLS_DIR);
  if (!existsSync(folder)) return;
  throw new TribError('failed', `${folder} already exists; trib up needs that path for its certificates.`, {
    hint: 'Choose another folder with --dir, or give certificates with --cert, --key and --cacert.',
  });
}

/** Generates an authority and a certificate. */
export async function makeTlsFiles(
  dir: string,
  clock: Clock,
  random: Random,
  hosts: readonly string[] = [],
): Promise<void> {
  const { generateCertificates } = await import('./certificates.ts');
  writeTlsFiles(dir, await generateCertificates(clock.nowMs(), random, hosts));
}

export function writeTlsFiles(dir: string, { authority, cert, key }: GeneratedCertificates): TlsFiles {
  const files = tlsFilesOf(dir, 'made');
  mkdirSync(join(dir, TLS_DIR), { mode: 0o700 });
  writeFileSync(files.cacert, authority, { mode: 0o644 });
  writeFileSync(files.cert, cert, { mode: 0o644 });
  writeFileSync(files.key, key, { mode: 0o600 });
  return files;
}

/** Throws a TribError ("usage") if the files cannot be read or used. */
export function readTls(files: TlsFiles): ClusterTls {
  const { authority, identity } = readMaterial(files);
  return { files, settings: tlsSettings({ authorities: [authority], identity }) };
}

/**
 * Reads the files and tests them with a TLS handshake. Throws a TribError ("usage") if one side rejects the other:
 * nodes with these files would start, but could not connect to each other.
 */
export async function testTls(files: TlsFiles): Promise<ClusterTls> {
  const tls = readTls(files);
  const reason = await handshakeProblem(files, tls.settings);
  if (reason === undefined) return tls;
  throw new TribError(
    'usage',
    `Nodes with the certificate ${files.cert} do not accept each other: ${reason}.`,
  );
}

function readMaterial({ cacert, cert, key }: TlsFiles) {
  const authority = read(cacert);
  if (!holdsCertificate(authority)) throw new TribError('usage', `${cacert} contains no PEM certificate.`);
  return { authority, identity: { cert: read(cert), key: read(key) } };
}

const reasons: Readonly<Record<string, string>> = {
  CERT_HAS_EXPIRED: 'it has expired',
  CERT_NOT_YET_VALID: 'it is not valid yet',
  INVALID_PURPOSE: 'it must allow both server and client authentication',
};

/** Returns why one side rejects the other's certificate, or undefined if both accept. */
async function handshakeProblem(files: TlsFiles, settings: TlsSettings): Promise<string | undefined> {
  const { authority, identity } = readMaterial(files);
  const server = createServer({ ...identity, ca: authority, requestCert: true, rejectUnauthorized: false });
  server.on('secureConnection', (socket) => socket.on('error', () => {}));
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const client = openTlsSocket({ host: '127.0.0.1', port }, { ...settings, verify: false });
  try {
    const ends: TLSSocket[][] = await Promise.all([
      once(server, 'secureConnection'),
      once(client, 'secureConnect').then(() => [client]),
    ]);
    const refused = ends.flat().find(({ authorized }) => !authorized);
    if (refused === undefined) return undefined;
    const code = String(refused.authorizationError);
    return reasons[code] ?? `it is not signed by --cacert (${code})`;
  } catch (error) {
    return messageOf(error);
  } finally {
    client.destroy();
    server.close();
  }
}

function read(file: string): Buffer {
  try {
    return readLimitedSync(file, limits.tlsFile);
  } catch (error) {
    throw new TribError('usage', `Cannot read ${foreign(file)}: ${reasonOf(error)}.`);
  }
}
