/**
 * Routes keys to the masters of their slots. A MOVED or ASK names the address that a node announces. The router finds
 * the member of that address, so that the connection to it is verified like any other.
 */

import { ifSilent, ReplyError } from '../client/command.ts';
import { type Peer, peerOfLine } from '../client/peer.ts';
import type { ClientPool } from '../client/pool.ts';
import { isFailing, isSettled } from '../cluster/model/merge.ts';
import { distinctViews, mastersOf, type Topology, viewsOf } from '../cluster/model/topology.ts';
import { migrationsIn } from '../cluster/slots/migrations.ts';
import { type Clock, delay } from '../core/clock.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { SLOT_COUNT } from '../protocol/slots/key-slot.ts';
import { type SlotRange, SlotSet } from '../protocol/slots/slot-set.ts';
import { type Address, mention, sameAddress } from '../protocol/text/addresses.ts';
import type { NodeLine } from '../protocol/text/nodes.ts';
import { redirectionIn } from '../protocol/text/server-replies.ts';
import { NotTheMaster } from './standalone.ts';
import { survey } from './survey.ts';

export interface Redirection {
  /** "ASK": for the next command only. */
  readonly kind: 'MOVED' | 'ASK';
  readonly slot: number;
  /** Undefined if no known member has the address: `refresh` may find it. */
  readonly node: Peer | undefined;
}

/** What the router knows of a cluster or server. */
export interface Routes {
  /** Of two that claim a slot, the first has it. */
  readonly masters: readonly (Peer & { readonly slots: readonly SlotRange[] })[];
  /** The CLUSTER NODES of any members. */
  readonly lines: readonly NodeLine[];
  /** Members that were reached, with their addresses. */
  readonly reached: readonly Peer[];
  /** The ID of the node that imports a slot, by slot. */
  readonly importers: ReadonlyMap<number, string>;
}

/** While a slot changes its owner, both ends may redirect to each other for a moment. */
const maxRedirections = 16;
const redirectionPauseMs = 10;
const minSurveyPauseMs = 500;

export class KeyRouter {
  /** Updates the routes. Throws a TribError. */
  readonly refresh: () => Promise<unknown>;
  readonly #owners = new Array<Peer | undefined>(SLOT_COUNT).fill(undefined);
  /** One object for each member, since callers group keys by it. */
  readonly #members = new Map<string, Peer>();
  #routes: Routes = { masters: [], lines: [], reached: [], importers: new Map() };
  /** The results of `#memberAt`. */
  readonly #found = new Map<string, Peer | undefined>();

  constructor(refresh: () => Promise<unknown>) {
    this.refresh = refresh;
  }

  /** While no node answers, the former routes stay: the next attempt fails too, and its error is reported. */
  async tryRefresh(): Promise<void> {
    await this.refresh().catch((error: unknown) =>
      error instanceof NotTheMaster ? Promise.reject(error) : ifSilent(undefined)(error),
    );
  }

  update(routes: Routes): void {
    this.#routes = routes;
    this.#found.clear();
    this.#owners.fill(undefined);
    for (const master of routes.masters.toReversed()) {
      const owner = this.#member(master);
      for (const { first, last } of master.slots) this.#owners.fill(owner, first, last + 1);
    }
  }

  /** Undefined: unassigned. */
  of(slot: number): Peer | undefined {
    return this.#owners[slot];
  }

  /** The node that imports an open slot. */
  importerOf(slot: number): Peer | undefined {
    return this.#memberWith(this.#routes.importers.get(slot));
  }

  /** The address at which other servers reach a member; undefined if the cluster does not know it. */
  announced({ id }: Peer): Address | undefined {
    const line = this.#routes.lines.find((each) => each.id === id && each.ip !== '');
    return line && { host: line.ip, port: line.port };
  }

