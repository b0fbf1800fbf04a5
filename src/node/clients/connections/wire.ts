/** Opens and accepts the connections of a node. Tests replace it, to hold, delay or cut them. */
import type { Socket } from 'node:net';

export interface Wire {
  /** `open` starts the connection to that port, with or without TLS. */
  connect(port: number, open: () => Socket): Socket;
  /** Called for each accepted connection before anything is read from it; with TLS, after the handshake. */
  accepted(socket: Socket): void;
}

export const plainWire: Wire = { connect: (_port, open) => open(), accepted: () => {} };
