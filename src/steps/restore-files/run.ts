/**
 * Restores the keys of verified RDB files: reads a few files concurrently as streams, and writes each key to the
 * master of its slot. Running it again completes the restore: equal keys are skipped.
 */

import { describedFile } from '../../backup/list-files.ts';
import { readKeysOf, refuseChanged } from '../../backup/validate.ts';
import type { StepContext, StepOutcome } from '../../context/context.ts';
import { asState, orWithFlag, type Remedy } from '../../core/advice.ts';
import { allEnded } from '../../core/all-ended.ts';
import { sumOf } from '../../core/collections.ts';
import { Interrupted, type TribError, wholeHint } from '../../core/errors.ts';
import { joinText, say } from '../../core/text.ts';
import { unavoidable } from '../../core/unavoidable.ts';
import { keyProgress, warning } from '../../events/events.ts';
import { isSetAside } from '../../move/journal/folder.ts';
import { NotSaved, saveTarget } from '../../move/recovery/save-target.ts';
import { untilReplicated } from '../../move/target-waits.ts';
import { type RestoreFiles, selectionOfStep, type VerifiedFile } from '../../plan/steps/restore-files.ts';
import { keySlot } from '../../protocol/slots/key-slot.ts';
import { takesRestoreOptions } from '../../protocol/text/server-replies.ts';
import { openRouter } from '../../survey/key-router.ts';
import { nameOfKey, Scope } from '../../transfer/live/scope.ts';
import { commonPayloadVersion, formatsOf } from '../../transfer/readable/masters.ts';
import { clocksOf, earliestOf, latestOf } from '../../transfer/server-clock.ts';
import { type Entry, entryFor } from '../../transfer/write/entries.ts';
import { KeyWriter } from '../../transfer/write/key-writer.ts';
import { LeftKeys, NotRestored } from '../../transfer/write/left-keys.ts';

/** Reading is cheaper than writing; more files would only use more memory. */
const filesAtOnce = 3;
const progressEveryMs = 100;

/**
 * Throws Interrupted, or a TribError at the end: "unsafe" if keys exist with other values, "failed" if the cluster has
 * only rejected values.
 */
export async function restoreFiles(step: RestoreFiles, context: StepContext): Promise<StepOutcome> {
  const { files: planned, masters } = step;
  const scope = new Scope(selectionOfStep(step));
  for (const file of planned) await refuseChanged(file);
  const files = await Promise.all(planned.map(withSlots));
  const router = await openRouter(context.pool, masters);
  const payloadVersion = commonPayloadVersion(await formatsOf(context.pool, masters));
  const clocks = await clocksOf(
    masters.map((master) => context.pool.at(master)),
    context.clock,
  );
  const { nowMs, unknown } = earliestOf(clocks);
  const latestMs = latestOf(clocks).nowMs;
  if (unknown !== undefined && !takesRestoreOptions(payloadVersion)) throw unknown;
  const rejected = new LeftKeys();
  const onUnreadable = (entry: Entry, reply: string): void => rejected.add(nameOfKey(entry), reply);
  const { replace } = context.moveOptions;
  const { toDb } = scope.selection;
  const writer = new KeyWriter(
    { router, toDb, payloadVersion, replace, nowMs, latestMs, onUnreadable },
    context,
  );
  const hasExpired = ({ key, expireAtMs }: Entry): boolean => {
    // Older servers get the remaining time, which no clock cuts short.
    if (expireAtMs === -1 || expireAtMs > latestMs() || !takesRestoreOptions(payloadVersion)) return false;
    const owner = router.of(keySlot(key));
    return expireAtMs <= (clocks[masters.findIndex(({ id }) => id === owner?.id)]?.nowMs() ?? 0);
  };
  const request = { files, ranges: step.ranges, scope, payloadVersion, nowMs, hasExpired };
  const { expired, strayKeys } = await writeFiles(request, writer, context);
  const { written, already, unconfirmed, differing, uncompared } = writer.result;
  await untilReplicated(context);
  const unnamed = differing.unnamed + uncompared.unnamed + rejected.unnamed;
  context.emit({
    type: 'keys-settled',
    written,
    already,
    expired,
    differing: differing.names,
    ...(unconfirmed > 0 && { unconfirmed }),
    ...(uncompared.count > 0 && { uncompared: uncompared.names }),
    ...(strayKeys > 0 && { strayKeys }),
    ...(rejected.count > 0 && { rejected: rejected.names }),
    ...(unnamed > 0 && { unnamed }),
  });
  if (written > 0 && planned.some(({ file }) => isSetAside(file))) await saveRestored(masters, context);
  if (context.signal.aborted) throw new Interrupted();
  if (differing.count + uncompared.count + rejected.count > 0)
    throw notRestored(differing, uncompared, rejected);
  return written + unconfirmed > 0 ? 'done' : 'already';
}

