/**
 * Estimates how long the requests of this process have kept a node busy, from the time during which at least one was
 * unanswered, without the round trip. Unlike the statistics of the server, this includes parsing, replication and
 * writes to disk, and it grows when the host is short of processor time.
 */
export class Occupancy {
  /** The part of a wait that counts. The rest is spent behind the commands of other clients, or on the network. */
  weight = 1;
  #waitedMs = 0;
  #totalMs = 0;
  #roundTripMs = Number.POSITIVE_INFINITY;
  #countedMs = Number.NEGATIVE_INFINITY;

  /** Without the weight. */
  get waitedMs(): number {
    return this.#waitedMs;
  }

  get totalMs(): number {
    return this.#totalMs;
  }

  /** The time of the fastest request so far; 0 before the first. */
  get roundTripMs(): number {
    return Number.isFinite(this.#roundTripMs) ? this.#roundTripMs : 0;
  }

  /** Records a request when its reply arrives. Both times are monotonic. */
  add(sentMs: number, repliedMs: number): void {
    this.#roundTripMs = Math.min(this.#roundTripMs, repliedMs - sentMs);
    this.addWork(sentMs + this.#roundTripMs, repliedMs);
  }

  /** Records work that has just ended, such as a MIGRATE of another node. Time that is counted already is left out. */
  addWork(fromMs: number, toMs: number): void {
    const ms = Math.max(0, toMs - Math.max(fromMs, this.#countedMs));
    this.#waitedMs += ms;
    this.#totalMs += ms * this.weight;
    this.#countedMs = toMs;
  }

  /** Records work that a node does for trib without a request, such as an atomic migration. */
  addMs(ms: number): void {
    this.#totalMs += ms;
  }
}
