/**
 * Plans the step that gives time series the compaction rules which they lack after a move or a restore. It lists the
 * rules, because no server has them if trib is killed right after a MIGRATE.
 */
import * as v from 'valibot';
import { counted } from '../../core/counted.ts';
import type { CompactionRule } from '../../protocol/modules/compaction.ts';
import type { Entries } from '../field-schemas.ts';
import { type NodeRef, none, type StepKind } from './step-kind.ts';
import { changesNoShard } from './traits.ts';

export interface KeepRules {
  readonly kind: 'keep-rules';
  /** Those that receive the series. */
  readonly masters: readonly NodeRef[];
  readonly rules: readonly CompactionRule[];
}

export const keepRulesKind: StepKind<KeepRules> = {
  schema: ({ nodes, text, count }) => ({
    masters: nodes,
    rules: v.array(
      v.object({
        db: count,
        source: text,
        destination: text,
        aggregator: text,
        bucketMs: v.number(),
        alignMs: v.number(),
        retentionMs: v.number(),
        lastMs: v.number(),
      } satisfies Entries<CompactionRule>),
    ),
  }),
  describe: ({ rules }) =>
    `check ${counted(rules.length, 'compaction rule')} of time series, and create missing ones`,
  needs: ({ masters }) => masters,
  // The preflight adds them for the routes that lose rules.
  rights: none,
  ...changesNoShard,
  runs: 'alone',
  follow: (step, masterNow) => ({ ...step, masters: step.masters.map(masterNow) }),
};
