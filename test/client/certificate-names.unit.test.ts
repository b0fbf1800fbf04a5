/** Which names the certificate of a node may have. */

import { X509Certificate } from 'node:crypto';
import { beforeAll, describe, expect, it } from 'vitest';
import { CertificateNames } from '../../src/client/certificate-names.ts';
import type { TlsSettings } from '../../src/client/tls.ts';
import { seededRandom } from '../../src/core/random.ts';
import { generateCertificates } from '../../src/local/certificates.ts';
import { parseNodes } from '../../src/protocol/text/nodes.ts';
import { idOf } from '../helpers/fakes/views.ts';

const [name, ip] = ['one.example', '192.0.2.1'];
/** The certificate has neither this address nor the next. */
const tunnel = { host: 'tunnel.example', port: 7001 };
const other = { host: '192.0.2.2', port: 7001 };
let certificate: Buffer;

beforeAll(async () => {
  certificate = new X509Certificate((await generateCertificates(0, seededRandom(1), [name, ip])).cert).raw;
});

/** Node 1 announces this IP and hostname, and node 2 announces names that the certificate lacks. */
function announcing(ownIp: string, hostname: string, names = new CertificateNames()): CertificateNames {
  const line = (node: number, address: string) => `${idOf(node)} ${address} master - 0 0 ${node} connected`;
  const lines = [line(1, `${ownIp}:7001@17001,${hostname}`), line(2, '192.0.2.3:7001@17001,two.example')];
  names.noteAnnounced(parseNodes(lines.join('\n')));
  return names;
}

describe('A certificate', () => {
  it.each([
    ['hostname', other.host, name],
    ['IP', ip, ''],
  ])('may have the %s that its node announces, but not that of another node', (_, ownIp, hostname) => {
    const names = announcing(ownIp, hostname);
    expect([1, 2, 3].map((node) => names.fits(certificate, tunnel, idOf(node)))).toEqual([
      true,
      false,
      false,
    ]);
  });

  it('of a node without a known ID may have the hostname that is announced for its address', () => {
    const names = announcing(other.host, name);
    expect(names.fits(certificate, other, '')).toBe(true);
    expect(names.fits(certificate, { ...other, port: 7002 }, '')).toBe(false);
    expect(names.fits(certificate, other, idOf(2))).toBe(false);
  });

  it('may not have a hostname that its node has given up', () => {
    const names = announcing(other.host, 'new.example', announcing(other.host, name));
    expect(names.fits(certificate, other, idOf(1))).toBe(false);
  });

  it.each([
    [name, true],
    [`${name}.`, true],
    [ip, true],
    ['::1%lo', true],
    ['.example', false],
    [`sub.${name}`, false],
    [other.host, false],
  ])('fits %s as the dialled host, a given host or the server name: %s', (host, fits) => {
    const given = new CertificateNames();
    given.noteGiven([{ host, port: 7009 }]);
    expect([
      new CertificateNames().fits(certificate, { host, port: 7001 }, idOf(1)),
      given.fits(certificate, tunnel, idOf(1)),
      new CertificateNames().fits(certificate, tunnel, idOf(1), { serverName: host } as TlsSettings),
      // Expected names take the place of all others.
      given.fits(certificate, tunnel, idOf(1), { peerNames: ['none.test', host] } as unknown as TlsSettings),
      given.fits(certificate, tunnel, idOf(1), { peerNames: ['none.test'] } as unknown as TlsSettings),
    ]).toEqual([fits, fits, fits, fits, false]);
  });

  it('of a source may not have the names of the target', () => {
    const names = announcing(ip, name);
    names.noteGiven([{ host: name, port: 7001 }]);
    expect(names.ofSource.fits(certificate, tunnel, idOf(1))).toBe(false);
    announcing(ip, name, names.ofSource);
    expect(names.ofSource.fits(certificate, tunnel, idOf(1))).toBe(true);
  });

  it('is required', () => {
    expect(announcing(ip, name).fits(undefined, { host: name, port: 7001 }, idOf(1))).toBe(false);
  });
});
