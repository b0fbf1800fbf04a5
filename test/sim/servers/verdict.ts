/** Compares the harm that the nodes show with what trib has said about it. */
import { SlotSet } from '../../../src/protocol/slots/slot-set.ts';
import type { Exit } from '../world/world.ts';
import type { Harm } from './application.ts';

export interface Circumstances {
  /** No client has written, so trib can know exactly. */
  readonly isIdle: boolean;
  /** False if trib was killed, and its journal was lost or not used. */
  readonly hasJournal: boolean;
  /** True for a key that no tool could have kept. */
  isUnavoidable(key: string): boolean;
}

const loss = /\b(?<keys>\d+) keys? (?:was|were) lost in slots? (?<slots>[\d,-]+)/g;
const doubt = /cannot tell whether keys .*?\bslots? (?<slots>[\d,-]+)/g;
/** Redis does not tell replicas of open slots, so the successor of a source serves them without the keys that have moved. */
const returns = /slots? (?<slots>[\d,-]+).*\bdeleted\b.*\bback\b/gi;

function said(exits: readonly Exit[], pattern: RegExp): { keys: number; slots: SlotSet } {
  const matches = exits.flatMap(({ stdout, stderr }) => [...(stdout + stderr).matchAll(pattern)]);
  const ranges = matches.flatMap(({ groups }) => groups?.['slots']?.match(/[\d-]+/g) ?? []);
  const bounds = ranges.map((range) => range.split('-').map(Number));
  return {
    keys: Math.max(0, ...matches.map(({ groups }) => Number(groups?.['keys']))),
    slots: SlotSet.fromRanges(bounds.map(([first = 0, last = first]) => ({ first, last }))),
  };
}

/** What trib has done wrong, as "kind: example". `exits`: of the command and of those that followed its failure. */
export function judge(
  harms: readonly Harm[],
  exits: readonly Exit[],
  circumstances: Circumstances,
): string[] {
  const { isIdle, hasJournal, isUnavoidable } = circumstances;
  const reported = said(
    exits.filter(({ code }) => code === 1),
    loss,
  );
  const [doubted, warned] = [said(exits, doubt), said(exits, returns)];
  const lost = harms.filter(({ kind }) => kind === 'missing' || kind === 'outdated');
  // A client can create a lost key anew, and then no count shows it.
  const isTold = ({ slot }: Harm): boolean =>
    reported.slots.has(slot) || (!isIdle && doubted.slots.has(slot));
  const text = exits.map(({ stdout, stderr }) => stdout + stderr).join('');
  const isMiscounted = isIdle && reported.keys > 0 && reported.keys !== lost.length;
  const problems = {
    'wrong data': harms.find(({ kind }) => kind === 'wrong')?.text,
    'avoidable loss': lost.find(({ key }) => !isUnavoidable(key))?.text,
    'hidden loss': hasJournal && lost.find((harm) => !isTold(harm))?.text,
    'deleted key is back': harms.find(({ kind, slot }) => kind === 'back' && !warned.slots.has(slot))?.text,
    'wrong count': isMiscounted && `${lost.length} keys are lost, not ${reported.keys}`,
    'false alarm': lost.length === 0 && /.*(?:\d keys? (?:was|were)|are) lost\b(?! if).*/.exec(text)?.[0],
    'needless doubt':
      isIdle && hasJournal && lost.length === 0 && /.*cannot tell whether keys were.*/.exec(text)?.[0],
  };
  return Object.entries(problems).flatMap(([kind, example]) => (example ? `${kind}: ${example}` : []));
}
