/** Counts the keys that match a pattern, and deletes them by a plan. */
import { answeringNodes } from '../../cluster/model/topology.ts';
import type { Context } from '../../context/context.ts';
import type { SeededOptions } from '../../context/options.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { checkedFilter, describeFilter } from '../../core/key-filter.ts';
import { foreign } from '../../core/secrets.ts';
import { runPlan } from '../../engine/run-plan.ts';
import { surveySettled } from '../../engine/settle.ts';
import { withContext } from '../../engine/with-context.ts';
import { note, type TribEvent, unchanged, warning } from '../../events/events.ts';
import { defaultMoveOptions, plainPlan, refTo } from '../../plan/plan.ts';
import type { DeleteKeys } from '../../plan/steps/delete-keys.ts';
import { masterNamed } from '../../survey/named-node.ts';
import { KeyScan, mayRepeatWarning, requireDatabase } from '../../transfer/live/key-scan.ts';
import { openClusterOf } from '../../transfer/live/open.ts';
import { sizesOf } from '../../transfer/live/read-keys.ts';
import { nameOfKey, Scope } from '../../transfer/live/scope.ts';
import type { KeyName } from '../../transfer/write/entries.ts';
import type { ChosenKeys } from '../keys/run.ts';

export interface DeleteKeysOptions extends SeededOptions, ChosenKeys {
  /** Delete the keys that match one of these patterns, as for SCAN. "*" matches all keys. */
  readonly match: string | readonly string[];
  /** The most keys to delete in a second. */
  readonly keysPerSecond?: number | undefined;
}

const maxExamples = 5;

/** Ends with a "finished" event, whose `keys` were deleted. Throws a TribError. */
export function deleteKeys(options: DeleteKeysOptions): AsyncGenerator<TribEvent, void> {
  return withContext(options, async function* (context) {
    const { seeds, node, keysPerSecond, maxLoadPercent } = context.options;
    const filter = { ...checkedFilter(context.options), match: [context.options.match ?? []].flat() };
    if (filter.match.length === 0)
      throw new TribError(
        'usage',
        'Missing --match PATTERN, with the name or pattern of the keys to delete.',
      );
    const moveOptions = { ...defaultMoveOptions, keysPerSecond };
    context.pace?.start({ ...moveOptions, maxLoadPercent });
    const topology = await surveySettled(context, seeds);
    yield { type: 'surveyed', topology };
    const master = node === undefined ? undefined : await masterNamed(context, topology, node);
    const chosen = { nodes: answeringNodes(topology).map(refTo), filter, inSlots: master?.slots };
    const step: DeleteKeys = { kind: 'delete-keys', ...chosen, ...(await measure(chosen, context)) };
    if (step.keys === 0) {
      const state = `There are no ${describeFilter(filter)}${master ? ' on that master' : ''}.`;
      return yield* unchanged('delete-keys', state, context.elapsedMs());
    }
    const plan = plainPlan('delete-keys', topology.seed, [step], moveOptions);
    context.learned.keysCountedMs = context.clock.monotonicMs();
    yield yield* runPlan(plan, topology, context);
  });
}

function keptBy(pattern: string, keys: number): TribEvent {
  if (keys > 0) return note(`--exclude ${pattern} keeps ${counted(keys, 'key')}.`);
  const backslash = pattern.includes('\\') ? ' For a backslash in a name, write two.' : '';
  return warning(`--exclude ${foreign(pattern)} keeps no key. Check its spelling.${backslash}`);
}

async function measure(
  chosen: Pick<DeleteKeys, 'nodes' | 'filter' | 'inSlots'>,
  context: Context,
): Promise<Pick<DeleteKeys, 'keys' | 'bytes' | 'examples'>> {
  using data = await openClusterOf(chosen.nodes, context);
  await requireDatabase(data, chosen.filter);
  const { exclude, ...filter } = chosen.filter;
  const scan = new KeyScan(data, { ...chosen, filter }, context);
  const toDelete = new Scope({ exclude });
  const exclusions = (toDelete.selection.exclude ?? []).map((pattern) => ({
    pattern,
    rest: new Scope({ exclude: pattern }),
    kept: 0,
  }));
  const read = async (names: KeyName[]) => {
    const sized = await sizesOf(
      data,
      names.filter((name) => toDelete.has(name)),
    );
    // Counted last, because a batch that fails is read again.
    for (const each of exclusions) each.kept += names.filter((name) => !each.rest.has(name)).length;
    return sized;
  };
  const examples: string[] = [];
  const byDatabase: number[] = [];
  let [keys, bytes] = [0, 0];
  for await (const sized of scan.batches(read)) {
    for (const key of sized) {
      byDatabase[key.db] = (byDatabase[key.db] ?? 0) + 1;
      bytes += key.bytes ?? Number.NaN;
      // Each key has the same chance to be an example.
      const place = ++keys <= maxExamples ? keys - 1 : context.random.below(keys);
      if (place < maxExamples) examples[place] = nameOfKey(key);
    }
  }
  const places = byDatabase.flatMap((count, db) => `${count} in database ${db}`);
  if (places.length > 1)
    context.emit(
      warning(`Keys of several databases match: ${places.join(', ')}. To choose one, add --database.`),
    );
  if (keys > 0) for (const { pattern, kept } of exclusions) context.emit(keptBy(pattern, kept));
  if (scan.mayRepeat) context.emit(warning(mayRepeatWarning));
  return { keys, bytes: Number.isNaN(bytes) ? undefined : bytes, examples: examples.sort() };
}
