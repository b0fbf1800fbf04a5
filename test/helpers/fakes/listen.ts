/** TCP servers on free ports of loopback, for fake servers and proxies. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

export interface Listener extends AsyncDisposable {
  readonly port: number;
  /** Returns the total number of connections. */
  connections(): number;
  /** Closes all current connections. New ones are accepted again. */
  cut(): void;
  stop(): Promise<void>;
}

/** `at`: a port, instead of a free one. */
export async function listen(
  onConnection: (socket: Socket) => unknown = () => {},
  at = 0,
): Promise<Listener> {
  const sockets = new Set<Socket>();
  let connections = 0;
  const server = createServer({ noDelay: true }, (socket) => {
    connections++;
    sockets.add(socket);
    socket.on('error', () => socket.destroy()).on('close', () => sockets.delete(socket));
    onConnection(socket);
  });
  await once(server.listen(at, '127.0.0.1'), 'listening');
  const cut = (): void => {
    for (const socket of sockets) socket.destroy();
  };
  const stop = async (): Promise<void> => {
    cut();
    await new Promise((resolve) => server.close(resolve));
  };
  const { port } = server.address() as AddressInfo;
  return { port, connections: () => connections, cut, stop, [Symbol.asyncDispose]: stop };
}

/** Carries a connection to a port, until one of its ends closes. */
export function forward(near: Socket, port: number): void {
  const far = connect({ host: '127.0.0.1', port, noDelay: true });
  far.on('error', () => {}).on('close', () => near.destroy());
  near.on('close', () => far.destroy());
  near.pipe(far).pipe(near);
}
