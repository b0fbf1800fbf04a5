/** Plans the steps that restore functions and keys from a backup. */
import type { NodeRef, StepKind } from '../step-kind.ts';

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
}

export interface RestoreFiles {
  readonly kind: 'restore-files';
  /** Masters with slots when the plan was made. */
  readonly masters: readonly NodeRef[];
  readonly files: readonly VerifiedFile[];
  /** Restore each key to its original database; otherwise restore only database 0. */
  readonly allDatabases?: boolean;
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
  describe: ({ files, masters }) => {
    const keys = files.reduce((sum, file) => sum + file.keys, 0);
    return `restore ${keys} keys of ${files.length} ${files.length === 1 ? 'file' : 'files'} to ${masters.length} masters`;
  },
  needs: ({ masters }) => masters,
  whyNot: () => [],
};

export const loadFunctionsKind: StepKind<LoadFunctions> = {
  describe: ({ libraries, masters }) =>
    `load the functions of ${libraries.join(', ')} into ${masters.length} masters`,
  needs: ({ masters }) => masters,
  whyNot: () => [],
};
