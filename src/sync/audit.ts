/** Checks that both sides have the same keys, and repairs what differs. Compares only names; `trib verify` compares values. */

import { addEvictions, explains } from '../cluster/settings/eviction.ts';
import type { StepContext } from '../context/context.ts';
import type { DataSet } from '../transfer/live/data-set.ts';
import { KeyLister } from '../transfer/live/list-keys.ts';
import { absentFrom } from '../transfer/live/read-keys.ts';
import type { KeyName } from '../transfer/write/entries.ts';
import type { Syncer } from './syncer.ts';

const turnMs = 250;

/** How many keys one side has more than the other; undefined if a pattern makes counts useless. */
export async function countDifference(syncer: Syncer): Promise<number | undefined> {
  const { source, target, scope } = syncer.ends;
  if (scope.hasPatterns) return undefined;
  const [from, to] = await syncer.retry(() => Promise.all([source.survey(), target.survey()]));
  return Math.abs(scope.countIn(from) - scope.countIn(to));
}

/** Throws a TribError ("unsafe") if others have made the difference. */
export async function audit(syncer: Syncer, context: StepContext): Promise<void> {
  const { source, target } = syncer.ends;
  const evictions = addEvictions(...context.guards.all.map(({ evicted }) => evicted));
  // A target that can evict any key is not expected to have them all.
  if (explains(evictions, false)) return;
  for (const [data, other] of [
    [target, source],
    [source, target],
  ] as const) {
    for await (const found of onlyOn(data, other, syncer, context)) {
      const mayBeEvicted = other === target && explains(evictions, true);
      const names = mayBeEvicted ? await syncer.retry(() => withoutExpiry(source, found)) : found;
      await syncer.retry(() => syncer.copies.judge(names));
      syncer.changes.addOverdue(names);
    }
  }
  await syncer.catchUp();
}

/** Lists the keys that `other` lacks, and lets the sync go on meanwhile. */
async function* onlyOn(data: DataSet, other: DataSet, syncer: Syncer, { clock }: StepContext) {
  const lister = new KeyLister(data, syncer.ends.scope);
  for (let roundMs = clock.monotonicMs(); ;) {
    const names = await syncer.retry(() => lister.next());
    if (names === undefined) return;
    const missing = await syncer.retry(() => absentFrom(other, names));
    // Leave out what the next round copies anyway: judging a new key reads a whole part of the ledger.
    yield missing.filter((name) => !syncer.changes.has(name));
    if (clock.monotonicMs() - roundMs < turnMs) continue;
    await syncer.round();
    roundMs = clock.monotonicMs();
  }
}

async function withoutExpiry<Name extends KeyName>(data: DataSet, names: readonly Name[]): Promise<Name[]> {
  const answers = await data.askEach(names, ['PTTL']);
  return names.filter((_, index) => answers[index]?.replies[0] === -1);
}
