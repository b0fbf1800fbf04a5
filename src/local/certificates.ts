/**
 * Generates the certificates of a local cluster: a certificate authority whose key is discarded, and one certificate
 * for all nodes. Loads node-forge only when called.
 */
import { generateKeyPair } from 'node:crypto';
import { promisify } from 'node:util';
import type { pki } from 'node-forge';
import type { Random } from '../core/random.ts';
import { ipFamily } from '../protocol/text/ips.ts';

/** PEM texts. */
export interface GeneratedCertificates {
  readonly authority: string;
  readonly cert: string;
  readonly key: string;
}

const dayMs = 24 * 3600 * 1000;
/** Kept clusters may be restarted years later. */
const validDays = 3650;
/** Types of subject alternative names. Source: RFC 5280, GeneralName. */
const altNames = { dns: 2, ip: 7 } as const;

/** The certificate is valid for 127.0.0.1, ::1, localhost and `hosts`, both as a server and, between nodes, as a client. */
export async function generateCertificates(
  nowMs: number,
  random: Random,
  hosts: readonly string[] = [],
): Promise<GeneratedCertificates> {
  const { default: forge } = await import('node-forge');
  const [authorityKeys, nodeKeys] = await Promise.all([newKeys(), newKeys()]);
  const authorityName = [{ name: 'commonName', value: `trib up ${random.hex(8)}` }];

  const make = (publicKey: string, subject: pki.CertificateField[], extensions: unknown[]): string => {
    const certificate = forge.pki.createCertificate();
    certificate.publicKey = forge.pki.publicKeyFromPem(publicKey);
    // The first byte keeps the number positive. If it were 0, it would be padding, which OpenSSL refuses.
    certificate.serialNumber = `01${random.hex(30)}`;
    certificate.validity.notBefore = new Date(nowMs - dayMs);
    certificate.validity.notAfter = new Date(nowMs + validDays * dayMs);
    certificate.setSubject(subject);
    certificate.setIssuer(authorityName);
    certificate.setExtensions(extensions);
    certificate.sign(forge.pki.privateKeyFromPem(authorityKeys.privateKey), forge.md.sha256.create());
    return forge.pki.certificateToPem(certificate).replaceAll('\r\n', '\n');
  };

  const authority = make(authorityKeys.publicKey, authorityName, [
    { name: 'basicConstraints', critical: true, cA: true, pathLenConstraint: 0 },
    { name: 'keyUsage', critical: true, keyCertSign: true },
    { name: 'subjectKeyIdentifier' },
  ]);
  const authorityKeyId = forge.pki.certificateFromPem(authority).generateSubjectKeyIdentifier().getBytes();
  const cert = make(
    nodeKeys.publicKey,
    [{ name: 'commonName', value: 'localhost' }],
    [
      { name: 'basicConstraints', critical: true, cA: false },
      { name: 'keyUsage', critical: true, digitalSignature: true, keyEncipherment: true },
      { name: 'extKeyUsage', serverAuth: true, clientAuth: true },
      {
        name: 'subjectAltName',
        altNames: [
          { type: altNames.dns, value: 'localhost' },
          { type: altNames.ip, ip: '127.0.0.1' },
          { type: altNames.ip, ip: '::1' },
          ...hosts.map((host) =>
            ipFamily(host) === 0 ? { type: altNames.dns, value: host } : { type: altNames.ip, ip: host },
          ),
        ],
      },
      { name: 'subjectKeyIdentifier' },
      { name: 'authorityKeyIdentifier', keyIdentifier: authorityKeyId },
    ],
  );
  return { authority, cert, key: nodeKeys.privateKey };
}

function newKeys(): Promise<{ publicKey: string; privateKey: string }> {
  return promisify(generateKeyPair)('rsa', {
    modulusLength: 2048,
    publicKeyEncoding: { type: 'spki', format: 'pem' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  });
}
