/**
 * Advises the same copy with other databases. Only the command line can print that as a whole command. Pure.
 */

import type { Remedy } from '../../core/advice.ts';

export interface OtherLine {
  readonly fromDb: number | undefined;
  /** With 0, the target names no database. */
  readonly toDb: number;
  /** What a command with these numbers does: "To take database 2". */
  readonly aim: string;
  /**
   * True if the advised command writes only where the operator meant to, so that it keeps flags like
   * --replace.
   */
  readonly keepsConsent: boolean;
}

/**
 * Returns a hint that advises other databases. Its text is for the library; the CLI shows a whole command
 * instead.
 */
export function withOtherLine(line: OtherLine): Remedy {
  const { fromDb, toDb, aim } = line;
  const source = fromDb === undefined ? 'choose no database of the source' : `add --from-db ${fromDb}`;
  const target = toDb === 0 ? 'no database' : `database ${toDb}`;
  const part = { text: `${aim}, ${source}, and name ${target} of the target.`, line };
  return part;
}

export function otherLineOf(part: Remedy & { readonly line?: OtherLine }): OtherLine | undefined {
  return part.line;
}

/** Such as "database 1", or "databases 1, 5". */
export function nameDatabases(databases: readonly number[]): string {
  const numbers = databases.toSorted((a, b) => a - b);
  return `${numbers.length === 1 ? 'database' : 'databases'} ${numbers.join(', ')}`;
}
