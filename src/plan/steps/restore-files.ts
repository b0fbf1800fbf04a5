/** Plans the steps that restore functions and keys from a backup. */

import * as v from 'valibot';
import { slotHolders } from '../../cluster/model/topology.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import {
  describeSelection,
  describeTarget,
  normalSelection,
  type Selection,
  savedSelectionFields,
} from '../../core/selection.ts';
import { say } from '../../core/text.ts';
import type { AuxData } from '../../protocol/modules/aux-data.ts';
import { type SlotRange, slotList } from '../../protocol/slots/slot-set.ts';
import type { Entries, Fields } from '../field-schemas.ts';
import { type NodeRef, none, on, type StepKind } from './step-kind.ts';
import { changesNoShard, changesOnlyKeys } from './traits.ts';

/** A verified RDB file. */
export interface VerifiedFile {
  /** Absolute path. */
  readonly file: string;
  readonly bytes: number;
  /** Lower-case hex. */
  readonly sha256: string;
  /** Time of its last change, Unix ms. If it and the size are unchanged, the file is not verified again. */
  readonly modifiedMs: number;
  /** Number of keys to restore. */
  readonly keys: number;
  /** The slots of its master; other keys are left out. Absent if they are unknown. */
  readonly slots?: readonly SlotRange[] | undefined;
  /** The maxmemory-policy of its master. Absent if it is unknown. */
  readonly evictionPolicy?: string | undefined;
}

export interface RestoreFiles {
  readonly kind: 'restore-files';
  /** Masters with slots when the plan was made. */
  readonly masters: readonly NodeRef[];
  readonly files: readonly VerifiedFile[];
  /**
   * If true, each key is restored to its original database; otherwise only database 0 is restored. The value
   * is "selection" with a `selection`, "ranges" with `ranges`, and "database" if the target names a database.
   * Earlier versions reject these values, and so cannot restore the wrong keys or restore to the wrong place.
   */
  readonly allDatabases?: boolean | 'selection' | 'ranges' | 'database';
  readonly selection?: Selection | undefined;
  /** Only the keys of these slots. */
  readonly ranges?: readonly SlotRange[] | undefined;
}

export function selectionOfStep({ selection, allDatabases }: RestoreFiles): Selection {
  return selection ?? { onlyDb0: allDatabases !== true };
}

/** Loads all functions into every master, since functions belong to no slot. */
export interface LoadFunctions {
  readonly kind: 'load-functions';
  readonly masters: readonly NodeRef[];
  /** Files with function libraries; `libraries` has their names. */
  readonly files: readonly VerifiedFile[];
  readonly libraries: readonly string[];
}

export const restoreFilesKind: StepKind<RestoreFiles> = {
  schema: (fields) => ({
    masters: fields.nodes,
    files: filesSchema(fields),
    allDatabases: v.optional(
      v.union([fields.flag, v.picklist(['selection', 'ranges', 'database'])], 'is not true or false'),
    ),
    selection: v.optional(v.object({ ...savedSelectionFields(), onlyDb0: v.optional(fields.flag) })),
    ranges: v.optional(fields.slots),
  }),
  describe: ({ files, masters, selection = {}, ranges }) => {
    const keys = files.reduce((sum, file) => sum + file.keys, 0);
    const preposition = Object.keys(selection).length === 0 ? 'of' : 'from';
    const place = ranges === undefined ? preposition : say`in slots ${slotList(ranges)} from`;
    return say`restore ${keys} ${describeSelection(normalSelection(selection))} ${place} ${counted(files.length, 'file')} to ${describeTarget(selection, masters.length)}`;
  },
  needs: ({ masters }) => masters,
  rights: none,
  routes: (_, topology) =>
    slotHolders(topology).map((target) => ({ way: 'restore', source: undefined, target })),
  changes: none,
  ...changesOnlyKeys,
  runs: 'together',
  pacing: 'restore',
};

export const loadFunctionsKind: StepKind<LoadFunctions> = {
  schema: (fields) => ({ masters: fields.nodes, files: filesSchema(fields), libraries: fields.texts }),
  describe: ({ libraries, masters }) =>
    `load the functions of ${libraries.join(', ')} into ${counted(masters.length, 'master')}`,
  needs: ({ masters }) => masters,
  rights: ({ masters }) => on(masters, 'function|load'),
  ...changesNoShard,
};

function filesSchema({ text, count, slots }: Fields): v.GenericSchema<unknown, VerifiedFile[]> {
  return v.array(
    v.object({
      file: text,
      bytes: count,
      sha256: text,
      modifiedMs: count,
      keys: count,
      slots: v.optional(slots),
      evictionPolicy: v.optional(text),
    } satisfies Entries<VerifiedFile>),
  );
}

/**
 * Code of each library, by name. Throws a TribError ("unsafe") if files contain different libraries of the same name.
 */
export function librariesIn(
  files: readonly { readonly file: string; readonly functions: readonly string[] }[],
): Map<string, string> {
  const libraries = new Map<string, string>();
  for (const { file, functions } of files) {
    for (const code of functions) {
      const name = nameOfLibrary(code);
      const other = libraries.get(name);
      if (other !== undefined && other !== code) {
        throw new TribError(
          'unsafe',
          `The function library ${name} in ${file} differs from that in an earlier file.`,
          {
            hint: 'Restore without functions (--no-functions), then load the right ones with FUNCTION LOAD.',
          },
        );
      }
      libraries.set(name, code);
    }
  }
  return libraries;
}

/** Reads the name from the first line of the code: "#!lua name=mylib". */
function nameOfLibrary(code: string): string {
  return /^#!\S+\s.*?\bname=(\S+)/.exec(code)?.[1] ?? '(without a name)';
}

/** Contents of a verified file. */
export interface FoundFile extends VerifiedFile {
  /** Keys in database 0. */
  readonly keys: number;
  /** Code of each function library, latin1. */
  readonly functions: readonly string[];
  /** What modules have stored outside the keys. */
  readonly moduleData?: readonly AuxData[];
  /** Keys in other databases. */
  readonly otherKeys: number;
  /** Keys outside its slots, which the other numbers do not include. */
  readonly strayKeys: number;
}
