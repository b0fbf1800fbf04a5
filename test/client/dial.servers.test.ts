/** How trib opens and ends connections, mostly with TLS. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import { createSecureContext, createServer } from 'node:tls';
import { afterAll, expect, it } from 'vitest';
import { dial, reset } from '../../src/client/dial.ts';
import { tlsSettings } from '../../src/client/tls.ts';
import { systemClock } from '../../src/core/clock.ts';
import { Authority, type CertificateFiles } from '../helpers/servers/certificates.ts';

const authority = new Authority();
afterAll(() => authority.remove());
const read = ({ cert, key }: CertificateFiles) => ({ cert: readFileSync(cert), key: readFileSync(key) });
const trusted = read(authority.sign('node'));
const foreign = read(authority.selfSigned('gateway'));

it.each([
  ['the dialled name', 'localhost', undefined, trusted, ['localhost']],
  ['that of --sni', 'localhost', 'other', trusted, ['other']],
  ['none to an IP address', '127.0.0.1', undefined, trusted, []],
  ['none again if the name gets another certificate', 'localhost', undefined, foreign, ['localhost']],
])('sends as the server name %s', async (_, host, serverName, forName, expected) => {
  const names: string[] = [];
  const server = createServer({
    ...trusted,
    SNICallback(name, done) {
      names.push(name);
      done(null, createSecureContext(forName));
    },
  }).on('secureConnection', (socket) => socket.on('error', () => {}));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const tls = tlsSettings({ authorities: [readFileSync(authority.cert)], serverName });
  const { port } = server.address() as AddressInfo;
  const socket = await dial({ host, port }, systemClock, { tls, connectTimeoutMs: 10_000 }).finally(() =>
    server.close(),
  );
  socket.destroy();
  expect(names).toEqual(expected);
});

it('resets the TCP connection, so that the kernel delivers nothing later', async () => {
  const server = createServer(trusted);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const tls = tlsSettings({ authorities: [readFileSync(authority.cert)] });
  const { port } = server.address() as AddressInfo;
  const [[accepted], socket] = await Promise.all([
    once(server, 'secureConnection'),
    dial({ host: '127.0.0.1', port }, systemClock, { tls, connectTimeoutMs: 10_000 }),
  ]).finally(() => server.close());
  // A reset during the last writes of the handshake looks like a close.
  accepted.write('ready');
  await once(socket, 'data');
  const ending = once(accepted.resume(), 'end');
  reset(socket);
  await expect(ending).rejects.toThrow('ECONNRESET');
});

it('does not blame a node if this process was too busy to notice the connection', async () => {
  const server = createServer(trusted);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  // From here, the event loop runs its timers before it reads the sockets.
  await setImmediate();
  const dialing = dial({ host: '127.0.0.1', port }, systemClock, { tls: undefined, connectTimeoutMs: 50 });
  await new Promise((resolve) => process.nextTick(resolve));
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 500);
  const socket = await dialing.finally(() => server.close());
  expect(socket.remotePort).toBe(port);
  socket.destroy();
});
