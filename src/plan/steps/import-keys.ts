/** Plans the step that imports keys from a server outside the cluster. */
import { type Address, formatAddress } from '../../protocol/text/addresses.ts';
import type { NodeRef, StepKind } from './step-kind.ts';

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
  /** Databases to import, each into the same database of the cluster. Undefined: only database 0. */
  readonly databases?: readonly number[];
}

/** Databases that the step imports, ascending. */
export function databasesOfStep({ databases = [0] }: Pick<ImportKeys, 'databases'>): readonly number[] {
  return databases;
}

export const importKeysKind: StepKind<ImportKeys> = {
  describe: ({ source, copy, keys, masters, databases }) => {
    const place = databases === undefined ? '' : ` of databases ${databases.join(', ')}`;
    return `${copy ? 'copy' : 'move'} ${keys} keys${place} from ${formatAddress(source)} to ${masters.length} masters`;
  },
  needs: ({ masters }) => masters,
  whyNot: () => [],
};
