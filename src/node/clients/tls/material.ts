/**
 * Reads and validates the TLS directives, as far as possible without a connection. Errors never contain a password.
 * Source: Redis tls.c tlsConfigure, createSSLContext, parseProtocolsConfig.
 */
import { constants } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { createSecureContext, type SecureContext, type SecureContextOptions } from 'node:tls';
import { cipherList, holdsCertificate, type TlsSettings, tlsErrorText } from '../../../client/tls.ts';
import { limits } from '../../../core/limits.ts';
import { readLimitedSync } from '../../../core/read-limited.ts';
import type { Config } from '../../config/config.ts';
import { systemErrorText, toPath } from '../../config/special.ts';

/** The TLS configuration is invalid. The message is logged as it is. */
export class TlsConfigError extends Error {
  override readonly name = 'TlsConfigError';
}

/** Options for accepting connections, and for connecting to other nodes. */
export interface TlsMaterial {
  readonly server: SecureContextOptions;
  readonly client: TlsSettings;
}

/** Throws TlsConfigError if a directive or file is invalid. */
export function readMaterial(config: Config): TlsMaterial {
  for (const name of ['tls-cert-file', 'tls-key-file'])
    if (config.text(name) === '') throw new TlsConfigError(`No ${name} configured!`);
  const verifies =
    config.text('tls-auth-clients') !== 'no' || config.flag('tls-cluster') || config.flag('tls-replication');
  if (verifies && config.text('tls-ca-cert-file') === '' && config.text('tls-ca-cert-dir') === '')
    throw new TlsConfigError(
      'Either tls-ca-cert-file or tls-ca-cert-dir must be specified when tls-cluster, tls-replication or tls-auth-clients are enabled!',
    );
  const common: SecureContextOptions = {
    minVersion: 'TLSv1',
    maxVersion: 'TLSv1.3',
    secureOptions: disabledProtocols(config.text('tls-protocols')) | constants.SSL_OP_NO_RENEGOTIATION,
    ca: authoritiesOf(config),
    ...ciphersOf(config),
  };
  const identity = identityOf(config, 'tls-');
  const hasOther = config.text('tls-client-cert-file') !== '' && config.text('tls-client-key-file') !== '';
  const clientIdentity = hasOther ? identityOf(config, 'tls-client-') : identity;
  const server = serverOptions(config, { ...common, ...identity });
  contextOf(server, 'Failed to configure TLS');
  const context = contextOf(
    { ...common, ...clientIdentity },
    'Failed to configure TLS for outgoing connections',
  );
  return { server, client: { context, serverName: undefined, verify: true } };
}

function serverOptions(config: Config, options: SecureContextOptions): SecureContextOptions {
  // Sessions live in tickets, which clients keep; the server stores nothing.
  const resumable = config.flag('tls-session-caching')
    ? { sessionTimeout: config.number('tls-session-cache-timeout') }
    : { secureOptions: (options.secureOptions ?? 0) | constants.SSL_OP_NO_TICKET };
  return {
    ...options,
    ...resumable,
    honorCipherOrder: config.flag('tls-prefer-server-ciphers'),
    dhparam: dhParametersOf(config),
  };
}

const protocolSwitches: ReadonlyMap<string, number> = new Map([
  ['tlsv1', constants.SSL_OP_NO_TLSv1],
  ['tlsv1.1', constants.SSL_OP_NO_TLSv1_1],
  ['tlsv1.2', constants.SSL_OP_NO_TLSv1_2],
  ['tlsv1.3', constants.SSL_OP_NO_TLSv1_3],
]);

/** OpenSSL's flags to disable all protocols not in `names`. The default is TLS 1.2 and 1.3. */
function disabledProtocols(names: string): number {
  const wanted = names === '' ? ['tlsv1.2', 'tlsv1.3'] : names.toLowerCase().split(' ');
  if (wanted.some((name) => !protocolSwitches.has(name)))
    throw new TlsConfigError(
      "Invalid tls-protocols specified. Use a combination of 'TLSv1', 'TLSv1.1', 'TLSv1.2' and 'TLSv1.3'.",
    );
  let switches = 0;
  for (const [name, off] of protocolSwitches) if (!wanted.includes(name)) switches |= off;
  return switches;
}

