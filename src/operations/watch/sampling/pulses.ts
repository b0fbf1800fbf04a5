/** Queries the nodes of a watch in each round, and keeps their last replies. A slow node does not delay a round. */
import type { ClientPool } from '../../../client/pool.ts';
import { within } from '../../../core/clock.ts';
import { type Asked, askNode } from './ask-node.ts';
import { type DataSize, isPulse, type NoPulse, type Pulse, type Sample } from './sample.ts';

/** Longest wait for replies in one round. */
const longestRoundMs = 400;
const sizeEveryMs = 4000;
const changingForMs = 15_000;

export class Pulses {
  readonly #pool: ClientPool;
  readonly #pulses = new Map<string, Pulse | NoPulse>();
  readonly #sizes = new Map<string, DataSize>();
  /** Pending queries by purpose. */
  readonly #running = new Map<string, Promise<void>>();
  #changedMs = Number.NEGATIVE_INFINITY;
  #sizedMs = Number.NEGATIVE_INFINITY;

  constructor(pool: ClientPool) {
    this.#pool = pool;
  }

  /** True for a while after a node changed its role, or stopped or started answering. */
  get isChanging(): boolean {
    return this.#pool.clock.monotonicMs() - this.#changedMs < changingForMs;
  }

  get sample(): Pick<Sample, 'atMs' | 'unixMs' | 'pulses' | 'sizes'> {
    const { clock } = this.#pool;
    return {
      atMs: clock.monotonicMs(),
      unixMs: clock.nowMs(),
      pulses: new Map(this.#pulses),
      sizes: new Map(this.#sizes),
    };
  }

  /** Undefined if the node does not answer. */
  of(id: string): Pulse | undefined {
    const answer = this.#pulses.get(id);
    return isPulse(answer) ? answer : undefined;
  }

  /** `idOf`: the ID of a node in the topology of the watch. */
  async ask<Node extends Asked>(nodes: readonly Node[], idOf: (node: Node) => string): Promise<void> {
    const nowMs = this.#pool.clock.monotonicMs();
    const withSize = nowMs - this.#sizedMs >= sizeEveryMs;
    if (withSize) this.#sizedMs = nowMs;
    await this.briefly(
      nodes.map((node) => this.once(idOf(node), () => this.#ask(idOf(node), node, withSize))),
    );
  }

  /** Starts a query, unless the last one of this name is still pending. */
  once(name: string, ask: () => Promise<void>): Promise<void> {
    const asking = this.#running.get(name) ?? ask().finally(() => this.#running.delete(name));
    this.#running.set(name, asking);
    return asking;
  }

  /** Waits for queries as long as a round may. */
  async briefly(queries: readonly Promise<void>[]): Promise<void> {
    await within(this.#pool.clock, longestRoundMs, Promise.all(queries));
  }

  async #ask(id: string, node: Asked, withSize: boolean): Promise<void> {
    const { pulse, size } = await askNode(this.#pool, node, withSize);
    const before = this.#pulses.get(id);
    const isSame = isPulse(before) ? isPulse(pulse) && pulse.role === before.role : !isPulse(pulse);
    if (before !== undefined && !isSame) this.#changedMs = pulse.atMs;
    this.#pulses.set(id, pulse);
    if (size !== undefined) this.#sizes.set(id, size);
  }
}
