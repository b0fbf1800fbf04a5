/** Plans the step that imports keys from a server outside the cluster. */

import * as v from 'valibot';
import { slotHolders } from '../../cluster/model/topology.ts';
import { counted } from '../../core/counted.ts';
import { say } from '../../core/text.ts';
import { type Address, mention } from '../../protocol/text/addresses.ts';
import { type NodeRef, none, type StepKind } from './step-kind.ts';
import { changesOnlyKeys } from './traits.ts';

export interface ImportKeys {
  readonly kind: 'import-keys';
  /** The external server. Its password is not stored; the user gives it again to resume. */
  readonly source: Address;
  /** Its run ID. Plans of earlier versions lack it. */
  readonly sourceId?: string | undefined;
  /** Masters with slots when the plan was made. */
  readonly masters: readonly NodeRef[];
  /** Keep the keys on the source. */
  readonly copy: boolean;
  /** Number of keys in the imported databases when the plan was made. */
  readonly keys: number;
  /**
   * The databases to import. A list imports each into the same database of the cluster, and undefined imports
   * only database 0. `from` imports one database into database 0, and `take` imports one into `into`. The
   * forms differ so that earlier versions reject a plan that they do not understand.
   */
  readonly databases?:
    | readonly number[]
    | { readonly from: number }
    | { readonly take: number; readonly into: number };
  /**
   * Present if the plan covers databases other than 0 and no URL ended in /0. Such a plan does not decide
   * what /0 means in a later command, which may be meant for database 0 alone.
   */
  readonly isWithoutZero?: boolean | undefined;
}

/** Databases of the source that the step imports, ascending. */
export function databasesOfStep({ databases = [0] }: Pick<ImportKeys, 'databases'>): readonly number[] {
  if ('take' in databases) return [databases.take];
  return 'from' in databases ? [databases.from] : databases;
}

/** The database of the cluster that gets the keys of one that the step imports. */
export function targetDbOfStep({ databases = [] }: Pick<ImportKeys, 'databases'>, database: number): number {
  if ('into' in databases) return databases.into;
  return 'from' in databases ? 0 : database;
}

/** The databases that the operator has named for the step, if any. */
export function chosenDatabasesOf({ databases = [] }: ImportKeys): { fromDb?: number; toDb?: number } {
  if ('into' in databases) return { fromDb: databases.take, toDb: databases.into };
  return 'from' in databases ? { fromDb: databases.from } : {};
}

export const importKeysKind: StepKind<ImportKeys> = {
  schema: ({ address, nodes, text, flag, count }) => ({
    source: address,
    sourceId: v.optional(text),
    masters: nodes,
    copy: flag,
    keys: count,
    isWithoutZero: v.optional(flag),
    databases: v.optional(
      v.lazy((given) =>
        Array.isArray(given)
          ? v.array(count)
          : v.union(
              [v.object({ from: count }), v.object({ take: count, into: count })],
              'is no choice of a database',
            ),
      ),
    ),
  }),
  describe: (step) => {
    const { source, copy, keys, masters, databases } = step;
    const numbers = databasesOfStep(step);
    const chosen = Array.isArray(databases)
      ? ` of databases ${numbers.join(', ')}`
      : ` of database ${numbers[0]} into database ${targetDbOfStep(step, 0)}`;
    const place = databases === undefined ? '' : chosen;
    return say`${copy ? 'copy' : 'move'} ${counted(keys, 'key')}${place} from ${mention(source)} to ${counted(masters.length, 'master')}`;
  },
  needs: ({ masters }) => masters,
  rights: none,
  routes: ({ source, sourceId }, topology) =>
    slotHolders(topology).map((target) => ({
      way: 'import',
      source: { id: '', address: source, externalId: sourceId },
      target,
    })),
  changes: none,
  ...changesOnlyKeys,
  runs: 'together',
  pacing: 'migrate',
};
