/** Selects the findings and remedies that terminals, pipes and `trib watch` show. */

import type { Finding } from '../../cluster/findings/finding.ts';
import { adviceKey, describeRemedy, type Remedy } from '../../core/advice.ts';
import { groupBy } from '../../core/collections.ts';
import { say, type Text } from '../../core/text.ts';

/** The findings that no other one explains. */
export function rootFindings<T extends { readonly kind: string; readonly causedBy?: string }>(
  findings: readonly T[],
): T[] {
  return findings.filter(({ causedBy }) => causedBy === undefined);
}

/** Causes of the same kind with the same remedies are one problem. Its first finding has the remedies to show. */
export function byProblem<T extends Finding>(findings: readonly T[]): [T, ...T[]][] {
  const groups = groupBy(
    rootFindings(findings),
    ({ kind, cure, message }) => `${kind} ${adviceKey(cure ?? message)}`,
  );
  const given: Remedy[] = [];
  return [...groups.values()].map(([first, ...others]) => {
    const remedies = first.remedies?.flatMap((remedy) => {
      const shown = unlessGiven(remedy, given);
      given.push(...shown);
      return shown;
    });
    return [{ ...first, ...(remedies && { remedies }) }, ...others];
  });
}

/** One command often solves several problems. One that discards data always stands beside its loss. */
function unlessGiven(remedy: Remedy, given: readonly Remedy[]): Remedy[] {
  const { command, ...rest } = remedy;
  if (command === undefined || remedy.discards !== undefined) return [remedy];
  if (remedy.action === 'list')
    return given.some((one) => adviceKey(describeRemedy(one)) === adviceKey(describeRemedy(remedy)))
      ? []
      : [remedy];
  const isRepeated =
    adviceKey(given.findLast((one) => one.command !== undefined)?.command) === adviceKey(command);
  return [isRepeated ? { ...rest, text: say`${remedy.text} (same command as above)` } : remedy];
}

/** Returns a sentence for each remedy. */
export function adviceOf({ remedies, cure }: Pick<Finding, 'remedies' | 'cure'>): Text[] {
  return (remedies ?? cure ?? []).map(describeRemedy);
}
