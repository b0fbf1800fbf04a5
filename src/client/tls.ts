/**
 * Creates TLS connections to nodes, and translates TLS errors for the operator. Like redis-cli and
 * redis-server, it verifies the issuer and validity of a certificate. Its name is left to
 * certificate-names.ts, because nodes are addressed by IPs that their certificates rarely contain. Reads no
 * files.
 */

import { constants } from 'node:crypto';
import { isIP, type Socket } from 'node:net';
import {
  connect,
  createSecureContext,
  type DetailedPeerCertificate,
  type PeerCertificate,
  rootCertificates,
  type SecureContext,
  TLSSocket,
} from 'node:tls';
import { type Hint, orWithFlag, type Remedy } from '../core/advice.ts';
import { messageOf, TribError } from '../core/errors.ts';
import { codeOf } from '../core/file-errors.ts';
import { forEitherSide } from '../core/sides.ts';
import { say, type Text } from '../core/text.ts';
import { type Address, formatAddress, mention } from '../protocol/text/addresses.ts';
import type { Validity } from '../protocol/text/validity.ts';
import { chainOf, firstToEnd } from './certificate-dates.ts';

/** The contents of the PEM files, and the options of a TLS connection. */
export interface TlsMaterial extends Pick<TlsSettings, 'verifyName' | 'peerNames'> {
  /** Trusted authorities. Empty: those of Node.js. */
  readonly authorities?: readonly Buffer[];
  /** Our certificate and key, for nodes that require a client certificate. */
  readonly identity?: { readonly cert: Buffer; readonly key: Buffer } | undefined;
  /** The server name to send (SNI). Default: the host name that is dialled. */
  readonly serverName?: string | undefined;
  /** False: accept any certificate. */
  readonly verify?: boolean;
  /**
   * OpenSSL's names separated by colons: ciphers up to TLS 1.2, cipher suites of TLS 1.3. Undefined: the defaults.
   */
  readonly ciphers?: string | undefined;
  readonly cipherSuites?: string | undefined;
  /** OpenSSL's names of the groups for the key exchange, separated by colons. */
  readonly groups?: string | undefined;
}

/** The parsed material, which can be used for any number of connections. */
export interface TlsSettings {
  readonly context: SecureContext;
  /** The PEM files of the trusted authorities. Empty: those of Node.js. */
  readonly authorities?: readonly Buffer[];
  readonly serverName: string | undefined;
  readonly verify: boolean;
  /**
   * Refuse a certificate that is for another name, before the password is sent. Default: only if a public authority
   * has signed it.
   */
  readonly verifyName?: boolean | undefined;
  /** With `verifyName`, the certificate must have one of these names, instead of one of its node. */
  readonly peerNames?: readonly string[] | undefined;
}

/** Throws a TribError ("usage") if the material is invalid. */
export function tlsSettings(material: TlsMaterial): TlsSettings {
  const { authorities = [], identity, serverName, verify = true, verifyName, peerNames } = material;
  try {
    const context = createSecureContext({
      ...(authorities.length === 0 ? {} : { ca: [...authorities] }),
      ...identity,
      ciphers: cipherList(material),
      ecdhCurve: material.groups,
    });
    return { context, authorities, serverName, verify, verifyName, peerNames };
  } catch (error) {
    throw new TribError('usage', materialProblem(codeOf(error), error));
  }
}

/** Node.js has a single list for both kinds. Setting one kind keeps the defaults of the other. */
export function cipherList({ ciphers, cipherSuites }: Pick<TlsMaterial, 'ciphers' | 'cipherSuites'>): string {
  const defaults = constants.defaultCipherList.split(':');
  const isSuite = (name: string): boolean => name.startsWith('TLS_');
  const suites = cipherSuites ?? defaults.filter(isSuite).join(':');
  return `${suites}:${ciphers ?? defaults.filter((name) => !isSuite(name)).join(':')}`;
}

