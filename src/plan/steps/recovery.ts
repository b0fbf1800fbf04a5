/** Plans the steps that change keys because of the journal of a move. Each run derives them anew: those of a plan file are dropped. */

import { counted } from '../../core/counted.ts';
import { roughly } from '../../core/duration.ts';
import { say } from '../../core/text.ts';
import { type SlotRange, slotList } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type NodeRef, none, on, type StepKind } from './step-kind.ts';
import { changesOnlyKeys } from './traits.ts';

export interface PutBack {
  readonly kind: 'put-back';
  /** The master that lacks the keys. */
  readonly node: NodeRef;
  /** The attempts of the journal whose copies it may use. */
  readonly legIds: readonly string[];
  readonly keys: number;
  /** False if the master does not show them yet. Then `keys` is an upper limit. */
  readonly isExact: boolean;
  /** No server shows whether they were lost or deleted. */
  readonly mayBeDeleted: boolean;
  /** Of the oldest copy. */
  readonly ageMs: number;
}

export interface DeleteOldCopies {
  readonly kind: 'delete-old-copies';
  /** The former source, which has them. */
  readonly node: NodeRef;
  readonly owner: NodeRef;
  readonly slots: readonly SlotRange[];
  readonly keys: number;
}

const changesItsNode = {
  routes: none,
  changes: ({ node }: { readonly node: NodeRef }) => [node.id],
  ...changesOnlyKeys,
  runs: 'alone',
  pacing: 'none',
} as const;

export const putBackKind: StepKind<PutBack> = {
  schema: ({ node, texts, count, flag }) => ({
    node,
    legIds: texts,
    keys: count,
    isExact: flag,
    mayBeDeleted: flag,
    ageMs: count,
  }),
  describe: ({ node, keys, isExact, mayBeDeleted, ageMs }) =>
    say`put back ${isExact ? '' : 'up to '}${counted(keys, 'key')} that ${mention(node)} lacks, from copies that are ${roughly(ageMs)} old${mayBeDeleted ? '; keys that clients have deleted can be among them' : ''}`,
  needs: ({ node }) => [node],
  rights: ({ node }) => on([node], 'dump', 'asking', 'restore-asking'),
  ...changesItsNode,
};

export const deleteOldCopiesKind: StepKind<DeleteOldCopies> = {
  schema: ({ node, slots, count }) => ({ node, owner: node, slots, keys: count }),
  describe: ({ node, owner, slots, keys }) =>
    say`delete the old copies that ${mention(node)} has of ${counted(keys, 'key')} in slots ${slotList(slots)}, which have moved to ${mention(owner)}`,
  needs: ({ node, owner }) => [node, owner],
  rights: ({ node }) =>
    on([node], 'cluster|setslot', 'cluster|getkeysinslot', 'asking', 'dump', 'pttl', 'del'),
  ...changesItsNode,
};

export function isRecoveryStep({ kind }: { readonly kind: string }): boolean {
  return kind === 'put-back' || kind === 'delete-old-copies';
}
