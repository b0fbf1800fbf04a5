/** Plans the steps that change keys because of the journal of a move. Each run derives them anew, and none reads them from a file. */
import { counted } from '../../core/counted.ts';
import { roughly } from '../../core/duration.ts';
import { type NodeRef, nameOfRef, none, on, type StepKind } from './step-kind.ts';
import { changesOnlyKeys } from './traits.ts';

export interface PutBack {
  readonly kind: 'put-back';
  /** The present masters of the move's two shards. */
  readonly source: NodeRef;
  readonly target: NodeRef;
  /** At most this many. */
  readonly keys: number;
  /** Of the oldest copy. */
  readonly ageMs: number;
}

export const putBackKind: StepKind<PutBack> = {
  schema: ({ node, count }) => ({ source: node, target: node, keys: count, ageMs: count }),
  describe: ({ target, keys, ageMs }) =>
    `put back up to ${counted(keys, 'key')} that ${nameOfRef(target)} lacks, from copies that are ${roughly(ageMs)} old; keys that clients have deleted can be among them`,
  needs: ({ source, target }) => [source, target],
  rights: ({ target }) => on([target], 'dump', 'asking', 'restore-asking'),
  routes: none,
  changes: ({ target }) => [target.id],
  ...changesOnlyKeys,
  runs: 'alone',
  pacing: 'none',
};