function ciphersOf(config: Config): SecureContextOptions {
  const ciphers = config.text('tls-ciphers') || undefined;
  const cipherSuites = config.text('tls-ciphersuites') || undefined;
  if (ciphers !== undefined)
    validated(
      { ciphers: cipherList({ ciphers, cipherSuites: undefined }) },
      `Failed to configure ciphers: ${ciphers}`,
    );
  const what = `Failed to configure ciphersuites: ${cipherSuites}`;
  // OpenSSL would take other names for TLS 1.2 ciphers and ignore them.
  if (cipherSuites?.split(':').some((name) => !name.startsWith('TLS_'))) throw new TlsConfigError(what);
  return validated({ ciphers: cipherList({ ciphers, cipherSuites }) }, what);
}

/** Loads a certificate and its key; `prefix` selects the pair of directives. */
function identityOf(config: Config, prefix: 'tls-' | 'tls-client-'): SecureContextOptions {
  const certFile = config.text(`${prefix}cert-file`);
  const ofCert = `Failed to load certificate: ${certFile}`;
  const cert = validated({ cert: read(config, certFile, ofCert) }, ofCert);
  const keyFile = config.text(`${prefix}key-file`);
  const ofKey = `Failed to load private key: ${keyFile}`;
  const passphrase = toPath(config.text(`${prefix}key-file-pass`));
  return validated(
    { ...cert, key: read(config, keyFile, ofKey), ...(passphrase !== '' && { passphrase }) },
    ofKey,
  );
}

/**
 * Reads the CA file and every certificate in the CA folder, whatever its file name. An empty list trusts no
 * certificate.
 */
function authoritiesOf(config: Config): Buffer[] {
  const what = 'Failed to configure CA certificate(s) file/directory';
  const authorities: Buffer[] = [];
  const file = config.text('tls-ca-cert-file');
  if (file !== '') {
    const text = read(config, file, what);
    if (!holdsCertificate(text)) throw new TlsConfigError(`${what}: ${file} contains no certificate`);
    authorities.push(text);
  }
  const folder = config.text('tls-ca-cert-dir');
  if (folder !== '') {
    const path = pathOf(config, folder);
    const entries = orConfigError(() => readdirSync(path, { withFileTypes: true }), what);
    for (const entry of entries.filter((found) => !found.isDirectory())) {
      const text = orConfigError(() => readLimitedSync(join(path, entry.name), limits.tlsFile), what);
      if (holdsCertificate(text)) authorities.push(text);
    }
  }
  validated({ ca: authorities }, what);
  return authorities;
}

function dhParametersOf(config: Config): Buffer | 'auto' {
  const file = config.text('tls-dh-params-file');
  if (file === '') return 'auto';
  const text = read(config, file, `Failed to load ${file}`);
  // Node.js ignores a file without DH parameters.
  if (!/-----BEGIN (?:X9\.42 )?DH PARAMETERS-----/.test(text.latin1Slice()))
    throw new TlsConfigError(`${file}: failed to read DH params.`);
  validated({ dhparam: text }, `Failed to load DH params file: ${file}`);
  return text;
}

/** Returns the options if OpenSSL accepts them; throws TlsConfigError otherwise. */
function validated(options: SecureContextOptions, what: string): SecureContextOptions {
  contextOf(options, what);
  return options;
}

function contextOf(options: SecureContextOptions, what: string): SecureContext {
  try {
    return createSecureContext(options);
  } catch (error) {
    throw new TlsConfigError(`${what}: ${tlsErrorText(error)}`);
  }
}

const pathOf = (config: Config, file: string): string => resolve(toPath(config.text('dir')), toPath(file));

function read(config: Config, file: string, what: string): Buffer {
  return orConfigError(() => readLimitedSync(pathOf(config, file), limits.tlsFile), what);
}

function orConfigError<T>(readIt: () => T, what: string): T {
  try {
    return readIt();
  } catch (error) {
    throw new TlsConfigError(`${what}: ${systemErrorText(error)}`);
  }
}
