/** Looks on a target for a random sample of the keys that it has acknowledged. losses/judge/samples.ts judges it. */

import type { NodeClient } from '../client/node-client.ts';
import type { Evictions, KeyKind } from '../cluster/settings/eviction.ts';
import { addEvictions, kindsToJudge, noEvictions } from '../cluster/settings/eviction.ts';
import type { Clock, Timer } from '../core/clock.ts';
import type { Random } from '../core/random.ts';
import { Checks } from '../losses/judge/samples.ts';
import type { ExpiringHashes } from '../survey/key-presence.ts';
import { among, askPresence, type Presence, type SeenKey } from '../survey/key-presence.ts';

/** For each target. docs/contributing/judging-failures.md states the loss that this finds. */
export const sampleSize = 2000;
/** The longest wait for a second check. If more time has passed before the first, the second counts for less. */
const longestWindowMs = 2000;

export class SpotCheck {
  readonly #target: () => NodeClient;
  readonly #clock: Clock;
  readonly #random: Random;
  /** One key in this many is picked. */
  #stride: number;
  #picked = 0;
  #toSkip: number;
  readonly #checks = new Set<Promise<void>>();
  readonly #controls = new Map<Timer, Promise<void>>();
  /** Keys whose second check is due. While none has been missing, they wait for the request of the next first check. */
  readonly #due: SeenKey[] = [];
  readonly of: Readonly<Record<KeyKind, Checks>> = { any: new Checks('any'), lasting: new Checks('lasting') };
  /** The keys that the target had at the first check, and those that it lacked. */
  readonly present: SeenKey[] = [];
  readonly missing: SeenKey[] = [];
  /** What sources have evicted during those atomic migrations in which keys went missing. */
  evictedOnSource = noEvictions;
  expiringHashes: ExpiringHashes = 'none';
  /** trib may not look for keys on the source or the target: the user lacks the rights, or it is not safe. */
  isDenied = false;

  /** `expectedKeys`: about how many keys the target will receive. Infinite: pick none. */
  constructor(target: () => NodeClient, expectedKeys: number, clock: Clock, random: Random) {
    this.#target = target;
    this.#clock = clock;
    this.#random = random;
    this.#stride = Math.max(1, expectedKeys / sampleSize);
    this.#toSkip = this.#nextGap();
  }

  /** The share of all keys that `pick` returns. */
  get rate(): number {
    return this.isDenied ? 0 : 1 / this.#stride;
  }

  /**
   * Returns how many of `keys` keys the sample can contain at most: their expected number plus four standard
   * deviations.
   */
  mostSampledOf(keys: number): number {
    const expected = keys * this.rate;
    return expected + 4 * Math.sqrt(expected * (1 - this.rate));
  }

  /** Returns the checks that show a loss which evictions do not explain, or undefined if none do. */
  lossBeside(evictedOnTarget: Evictions): Checks | undefined {
    const isUnexplained = (kind: KeyKind): boolean =>
      evictedOnTarget[kind] === 0 &&
      this.of[kind].arrivals.missing > this.mostSampledOf(this.evictedOnSource[kind]);
    return kindsToJudge(addEvictions(evictedOnTarget, this.evictedOnSource))
      .filter(isUnexplained)
      .map((kind) => this.of[kind])
      .find(({ showLoss }) => showLoss);
  }

  pick<T>(keys: readonly T[]): T[] {
    const picked: T[] = [];
    if (this.rate === 0) return picked;
    let at = this.#toSkip;
    for (; at < keys.length; at += 1 + this.#nextGap()) {
      picked.push(keys[at] as T);
      // There are more keys than expected.
      if (++this.#picked % (2 * sampleSize) === 0) this.#stride *= 4;
    }
    this.#toSkip = at - keys.length;
    return picked;
  }

  /** At most `count` of the items, chosen at random. */
  choose<T>(items: readonly T[], count: number): T[] {
    const chosen = [...items];
    for (let at = 0; at < Math.min(count, chosen.length); at++) {
      const other = at + this.#random.below(chosen.length - at);
      [chosen[at], chosen[other]] = [chosen[other] as T, chosen[at] as T];
    }
    return chosen.slice(0, count);
  }

  /** Looks, beside the work, for keys that existed at the monotonic time `seenMs` and were acknowledged since. */
  expect(keys: readonly SeenKey[], seenMs: number): void {
    if (keys.length === 0) return;
    const checking = this.check(keys).then(({ present }) => {
      this.#checks.delete(checking);
      this.compareWith(present, this.#clock.monotonicMs() - seenMs);
    });
    this.#checks.add(checking);
  }

  async check(keys: readonly SeenKey[]): Promise<Presence> {
    const due = this.#due.splice(0);
    const names = new Set(due.map(({ key }) => key));
    const all = await this.ask([...keys, ...due]);
    this.#noteControl(among(all, ({ key }) => names.has(key)));
    return this.noteArrival(among(all, ({ key }) => !names.has(key)));
  }

  /** Takes the result of a first check. */
  noteArrival(found: Presence): Presence {
    this.present.push(...found.present);
    this.missing.push(...found.missing);
    for (const checks of Object.values(this.of)) checks.addArrivals(found);
    return found;
  }

  #noteControl(found: Presence, weight = 1): void {
    for (const checks of Object.values(this.of)) checks.addControl(found, weight);
  }

  /** Counts how many of the keys, which the target has now, vanish within the time. */
  compareWith(keys: readonly SeenKey[], windowMs: number): void {
    if (keys.length === 0) return;
    const weight = Math.min(1, longestWindowMs / windowMs);
    let done = (): void => {};
    const timer = this.#clock.after(Math.ceil(windowMs * weight), async () => {
      if (weight === 1 && this.missing.length + this.of.any.control.missing === 0) this.#due.push(...keys);
      else this.#noteControl(await this.ask(keys), weight);
      this.#controls.delete(timer);
      done();
    });
    this.#controls.set(
      timer,
      new Promise((resolve) => {
        done = resolve;
      }),
    );
  }

  /** Waits for the first checks, and for the second ones if they can matter. */
  async settle(): Promise<void> {
    await Promise.all(this.#checks);
    if (this.missing.length > 0) await Promise.all([...this.#controls.values(), this.check([])]);
  }

  close(): void {
    for (const timer of this.#controls.keys()) timer.cancel();
  }

  /** Looks for keys on the target, and records no result. `imports`: false if it owns their slots. */
  async ask(keys: readonly SeenKey[], imports = true): Promise<Presence> {
    const found = await askPresence(this.#target(), keys, this.#clock, imports);
    this.isDenied ||= found.isDenied;
    return found;
  }

  /** Geometric, so that no pattern of losses can fall between the picks. */
  #nextGap(): number {
    const uniform = (1 + this.#random.below(2 ** 30)) / 2 ** 30;
    return this.#stride === 1 ? 0 : Math.floor(Math.log(uniform) / Math.log(1 - 1 / this.#stride));
  }
}
