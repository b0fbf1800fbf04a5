/**
 * Names the files in the folder "moves" of the journal. A run has one with its evidence, and with --durable one for the
 * copies of each leg. They belong to a cluster, not to a plan: whichever run changes its slots next takes them over.
 */
import { readdirSync, readFileSync, rmdirSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { unlessSystemError } from '../../core/expected-errors.ts';
import { startIdOf, stillRuns } from '../../core/platform.ts';
import { tryParseJson } from '../../core/schema.ts';
import { type EvidenceRecord, recordSchema } from './records.ts';

/** What a run that has ended has left behind. */
export interface LeftEvidence {
  readonly path: string;
  readonly records: readonly EvidenceRecord[];
}

export class EvidenceFolder {
  readonly dir: string;

  constructor(journalDir: string) {
    this.dir = join(journalDir, 'moves');
  }

  pathOfRun(nowMs: number, jobId: string): string {
    return join(this.dir, `${nowMs}.${process.pid}.${startIdOf(process.pid) ?? ''}.${jobId}.evidence`);
  }

  /** For a run that has ended although its process lives on. */
  pathAfterEnd(path: string): string {
    const [time, , , ...rest] = basename(path).split('.');
    return join(this.dir, [time, 'ended', '', ...rest].join('.'));
  }

  pathOfCopies(targetId: string, name: string): string {
    return join(this.dir, `${name}.${targetId}.copies`);
  }

  /** Only the operator deletes such a file. */
  pathOfSetAside(name: string): string {
    return join(this.dir, `not-put-back-${name}.rdb`);
  }

  /** The files with copies of keys that were sent to one of these nodes, oldest first. */
  copiesFor(nodes: readonly { readonly id: string }[]): string[] {
    return this.#paths().filter((path) => nodes.some(({ id }) => path.endsWith(`.${id}.copies`)));
  }

  /** Of the cluster that has one of these nodes, oldest first. */
  leftFor(nodes: readonly { readonly id: string }[]): LeftEvidence[] {
    const ids = new Set(nodes.map(({ id }) => id));
    const concerns = (record: EvidenceRecord): boolean =>
      record.type === 'leg' && (ids.has(record.leg.source.id) || ids.has(record.leg.target.id));
    return this.#paths()
      .filter((path) => path.endsWith('.evidence') && !isUnderWay(path))
      .map((path) => ({ path, records: recordsIn(path) }))
      .filter(({ records }) => records.some(concerns));
  }

  /** Deletes what `leftFor` finds, with its copies. */
  forget(nodes: readonly { readonly id: string }[]): void {
    for (const { path, records } of this.leftFor(nodes)) {
      const targets = records.flatMap((record) => (record.type === 'leg' ? record.leg.target : []));
      this.remove([...this.copiesFor(targets), path]);
    }
  }

  /** A file that cannot be deleted is only examined again. */
  remove(paths: readonly string[]): void {
    for (const path of paths) unlessSystemError(() => rmSync(path, { force: true }));
    // This fails unless it is empty.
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

/** Without a last line that a crash has left incomplete. */
function recordsIn(path: string): EvidenceRecord[] {
  const schema = recordSchema();
  const text = unlessSystemError(() => readFileSync(path, 'utf8')) ?? '';
  return text.split('\n').flatMap((line) => tryParseJson(line, schema) ?? []);
}
