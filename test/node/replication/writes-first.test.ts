import { Socket } from 'node:net';
import { afterEach, expect, it, vi } from 'vitest';
import { startNode } from '../../../src/node/node.ts';
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { until } from '../../helpers/servers/servers.ts';

const dir = tempDir();
afterEach(() => {
  vi.restoreAllMocks();
});

// MIGRATE deletes keys on the source once the target has replied. A target that crashes then must have sent them on.
it('A master sends writes to its replicas before it replies to clients', async () => {
  const argv = ['--save', '', '--bind', '127.0.0.1', '--dir', dir];
  const master = await startNode({ argv, anyPort: true });
  const replica = await startNode({
    argv: [...argv, '--replicaof', `127.0.0.1 ${master.port}`],
    anyPort: true,
  });
  const [reader, writer, follower] = await Promise.all(
    [master.port, master.port, replica.port].map((port) => RawConnection.open(port)),
  );
  try {
    await until(
      async () => (await follower?.text('INFO', 'replication'))?.includes('master_link_status:up') === true,
      'a replica in sync',
    );
    const sent: string[] = [];
    const write = Socket.prototype.write;
    vi.spyOn(Socket.prototype, 'write').mockImplementation(function (this: Socket, ...args: unknown[]) {
      if (this.localPort === master.port) sent.push(Buffer.from(args[0] as string).toString('latin1'));
      return Reflect.apply(write, this, args);
    });
    // The reply to the reader is planned before the write happens.
    await Promise.all([reader?.text('ECHO', 'first'), writer?.text('SET', 'key', 'value')]);
    const [toReplica, toWriter] = ['SET', '+OK'].map((part) => sent.findIndex((text) => text.includes(part)));
    expect(toReplica).toBeGreaterThanOrEqual(0);
    expect(toWriter).toBeGreaterThan(toReplica ?? 0);
  } finally {
    for (const connection of [reader, writer, follower]) connection?.close();
    await Promise.all([master.close(), replica.close()]);
  }
});
