/** The network between the nodes of a test that are in its process. Links can be interrupted. */

import { nextTurn } from '../../core/real-time.ts';
import type { TestEvent, TestNode } from '../node.ts';
import { PortBook } from './connections.ts';

/** The nodes are idle if nothing arrives for this many turns of the event loop. */
const quietTurns = 4;

export class Network {
  readonly ports = new PortBook<TestNode>();
  /** What happened on the nodes, oldest first. */
  readonly events: TestEvent[] = [];
  /** Interrupted links: the ports of two nodes, in ascending order. */
  readonly #cuts = new Set<string>();

  disconnect(node: TestNode, other: TestNode): void {
    this.#cuts.add(linkOf(node.port, other.port));
  }

  reconnect(): void {
    this.#cuts.clear();
  }

  isCut(port: number, otherPort: number): boolean {
    return this.#cuts.has(linkOf(port, otherPort));
  }
}

function linkOf(...ports: readonly [number, number]): string {
  return [...ports].sort((a, b) => a - b).join();
}

/** Waits until the nodes have processed all packets in transit. */
export async function settle(nodes: readonly { readonly arrived: number }[]): Promise<void> {
  const arrived = (): number => nodes.reduce((sum, node) => sum + node.arrived, 0);
  let last = arrived();
  for (let quiet = 0; quiet < quietTurns; quiet++) {
    await new Promise<void>((resolve) => nextTurn(resolve));
    const now = arrived();
    if (now !== last) quiet = 0;
    last = now;
  }
}
