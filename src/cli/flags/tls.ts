/** TLS flags, with the names of redis-cli; reads the certificate files. */

import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { boolean, string } from '@oclif/core/flags';
import type { TlsSettings } from '../../client/tls.ts';
import { messageOf, TribError } from '../../core/errors.ts';
import { ifSystemError } from '../../core/expected-errors.ts';
import { reasonOf } from '../../core/file-errors.ts';
import { limits } from '../../core/limits.ts';
import { readLimited } from '../../core/read-limited.ts';
import { foreign } from '../../core/secrets.ts';
import type { Settings } from '../access/settings.ts';
import { inGroup } from './shared.ts';

type TlsFlags = Pick<Settings, keyof typeof tlsFlags>;

export const tlsFlags = inGroup('TLS', {
  tls: boolean({ summary: 'Connect with TLS, as a rediss:// address does.' }),
  cacert: string({ summary: 'CA certificate to verify the nodes with.', helpValue: 'FILE' }),
  cacertdir: string({ summary: 'Folder with CA certificates.', helpValue: 'DIR' }),
  cert: string({ summary: 'Client certificate.', helpValue: 'FILE' }),
  key: string({ summary: 'Private key of the client certificate.', helpValue: 'FILE' }),
  sni: string({
    summary: 'Server name to request (SNI); by default the host name of each node.',
    helpValue: 'NAME',
  }),
  'verify-name': boolean({
    summary:
      'Refuse a certificate for another name; the default without --cacert, --cacertdir or --insecure.',
    allowNo: true,
  }),
  'tls-expected-peer-name': string({
    summary: 'Refuse a certificate that has none of these names, which spaces separate.',
    helpValue: 'NAMES',
  }),
  insecure: boolean({ summary: 'Accept any certificate of the nodes.' }),
  'tls-ciphers': string({ summary: 'Ciphers for TLS 1.2 and older.', helpValue: 'LIST' }),
  'tls-ciphersuites': string({ summary: 'Cipher suites for TLS 1.3.', helpValue: 'LIST' }),
  'tls-groups': string({ summary: 'Groups for the key exchange, such as X25519:P-256.', helpValue: 'LIST' }),
});

const valued = [
  'cacert',
  'cacertdir',
  'cert',
  'key',
  'sni',
  'tls-expected-peer-name',
  'tls-ciphers',
  'tls-ciphersuites',
  'tls-groups',
] as const;

/** A clause about flags that do not fit together, or undefined. */
export function whyTlsIsWrong(flags: TlsFlags, prefix: string): string | undefined {
  const name = [...valued, 'insecure' as const, 'verify-name' as const].find(
    (flag) => flags[flag] !== undefined && flags[flag] !== false,
  );
  if (!flags.tls) return name && `${prefix}${name} needs ${prefix}tls`;
  if (flags['tls-expected-peer-name'] !== undefined && (flags.insecure || flags['verify-name'] === false))
    return `${prefix}tls-expected-peer-name cannot be used with ${prefix}${flags.insecure ? 'insecure' : 'no-verify-name'}`;
  if (flags.insecure && flags['verify-name'])
    return `${prefix}verify-name cannot be used with ${prefix}insecure`;
  return (flags.cert === undefined) === (flags.key === undefined)
    ? undefined
    : `${prefix}cert and ${prefix}key must be used together`;
}

/**
 * Returns undefined for connections without TLS. Throws a TribError ("usage") for conflicting flags and for files that
 * cannot be read or used.
 */
export async function tlsOf(flags: TlsFlags, prefix = '--'): Promise<TlsSettings | undefined> {
  const fault = whyTlsIsWrong(flags, prefix);
  if (fault !== undefined) throw new TribError('usage', `${fault}.`);
  if (!flags.tls) return undefined;
  const { tlsSettings } = await import('../../client/tls.ts');
  const peerNames = flags['tls-expected-peer-name']?.trim().split(/\s+/);
  return tlsSettings({
    authorities: await authoritiesOf(flags, prefix),
    identity:
      flags.cert === undefined || flags.key === undefined
        ? undefined
        : { cert: await read(flags.cert, `${prefix}cert`), key: await read(flags.key, `${prefix}key`) },
    serverName: flags.sni,
    verify: !flags.insecure,
    // Public authorities sign certificates for anybody, so only the name identifies the right server.
    verifyName:
      flags['verify-name'] ??
      (peerNames !== undefined || (!flags.insecure && (flags.cacert ?? flags.cacertdir) === undefined)),
    peerNames,
    ciphers: flags['tls-ciphers'],
    cipherSuites: flags['tls-ciphersuites'],
    groups: flags['tls-groups'],
  });
}

async function authoritiesOf({ cacert, cacertdir, insecure }: TlsFlags, prefix: string): Promise<Buffer[]> {
  if (cacert === undefined && cacertdir === undefined) {
    if (insecure) return [];
    // A list of authorities replaces the defaults of Node.js, so it includes them.
    const { getCACertificates } = await import('node:tls');
    const all = new Set([...getCACertificates('system'), ...getCACertificates('default')]);
    return Array.from(all, (text) => Buffer.from(text));
  }
  const { holdsCertificate } = await import('../../client/tls.ts');
  const authorities: Buffer[] = [];
  if (cacert !== undefined) {
    const text = await read(cacert, `${prefix}cacert`);
    if (!holdsCertificate(text)) throw new TribError('usage', `${cacert} contains no PEM certificate.`);
    authorities.push(text);
  }
  if (cacertdir !== undefined) {
    const names = await readdir(cacertdir).catch((error: unknown) => {
      throw new TribError('usage', `Cannot read the folder of --cacertdir: ${foreign(messageOf(error))}`);
    });
    const found: Buffer[] = [];
    for (const name of names) {
      const text = await readLimited(join(cacertdir, name), limits.tlsFile).catch(ifSystemError(undefined));
      if (text !== undefined && holdsCertificate(text)) found.push(text);
    }
    if (found.length === 0) throw new TribError('usage', `${cacertdir} contains no PEM certificates.`);
    authorities.push(...found);
  }
  return authorities;
}

function read(file: string, flag: string): Promise<Buffer> {
  return readLimited(file, limits.tlsFile).catch((error: unknown) => {
    throw new TribError(
      'usage',
      `Cannot read the file of ${flag}, ${foreign(file)}: ${foreign(reasonOf(error))}.`,
    );
  });
}
