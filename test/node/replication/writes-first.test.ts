import { Socket } from 'node:net';
import { expect, it, vi } from 'vitest';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { replicate, startStandalone } from '../../helpers/servers/standalone.ts';

// MIGRATE deletes keys on the source once the target has replied. A target that crashes then must have sent them on.
it('A master sends writes to its replicas before it replies to clients', async () => {
  await using master = await startStandalone('bundled');
  await using replica = await startStandalone('bundled');
  await replicate(replica, master);
  using reader = await RawConnection.open(master.port);
  using writer = await RawConnection.open(master.port);
  // The master has accepted both.
  await Promise.all([reader.text('PING'), writer.text('PING')]);
  const sent: string[] = [];
  const write = Socket.prototype.write;
  using _ = vi.spyOn(Socket.prototype, 'write').mockImplementation(function (
    this: Socket,
    ...args: unknown[]
  ) {
    if (this.localPort === master.port) sent.push(Buffer.from(args[0] as string).toString('latin1'));
    return Reflect.apply(write, this, args);
  });
  // The reply to the reader is planned before the write happens.
  await Promise.all([reader.text('ECHO', 'first'), writer.text('SET', 'key', 'value')]);
  const [toReplica, toWriter] = ['SET', '+OK'].map((part) => sent.findIndex((text) => text.includes(part)));
  expect(toReplica).toBeGreaterThanOrEqual(0);
  expect(toWriter).toBeGreaterThan(toReplica ?? 0);
});
