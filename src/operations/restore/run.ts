/**
 * Restores a backup, or any RDB files, to a running cluster of any number of shards. Verifies every file completely,
 * and checks that the cluster can hold every key, before it writes the first one.
 */

import { Choice } from '../../backup/choice.ts';
import { askLeftOut } from '../../backup/left-out.ts';
import { listFiles } from '../../backup/list-files.ts';
import { type Validating, validateFiles } from '../../backup/validate-files.ts';
import { slotHolders } from '../../cluster/model/topology.ts';
import type { Context } from '../../context/context.ts';
import type { TargetOptions } from '../../context/options.ts';
import { TribError } from '../../core/errors.ts';
import type { Selection } from '../../core/selection.ts';
import { runPlan } from '../../engine/run-plan.ts';
import { surveyTarget } from '../../engine/survey-target.ts';
import { withContext, withStandalone } from '../../engine/with-context.ts';
import { type TribEvent, warning } from '../../events/events.ts';
import { validSlots } from '../../plan/slot-ranges.ts';
import type { CompactionRule } from '../../protocol/modules/compaction.ts';
import { isSeries, rulesInValue } from '../../protocol/modules/time-series.ts';
import type { RdbKey } from '../../protocol/rdb/scanner.ts';
import type { SlotRange } from '../../protocol/slots/slot-set.ts';
import { clockWarnings } from '../../transfer/clock-warnings.ts';
import type { TypedUrls } from '../../transfer/live/slash-zero.ts';
import { clocksOf } from '../../transfer/server-clock.ts';
import { Holdable } from './holdable.ts';
import { settleZero } from './other-databases.ts';
import { planRestore } from './plan.ts';

export interface RestoreOptions extends TargetOptions, Selection {
  /** Folder of a backup or of RDB files. */
  readonly dir: string;
  /** Only the keys of these slots, and no function libraries. */
  readonly ranges?: readonly SlotRange[] | undefined;
  /** Overwrite keys that exist with other values. */
  readonly replace?: boolean;
  /** Accept a backup that lacks slots, or was made while slots moved. */
  readonly partial?: boolean;
  /** Load function libraries; default true. */
  readonly functions?: boolean;
}

const progressEveryMs = 100;

/**
 * Ends with a "finished" event. Throws a TribError: "usage", "failed" for a damaged file or, at the end, a value that the cluster rejects,
 * "unsafe" before any change, or at the end if keys exist with other values.
 */
export function restore(options: RestoreOptions & TypedUrls): AsyncGenerator<TribEvent, void> {
  return withContext(withStandalone(options, options.standalone), async function* (context) {
    const { partial = false } = options;
    const wanted = options.ranges && validSlots(options.ranges);
    if (wanted?.size === 0)
      throw new TribError('usage', 'ranges is empty. To restore all slots, leave it out.');
    const ranges = wanted?.ranges();
    // Functions belong to no slot.
    const functions = options.functions !== false && ranges === undefined;
    const choice = new Choice(options);
    const listing = await listFiles(options.dir, partial, wanted);
    const topology = yield* surveyTarget(context);
    // planRestore refuses a cluster with an unreachable master.
    const masters = slotHolders(topology).filter(({ view }) => view !== undefined);
    const clocks = await clocksOf(
      masters.map((master) => context.pool.at(master)),
      context.clock,
    );
    for (const message of clockWarnings(clocks, 'the cluster')) yield warning(message);
    const holdable =
      masters.length === 0 ? undefined : await Holdable.in(masters, context.pool, context.clock);
    const rules: CompactionRule[] = [];
    const check = (key: RdbKey, file: string): Promise<void> | undefined => {
      const chosen = choice.take(key, file);
      if (isSeries(key))
        rules.push(...choice.scope.rulesFromSource(rulesInValue(key.db, key.key, key.object) ?? []));
      return chosen && holdable?.check(chosen);
    };
    const files = await validateFiles(listing, { partial, check, ...reportsTo(context) });
    await choice.refuseOtherDatabases(masters.map((master) => context.pool.at(master)));
    if (ranges !== undefined) choice.refuseEmptySlots(ranges, options.dir);
    choice.refuseEmpty();
    holdable?.refuse();
    yield* await settleZero(files, choice.otherDatabases, context);
    if (functions) holdable?.checkFunctions(files.flatMap((file) => file.functions));
    const { selection, hasPatterns } = choice.scope;
    const isChosen = hasPatterns || (selection.fromDb ?? selection.toDb ?? ranges) !== undefined;
    const plan = planRestore(topology, {
      files,
      rules: rules.map((rule) => ({ ...rule, db: choice.scope.onTarget(rule.db) })),
      replace: options.replace ?? false,
      onlyDb0: selection.onlyDb0 ?? false,
      ...(isChosen && { chosen: { selection, ranges, keys: choice.keys } }),
      functions,
    });
    const leftOut = await askLeftOut(files, masters, context.pool);
    for (const message of [...(holdable?.warnings ?? []), ...leftOut]) yield warning(message);
    yield yield* runPlan(plan, topology, context);
  });
}

function reportsTo({ clock, emit }: Context): Pick<Validating, 'warn' | 'onBytes' | 'onFile'> {
  let reportedMs = 0;
  return {
    warn: (message) => emit(warning(message)),
    onBytes: (file, bytes) => {
      const nowMs = clock.monotonicMs();
      if (nowMs - reportedMs < progressEveryMs) return;
      reportedMs = nowMs;
      emit({ type: 'progress', of: file, unit: 'bytes', done: Math.floor(bytes), total: null });
    },
    onFile: ({ file, bytes, sha256, keys, otherKeys, strayKeys, functions }) => {
      const counts = { keys, otherKeys, functions: functions.length, ...(strayKeys > 0 && { strayKeys }) };
      emit({ type: 'file-verified', file, bytes, sha256, ...counts });
    },
  };
}
