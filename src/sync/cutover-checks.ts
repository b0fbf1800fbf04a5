/**
 * The preflight of a cutover. It runs when the sync is planned, and again before the pause, since a copy can take
 * hours. Changes nothing.
 */

import { counted } from '../core/counted.ts';
import { roughly } from '../core/duration.ts';
import { TribError } from '../core/errors.ts';
import { keyLines } from '../core/key-lines.ts';
import { joinText, say } from '../core/text.ts';
import { type TribEvent, warning } from '../events/events.ts';
import { mention } from '../protocol/text/addresses.ts';
import { infoVolatileKeys } from '../protocol/text/info.ts';
import { clockToleranceMs } from '../transfer/clock-warnings.ts';
import { sumByDatabase } from '../transfer/live/from-db.ts';
import { KeyLister } from '../transfer/live/list-keys.ts';
import { askWithExpiry } from '../transfer/live/read-keys.ts';
import { nameOfKey, Scope } from '../transfer/live/scope.ts';
import type { KeyName } from '../transfer/write/entries.ts';
import type { Ends } from './ends.ts';
import { SourceLock, type Unlockable } from './lock.ts';

const maxExamples = 3;
const nothingStopped = 'No write was stopped.';

/** Repeats a read that has failed because a master was unavailable. */
export type Retry = <T>(read: () => Promise<T>) => Promise<T>;

/** Returns the warnings. Throws a TribError ("unsafe") if there must be no cutover. */
export async function planCutover(ends: Ends, retry: Retry): Promise<TribEvent[]> {
  const uncopied = await checkKeys(ends, retry);
  const [lock, unlockable] = await retry(async () => {
    const tried = new SourceLock(ends.source);
    return [tried, await tried.prepare()] as const;
  });
  // The preflight of the plan names all rights that the user lacks on the masters.
  refuseMasters(unlockable.filter(({ isDenied }) => !isDenied));
  const warnings = unlockable
    .filter(({ isMaster }) => !isMaster)
    .map(
      ({ node, reason }) =>
        say`The cutover cannot lock the replica ${mention(node)}, and will not wait for it. ${reason}`,
    );
  if (uncopied !== undefined)
    warnings.push(`The cutover will also stop the writes to keys that are not copied: ${uncopied}.`);
  if (ends.source.realDatabases.length === 0)
    warnings.push(
      say`The source has no keys. Check that --from names the server that your applications use.`,
    );
  return [...warnings.map(warning), ...(await lock.foresee())];
}

/** Throws a TribError if one of these nodes is a master. */
export function refuseMasters(unlockable: readonly Unlockable[]): void {
  const master = unlockable.find(({ isMaster }) => isMaster);
  if (master === undefined) return;
  const message = say`The cutover cannot lock the master ${mention(master.node)}. ${master.reason}`;
  throw new TribError(master.error?.code ?? 'failed', message, {
    hint: `${nothingStopped} A cutover needs CONFIG GET, CONFIG SET, CLIENT PAUSE and CLIENT UNPAUSE on the source.`,
  });
}

/**
 * Names the keys that the cutover locks but does not copy, if there are any. Throws a TribError ("unsafe") if it copies
 * none of the keys, or if the target would lack some because of its clock.
 */
export async function checkKeys(ends: Ends, retry: Retry): Promise<string | undefined> {
  const { source, target, scope } = ends;
  await retry(() => Promise.all([source.survey(), target.survey()]));
  const { fromDb } = scope.selection;
  const isCopied = (db: number): boolean => (fromDb === undefined ? scope.hasDatabase(db) : db === fromDb);
  const databases = sumByDatabase(source.realDatabases);
  const uncopied = databases.flatMap(([db, keys]) =>
    isCopied(db) ? [] : `${counted(keys, 'key')} in database ${db}`,
  );
  let isEmpty = !databases.some(([db]) => isCopied(db));
  const checksExpiries = mayExpireEarly(ends);
  if (scope.hasPatterns || checksExpiries) {
    const { inside, outside, examples } = await scanKeys(ends, checksExpiries, retry);
    isEmpty = inside === 0;
    if (outside > 0)
      uncopied.push(`${counted(outside, 'key')} outside the patterns, such as ${examples.join(', ')}`);
  }
  if (uncopied.length === 0) return undefined;
  if (!isEmpty) return uncopied.join('; ');
  throw new TribError(
    'unsafe',
    `The source has no ${scope.describe()}, so the cutover would copy nothing, and stop the writes to ${uncopied.join('; ')}.`,
    { hint: `${nothingStopped} Check --match, --exclude, --from-db and --only-db0.` },
  );
}

/** For a sync that ends without a cutover. Throws a TribError ("unsafe") if the target would lack keys because of its clock. */
export async function checkExpiries(ends: Ends, retry: Retry): Promise<void> {
  if (mayExpireEarly(ends)) await scanKeys(ends, true, retry);
}

function mayExpireEarly(ends: Ends): boolean {
  return (
    targetAheadMs(ends) > clockToleranceMs &&
    ends.source.shards.some(({ info }) => infoVolatileKeys(info) > 0)
  );
}

/** Counts the keys of the copied databases inside and outside the patterns. `examples`: of those outside. */
async function scanKeys(ends: Ends, checksExpiries: boolean, retry: Retry) {
  const { fromDb, onlyDb0 } = ends.scope.selection;
  const lister = new KeyLister(ends.source, new Scope({ fromDb, onlyDb0 }));
  const found = { inside: 0, outside: 0, examples: [] as string[] };
  for (let names = await retry(() => lister.next()); names; names = await retry(() => lister.next())) {
    const inside: KeyName[] = [];
    for (const name of names)
      if (ends.scope.hasKey(name.key)) inside.push(name);
      else if (found.outside++ < maxExamples) found.examples.push(nameOfKey(name));
    found.inside += inside.length;
    if (checksExpiries) await retry(() => refuseEarlyExpiry(ends, inside));
  }
  return found;
}

/** Throws a TribError ("unsafe") if one of these keys lives on the source, but has expired by the clock of the target. */
export async function refuseEarlyExpiry(ends: Ends, names: readonly KeyName[]): Promise<void> {
  const aheadMs = targetAheadMs(ends);
  if (aheadMs <= clockToleranceMs || names.length === 0) return;
  const { source } = ends;
  const found = await askWithExpiry(source, names, 'EXISTS');
  const missing = names.filter((_, index) => {
    const { expireAtMs = -2, moment } = found[index] ?? {};
    const leftMs = expireAtMs - ((moment && source.nowMsOn(moment.address)) ?? source.nowMs);
    // As for verify, a key that is about to expire on the source too does not count.
    return leftMs > clockToleranceMs && leftMs <= aheadMs;
  });
  if (missing.length === 0) return;
  const heading = `The clock of the target is ${roughly(aheadMs)} ahead of that of the source, so keys that are alive would be missing, among them:`;
  throw new TribError(
    'unsafe',
    joinText([heading, ...keyLines(missing.slice(0, maxExamples).map(nameOfKey))]),
    {
      reason: 'data-at-risk',
      hint: 'Set the clocks of both sides right, then run the command again.',
    },
  );
}

/** How far the latest clock of the target is ahead of the earliest of the source; negative if one side tells none. */
export function targetAheadMs({ source, target }: Ends): number {
  const known = ({ clocks }: Ends['source']): number[] => clocks.flatMap(({ aheadMs }) => aheadMs ?? []);
  return Math.max(...known(target)) - Math.min(...known(source));
}
