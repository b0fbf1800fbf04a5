/** A name with several addresses, of which Node.js gives up on the first before its handshake ends. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, Socket } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { dial } from '../../src/client/dial.ts';
import { systemClock } from '../../src/core/clock.ts';
import { systemNetwork } from '../../src/core/network.ts';

/** `last` is what the last address of the name does. Returns the socket of the name too. */
function dialName(port: number, last: 'refuses' | 'is silent') {
  const named = new Socket();
  const spy = vi
    .spyOn(systemNetwork, 'connect')
    .mockImplementation((target) => (target.host === 'far.invalid' ? named : connect(target)));
  onTestFinished(() => spy.mockRestore());
  const dialling = dial({ host: 'far.invalid', port }, systemClock, {
    tls: undefined,
    connectTimeoutMs: 10_000,
  });
  named.emit('connectionAttemptTimeout', '127.0.0.1', port, 4);
  if (last === 'refuses')
    named.destroy(
      new AggregateError(['ETIMEDOUT', 'ECONNREFUSED'].map((code) => Object.assign(new Error(), { code }))),
    );
  return { named, dialling };
}

async function listening() {
  const server = createServer((socket) => socket.on('error', () => {}).resume());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return { server, port: (server.address() as AddressInfo).port };
}

it.each(['refuses', 'is silent'] as const)(
  'connects to the slow address if the last one %s',
  async (last) => {
    const { port } = await listening();
    const { named, dialling } = dialName(port, last);
    const socket = await dialling;
    expect([socket.remotePort, named.destroyed]).toEqual([port, true]);
    socket.destroy();
  },
);

it('fails with the name once no address is left', async () => {
  const { server, port } = await listening();
  await once(server.close(), 'close');
  await expect(dialName(port, 'refuses').dialling).rejects.toThrow(`far.invalid:${port}: no answer`);
});