function materialProblem(code: string, error: unknown): string {
  switch (code) {
    case 'ERR_OSSL_X509_KEY_VALUES_MISMATCH':
      return 'The key of --key does not belong to the certificate of --cert.';
    case 'ERR_SSL_NO_CIPHER_MATCH':
      return '--tls-ciphers or --tls-ciphersuites names no cipher that is known here.';
    case 'ERR_CRYPTO_OPERATION_FAILED':
      return '--tls-groups names a group that is not known here. Separate names such as X25519 with colons.';
    case 'ERR_OSSL_BAD_DECRYPT':
    case 'ERR_MISSING_PASSPHRASE':
    case 'ERR_OSSL_CRYPTO_INTERRUPTED_OR_CANCELLED':
      return 'The key of --key has a passphrase: give one without.';
    default:
      return `The certificate of --cert or the key of --key cannot be used (${reasonOf(error)}).`;
  }
}

/** Node.js silently ignores an authority that is not a certificate, and then trusts no node. */
export function holdsCertificate(pem: Buffer): boolean {
  return pem.includes('-----BEGIN CERTIFICATE-----') || pem.includes('-----BEGIN TRUSTED CERTIFICATE-----');
}

/** Starts to connect, over `tunnel` if one is given. The socket emits "secureConnect" when it is ready. */
export function openTlsSocket(
  { host, port, localAddress }: Address & { readonly localAddress?: string },
  { context, serverName, verify }: TlsSettings,
  tunnel?: Socket,
): TLSSocket {
  const socket = connect({
    host,
    port,
    ...(localAddress === undefined ? {} : { localAddress }),
    ...(tunnel === undefined ? {} : { socket: tunnel }),
    secureContext: context,
    rejectUnauthorized: verify,
    checkServerIdentity: () => undefined,
    // An IP address is no server name (RFC 6066), and serves only to verify the certificate.
    ...(serverName === undefined || isIP(serverName) !== 0 ? {} : { servername: serverName }),
  });
  socket.setNoDelay(true);
  socket.setKeepAlive(true);
  return socket;
}

/** By error code: what is wrong with the certificate of a node, and the remedy. */
const certificateFaults: readonly (readonly [code: RegExp, fault: string, hint: Hint])[] = [
  [/^CERT_NOT_YET_VALID$/, 'is not valid yet', 'Compare the clocks of the two machines.'],
  [
    /^DEPTH_ZERO_SELF_SIGNED_CERT$/,
    'is self-signed, and not trusted here',
    forEitherSide(
      ({ flag }) =>
        say`If you trust it, give it with ${flag('cacert')}, or accept any certificate with ${flag('insecure')}.`,
    ),
  ],
  [
    /^(SELF_SIGNED_CERT_IN_CHAIN|UNABLE_TO_GET_ISSUER_CERT(_LOCALLY)?|UNABLE_TO_VERIFY_LEAF_SIGNATURE|CERT_SIGNATURE_FAILURE)$/,
    'is not signed by an authority that is trusted here',
    forEitherSide(
      ({ flag, isSource }) =>
        say`Give the certificate of the authority with ${flag('cacert')}${isSource ? '' : ' or --cacertdir'}.`,
    ),
  ],
];

const ownCertificateRejected =
  /ALERT_(UNKNOWN_CA|DECRYPT_ERROR|BAD_CERTIFICATE|CERTIFICATE_EXPIRED|CERTIFICATE_UNKNOWN|UNSUPPORTED_CERT)/;

export class CertificateExpired extends TribError {
  readonly validity: Validity | undefined;

  constructor(node: string, validity: Validity | undefined) {
    const { authority } = validity ?? {};
    const which = authority === undefined ? '' : `the authority "${authority}" that has signed that of `;
    super('auth', say`The certificate of ${which}${mention(node)} has expired.`, {
      reason: 'tls-failed',
      node,
      hint: forEitherSide(({ flag }) =>
        orWithFlag(
          say`Renew it, or accept any certificate with ${flag('insecure')}.`,
          flag('insecure').words,
        ),
      ),
    });
    this.validity = validity;
  }
}

