/**
 * Takes the spot check of an atomic migration. trib does not see its keys pass, so it draws a sample on the source, drops
 * from it what clients delete until the slots change their owner, and then looks for the rest on the target.
 */
import { ifFailed, isBarred } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import type { StepContext } from '../../context/context.ts';
import { type SpotCheck, sampleSize } from '../../context/guards/spot-check.ts';
import type { Clock, Timer } from '../../core/clock.ts';
import { askPresence, type SeenKey, unseen } from '../../survey/key-presence.ts';
import { keysIn, listKeys } from '../../survey/slot-keys.ts';
import type { Ends } from './ends.ts';

/** A slot lists its keys in the order in which they migrate, so whole slots are listed, and the sample drawn from those. */
const listedPerSampled = 10;
/** The pause between two checks on the source is a share of the time that the migration has taken, within limits. */
const pause = { share: 0.05, shortestMs: 25, longestMs: 500 };
/** Clients may stall after the change of owners, so one comparison could show too few deletions. */
const comparisons = 3;

/** `keys`: their number in each slot of the migration. */
export async function withSpotCheck(
  { source, target }: Ends,
  keys: ReadonlyMap<number, number>,
  { guards, clock, pace }: StepContext,
  migrate: () => Promise<void>,
): Promise<void> {
  const { spotCheck } = guards.of(target);
  for (const end of [source, target]) pace?.throttle.noteOwn(end, ['PTTL']);
  const sample = new FollowedSample(source, clock);
  sample.follow(await draw(source, keys, spotCheck, clock));
  await migrate().finally(() => sample.stop());
  const { missing } = await spotCheck.check(sample.keys);
  if (missing.length === 0) return;
  // The keys that are left have lived longer than the others, so a new sample is the fair comparison.
  const windowMs = clock.monotonicMs() - sample.seenMs;
  for (let count = 0; count < comparisons; count++) {
    spotCheck.compareWith(await draw(target, keys, spotCheck, clock), windowMs);
    await spotCheck.settle();
  }
}

async function draw(
  node: NodeClient,
  keys: ReadonlyMap<number, number>,
  spotCheck: SpotCheck,
  clock: Clock,
): Promise<readonly SeenKey[]> {
  const full = [...keys].filter(([, count]) => count > 0);
  const all = full.reduce((sum, [, count]) => sum + count, 0);
  const wanted = Math.min(sampleSize, Math.ceil(all * spotCheck.rate));
  let left = wanted * listedPerSampled;
  const listings = spotCheck.choose(full, left).flatMap(([slot, count]) => {
    const listed = Math.min(count, left);
    left -= listed;
    return listed === 0 ? [] : [listKeys(slot, listed)];
  });
  const lists = await node.pipeline(listings, { repeatable: true }).catch(ifFailed([]));
  const names = lists.flatMap(keysIn);
  const { present, isDenied } = await askPresence(node, unseen(spotCheck.choose(names, wanted), 0), clock);
  spotCheck.isDenied ||= isDenied || lists.some(isBarred);
  return present;
}

/** Keys that the source had when it last served them. */
class FollowedSample {
  readonly #source: NodeClient;
  readonly #clock: Clock;
  #startMs = 0;
  #timer: Timer | undefined;
  keys: readonly SeenKey[] = [];
  seenMs = 0;

  constructor(source: NodeClient, clock: Clock) {
    this.#source = source;
    this.#clock = clock;
  }

  follow(keys: readonly SeenKey[]): void {
    this.keys = keys;
    this.#startMs = this.seenMs = this.#clock.monotonicMs();
    if (keys.length > 0) this.#schedule();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #schedule(): void {
    const pauseMs = Math.max(pause.shortestMs, (this.#clock.monotonicMs() - this.#startMs) * pause.share);
    this.#timer = this.#clock.after(Math.min(pauseMs, pause.longestMs), () => this.#checkAgain());
  }

  async #checkAgain(): Promise<void> {
    const askedMs = this.#clock.monotonicMs();
    const { present, unknown } = await askPresence(this.#source, this.keys, this.#clock);
    if (this.#timer === undefined) return;
    this.keys = [...present, ...unknown];
    // The source redirects once the target owns the slots.
    if (unknown.length === 0) this.seenMs = askedMs;
    this.#schedule();
  }
}