/** Moved keys were on a disk before their move, so the masters that have got them back save them, as a target does. */
async function saveRestored(masters: RestoreFiles['masters'], context: StepContext): Promise<void> {
  const written = new Set(context.guards.all.map(({ id }) => id));
  for (const master of masters.filter(({ id }) => written.has(id)))
    await saveTarget(context.pool.at(master), context).catch((error: unknown) => {
      if (!(error instanceof NotSaved) || error.hasFailed) throw error;
      context.emit(warning(unavoidable('unsaved-target', say`${error.text} ${wholeHint(error)}`)));
    });
}

/** A plan need not state the slots of a file that its folder describes. */
async function withSlots(file: VerifiedFile): Promise<VerifiedFile> {
  if (file.slots !== undefined) return file;
  const described = await describedFile(file.file);
  const isSameFile = (described?.expected?.sha256 ?? file.sha256) === file.sha256;
  return isSameFile ? { ...file, slots: described?.slots } : file;
}

interface Request {
  readonly files: readonly VerifiedFile[];
  readonly ranges: RestoreFiles['ranges'];
  readonly scope: Scope;
  /** The newest payload version that every master accepts. */
  readonly payloadVersion: number;
  /** Unix ms on the master whose clock is furthest behind. */
  readonly nowMs: () => number;
  /** True if the master of the key would accept it and let it expire at once. */
  readonly hasExpired: (entry: Entry) => boolean;
}

/** Returns the numbers of keys that were left out. */
async function writeFiles(
  { files, ranges, scope, payloadVersion, nowMs, hasExpired }: Request,
  writer: KeyWriter,
  { clock, pace, signal, emit }: StepContext,
): Promise<{ readonly expired: number; readonly strayKeys: number }> {
  const waiting = [...files];
  const total = sumOf(files, ({ keys }) => keys);
  const counts = { read: 0, expired: 0, strayKeys: 0 };
  let reportedMs = 0;

  const reportProgress = (): void => {
    reportedMs = clock.monotonicMs();
    emit(keyProgress('restore', counts.read, total));
  };

  const writeFile = async (file: VerifiedFile): Promise<void> => {
    for await (const { keys, strayKeys } of readKeysOf(file, ranges)) {
      const chosen = keys.map((key) => scope.fromSource(key)).filter((key) => key !== undefined);
      await pace?.pass(chosen.length, signal);
      const batchMs = nowMs();
      if (signal.aborted) return;
      counts.strayKeys += strayKeys;
      for (const key of chosen) {
        counts.read++;
        const entry = entryFor(payloadVersion, key, batchMs);
        if (entry.object === undefined || hasExpired(entry)) counts.expired++;
        else if (!writer.add(entry)) await writer.drain();
      }
      if (clock.monotonicMs() - reportedMs > progressEveryMs) reportProgress();
    }
  };

  const readers = Array.from({ length: filesAtOnce }, async () => {
    try {
      for (let file = waiting.shift(); file !== undefined; file = waiting.shift()) await writeFile(file);
    } catch (error) {
      waiting.length = 0;
      throw error;
    }
  });
  // Wait for all readers before throwing, so that nothing continues after an error.
  await allEnded([...readers, Promise.allSettled(readers).then(() => writer.finish())]);
  reportProgress();
  return counts;
}

function notRestored(differing: LeftKeys, uncompared: LeftKeys, rejected: LeftKeys): TribError {
  const lines = [
    ...differing.lines('exist in the cluster with another value or time to live and were not restored:'),
    ...uncompared.lines(
      'exist in the cluster and were not compared: their bytes differ from the backup, in a format that trib cannot read:',
    ),
    ...rejected.lines('have a value that the cluster rejects and were not restored:'),
  ];
  const hasExisting = differing.count + uncompared.count > 0;
  const hints: (string | Remedy)[] = [];
  if (hasExisting)
    hints.push(
      orWithFlag(
        say`To overwrite these too, restore again with --replace. That discards what clients have written to them since.`,
        '--replace',
      ),
    );
  if (rejected.count > 0)
    hints.push(
      'A rejected value is malformed, or needs a module or a newer server. To get it, load the file into a server of the version that wrote it.',
    );
  return new NotRestored(hasExisting ? 'unsafe' : 'failed', joinText(lines), {
    reason: hasExisting ? 'keys-exist' : 'failed',
    hint: [asState('All other keys were restored.'), ...hints],
  });
}
