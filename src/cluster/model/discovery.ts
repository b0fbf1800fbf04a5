/** Decides which addresses a survey asks, and which of the nodes that answer are members of the cluster. Pure. */

import { shortId } from '../../core/short-id.ts';
import { type Address, formatAddress, sameAddress } from '../../protocol/text/addresses.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { isSettled, knownAddresses, mergeViews } from './merge.ts';
import {
  announcedBy,
  type ClusterNode,
  distinctViews,
  isAtOwnHostname,
  lineIn,
  type NodeView,
  type Silence,
  silentFor,
  type Topology,
} from './topology.ts';

/** What is known about the way to the nodes. */
export interface Ways {
  /** The first view came from an address that leads to several nodes, so it only tells where they are. */
  readonly isFirstShared: boolean;
  /** By node ID: addresses at which nodes were reached, other than those that they announce. */
  readonly detours: ReadonlyMap<string, { readonly address: Address }>;
}

export class Discovery {
  readonly #first: NodeView;
  readonly #seeds: readonly Address[];
  readonly #ways: Ways;
  readonly #members = new Map<string, NodeView>();
  readonly #outsiders = new Map<string, NodeView>();
  readonly #silences: Silence[] = [];
  readonly #asked = new Set<string>();
  /** The seeds that no node has named. */
  readonly #listed: Address[] = [];

  constructor(first: NodeView, seeds: readonly Address[], ways: Ways) {
    this.#first = first;
    this.#ways = ways;
    // Drop other fields of the seeds: as typed, they may contain a password.
    this.#seeds = seeds.map(({ host, port }) => ({ host, port }));
    if (!ways.isFirstShared) this.#members.set(first.id, first);
    this.#asked.add(formatAddress(first.address));
  }

  /** The node at which the topology begins. Undefined if none has answered at an address of its own. */
  get start(): NodeView | undefined {
    return this.#members.get(this.#first.id) ?? [...this.#members.values()][0];
  }

  /**
   * The addresses to ask next: those that members name, and last the operator's, such as those behind NAT. Behind a
   * tunnel the operator's come first, and outside the network of the bus the hostnames, since the announced IP addresses may lead
   * nowhere or elsewhere.
   */
  unasked(): Address[] {
    const { detours } = this.#ways;
    const views = this.#views;
    const known = [...knownAddresses(views)];
    const missing = known.filter(([id]) => !this.#members.has(id));
    const announced = known.map(([, address]) => address);
    const isOutside = detours.has(this.#first.id) && isAtOwnHostname(this.#first);
    const around = [
      ...(isOutside ? this.unaskedHostnames().map(({ address }) => address) : []),
      ...(detours.has(this.#first.id) ? this.#takeSeeds(announced) : []),
      ...this.#take(missing.flatMap(([id]) => detours.get(id)?.address ?? [])),
    ];
    if (around.length > 0) return around;
    const named = this.#take(missing.map(([, address]) => address));
    if (named.length > 0) return named;
    // A replica keeps the address of its master after the cluster bus has dropped it.
    const sources = this.#take(
      views.flatMap((view) => {
        const master = lineIn(view, lineIn(view, view.id)?.masterId ?? '');
        return master?.flags.includes('noaddr') ? (view.replication.source ?? []) : [];
      }),
    );
    return sources.length > 0 ? sources : this.#takeSeeds([]);
  }

  /** True if a node that the members list has not answered. */
  get lacksMembers(): boolean {
    return this.#missingLines.length > 0;
  }

  /** The hostnames that are announced for those nodes, with the addresses that the members list for them. */
  unaskedHostnames(): { readonly address: Address; readonly listed: Address }[] {
    const usualPort = lineIn(this.#first, this.#first.id)?.port ?? 0;
    return this.#missingLines.flatMap(({ hostname, ip, port }) =>
      // Peers keep only the hostname of a node whose address another has taken.
      this.#take(hostname === '' ? [] : [{ host: hostname, port: port || usualPort }]).map((address) => ({
        address,
        listed: { host: ip, port },
      })),
    );
  }

