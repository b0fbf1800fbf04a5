/**
 * Keeps the present owner of each slot, for sending keys to their masters. Updated by MOVED replies, and by another
 * survey if a master fails.
 */
import type { ClientPool } from '../client/pool.ts';
import { slotOwners } from '../cluster/topology.ts';
import { type Clock, delay } from '../core/clock.ts';
import { type Address, formatAddress, parseAddress, sameAddress } from '../protocol/text/addresses.ts';
import { survey } from './survey.ts';

/** The redirection of a key in an error reply. */
export interface Redirection {
  /** "ASK": for the next command only. */
  readonly kind: 'MOVED' | 'ASK';
  readonly slot: number;
  readonly address: Address;
}

const minPauseMs = 500;

export class SlotOwners {
  readonly #pool: ClientPool;
  readonly #clock: Clock;
  #seeds: readonly Address[];
  #owners: (Address | undefined)[] = [];
  #askedMs = Number.NEGATIVE_INFINITY;
  #asking: Promise<void> | undefined;
  #announced = new Map<string, Address>();

  constructor(pool: ClientPool, clock: Clock, seeds: readonly Address[]) {
    this.#pool = pool;
    this.#clock = clock;
    this.#seeds = seeds;
  }

  /** Undefined: unassigned. */
  of(slot: number): Address | undefined {
    return this.#owners[slot];
  }

  /** The address at which other machines reach a master. */
  announced(address: Address): Address {
    return this.#announced.get(formatAddress(address)) ?? address;
  }

  learn({ slot, address }: Redirection): void {
    this.#owners[slot] = this.#seeds.find((known) => sameAddress(known, address)) ?? address;
  }

  /** Surveys the cluster again, at a limited rate. Throws a TribError if no node answers. */
  refresh(): Promise<void> {
    this.#asking ??= this.#ask().finally(() => {
      this.#asking = undefined;
    });
    return this.#asking;
  }

  async #ask(): Promise<void> {
    const waitMs = this.#askedMs + minPauseMs - this.#clock.monotonicMs();
    if (waitMs > 0) await delay(this.#clock, waitMs);
    this.#askedMs = this.#clock.monotonicMs();
    const topology = await survey(this.#pool, this.#seeds);
    this.#owners = slotOwners(topology).map((owner) => owner?.address);
    this.#announced = new Map(
      await Promise.all(
        topology.nodes
          .filter(({ ip, view }) => ip !== '' || view !== undefined)
          .map(async ({ address, ip }): Promise<[string, Address]> => {
            const host = ip === '' ? await this.#pool.at(address).remoteIp() : ip;
            return [formatAddress(address), { host, port: address.port }];
          }),
      ),
    );
    this.#seeds = topology.nodes.map(({ address }) => address);
  }
}

/** Parses "MOVED 3999 127.0.0.1:6381" anywhere in an error. If the host is missing, it is that of `from`. */
export function redirectionIn(message: string, from: Address): Redirection | undefined {
  const [, kind, slot, place = ''] = /\b(MOVED|ASK) (\d+) (\S*:\d+)/.exec(message) ?? [];
  if (kind !== 'MOVED' && kind !== 'ASK') return undefined;
  const { host, port } = parseAddress(bracketed(place));
  const isLeftOut = place.startsWith(':') || place.startsWith('?:');
  return { kind, slot: Number(slot), address: { host: isLeftOut ? from.host : host, port } };
}

/** Adds the brackets that nodes omit from IPv6 addresses. */
function bracketed(place: string): string {
  const colon = place.lastIndexOf(':');
  const host = place.slice(0, colon);
  return host.includes(':') && !host.startsWith('[') ? `[${host}]${place.slice(colon)}` : place;
}