/**
 * Explains a TLS error to the operator. Returns undefined if the error has another cause. `shown`: the
 * certificate in the handshake that has failed.
 */
export function tlsFailure(
  address: Address,
  error: Error,
  shown?: DetailedPeerCertificate,
): TribError | undefined {
  const code = codeOf(error);
  const name = formatAddress(address);
  const facts = { reason: 'tls-failed', node: name } as const;
  const tlsError = (message: Text, hint?: Hint) => new TribError('auth', message, { ...facts, hint });
  if (code === 'CERT_HAS_EXPIRED') return new CertificateExpired(name, firstToEnd(chainOf(shown)));
  for (const [pattern, fault, hint] of certificateFaults)
    if (pattern.test(code)) return tlsError(say`The certificate of ${mention(name)} ${fault}.`, hint);
  if (code === 'ERR_SSL_WRONG_VERSION_NUMBER' || code === 'ERR_SSL_PACKET_LENGTH_TOO_LONG')
    return new TribError('connect', say`${mention(name)} does not speak TLS.`, {
      ...facts,
      hint: plainPortHint,
    });
  if (/CERTIFICATE_REQUIRED|ALERT_HANDSHAKE_FAILURE/.test(code))
    return tlsError(
      say`${mention(name)} rejected the TLS handshake: it asks for a certificate, or for another cipher.`,
      forEitherSide(
        ({ flag }) => say`Give a certificate and its key with ${flag('cert')} and ${flag('key')}.`,
      ),
    );
  if (ownCertificateRejected.test(code))
    return tlsError(
      say`${mention(name)} does not accept our certificate.`,
      forEitherSide(({ flag }) => say`Check the issuer and the validity of ${flag('cert')}.`),
    );
  if (/^ERR_SSL_|^(CERT|UNABLE|INVALID|HOSTNAME)_/.test(code))
    return tlsError(say`TLS with ${mention(name)} failed: ${reasonOf(error)}.`);
  return undefined;
}

/** Whether a handshake has failed, so that no login was tried. */
export function isTlsFailure({ reason }: TribError): boolean {
  return reason === 'tls-failed';
}

/** Suggests TLS as the cause if a port closes a plain connection without a reply. */
export const tlsGuess: Remedy = forEitherSide(
  ({ flag }) => say`If the port is one for TLS, give ${flag('tls')}.`,
);

export const plainPortHint: Remedy = forEitherSide(
  ({ flag }) => say`Is the port one for TLS? Without ${flag('tls')}, trib connects in plain text.`,
);

/** Returns OpenSSL's reason, without the location in its source code. */
function reasonOf(error: unknown): string {
  if (error instanceof Error && 'reason' in error) return String(error.reason);
  return messageOf(error).split('\n', 1)[0] ?? '';
}

/** Formats a socket error for a log like Redis: OpenSSL's message without the thread and the source location. */
export function tlsErrorText(error: unknown): string {
  const message = messageOf(error);
  const [, code, library, reason] = /error:([0-9A-F]{8}):([^:\n]*):[^:\n]*:([^:\n]*)/.exec(message) ?? [];
  return code === undefined ? message : `error:${code}:${library}::${reason}`;
}

const clientAuthOid = '1.3.6.1.5.5.7.3.2';

/** Returns the certificate of the peer with the chain that has signed it, or undefined without TLS. */
export function certificateOf(socket: Socket): DetailedPeerCertificate | undefined {
  return socket instanceof TLSSocket ? socket.getPeerCertificate(true) : undefined;
}

/** True if the chain ends at one of the public authorities that Node.js trusts. */
export function isOfPublicAuthority(certificate: DetailedPeerCertificate | undefined): boolean {
  const root = chainOf(certificate).at(-1)?.raw.toString('base64');
  return root !== undefined && rootCertificates.some((pem) => pem.replaceAll('\n', '').includes(root));
}

/** A certificate without extended key usages is valid for any. */
export function isServerOnly(certificate: PeerCertificate | undefined): boolean {
  return certificate?.ext_key_usage?.includes(clientAuthOid) === false;
}
