/**
 * Restores the keys of verified RDB files: reads a few files concurrently as streams, and writes each key to the
 * master of its slot. Running it again completes the restore: equal keys are skipped.
 */

import type { StepContext } from '../../context/context.ts';
import { keyProgress } from '../../context/events.ts';
import { allEnded } from '../../core/all-ended.ts';
import { Interrupted, TribError } from '../../core/errors.ts';
import { escapeKey } from '../../core/escape.ts';
import { type RestoreFiles, selectionOfStep, type VerifiedFile } from '../../plan/steps/restore-files.ts';
import { keySlot } from '../../protocol/slots/key-slot.ts';
import { takesRestoreOptions } from '../../protocol/text/server-replies.ts';
import { openRouter } from '../../survey/key-router.ts';
import { describedFile } from '../../transfer/backup/list-files.ts';
import { readKeysOf, refuseChanged } from '../../transfer/backup/validate.ts';
import { keyLines } from '../../transfer/keys-differ.ts';
import { nameOfKey, Scope } from '../../transfer/live/scope.ts';
import { commonPayloadVersion, formatsOf } from '../../transfer/readable/masters.ts';
import { clocksOf, earliestOf, latestOf } from '../../transfer/server-clock.ts';
import { type Entry, entryFor } from '../../transfer/write/entries.ts';
import { KeyWriter } from '../../transfer/write/key-writer.ts';
import { untilReplicated } from '../until-target-serves.ts';

/** Reading is cheaper than writing; more files would only use more memory. */
const filesAtOnce = 3;
const progressEveryMs = 100;

/**
 * Throws Interrupted, or a TribError at the end: "unsafe" if keys exist with other values, "failed" if the cluster has
 * only rejected values.
 */
export async function restoreFiles(step: RestoreFiles, context: StepContext): Promise<'done' | 'already'> {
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
  const rejected = new Map<string, string>();
  const onUnreadable = (entry: Entry, reply: string): void => void rejected.set(nameOfKey(entry), reply);
  const { replace } = context.moveOptions;
  const writer = new KeyWriter({ router, payloadVersion, replace, nowMs, latestMs, onUnreadable }, context);
  const hasExpired = ({ key, expireAtMs }: Entry): boolean => {
    // Older servers get the remaining time, which no clock cuts short.
    if (expireAtMs === -1 || expireAtMs > latestMs() || !takesRestoreOptions(payloadVersion)) return false;
    const owner = router.of(keySlot(key));
    return expireAtMs <= (clocks[masters.findIndex(({ id }) => id === owner?.id)]?.nowMs() ?? 0);
  };
  const restoring = new Restoring({ files, scope, payloadVersion, nowMs, hasExpired }, writer, context);
  const { written, already, unconfirmed, expired, strayKeys, ...existing } = await restoring.run();
  await untilReplicated(context);
  // The files of a plan may contain the same key.
  const namesOf = (keys: readonly Buffer[]): string[] => [...new Set(keys.map((key) => escapeKey(key)))];
  const [names, uncompared] = [namesOf(existing.differing), namesOf(existing.uncompared)];
  context.emit({
    type: 'keys-settled',
    written,
    already,
    expired,
    differing: names,
    ...(unconfirmed > 0 && { unconfirmed }),
    ...(uncompared.length > 0 && { uncompared }),
    ...(strayKeys > 0 && { strayKeys }),
    ...(rejected.size > 0 && { rejected: [...rejected.keys()] }),
  });
  if (context.signal.aborted) throw new Interrupted();
  if (names.length + uncompared.length + rejected.size > 0) throw notRestored(names, uncompared, rejected);
  return written + unconfirmed > 0 ? 'done' : 'already';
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
  readonly scope: Scope;
  /** The newest payload version that every master accepts. */
  readonly payloadVersion: number;
  /** Unix ms on the master whose clock is furthest behind. */
  readonly nowMs: () => number;
  /** True if the master of the key would accept it and let it expire at once. */
  readonly hasExpired: (entry: Entry) => boolean;
}

