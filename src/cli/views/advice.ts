/** Selects the findings and remedies that terminals, pipes and `trib watch` show. */
import type { Finding } from '../../cluster/finding.ts';
import { describeRemedy } from '../../cluster/remedy.ts';
import { groupBy } from '../../core/collections.ts';

/** The findings that no other one explains. */
export function rootFindings<T extends { readonly kind: string; readonly causedBy?: string }>(
  findings: readonly T[],
): T[] {
  return findings.filter(({ causedBy }) => causedBy === undefined);
}

/** Causes of the same kind with the same remedies are one problem. */
export function byProblem(findings: readonly Finding[]): [Finding, ...Finding[]][] {
  return [
    ...groupBy(rootFindings(findings), ({ kind, cure, message }) => `${kind} ${cure ?? message}`).values(),
  ];
}

/** A sentence for each remedy, with its command between backquotes. */
export function adviceOf({ remedies, cure }: Pick<Finding, 'remedies' | 'cure'>): string[] {
  return remedies?.map(describeRemedy) ?? (cure === undefined ? [] : [cure]);
}
