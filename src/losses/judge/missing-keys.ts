/**
 * Decides whether the keys that are missing at the end of a plan are lost, explained or in doubt. Pure.
 *
 * No master has failed here, so there is no cut to go by. What is left are the counts of keys, a sample, and the deletions
 * and expiries that the servers have counted. Keys are lost only if more are missing than all of these can explain.
 *
 * For example, 1,000 keys were sent and 990 are found. If the servers have counted no removal, 10 are lost. If they have
 * counted 12 expiries, the keys are complete. One DEL can remove any number, so after a DEL the sample has to decide.
 */

import { sumOf } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import { addShares, chanceOf, type Share } from '../../core/shares.ts';
import { say, type Text } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { Removals } from '../../survey/removals.ts';
import { lossChance } from './samples.ts';

/** Warn if the probability that the samples differ this much by chance is below this. */
const doubtChance = 1e-3;
/** If more than this share of a sample is missing on arrival, deletions by clients must explain it with `likelyChance`. */
const manyShare = 0.05;
const likelyChance = 0.05;
/**
 * Up to this many sampled keys may be missing, because clients may have given them an expiry, which lets the
 * server evict them.
 */
const maxGivenExpiry = 10;

/** The sample of one target. */
export interface TargetSample {
  readonly name: string;
  /** The keys missing right after their arrival. `control`: those that vanish in an equally long time afterwards. */
  readonly arrivals: Share;
  readonly control: Share;
  /** At the end, of those that had arrived. */
  readonly later: Share;
  /** Keys of the sample that have expired meanwhile. */
  readonly expired: number;
  /** The evictions that can explain missing arrivals, scaled down by the sample's share of the sent keys. */
  readonly evicted: number;
  readonly isDenied: boolean;
}

export interface Observations {
  readonly sent: number;
  readonly found: number | null;
  /** Keys that the targets lack by their counts; 0 unless these are exact. */
  readonly shortfall: number;
  /** Keys of the samples that were missing at any check. */
  readonly missing: number;
  /** Hashes of the samples that are absent, but whose last field may have expired. */
  readonly emptied: number;
  readonly samples: readonly TargetSample[];
  /** Of sources and targets together. */
  readonly removals: Removals;
  /** Keys of the servers that can expire. One that expires during an atomic migration is in no statistics. */
  readonly volatile: number;
  readonly staying: Share;
  /**
   * The removals by the clients of the targets, or "hidden" if a server has no statistics of commands. It is set only if each
   * target has acknowledged every key, has kept its run ID and history, and has evicted nothing.
   */
  readonly sinceAcknowledged?: Removals | 'hidden' | undefined;
  /** Replaces `sinceAcknowledged` after an atomic migration. It explains only keys that trib has seen on their target. */
  readonly sinceArrival?: Removals | undefined;
  /** The part of `removals` that an atomic migration has caused. It can only have removed keys that had expired. */
  readonly importCalls?: number;
}

export type MissingKeysVerdict =
  | { readonly is: 'complete' }
  /** `why`: a sentence. */
  | { readonly is: 'lost' | 'in doubt'; readonly why: Text }
  /** The rights of the user or a hosted service have prevented the check. */
  | { readonly is: 'unchecked'; readonly why: Text }
  /** In doubt, unless the keys go on vanishing at this rate. */
  | { readonly is: 'vanishing'; readonly why: Text };

/**
 * Judges the keys without an expiry beside evictions that cannot have removed them. `observed` has only such
 * keys. `mayHaveGotExpiry`: clients have sent commands that can give a key an expiry.
 */
export function judgeLastingKeys(observed: Observations, mayHaveGotExpiry: boolean): MissingKeysVerdict {
  const { samples, missing, emptied, removals } = observed;
  const lacking =
    Math.max(
      missing,
      sumOf(samples, ({ arrivals }) => arrivals.missing),
    ) + emptied;
  if (lacking <= (mayHaveGotExpiry ? maxGivenExpiry : 0)) return { is: 'complete' };
  const verdict = judgeKeys({
    ...observed,
    removals: { ...removals, isBound: removals.isBound && !mayHaveGotExpiry },
  });
  if (verdict.is === 'complete') return verdict;
  return { ...verdict, why: say`${verdict.why} These keys had no expiry, so evictions do not explain that.` };
}

export function judgeKeys(observed: Observations): MissingKeysVerdict {
  const verdict = judgeSamples(observed);
  const { sinceAcknowledged, found, missing } = observed;
  if (verdict.is === 'complete' || verdict.is === 'lost' || sinceAcknowledged === undefined) return verdict;
  if (sinceAcknowledged === 'hidden')
    return unchecked(
      'the servers do not report their commands, so it cannot count what clients have deleted',
    );
  if (found === null && missing === 0) return unchecked('it may not count them');
  return explainMissingKeys(sinceAcknowledged, observed) ? { is: 'complete' } : verdict;
}

/** True if clients have removed enough keys. The servers count calls, so one DEL or UNLINK explains any number. */
function explainMissingKeys(removals: Removals, observed: Observations): boolean {
  const { missing, emptied, samples, sent } = observed;
  if (removals.counted === 0) return false;
  if (!removals.isBound) return true;
  const asked = sumOf(samples, ({ arrivals }) => arrivals.asked);
  // The missing keys of the sample are scaled up to all keys, and halved to allow for sampling error.
  const estimated = asked === 0 ? 0 : (missing * sent) / asked / 2;
  return (
    asked > 0 && Math.max(estimated, missing) <= removals.counted && emptied <= observed.removals.counted
  );
}