  /** Those of the addresses behind the seeds that are new. They count as listed by the operator. */
  unaskedRecords(records: readonly Address[]): Address[] {
    const taken = this.#take(records.filter((record) => !this.#views.some((view) => isAt(view, record))));
    this.#listed.push(...taken);
    return taken;
  }

  add(answers: readonly (NodeView | Silence)[]): void {
    this.#silences.push(...answers.filter((answer) => 'reason' in answer));
    let left = [...this.#outsiders.values(), ...answers.filter((answer) => 'id' in answer)];
    // A new member may know nodes that the others do not.
    for (let count = -1; left.length > 0 && count < this.#members.size;) {
      count = this.#members.size;
      const known = distinctViews(this.#views);
      for (const view of left) {
        const isMember = known.some((other) => lineIn(other, view.id)) || this.#isForgotten(view, known);
        if (isMember && !this.#members.has(view.id)) this.#members.set(view.id, view);
      }
      left = left.filter(({ id }) => !this.#members.has(id));
    }
    this.#outsiders.clear();
    for (const view of left) this.#outsiders.set(view.id, view);
  }

  /** `start`: the final view of that node. */
  topology(start: NodeView): Topology {
    const members = [start, ...[...this.#members.values()].filter(({ id }) => id !== start.id)];
    const outsiders = [...this.#outsiders.values()];
    const taken = [...members, ...outsiders].map(displacedBy);
    const topology = mergeViews(start.address, members, [...this.#silences, ...taken]);
    const others = [
      ...outsiders.flatMap((view) => mergeViews(view.address, [view]).nodes.slice(0, 1)),
      ...this.#silences
        .filter(({ refusal }) => refusal !== undefined && refusal !== 'not-clustered')
        .filter(({ address }) => !topology.nodes.some((node) => sameAddress(node.address, address)))
        .map(unidentified),
    ];
    const listed = this.#listed.filter((address) =>
      [...members, ...others].some((node) => sameAddress(node.address, address)),
    );
    const unanswered =
      topology.nodes.length > 1
        ? []
        : this.#silences.filter(({ refusal }) => refusal === undefined).map(({ address }) => address);
    return {
      ...topology,
      ...(unanswered.length > 0 && { unanswered }),
      ...(others.length > 0 && { outsiders: others }),
      ...(listed.length > 0 && { listed }),
    };
  }

  get #views(): NodeView[] {
    return [...this.#members.values(), ...(this.#ways.isFirstShared ? [this.#first] : [])];
  }

  get #missingLines(): NodeLine[] {
    return distinctViews(this.#views).flatMap(({ lines }) =>
      lines.filter((line) => isSettled(line) && !this.#members.has(line.id)),
    );
  }

  #takeSeeds(except: readonly Address[]): Address[] {
    const names = new Set(except.map(formatAddress));
    const taken = this.#take(this.#seeds.filter((seed) => !names.has(formatAddress(seed))));
    this.#listed.push(...taken);
    return taken;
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

function isAt(view: NodeView, address: Address): boolean {
  return view.isNameOfOwnIp === true && sameAddress(announcedBy(view) ?? view.address, address);
}

/** Why any other node that is listed at the address of this one does not answer. */
export function displacedBy({ id, address }: NodeView): Silence {
  return { address, kind: 'displaced', reason: `another node uses its address: ${shortId(id)}` };
}

/** A server that runs but does not tell its ID, as while it loads. */
function unidentified({ address, reason, refusal, loadedPercent }: Silence): ClusterNode {
  const place = { id: formatAddress(address), address, ip: '', hostname: '', busPort: 0 };
  const slots = { slots: [], slotCount: 0, migrating: [], importing: [], configEpoch: 0 };
  const state = { flags: [], suspectedBy: [], view: undefined, ...silentFor(reason), refusal, loadedPercent };
  return { ...place, role: 'master', masterId: undefined, ...slots, ...state };
}
