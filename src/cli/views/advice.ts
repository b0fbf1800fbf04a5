/** Selects the findings and remedies that terminals, pipes and `trib watch` show. */
import type { Finding } from '../../cluster/finding.ts';
import { describeRemedy } from '../../cluster/remedy.ts';

/** The findings that no other one explains. */
export function rootFindings<T extends { readonly kind: string; readonly causedBy?: string }>(
  findings: readonly T[],
): T[] {
  return findings.filter(({ causedBy }) => causedBy === undefined);
}

/** A sentence for each remedy, with its command between backquotes. */
export function adviceOf({ remedies, cure }: Pick<Finding, 'remedies' | 'cure'>): string[] {
  return remedies?.map(describeRemedy) ?? (cure === undefined ? [] : [cure]);
}
