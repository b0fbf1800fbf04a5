/** Builds the remedies and the commands that many findings share. Pure. */

import { advice, type Remedy } from '../../core/advice.ts';
import type { AdvisedCommand, Text } from '../../core/text.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { type ClusterNode, hasAddress, nameOfNode, type Topology } from '../model/topology.ts';

/** The addresses with which another command finds the same nodes, as one argument. */
export function seedsOf(
  { seed, listed = [] }: Pick<Topology, 'seed' | 'listed'>,
  further: readonly ClusterNode[] = [],
): string {
  return [...new Set([seed, ...listed, ...further.map(({ address }) => address)].map(formatAddress))].join(
    ',',
  );
}

export function inspect(text: Text, command?: AdvisedCommand): Remedy {
  return command === undefined ? { action: 'inspect', text } : { action: 'inspect', text, command };
}

export function withPlural(remedy: Remedy, text: Text, command?: AdvisedCommand): Remedy {
  return { ...remedy, several: { text, ...(command !== undefined && { command }) } };
}

export function waitRemedy(topology: Topology, text: string, ...flags: string[]): Remedy {
  return { action: 'wait', text, command: advice`trib wait ${seedsOf(topology)} ${flags}` };
}

/** Names a node on a command line: by its ID if it announces something that is no address, such as $(POD_IP). */
export function argumentFor(node: ClusterNode): string {
  return hasAddress(node) && /^[\w:][\w.:%-]*$/.test(node.address.host) ? nameOfNode(node) : node.id;
}

/** For a master that closes the connections of replicas because too many writes wait for them. */
export function raiseReplicaBuffer(master: Pick<ClusterNode, 'address'>): AdvisedCommand {
  return redisCli(master, 'config', 'set', 'client-output-buffer-limit', 'replica BYTES 0 0');
}

/** A command for a single server. */
export function redisCli(
  { address }: Pick<ClusterNode, 'address'>,
  ...words: readonly string[]
): AdvisedCommand {
  return advice`redis-cli -h ${address.host} -p ${address.port} ${words}`;
}
