/**
 * Finds out how much of a master's writes its replicas have. Asks the replicas themselves: they acknowledge to their
 * master only once a second, and WAIT covers only the writes of its own connection.
 */

import { ifFailed } from '../client/command.ts';
import { type Peer, peerOfLine } from '../client/peer.ts';
import type { ClientPool } from '../client/pool.ts';
import { within } from '../core/clock.ts';
import type { Address } from '../protocol/text/addresses.ts';
import { replicationIdOf, replicationIdsOf } from '../protocol/text/history.ts';
import { type InfoFields, infoNumber, replicaLinks } from '../protocol/text/info.ts';
import type { NodeLine } from '../protocol/text/nodes.ts';

/** A replica that hangs delays one query by this time; it is not asked again before it has replied. */
const replyTimeoutMs = 100;

interface Replica extends Peer {
  /** Its last INFO replication; undefined if it is unreachable. */
  info?: InfoFields | undefined;
  isAsked?: boolean;
  /** False if it is barred from elections. */
  mayBeElected?: boolean;
}

export interface LiveReplica {
  readonly address: Address;
  /** -1 if it has no offset in the master's present stream. */
  readonly offset: number;
  readonly mayBeElected: boolean;
}

/** The offset that every replica has which can be elected. If none can, an operator would promote the best one. */
export function confirmedBy(replicas: readonly LiveReplica[]): number {
  const offsets = replicas.flatMap(({ offset, mayBeElected }) => (mayBeElected && offset >= 0 ? offset : []));
  return offsets.length > 0 ? Math.min(...offsets) : Math.max(...replicas.map(({ offset }) => offset));
}

export class ReplicaOffsets {
  readonly #pool: ClientPool;
  #replicas = new Map<string, Replica>();

  constructor(pool: ClientPool) {
    this.#pool = pool;
  }

  get peers(): Peer[] {
    return [...this.#replicas.values()];
  }

  /** A replica counts until the cluster marks it as failed: it may only be stalled, and be elected later. */
  learn(masterId: string, lines: readonly NodeLine[]): void {
    const live = lines.filter((line) => line.masterId === masterId && !line.flags.includes('fail'));
    this.#replicas = new Map(
      live.map((line) => {
        const replica: Replica = this.#replicas.get(line.id) ?? peerOfLine(line);
        replica.mayBeElected = !line.flags.includes('nofailover');
        return [line.id, replica];
      }),
    );
  }

  /** Leaves out replicas that are down or never had the data of the master. `master`: its INFO replication. */
  async ask(master: InfoFields): Promise<LiveReplica[]> {
    const replicas = [...this.#replicas.values()];
    const asked = replicas.filter(({ isAsked }) => isAsked !== true).map((replica) => this.#update(replica));
    if (asked.length > 0) await within(this.#pool.clock, replyTimeoutMs, Promise.all(asked));
    return replicas.flatMap(({ address, info, mayBeElected = true }) => {
      const offsets = [acknowledgedBy(address, master), info && appliedBy(info, master)];
      const known = offsets.filter((offset) => offset !== undefined);
      return known.length === 0 ? [] : [{ address, offset: Math.max(...known), mayBeElected }];
    });
  }

  async #update(replica: Replica): Promise<void> {
    replica.isAsked = true;
    replica.info = await this.#pool.at(replica).info('replication', {}).catch(ifFailed(undefined));
    replica.isAsked = false;
  }
}

function appliedBy(replica: InfoFields, master: InfoFields): number | undefined {
  const history = replicationIdOf(replica);
  if (history === replicationIdOf(master)) return infoNumber(replica, 'slave_repl_offset');
  return replicationIdsOf(master).includes(history ?? '') ? -1 : undefined;
}

/** For replicas that trib cannot reach. The master may list one under another of its IP addresses. */
function acknowledgedBy({ host, port }: Address, master: InfoFields): number | undefined {
  const links = replicaLinks(master).filter((link) => link.includes(`,port=${port},state=online,`));
  const link = links.find((each) => each.startsWith(`ip=${host},`)) ?? links[0];
  return link === undefined ? undefined : Number(/offset=(\d+)/.exec(link)?.[1]);
}
