/**
 * Opens and accepts plain connections, for the administrator and for the node. No other file does, so that a simulation
 * can put a network in memory in its place.
 */
import {
  connect,
  createServer,
  type Server,
  type ServerOpts,
  type Socket,
  type TcpNetConnectOpts,
} from 'node:net';

export interface Network {
  connect(target: TcpNetConnectOpts): Socket;
  createServer(options: ServerOpts, onConnection?: (socket: Socket) => void): Server;
}

export const systemNetwork: Network = { connect, createServer };
