/**
 * Names the files in the folder "moves": one with the journal of each run, and one with the batches of each
 * attempt. They belong to a cluster, not to a plan.
 */
import {
  accessSync,
  constants,
  existsSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  rmSync,
  statfsSync,
} from 'node:fs';
import { uptime } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { systemClock } from '../../core/clock.ts';
import { unlessSystemError } from '../../core/expected-errors.ts';
import { startIdOf, stillRuns } from '../../core/platform/processes.ts';
import { tryParseJson } from '../../core/schema.ts';
import type { Found } from './records.ts';
import { attemptsIn, type JournalRecord, type MoveAttempt, membersOf, recordSchema } from './records.ts';

/** What a run that has ended has left behind. */
export interface LeftJournal {
  readonly path: string;
  readonly records: readonly JournalRecord[];
  /** Where this run has first found the keys of each batch after a failure. It is filled when the plan is made. */
  readonly seen: Map<string, readonly Found[]>;
}

export class JournalFolder {
  readonly dir: string;

  constructor(journalDir: string) {
    this.dir = join(journalDir, 'moves');
  }

  /** The space that is left for the folder, which need not exist yet. 0 if it cannot be written. */
  freeBytes(): number {
    let nearest = this.dir;
    while (!existsSync(nearest) && dirname(nearest) !== nearest) nearest = dirname(nearest);
    const space = unlessSystemError(() => {
      // The appended "/." makes this fail if the path is a file.
      accessSync(`${nearest}/.`, constants.W_OK);
      return statfsSync(nearest);
    });
    return space === undefined ? 0 : space.bavail * space.bsize;
  }

  pathOfRun(nowMs: number, jobId: string): string {
    return join(this.dir, `${nowMs}.${process.pid}.${startIdOf(process.pid) ?? ''}.${jobId}.evidence`);
  }

  /** Returns the path with "ended" in place of the process ID, so that the run counts as ended while its process lives on. */
  pathAfterEnd(path: string): string {
    const [time, , , ...rest] = basename(path).split('.');
    return join(this.dir, [time, 'ended', '', ...rest].join('.'));
  }

  /** Returns the path of an attempt's batch file. Also finds those of trib 0.4, whose names begin with a time. */
  pathOfBatches({ id, engine }: MoveAttempt): string {
    const older = engine === 'durable' && this.#paths().find((path) => path.includes(`-${id}.`));
    return older || join(this.dir, `${id}.${engine === 'durable' ? 'copies' : 'names'}`);
  }

  /** Returns the path of an RDB file for copies that were not put back. It is left for the operator to delete. */
  pathOfSetAside(name: string): string {
    return join(this.dir, `not-put-back-${name}.rdb`);
  }

  /** Reads the journals of ended runs that involve any of these nodes, oldest first. */
  leftFor(nodes: readonly { readonly id: string }[]): LeftJournal[] {
    const ids = new Set(nodes.map(({ id }) => id));
    return this.left().filter(({ records }) =>
      attemptsIn(records)
        .flatMap(membersOf)
        .some(({ id }) => ids.has(id)),
    );
  }

  left(): LeftJournal[] {
    return this.#paths()
      .filter((path) => path.endsWith('.evidence') && !isUnderWay(path))
      .map((path) => ({ path, records: recordsIn(path), seen: new Map() }));
  }

  /** Deletes the journal with its batches. */
  forget(left: readonly LeftJournal[]): void {
    for (const { path, records } of left)
      this.remove([...attemptsIn(records).map((attempt) => this.pathOfBatches(attempt)), path]);
  }

  /** Deletes the files, and ignores failures: at worst, a later run examines a file again. */
  remove(paths: readonly string[]): void {
    for (const path of paths) unlessSystemError(() => rmSync(path, { force: true }));
    // Remove the folder too, if it is empty.
    unlessSystemError(() => rmdirSync(this.dir));
  }

  #paths(): string[] {
    return (unlessSystemError(() => readdirSync(this.dir)) ?? []).sort().map((name) => join(this.dir, name));
  }
}

function isUnderWay(path: string): boolean {
  const [, pid, startId = ''] = basename(path).split('.');
  return pid !== 'ended' && stillRuns(Number(pid), startId);
}

/** Reads the records of a journal. Skips invalid lines, such as a last one that a crash has cut short. */
function recordsIn(path: string): JournalRecord[] {
  const schema = recordSchema(Number.parseInt(basename(path), 10) || 0);
  const text = unlessSystemError(() => readFileSync(path, 'utf8')) ?? '';
  const records = text.split('\n').flatMap((line) => tryParseJson(line, schema) ?? []);
  const attempts = new Map(attemptsIn(records).map((attempt) => [attempt.id, attempt]));
  const bootMs = systemClock.nowMs() - uptime() * 1000;
  // Only trib 0.4 did not record when an attempt began.
  const isOldest = !text.includes('"begunMs"');
  return records.map((record) => {
    const attempt = record.type === 'slots' ? attempts.get(record.legId) : undefined;
    if (record.type !== 'slots' || attempt === undefined) return record;
    // Drop the offsets that trib 0.4 wrote: with copies, keys are judged by name.
    if (attempt.engine === 'durable')
      return isOldest ? { ...record, slots: record.slots.map(({ slot, keys }) => ({ slot, keys })) } : record;
    // This machine has rebooted, and only the counts were synced. Names may be missing, so judge by counts too.
    if (attempt.begunMs < bootMs)
      return { ...record, slots: record.slots.map((slot) => ({ fromOffset: 0, ...slot })) };
    return record;
  });
}