  /** Finds a redirection in an error of `from`. MOVED changes the slot's owner. */
  follow(message: string, from: Peer): Redirection | undefined {
    const redirection = redirectionIn(message);
    if (redirection === undefined) return undefined;
    const { kind, slot, host, port } = redirection;
    const name = `${from.id} ${host} ${port}`;
    if (!this.#found.has(name)) this.#found.set(name, this.#memberAt({ host, port }, from));
    const node = this.#found.get(name) ?? (kind === 'ASK' ? this.importerOf(slot) : undefined);
    if (kind === 'MOVED' && node !== undefined) this.#owners[slot] = node;
    return { kind, slot, node };
  }

  /**
   * Calls `ask` with the master that has a key of the slot, as a client finds it: `ask` returns the redirection of a
   * node that does not have it. `start` is asked if the slot has no owner. Throws a TribError.
   */
  async visit<T>(
    slot: number,
    start: Peer,
    clock: Clock,
    ask: (node: Peer, isAsking: boolean) => Promise<T | ReplyError>,
  ): Promise<T> {
    let [node, isAsking] = [this.of(slot) ?? start, false];
    for (let count = 0; count < maxRedirections; count++) {
      const answer = await ask(node, isAsking);
      if (!(answer instanceof ReplyError)) return answer;
      const redirection = this.follow(answer.message, node);
      const next = redirection && (redirection.node ?? this.importerOf(slot));
      if (next === undefined)
        throw new TribError(
          'failed',
          say`${mention(node.address)} redirects to an unknown node: ${answer.message}`,
        );
      [node, isAsking] = [next, redirection?.kind === 'ASK'];
      await delay(clock, count * redirectionPauseMs);
    }
    throw new TribError('failed', `The nodes redirect slot ${slot} to each other.`);
  }

  /** A node that does not know the host of another names only its port. */
  #memberAt({ host, port }: Address, from: Peer): Peer | undefined {
    const isLeftOut = host === '' || host === '?';
    const fitting = this.#routes.lines.filter(
      (line) =>
        line.port === port &&
        line.id !== from.id &&
        isSettled(line) &&
        (isLeftOut || line.ip === host || line.hostname === host),
    );
    const live = fitting.filter((line) => !isFailing(line));
    const [id, ...others] = new Set((live.length > 0 ? live : fitting).map((line) => line.id));
    return others.length > 0 ? undefined : this.#memberWith(id);
  }

  #memberWith(id: string | undefined): Peer | undefined {
    const line = this.#routes.lines.find((each) => each.id === id);
    const peer = this.#routes.reached.find((each) => each.id === id) ?? (line && peerOfLine(line));
    return peer && this.#member(peer);
  }

  #member({ id, address }: Peer): Peer {
    const known = this.#members.get(id);
    const member = known !== undefined && sameAddress(known.address, address) ? known : { id, address };
    this.#members.set(id, member);
    return member;
  }
}

/** A router that stays with one survey. */
export function routerOf(topology: Topology): KeyRouter {
  const router = new KeyRouter(async () => {});
  router.update(routesIn(topology));
  return router;
}

/** A router that surveys the cluster again to refresh, at a limited rate. Throws a TribError if no node answers. */
export async function openRouter(pool: ClientPool, nodes: readonly Peer[]): Promise<KeyRouter> {
  const { clock } = pool;
  let seeds = nodes;
  let surveyedMs = Number.NEGATIVE_INFINITY;
  let running: Promise<void> | undefined;
  const resurvey = async (): Promise<void> => {
    const waitMs = surveyedMs + minSurveyPauseMs - clock.monotonicMs();
    if (waitMs > 0) await delay(clock, waitMs);
    surveyedMs = clock.monotonicMs();
    const topology = await survey(
      pool,
      seeds.map((node) => pool.addressOf(node)),
    );
    router.update(routesIn(topology));
    seeds = topology.nodes;
  };
  const router = new KeyRouter(() => {
    running ??= resurvey().finally(() => {
      running = undefined;
    });
    return running;
  });
  await router.refresh();
  return router;
}

function routesIn(topology: Topology): Routes {
  const masters = mastersOf(topology).sort((a, b) => b.configEpoch - a.configEpoch);
  const importers = new Map<number, string>();
  for (const { slots, targetId } of migrationsIn(topology) ?? [])
    for (const slot of SlotSet.fromRanges(slots)) if (targetId !== undefined) importers.set(slot, targetId);
  for (const { migrating } of masters) for (const { slot, nodeId } of migrating) importers.set(slot, nodeId);
  const lines = distinctViews(viewsOf(topology)).flatMap((view) => view.lines);
  return { masters, lines, reached: topology.nodes, importers };
}
