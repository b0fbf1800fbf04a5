/** Plans the step that copies a live data set to the cluster and follows its changes. */

import * as v from 'valibot';
import { slotHolders } from '../../cluster/model/topology.ts';
import { counted } from '../../core/counted.ts';
import { integer } from '../../core/schema.ts';
import {
  describeSelection,
  describeTarget,
  normalSelection,
  type SavedSelection,
  savedSelectionFields,
} from '../../core/selection.ts';
import { joinText, say } from '../../core/text.ts';
import { type Address, mention } from '../../protocol/text/addresses.ts';
import { idsOf, type NodeRef, none, type StepKind } from './step-kind.ts';
import { changesOnlyKeys } from './traits.ts';

const syncEnds = ['stopped', 'caught-up', 'cutover'] as const;

export const defaultCutoverTimeoutMs = 10_000;

export interface SyncKeys extends SavedSelection {
  readonly kind: 'sync-keys';
  /** Nodes of a cluster, a server, or Sentinels. */
  readonly source: readonly Address[];
  /** Name of the master, if the Sentinels watch several. */
  readonly fromMaster?: string | undefined;
  /** The masters of both sides when the plan was made. */
  readonly sourceMasters: readonly Address[];
  readonly masters: readonly NodeRef[];
  /** The IDs of `sourceMasters`, and the names of their data set. Plans of earlier versions lack them. */
  readonly sourceIds?: readonly string[] | undefined;
  readonly sourceNames?: readonly string[] | undefined;
  /** Number of keys on the source when the plan was made, matching or not. */
  readonly keys: number;
  readonly functions: boolean;
  readonly replaceTarget: boolean;
  /** Disregard an earlier sync or cutover to this target. */
  readonly startOver?: boolean | undefined;
  /** Present if trib has decided what a URL that ends in /0 means: database 0 "alone", or "all". */
  readonly zeroMeans?: 'alone' | 'all' | undefined;
  /** False if the source denies PSYNC. */
  readonly readsStream: boolean;
  readonly until: (typeof syncEnds)[number];
  readonly cutoverTimeoutMs: number;
  /** Folder for the checkpoint. */
  readonly stateDir?: string | undefined;
}

const endings: Record<SyncKeys['until'], string> = {
  stopped: ', then follow the changes',
  'caught-up': '',
  cutover: ', then stop all writes on the source',
};

export const syncKeysKind: StepKind<SyncKeys> = {
  schema: ({ address, nodes, text, texts, flag, count }) => ({
    source: v.pipe(v.array(address), v.nonEmpty('is empty')),
    fromMaster: v.optional(text),
    sourceMasters: v.array(address),
    sourceIds: v.optional(texts),
    sourceNames: v.optional(texts),
    masters: nodes,
    keys: count,
    ...savedSelectionFields(),
    functions: flag,
    replaceTarget: flag,
    startOver: v.optional(flag),
    zeroMeans: v.optional(v.picklist(['alone', 'all'])),
    readsStream: flag,
    until: v.picklist(syncEnds),
    cutoverTimeoutMs: integer(1),
    stateDir: v.optional(text),
  }),
  describe: ({ source, masters, keys, until, match, exclude, fromDb, toDb }) => {
    const selection = normalSelection({ match, exclude, fromDb, toDb });
    const what =
      Object.keys(selection).length === 0 ? counted(keys, 'key') : `the ${describeSelection(selection)}`;
    const from = joinText(source.map(mention), ', ');
    return say`sync ${what} from ${from} to ${describeTarget(selection, masters.length)}${endings[until]}`;
  },
  needs: ({ masters }) => masters,
  rights: none,
  routes: ({ sourceMasters, sourceIds }, topology) =>
    sourceMasters.flatMap((address, at) =>
      slotHolders(topology).map((target) => ({
        way: 'sync',
        source: { id: '', address, externalId: sourceIds?.[at] },
        target,
      })),
    ),
  changes: ({ masters }) => idsOf(masters),
  ...changesOnlyKeys,
  runs: 'together',
  pacing: 'restore',
};