class Restoring {
  readonly #request: Request;
  readonly #waiting: VerifiedFile[];
  readonly #total: number;
  readonly #writer: KeyWriter;
  readonly #context: StepContext;
  #read = 0;
  #expired = 0;
  #strayKeys = 0;
  #reportedMs = 0;

  constructor(request: Request, writer: KeyWriter, context: StepContext) {
    this.#request = request;
    this.#waiting = [...request.files];
    this.#total = request.files.reduce((sum, { keys }) => sum + keys, 0);
    this.#writer = writer;
    this.#context = context;
  }

  async run(): Promise<KeyWriter['result'] & { readonly expired: number; readonly strayKeys: number }> {
    const readers = Array.from({ length: filesAtOnce }, () => this.#readFiles());
    // Wait for all readers before throwing, so that nothing continues after an error.
    await allEnded([...readers, Promise.allSettled(readers).then(() => this.#writer.finish())]);
    this.#reportProgress();
    return { ...this.#writer.result, expired: this.#expired, strayKeys: this.#strayKeys };
  }

  async #readFiles(): Promise<void> {
    for (let file = this.#waiting.shift(); file !== undefined; file = this.#waiting.shift()) {
      try {
        await this.#readFile(file);
      } catch (error) {
        this.#waiting.length = 0;
        throw error;
      }
    }
  }

  async #readFile(file: VerifiedFile): Promise<void> {
    const { clock, pace, signal } = this.#context;
    for await (const { keys, strayKeys } of readKeysOf(file)) {
      const chosen = keys
        .map((key) => this.#request.scope.fromSource(key))
        .filter((key) => key !== undefined);
      await pace?.pass(chosen.length, signal);
      const nowMs = this.#request.nowMs();
      if (this.#context.signal.aborted) return;
      this.#strayKeys += strayKeys;
      for (const key of chosen) {
        this.#read++;
        const entry = entryFor(this.#request.payloadVersion, key, nowMs);
        if (entry.object === undefined || this.#request.hasExpired(entry)) this.#expired++;
        else if (!this.#writer.add(entry)) await this.#writer.drain();
      }
      if (clock.monotonicMs() - this.#reportedMs > progressEveryMs) this.#reportProgress();
    }
  }

  #reportProgress(): void {
    this.#reportedMs = this.#context.clock.monotonicMs();
    this.#context.emit(keyProgress('restore', this.#read, this.#total));
  }
}

/** `rejected`: the reply for each name. */
function notRestored(
  differing: readonly string[],
  uncompared: readonly string[],
  rejected: ReadonlyMap<string, string>,
): TribError {
  const lines: string[] = [];
  const hints = ['All other keys were restored.'];
  if (differing.length > 0) {
    lines.push(
      `*** ${differing.length} key(s) exist in the cluster with another value or time to live and were not restored:`,
      ...keyLines(differing),
    );
  }
  if (uncompared.length > 0) {
    lines.push(
      `*** ${uncompared.length} key(s) exist in the cluster and were not compared: their bytes differ from the backup, in a format that trib cannot read:`,
      ...keyLines(uncompared),
    );
  }
  const hasExisting = lines.length > 0;
  if (hasExisting) hints.push('To overwrite these too, restore again with --replace.');
  if (rejected.size > 0) {
    lines.push(
      `*** ${rejected.size} key(s) have a value that the cluster rejects and were not restored:`,
      ...keyLines(Array.from(rejected, ([name, reply]) => `${name}: ${reply}`)),
    );
    hints.push(
      'A rejected value is malformed, or needs a module or a newer server. To get it, load the file into a server of the version that wrote it.',
    );
  }
  return new TribError(hasExisting ? 'unsafe' : 'failed', lines.join('\n'), {
    hint: hints.join(' '),
  });
}
