/** Finds when the certificate of a node stops working: when the first member of its chain expires. */
import { X509Certificate } from 'node:crypto';
import { type DetailedPeerCertificate, rootCertificates } from 'node:tls';
import { minBy } from '../core/collections.ts';
import { codeOf } from '../core/file-errors.ts';
import { foreign } from '../core/secrets.ts';
import type { Validity } from '../protocol/text/validity.ts';

/** The certificates that a node has sent, completed by trusted ones. Its own comes first. */
export function chainOf(own: DetailedPeerCertificate | undefined): X509Certificate[] {
  const members = new Set<DetailedPeerCertificate>();
  // A root is its own issuer.
  for (let one = own; one?.raw !== undefined && !members.has(one); one = one.issuerCertificate)
    members.add(one);
  return [...members].map(({ raw }) => new X509Certificate(raw));
}

export function firstToEnd(chain: readonly X509Certificate[]): Validity | undefined {
  const first = minBy(chain, endOf);
  if (first === undefined) return undefined;
  const dates = { fromMs: Date.parse(first.validFrom), untilMs: endOf(first) };
  const name = /^CN=(.*)/m.exec(first.subject)?.[1] ?? first.subject.replaceAll('\n', ', ');
  return first === chain[0] ? dates : { ...dates, authority: foreign(name) };
}

/**
 * `trusted`: the PEM files of the authorities, or undefined if the certificate was not verified. A node may
 * send an old certificate of an authority. OpenSSL prefers a trusted one, so that one counts here too.
 */
export function validityOf(
  own: DetailedPeerCertificate | undefined,
  trusted: readonly Buffer[] | undefined,
): Validity | undefined {
  const sent = chainOf(own);
  const ofOwn = firstToEnd(sent.slice(0, 1));
  if (trusted === undefined || firstToEnd(sent)?.authority === undefined) return ofOwn;
  const chain = sent.slice(0, 1);
  for (let last = sent[0]; last !== undefined;) {
    const issuer = issuerOf(last, parsed(trusted)) ?? issuerOf(last, sent);
    last = chain.some(({ fingerprint256 }) => fingerprint256 === issuer?.fingerprint256) ? undefined : issuer;
    if (last !== undefined) chain.push(last);
  }
  return firstToEnd(chain);
}

function endOf({ validTo }: X509Certificate): number {
  return Date.parse(validTo);
}

function issuerOf(one: X509Certificate, candidates: readonly X509Certificate[]): X509Certificate | undefined {
  const issuers = candidates.filter((other) => one.checkIssued(other) && one.verify(other.publicKey));
  return minBy(issuers, (issuer) => -endOf(issuer));
}

const parsedFiles = new WeakMap<readonly Buffer[], X509Certificate[]>();

function parsed(files: readonly Buffer[]): X509Certificate[] {
  return parsedFiles.getOrInsertComputed(files, () => {
    const text = (files.length === 0 ? rootCertificates : files).join('\n');
    const blocks = text.match(/-----BEGIN [A-Z ]*CERTIFICATE-----[^-]*-----END [A-Z ]*CERTIFICATE-----/g);
    return (blocks ?? []).flatMap((block) => {
      try {
        return new X509Certificate(block);
      } catch (error) {
        // A damaged certificate is skipped, because Node.js does not trust it either.
        if (codeOf(error).startsWith('ERR_OSSL')) return [];
        throw error;
      }
    });
  });
}
