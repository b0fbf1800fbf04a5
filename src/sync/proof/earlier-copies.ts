/** Tells from the records of one earlier run whether keys of the target are still as that run has left them. */

import { sourceDbOf } from '../../core/selection.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import type { DataSet } from '../../transfer/live/data-set.ts';
import { swapDatabase } from '../../transfer/live/from-db.ts';
import { idOfKey } from '../../transfer/live/scope.ts';
import { allSlots } from '../../transfer/live/shard.ts';
import type { EarlierRun, TargetMark } from '../checkpoint.ts';
import { lossesSince } from '../target.ts';
import { askEvictions } from './evictions.ts';
import { type Excuses, Judge } from './judge-differences.ts';
import { Ledger } from './ledger.ts';
import type { Losses } from './losses.ts';
import { markOfFeed } from './source-loss.ts';
import { areEditsOwn, isUnwrittenSince, mayHaveMigrated, wasFlushedSince } from './write-counts.ts';

export class EarlierCopies {
  readonly run: EarlierRun;
  readonly ledger: Ledger;
  readonly judge: Judge;
  /** The masters of the present source and target, as they were then. */
  readonly sourceMarks: readonly TargetMark[];
  /** On the way back: the source has lost keys that no application has deleted. */
  hasSourceDropped = false;
  readonly #targetMarks: readonly TargetMark[];
  readonly #target: DataSet;
  readonly #statistics: { areEditsOwn: boolean; mayBeShifted: boolean };

  constructor(run: EarlierRun, dir: string | undefined, target: DataSet, losses: Losses) {
    const { feeds = [], marks = [], ledger, left, lost = [] } = run.progress ?? {};
    const ofFeeds = feeds.map(markOfFeed);
    // Without a replication stream, there is no evidence that the source has kept its data.
    if (feeds.length === 0 && run.kind === 'other')
      ofFeeds.push({ id: '', offset: 0, runId: '', slots: allSlots });
    [this.sourceMarks, this.#targetMarks] = run.kind === 'opposite' ? [marks, ofFeeds] : [ofFeeds, marks];
    this.run = run;
    // The ledger of a run over all databases has their real numbers, so lookups must map the chosen one to 0.
    const chosenDb = sourceDbOf(run.scope.selection) === 'all' ? target.chosenDb : 0;
    this.ledger = new Ledger(dir, ledger, chosenDb);
    this.#target = target;
    this.#statistics = { areEditsOwn: true, mayBeShifted: left?.copy.length !== 0 };
    const refused = new Set(
      left?.keys.map(({ db, key }) => idOfKey({ db: swapDatabase(db, chosenDb), key })),
    );
    const excuses = (): Excuses => {
      const { older, gone } = lossesSince(this.#targetMarks, target.shards);
      for (const slots of [older, gone]) slots.addAll(SlotSet.fromRanges(lost));
      return { older, gone, isRefused: (name) => refused.has(idOfKey(name)), ...this.#statistics };
    };
    this.judge = new Judge(this.ledger, target, excuses, losses);
  }

  /** Call this before and after the keys are read. Throws a TribError. */
  async readStatistics(source: DataSet): Promise<void> {
    const { kind, progress } = this.run;
    if (kind === 'opposite')
      this.hasSourceDropped =
        (await wasFlushedSince(progress?.edits, source)) || (await askEvictions(source)).any > 0;
    const runIds = this.#targetMarks.map(({ runId }) => runId);
    this.#statistics.areEditsOwn &&= await (kind === 'opposite'
      ? isUnwrittenSince(progress?.writes ?? [], this.#target)
      : areEditsOwn(progress?.edits, this.#target));
    this.#statistics.mayBeShifted ||= await mayHaveMigrated(runIds, this.#target);
  }
}
