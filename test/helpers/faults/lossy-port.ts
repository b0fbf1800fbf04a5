/** Makes a node lose keys in a migration although it acknowledges them, with either engine and on any server. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import type { TestCluster, TestNode } from '../../../src/testing/index.ts';
import { until } from '../servers/servers.ts';

/** The value of the keys that can be lost. Clients must write others. */
export const losableValue = 'v';
const migrated =
  /(RESTORE(?:-ASKING)?\r\n\$\d+\r\n\{\d+\})key|(SET\r\n\$\d+\r\n\{\d+\})key(?=\d+\r\n\$1\r\nv\r)/g;

/**
 * Each node announces the port of a relay, through which migrations then pass. Where `loses` says so, a key named
 * "{TAG}keyN" arrives under another name, so that not even the count of keys shows its loss. Returns what stops the relays.
 */
export async function announceLossyPorts(cluster: TestCluster, loses: () => boolean): Promise<() => void> {
  const sockets = new Set<Socket>();
  const carry = (from: Socket, to: Socket): void => {
    sockets.add(from);
    from.on('data', (chunk: Buffer) => {
      const text = chunk.toString('latin1');
      to.write(
        text.replace(migrated, (all, ofRestore, ofSet) => (loses() ? `${ofRestore ?? ofSet}nil` : all)),
        'latin1',
      );
    });
    from.on('error', () => {}).on('close', () => sockets.delete(from) && to.end());
  };
  const relay = async (node: TestNode) => {
    const server = createServer({ noDelay: true }, (near) => {
      const far = connect({ host: node.host, port: node.port, noDelay: true });
      carry(near, far);
      carry(far, near);
    });
    await once(server.listen(0, node.host), 'listening');
    const { port } = server.address() as AddressInfo;
    const busPort = /@(\d+).* myself/.exec(String(await node.call('CLUSTER', 'NODES')))?.[1] ?? '';
    await node.call('CONFIG', 'SET', 'cluster-announce-bus-port', busPort);
    await node.call('CONFIG', 'SET', 'cluster-announce-port', port);
    for (const other of cluster.nodes)
      await until(
        async () => String(await other.call('CLUSTER', 'NODES')).includes(`:${port}@`),
        'the new port',
      );
    return server;
  };
  const servers = await Promise.all(cluster.nodes.map(relay));
  return () => {
    for (const server of servers) server.close();
    for (const socket of sockets) socket.destroy();
  };
}
