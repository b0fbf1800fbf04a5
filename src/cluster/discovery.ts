/** Decides which addresses a survey asks, and which of the nodes that answer are members of the cluster. Pure. */
import { type Address, formatAddress, sameAddress } from '../protocol/text/addresses.ts';
import { knownAddresses, mergeViews } from './merge.ts';
import {
  type ClusterNode,
  distinctViews,
  lineIn,
  type NodeView,
  type Silence,
  type Topology,
} from './topology.ts';

export class Discovery {
  readonly #seeds: readonly Address[];
  readonly #members = new Map<string, NodeView>();
  readonly #outsiders = new Map<string, NodeView>();
  readonly #silences: Silence[] = [];
  readonly #asked = new Set<string>();
  /** The seeds that no node has named. */
  #listed: readonly Address[] = [];

  constructor(first: NodeView, seeds: readonly Address[]) {
    // Drop other fields of the seeds: as typed, they may contain a password.
    this.#seeds = seeds.map(({ host, port }) => ({ host, port }));
    this.#members.set(first.id, first);
    this.#asked.add(formatAddress(first.address));
  }

  /** The addresses to ask next: those that members name, and last the operator's, such as those behind NAT. */
  unasked(): Address[] {
    const views = [...this.#members.values()];
    const named = this.#take(
      [...knownAddresses(views)].flatMap(([id, address]) => (this.#members.has(id) ? [] : [address])),
    );
    if (named.length > 0) return named;
    // A replica keeps the address of its master after the cluster bus has dropped it.
    const sources = this.#take(
      views.flatMap((view) => {
        const master = lineIn(view, lineIn(view, view.id)?.masterId ?? '');
        return master?.flags.includes('noaddr') ? (view.replication.source ?? []) : [];
      }),
    );
    if (sources.length > 0) return sources;
    const listed = this.#take(this.#seeds);
    if (listed.length > 0) this.#listed = listed;
    return listed;
  }

  add(answers: readonly (NodeView | Silence)[]): void {
    const known = distinctViews([...this.#members.values()]);
    for (const answer of answers) {
      if ('reason' in answer) this.#silences.push(answer);
      else if (this.#members.has(answer.id)) continue;
      else if (
        known.some((view) => lineIn(view, answer.id) !== undefined) ||
        this.#isForgotten(answer, known)
      )
        this.#members.set(answer.id, answer);
      else this.#outsiders.set(answer.id, answer);
    }
  }

  /** `first`: the final view of the first node. */
  topology(first: NodeView): Topology {
    const members = [...new Map(this.#members).set(first.id, first).values()];
    const outsiders = [...this.#outsiders.values()];
    const views = [...members, ...outsiders];
    const taken = views.map(({ address }) => ({ address, reason: 'another node uses its address' }));
    const topology = mergeViews(first.address, members, [...this.#silences, ...taken]);
    const others = [
      ...outsiders.flatMap((view) => mergeViews(view.address, [view]).nodes.slice(0, 1)),
      ...this.#silences
        .filter(({ refusal }) => refusal !== undefined && refusal !== 'not-clustered')
        .filter(({ address }) => !topology.nodes.some((node) => sameAddress(node.address, address)))
        .map(unidentified),
    ];
    const listed = this.#listed.filter((address) =>
      [...members, ...others].some((node) => node.address === address),
    );
    return {
      ...topology,
      ...(others.length > 0 && { outsiders: others }),
      ...(listed.length > 0 && { listed }),
    };
  }

  /** True for a node that still counts itself a member, and has something that the cluster may need. */
  #isForgotten(view: NodeView, known: readonly NodeView[]): boolean {
    const isUsed =
      view.keyCount > 0 || view.lines.some(({ id, slots }) => id === view.id && slots.length > 0);
    return isUsed && view.lines.some(({ id }) => known.some((other) => lineIn(other, id) !== undefined));
  }

  #take(addresses: readonly Address[]): Address[] {
    return addresses.filter((address) => {
      const isNew = !this.#asked.has(formatAddress(address));
      this.#asked.add(formatAddress(address));
      return isNew;
    });
  }
}

/** A server that runs but does not tell its ID, as while it loads. */
function unidentified({ address, reason, refusal, loadedPercent }: Silence): ClusterNode {
  const place = { id: formatAddress(address), address, ip: '', hostname: '', busPort: 0 };
  const slots = { slots: [], slotCount: 0, migrating: [], importing: [], configEpoch: 0 };
  const state = { flags: [], suspectedBy: [], view: undefined, silence: reason, refusal, loadedPercent };
  return { ...place, role: 'master', masterId: undefined, ...slots, ...state };
}
