/** Plans the step that deletes the keys which pass a filter. */

import * as v from 'valibot';
import { nodeById, slotHolders } from '../../cluster/model/topology.ts';
import { byteCount } from '../../core/byte-count.ts';
import { counted } from '../../core/counted.ts';
import { describeFilter, type KeyFilter } from '../../core/key-filter.ts';
import { say } from '../../core/text.ts';
import { type SlotRange, slotList } from '../../protocol/slots/slot-set.ts';
import { type NodeRef, none, on, type StepKind } from './step-kind.ts';
import { changesOnlyKeys } from './traits.ts';

export interface DeleteKeys {
  readonly kind: 'delete-keys';
  /** Any of them leads to the cluster. */
  readonly nodes: readonly NodeRef[];
  readonly filter: KeyFilter & { readonly match: readonly string[] };
  /** Absent: all. A field `slots` would mark them as changed by the plan. */
  readonly inSlots?: readonly SlotRange[] | undefined;
  /** What matched when the plan was made. `bytes` is absent if MEMORY USAGE was denied. The names are escaped. */
  readonly keys: number;
  readonly bytes?: number | undefined;
  readonly examples: readonly string[];
}

/** A run deletes no more. Applications may add matching keys meanwhile. */
export function maxDeleted({ keys }: DeleteKeys): number {
  return 2 * keys + 10;
}

export const deleteKeysKind: StepKind<DeleteKeys> = {
  schema: ({ nodes, text, texts, flag, slots, count }) => ({
    nodes,
    // A misspelled field would select more keys.
    filter: v.strictObject({
      match: v.pipe(texts, v.nonEmpty('is empty')),
      exclude: v.optional(v.union([text, texts])),
      database: v.optional(count),
      type: v.optional(text),
      noTtl: v.optional(flag),
    }),
    inSlots: v.optional(slots),
    keys: count,
    bytes: v.optional(count),
    examples: texts,
  }),
  describe: ({ filter, inSlots, keys, bytes }) => {
    const place = inSlots === undefined ? '' : say` in slots ${slotList(inSlots)}`;
    const size = bytes === undefined ? 'size unknown' : byteCount(bytes);
    return say`delete all ${describeFilter(filter)}${place} (${counted(keys, 'key')}, ${size})`;
  },
  needs: ({ nodes }, topology) => {
    const answering = nodes.filter(({ id }) => nodeById(topology, id)?.view !== undefined);
    return answering.length > 0 ? answering : nodes;
  },
  rights: ({ filter: { type, noTtl } }, topology) =>
    on(slotHolders(topology), 'scan', 'unlink', ...(type ? ['type'] : []), ...(noTtl ? ['pttl'] : [])),
  routes: none,
  changes: none,
  ...changesOnlyKeys,
  runs: 'alone',
  pacing: 'unlink',
};
