/** Compares two data sets that may be changing: a key differs only if it stays different for longer than a sync lags. */
import { createHash } from 'node:crypto';
import { delay } from '../../core/clock.ts';
import { oneAhead } from '../../core/interleave.ts';
import { isSeries } from '../../protocol/modules/time-series.ts';
import type { Ends } from '../../sync/ends.ts';
import { clockToleranceMs } from '../../transfer/clock-warnings.ts';
import type { CopyDifference } from '../../transfer/copy-difference.ts';
import {
  absentFrom,
  keyGroupsOf,
  type ReadKey,
  readKeys,
  type SizedKey,
  sizesOf,
} from '../../transfer/live/read-keys.ts';
import { nameOfKey } from '../../transfer/live/scope.ts';
import { inDataSet, rulesFrom } from '../../transfer/series/read-rules.ts';
import type { Entry } from '../../transfer/write/entries.ts';
import { orOtherRules, withOtherRules } from './compare-rules.ts';
import type { Findings } from './findings.ts';
import type { ComparisonReader } from './reading.ts';

const maxSuspects = 20_000;
const keysAtOnce = 1000;
const firstPauseMs = 50;

interface Suspect extends SizedKey {
  kind: CopyDifference;
  /** On the target. */
  hasExpiry: boolean;
  /** For the source and the target: the last state, and whether it has changed in this period. */
  digests: readonly string[];
  hasChanged: readonly boolean[];
}

/** Throws a TribError. */
export async function compareLive(
  ends: Ends,
  maxLagMs: number,
  findings: Findings,
  reading: ComparisonReader,
): Promise<void> {
  const { source, target } = ends;
  const { clock } = source.pool;

  /** Returns the keys that differ now. */
  const compare = async (keys: readonly (SizedKey & Partial<Suspect>)[]): Promise<Suspect[]> => {
    const differing: Suspect[] = [];
    for (const keyGroup of keyGroupsOf(keys, keysAtOnce)) {
      const [onSource, onTarget] = await reading.retry(() =>
        Promise.all([readKeys(source, keyGroup), readKeys(target, keyGroup)]),
      );
      const series = onSource.filter((from, index) => isSeries(from) && isSeries(onTarget[index] as ReadKey));
      const otherRules = await reading.retry(async () =>
        withOtherRules(series, await rulesFrom(inDataSet(source), series), ends),
      );
      for (const [index, key] of keyGroup.entries()) {
        const [from, to] = [onSource[index] as ReadKey, onTarget[index] as ReadKey];
        const nowMs = commonTime(source.nowMsOn(from.moment.address), target.nowMsOn(to.moment.address));
        const kind = orOtherRules(findings.differenceBetween(from, to, nowMs), key, otherRules);
        if (kind === undefined) continue;
        const digests = [digestOf(from), digestOf(to)];
        const hasChanged = digests.map(
          (digest, side) => key.hasChanged?.[side] === true || digest !== (key.digests?.[side] ?? digest),
        );
        differing.push({ ...key, kind, hasExpiry: to.expireAtMs !== -1, digests, hasChanged });
      }
    }
    return differing;
  };

  /** Watches keys for one period. Reports those that stay different, and returns those that change on both sides. */
  const watch = async (suspects: readonly Suspect[]): Promise<Suspect[]> => {
    let left = suspects.map((suspect): Suspect => ({ ...suspect, hasChanged: [] }));
    // Once the list of differences is full, the comparison has failed. Waiting for each further key would take hours.
    let leftMs = findings.isFull ? 0 : maxLagMs;
    for (let pauseMs = firstPauseMs; left.length > 0 && leftMs > 0; leftMs -= pauseMs, pauseMs *= 2) {
      await delay(clock, Math.min(pauseMs, leftMs));
      left = await compare(left);
    }
    const isChanging = ({ hasChanged: [from, to] }: Suspect): boolean => from === true && to === true;
    for (const suspect of left)
      if (!isChanging(suspect)) findings.addDifference(nameOfKey(suspect), suspect.kind, suspect.hasExpiry);
    return left.filter(isChanging);
  };

  const suspects: Suspect[] = [];
  const decide = async (): Promise<void> => {
    for (const key of await watch(await watch(suspects.splice(0)))) findings.addChanging(nameOfKey(key));
  };
  /** The keys of the source, then those that only the target has. */
  async function* keysToCompare(): AsyncGenerator<SizedKey[], void> {
    for (const side of [source, target]) {
      for await (const listed of oneAhead(reading.keysOf(side))) {
        const names = side === source ? listed : await reading.retry(() => absentFrom(source, listed));
        yield await reading.retry(() => sizesOf(side, names));
      }
    }
  }
  // Only names and sizes are read ahead: values may be large.
  for await (const keys of oneAhead(keysToCompare())) {
    findings.keys += keys.length;
    suspects.push(...(await compare(keys)));
    if (suspects.length >= maxSuspects) await decide();
  }
  await decide();
}

/**
 * Keys that have expired by this time are ignored. It is the later clock, but at most the tolerance after the
 * earlier one, so that a wrong clock cannot hide keys that are missing.
 */
function commonTime(one: number | undefined, other: number | undefined): number {
  if (one === undefined || other === undefined) return one ?? other ?? 0;
  return Math.min(Math.max(one, other), Math.min(one, other) + clockToleranceMs);
}

function digestOf({ object, expireAtMs }: Entry): string {
  return object === undefined ? '' : createHash('sha256').update(object.body).digest('base64') + expireAtMs;
}
