/**
 * Names the files in the folder "moves": one with the journal of each run, and one with the batches of each
 * attempt. They belong to a cluster, not to a plan.
 */
import {
  accessSync,
  closeSync,
  constants,
  existsSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  rmdirSync,
  rmSync,
  statfsSync,
  statSync,
} from 'node:fs';
import { uptime } from 'node:os';
import { basename, dirname, join } from 'node:path';
import * as v from 'valibot';
import { systemClock } from '../../core/clock.ts';
import { unlessSystemError } from '../../core/expected-errors.ts';
import { renameFile } from '../../core/platform/files.ts';
import { startIdOf, stillRuns } from '../../core/platform/processes.ts';
import type { Found } from '../../losses/evidence/records.ts';
import {
  attemptsIn,
  type JournalRecord,
  type MoveAttempt,
  membersOf,
  recordSchema,
} from '../../losses/evidence/records.ts';
import { parseLine } from './record-file.ts';

/** What a run that has ended has left behind. */
export interface LeftJournal {
  readonly path: string;
  readonly records: readonly JournalRecord[];
  /** Where this run has first found the keys of each batch after a failure. It is filled when the plan is made. */
  readonly seen: Map<string, readonly Found[]>;
  /** Another tool or machine has brought the rest of its slots to their targets. */
  readonly isFinishedElsewhere?: boolean;
}

/** The first record in a file of batches. Releases before 3.0 wrote none. */
export interface BatchesHeader {
  readonly journal: readonly JournalRecord[];
}

const incompleteEnding = '.incomplete.evidence';
/** A header has at most the counts and offsets of all slots. */
const maxHeaderBytes = 2 ** 21;

const setAsidePrefix = 'not-put-back-';

/** True for a file with the copies of moved keys that trib has not put back. */
export function isSetAside(path: string): boolean {
  return basename(path).startsWith(setAsidePrefix);
}

export function pathOfSetAside(dir: string, name: string): string {
  return join(dir, `${setAsidePrefix}${name}.rdb`);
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

  /** Marks the journal of a run as one that lacks records. Only its name changes, since the disk may be full. */
  markIncomplete(path: string): string {
    const marked = path.replace(/\.evidence$/, incompleteEnding);
    unlessSystemError(() => renameFile(path, marked));
    return existsSync(marked) ? marked : path;
  }

  /** Returns the path of an attempt's batch file. Also finds those of trib 0.4, whose names begin with a time. */
  pathOfBatches({ id, engine }: MoveAttempt): string {
    const older = engine === 'durable' && this.#paths().find((path) => path.includes(`-${id}.`));
    return older || join(this.dir, `${id}.${engine === 'durable' ? 'copies' : 'names'}`);
  }

  /** Returns the path of an RDB file for copies that were not put back. It is left for the operator to delete. */
  pathOfSetAside(name: string): string {
    return pathOfSetAside(this.dir, name);
  }

  /** Returns the path of a damaged file of batches, which is left for the operator too. */
  pathOfDamaged({ id }: MoveAttempt): string {
    return join(this.dir, `damaged-${id}`);
  }

  /** The files with copies that no journal lists, so that only the operator deletes them. */
  keptFiles(): string[] {
    const listed = this.#listedBatches(this.#journals());
    return this.#paths().filter((path) => !path.endsWith('.evidence') && !listed.has(path));
  }

  /** Throws the system's error if the folder exists, and it or one of its files cannot be read. */
  requireReadable(): void {
    if (statSync(this.dir, { throwIfNoEntry: false })?.isDirectory() !== true) return;
    for (const name of readdirSync(this.dir)) accessSync(join(this.dir, name), constants.R_OK);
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
    return this.#journals().filter(({ path }) => !isUnderWay(path));
  }

  /** Reads all journals. A file of batches that none of them lists stands in for its journal, by its header. */
  #journals(): LeftJournal[] {
    const paths = this.#paths();
    const journals = paths
      .filter((path) => path.endsWith('.evidence'))
      .map((path) => ({ path, records: this.#recordsIn(path), seen: new Map() }));
    const listed = this.#listedBatches(journals);
    const rebuilt = paths
      .filter((path) => /\.(?:copies|names)$/.test(path) && !listed.has(path))
      .flatMap((path): LeftJournal | [] => {
        const records = headerOf(path);
        const [attempt] = attemptsIn(records);
        if (attempt === undefined) return [];
        const name = `${attempt.begunMs}.ended..${attempt.id}${incompleteEnding}`;
        return { path: join(this.dir, name), records: [...records, { type: 'incomplete' }], seen: new Map() };
      });
    return [...journals, ...rebuilt].sort((one, other) => (one.path < other.path ? -1 : 1));
  }

  #listedBatches(journals: readonly LeftJournal[]): Set<string> {
    const attempts = journals.flatMap(({ records }) => attemptsIn(records));
    return new Set(attempts.map((attempt) => this.pathOfBatches(attempt)));
  }

  /** Reads the records of a journal. Skips invalid lines, such as a last one that a crash has cut short. */
  #recordsIn(path: string): JournalRecord[] {
    const schema = recordSchema(Number.parseInt(basename(path), 10) || 0);
    const text = unlessSystemError(() => readFileSync(path, 'utf8')) ?? '';
    const lines = text.split('\n').slice(0, -1);
    const read = lines.flatMap((line) => parseLine(line, schema) ?? []);
    // The counts of an attempt follow its first record. If they are damaged or cut off, its batches have them too.
    const records = read.flatMap((record) => {
      if (record.type !== 'leg' || read.some((one) => one.type === 'slots' && one.legId === record.leg.id))
        return record;
      return [record, ...headerOf(this.pathOfBatches(record.leg)).slice(1)];
    });
    const isIncomplete = path.endsWith(incompleteEnding) || read.length < lines.length;
    // Only trib 0.4 did not record when an attempt began.
    const upgraded = withOffsetsChecked(records, !text.includes('"begunMs"'));
    return isIncomplete ? [...upgraded, { type: 'incomplete' }] : upgraded;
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

/** Returns the records in the header of a file of batches, or none if it has no valid one. */
function headerOf(path: string): readonly JournalRecord[] {
  const start = Buffer.allocUnsafe(maxHeaderBytes);
  const bytes = unlessSystemError(() => {
    const file = openSync(path, 'r');
    try {
      return readSync(file, start);
    } finally {
      closeSync(file);
    }
  });
  const [line = ''] = start.toString('utf8', 0, bytes ?? 0).split('\n', 1);
  return parseLine(line, v.object({ journal: v.array(recordSchema(0)) }))?.journal ?? [];
}

/** Decides for which slots the offsets count. `isOldest`: trib 0.4 has written the records. */
function withOffsetsChecked(records: readonly JournalRecord[], isOldest: boolean): JournalRecord[] {
  const attempts = new Map(attemptsIn(records).map((attempt) => [attempt.id, attempt]));
  const bootMs = systemClock.nowMs() - uptime() * 1000;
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
