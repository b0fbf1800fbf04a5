/** Names the server to which a connection must lead. */
import type { Address } from '../protocol/text/addresses.ts';

export interface Peer {
  /** In a cluster the node ID, otherwise the run ID of INFO. */
  readonly id: string;
  /** Where trib reaches it, unless the directory knows better. */
  readonly address: Address;
  /** For a replica whose run ID is unknown: the replication IDs, one of which it must follow. */
  readonly streams?: readonly string[];
}

/** The node of a line of CLUSTER NODES, at the address that it announces. */
export function peerOfLine(line: { id: string; ip: string; hostname: string; port: number }): Peer {
  return { id: line.id, address: { host: line.ip || line.hostname, port: line.port } };
}

/** Any replica of these replication streams. */
export function replicaAt(address: Address, streams: readonly string[]): Peer {
  return { id: streams.join(), address, streams };
}