function judgeSamples(observed: Observations): MissingKeysVerdict {
  const { sent, found, samples, removals, missing, emptied, importCalls = 0 } = observed;
  const unexplained = unexplainedShortfall(observed);
  if (removals.isBound && Math.max(unexplained, missing - removals.counted) > 0)
    return lost(observed.shortfall, missing, removals.counted);
  const withoutImport = Math.max(0, removals.counted - importCalls);
  if (removals.isBound && missing > withoutImport) return lost(0, missing, withoutImport);

  for (const { name, arrivals, control, evicted } of samples) {
    // A cache evicts in a burst while keys arrive, so the time afterwards is no fair comparison.
    if (arrivals.missing > evicted && !areArrivalsExplained(arrivals, control, removals))
      return doubtOnArrival(name, arrivals, control);
  }
  // A server counts at least one expired field for each hash that expiry has emptied.
  if (emptied > removals.counted)
    return doubt(
      `${counted(emptied, 'sampled hash is', 'sampled hashes are')} missing, which is more than the deletions and expiries that the servers have counted`,
    );
  if (samples.some(({ isDenied }) => isDenied) && (found !== sent || removals.counted > 0))
    return unchecked('their counts do not decide it, and it may not look for single keys (PTTL and ASKING)');

  return judgeArrived(unexplained, observed);
}

/** Judges the keys that had arrived. `unexplained`: how many the counts lack beyond removals and expiries. */
function judgeArrived(unexplained: number, observed: Observations): MissingKeysVerdict {
  const { sent, found, samples, removals, staying, sinceArrival } = observed;
  const later = addShares(...samples.map((sample) => sample.later));
  if (found !== null && sinceArrival !== undefined && explainMissingKeys(sinceArrival, observed))
    return { is: 'complete' };
  if (later.asked === 0 && (found === null || unexplained > 0))
    return doubt(
      found === null
        ? 'they could not be counted'
        : `${counted(observed.shortfall, 'key')} fewer were found than sent`,
    );
  // Scale the missing keys of the sample up to all keys, and halve that to allow for sampling error.
  const exceedsRemovals = later.missing > 0 && (later.missing * sent) / later.asked / 2 > removals.counted;
  if (!exceedsRemovals && chanceOf(later, staying) >= lossChance) return { is: 'complete' };
  const isFaster = staying.missing * later.asked < later.missing * staying.asked;
  const others = isFaster
    ? `, and ${staying.missing} of ${staying.asked} in slots that did not move`
    : ', which is more than the deletions and expiries that the servers have counted';
  const why = `${later.missing} of ${later.asked} sampled keys have vanished from the target since their arrival${others}`;
  return { ...doubt(why), is: 'vanishing' };
}

function areArrivalsExplained(arrivals: Share, control: Share, removals: Removals): boolean {
  if (arrivals.missing <= arrivals.asked * manyShare) return chanceOf(arrivals, control) >= doubtChance;
  if (control.missing > 0) return chanceOf(arrivals, control) >= likelyChance;
  // A small sample can lose a large share by chance. Accept that if the server has counted a removal for each missing key.
  const quiet = { asked: Math.max(arrivals.asked, control.asked), missing: 0 };
  return arrivals.missing <= removals.counted && chanceOf(arrivals, quiet) >= likelyChance;
}

function unchecked(reason: string): MissingKeysVerdict {
  return { is: 'unchecked', why: `trib could not check that all keys are on their target: ${reason}.` };
}

function doubt(reason: Text): { readonly is: 'in doubt'; readonly why: Text } {
  return { is: 'in doubt', why: say`trib cannot tell whether keys were lost: ${reason}.` };
}

function doubtOnArrival(name: string, arrivals: Share, control: Share): MissingKeysVerdict {
  const afterwards =
    control.asked === 0
      ? ''
      : `, and ${control.missing} of ${control.asked} vanished in as much time afterwards`;
  return doubt(
    say`${arrivals.missing} of ${arrivals.asked} sampled keys were not on ${mention(name)} right after their arrival${afterwards}`,
  );
}

/** Missing keys beyond removals and expiries. Allows for some expiries even if the sample has none. */
function unexplainedShortfall({ shortfall, removals, volatile, samples, sent }: Observations): number {
  const asked = samples.reduce((sum, { later, expired }) => sum + later.asked + expired, 0);
  const expired = samples.reduce((sum, sample) => sum + sample.expired, 0);
  const mayHaveExpired = asked === 0 ? volatile : Math.min(volatile, (sent * (2 * expired + 15)) / asked);
  return shortfall - removals.counted - mayHaveExpired;
}

function lost(shortfall: number, missing: number, removed: number): MissingKeysVerdict {
  const lacking = shortfall >= missing ? `${shortfall} of the keys` : `At least ${missing} of the keys`;
  const others =
    removed === 0 ? 'none was deleted or has expired' : `at most ${removed} were deleted or have expired`;
  return { is: 'lost', why: `${lacking} that were sent are not on their target, although ${others}.` };
}

const slowerBy = 3;

/** True if keys have gone on vanishing, while trib watched, fast enough to explain those that are missing after the plan. */
export function isVanishingExplained(
  watched: { readonly keys: number; readonly ms: number },
  missing: { readonly keys: number; readonly ms: number },
): boolean {
  return (watched.keys * slowerBy * missing.ms) / watched.ms >= missing.keys;
}

/** A few missing keys stay a doubt, because a blocked consumer takes a job as soon as it arrives. */
const maxTakenByClients = 10;

/** True if so many keys are missing that an eviction which the server does not report is the likely cause. */
export function suggestsEviction(missing: number): boolean {
  return missing > maxTakenByClients;
}

/** True if the targets of an import have executed so few RESTORE commands that the keys went to other servers. */
export function wereSentElsewhere(sent: number, restored: number): boolean {
  return restored * 2 < sent;
}
