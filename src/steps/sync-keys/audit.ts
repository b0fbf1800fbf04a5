/**
 * Checks that both sides have the same keys. The streams of the source cannot show what others did to the target, such
 * as a FLUSHALL between two runs. Compares only names; `trib verify` compares values.
 */
import { TribError } from '../../core/errors.ts';
import type { StepContext } from '../../runtime/context.ts';
import { keyLines } from '../../transfer/keys-differ.ts';
import type { DataSet } from '../../transfer/live/data-set.ts';
import { KeyLister } from '../../transfer/live/list-keys.ts';
import { absentFrom, askWithExpiry } from '../../transfer/live/read-keys.ts';
import { idOfKey, nameOfKey } from '../../transfer/live/scope.ts';
import type { KeyName } from '../../transfer/write/entries.ts';
import type { Syncer } from './syncer.ts';

const turnMs = 250;
const maxSuspects = 10_000;
/** Such a key may have expired on the source, whose clock is ahead. */
const expiresSoonMs = 60_000;

/** How many keys one side has more than the other; undefined if a pattern makes counts useless. */
export async function countDifference(syncer: Syncer): Promise<number | undefined> {
  const { source, target, scope } = syncer.ends;
  if (scope.hasPatterns) return undefined;
  const [from, to] = await syncer.patiently(() => Promise.all([source.look(), target.look()]));
  return Math.abs(scope.countIn(from) - scope.countIn(to));
}

/** Copies keys that the target lacks. Throws a TribError ("unsafe") for keys of others, unless it `mayDelete` them. */
export async function audit(syncer: Syncer, mayDelete: boolean, context: StepContext): Promise<void> {
  const { source, target } = syncer.ends;
  const suspects = new Map<string, KeyName>();
  // The source has deleted these.
  syncer.onCopied = (names) => {
    if (suspects.size > 0) for (const name of names) suspects.delete(idOfKey(name));
  };
  for await (const names of onlyOn(target, source, syncer, context)) {
    if (mayDelete) syncer.changes.addOverdue(names);
    else for (const name of names) if (suspects.size < maxSuspects) suspects.set(idOfKey(name), name);
  }
  await syncer.catchUp();
  const unexplained = await syncer.patiently(() => absentFrom(source, [...suspects.values()]));
  const found = await syncer.patiently(() => askWithExpiry(target, unexplained, 'EXISTS'));
  const foreign = unexplained.filter((_, index) => {
    const { expireAtMs = -2 } = found[index] ?? {};
    return expireAtMs === -1 || expireAtMs > target.nowMs + expiresSoonMs;
  });
  suspects.clear();
  if (foreign.length > 0) {
    const heading = 'Another client has written keys to the target that the source does not have:';
    throw new TribError('unsafe', [heading, ...keyLines(foreign.map(nameOfKey))].join('\n'), {
      hint: 'If applications use the target already, do not sync again. To delete these keys, add --replace-target.',
    });
  }
  for await (const names of onlyOn(source, target, syncer, context)) syncer.changes.addOverdue(names);
  await syncer.catchUp();
}

/** Lists the keys that `other` lacks, and lets the sync go on meanwhile. */
async function* onlyOn(data: DataSet, other: DataSet, syncer: Syncer, { clock }: StepContext) {
  const lister = new KeyLister(data, syncer.ends.scope);
  for (let roundMs = clock.monotonicMs(); ; ) {
    const names = await syncer.patiently(() => lister.next());
    if (names === undefined) return;
    yield await syncer.patiently(() => absentFrom(other, names));
    if (clock.monotonicMs() - roundMs < turnMs) continue;
    await syncer.round();
    roundMs = clock.monotonicMs();
  }
}
