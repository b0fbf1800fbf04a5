/** Words the preflight and the account of a plan, alike for pipes and terminals. */

import { note, type TribEvent, warning } from '../../context/events.ts';
import { byteCount } from '../../core/byte-count.ts';
import { counted } from '../../core/counted.ts';
import type { Account, MemoryEstimate, Preflight } from '../../plan/reports.ts';

/** Only a dry run also shows the rules that passed, and the memory of nodes without a limit. Refusals are errors. */
export function preflightNotes({ results, memory }: Preflight, isDry: boolean): TribEvent[] {
  const passed = results.filter(({ outcome }) => outcome === 'passed').map(({ rule }) => rule);
  return [
    ...memory
      .filter(({ limitBytes }) => isDry || limitBytes !== null)
      .map(memoryText)
      .sort()
      .map(note),
    ...(isDry && passed.length > 0 ? [note(`Preflight checks passed: ${passed.join(', ')}.`)] : []),
    ...objectionNotes(results.filter(({ outcome }) => outcome !== 'passed' && outcome !== 'refused')),
  ];
}

/** A missing permission makes the same fact unknown on every node, so each is shown for one node only. */
function objectionNotes(results: Preflight['results']): TribEvent[] {
  const factOf = (message: string): string => message.replaceAll(/\S+:\d+/g, '');
  return results.flatMap((result) => {
    const { outcome, message, remedy = '' } = result;
    const [first, ...others] =
      outcome === 'unknown' ? results.filter((other) => factOf(other.message) === factOf(message)) : [result];
    if (first !== result) return [];
    const more = others.length === 0 ? '' : ` The same holds for ${counted(others.length, 'more node')}.`;
    return (outcome === 'note' ? note : warning)(`${message}${more} ${remedy}`.trim());
  });
}

function memoryText({ node, usedBytes, estimatedBytes, limitBytes }: MemoryEstimate): string {
  const after = estimatedBytes === null ? '' : `, about ${byteCount(estimatedBytes)} afterwards`;
  const limit = limitBytes === null ? 'no limit' : `limit ${byteCount(limitBytes)}`;
  return `Memory of ${node}: ${byteCount(usedBytes)} now${after}, ${limit}.`;
}

/** Nothing if no key was involved. */
export function accountNotes({ sent, found, evicted, leftOnSource, onSource }: Account): TribEvent[] {
  if (sent + evicted + (leftOnSource ?? onSource ?? 0) === 0) return [];
  const parts = [
    `${sent} sent`,
    ...(onSource === undefined ? [] : [`${onSource} on the source`]),
    ...(found === null ? [] : [`${found} found on the target`]),
    `${evicted} evicted`,
    ...(leftOnSource === null ? [] : [`${leftOnSource} left on the source`]),
  ];
  return [(evicted > 0 ? warning : note)(`Keys: ${parts.join(', ')}.`)];
}
