/** Compares the harm that the nodes show with what trib has said about it. */
import { sumOf } from '../../../src/core/collections.ts';
import { SlotSet } from '../../../src/protocol/slots/slot-set.ts';
import type { Exit } from '../world/world.ts';
import type { Harm } from './application.ts';

export interface Circumstances {
  /** No client has written, so trib can know exactly. */
  readonly isIdle: boolean;
  /** False if trib was killed, and its journal was lost or not used. */
  readonly hasJournal: boolean;
  /** The target had failed when trib ended, and had no successor yet. */
  readonly isTargetDown?: boolean;
  /** The exact doubt that no server can remove, although no client has written. */
  readonly unavoidableDoubt?: RegExp | undefined;
  /** True for a key that no tool could have kept. */
  isUnavoidable(key: string): boolean;
  /** True for a key that is back although the servers could prove its deletion. No warning excuses that. */
  isProvablyDeleted?(harm: Harm): boolean;
  /** True for a key that no node had after the failure, and that a client has written anew. */
  isLostAndReplaced?(key: string): boolean;
}

const loss = /\b(?<keys>\d+) keys? (?:was|were) lost in slots? (?<slots>[\d,-]+)/g;
const doubt =
  /cannot tell whether keys .*?\bslots? (?<slots>[\d,-]+)(?:.*?\b(?<keys>\d+) keys? (?:is|are) missing)?/g;
/** Redis does not tell replicas of open slots, so the successor of a source serves them without the keys that have moved. */
const returns = /slots? (?<slots>[\d,-]+).*\bdeleted\b.*\bback\b/gi;

function said(exits: readonly Exit[], pattern: RegExp): { keys: number; slots: SlotSet } {
  const matches = exits.flatMap(({ stdout, stderr }) => [...(stdout + stderr).matchAll(pattern)]);
  const ranges = matches.flatMap(({ groups }) => groups?.['slots']?.match(/[\d-]+/g) ?? []);
  const bounds = ranges.map((range) => range.split('-').map(Number));
  const numbers = new Map(matches.map(({ 0: text, groups }) => [text, Number(groups?.['keys'] ?? 0)]));
  return {
    keys: sumOf(numbers.values()),
    slots: SlotSet.fromRanges(bounds.map(([first = 0, last = first]) => ({ first, last }))),
  };
}

/** What trib has done wrong, as "kind: example". `exits`: of the command and of those that followed its failure. */
export function judge(
  harms: readonly Harm[],
  exits: readonly Exit[],
  circumstances: Circumstances,
): string[] {
  const { isIdle, hasJournal, isTargetDown, isUnavoidable, isProvablyDeleted, isLostAndReplaced } =
    circumstances;
  const failed = exits.filter(({ code }) => code === 1);
  const [reported, doubted, warned] = [said(failed, loss), said(failed, doubt), said(exits, returns)];
  const lost = harms.filter(({ kind }) => kind === 'missing' || kind === 'outdated');
  const isTold = ({ slot }: Harm): boolean => reported.slots.has(slot) || doubted.slots.has(slot);
  const isExcused = (harm: Harm): boolean => warned.slots.has(harm.slot) && !isProvablyDeleted?.(harm);
  const text = exits.map(({ stdout, stderr }) => stdout + stderr).join('');
  const certain = isTargetDown
    ? text.replace('cannot tell whether keys were lost: they could not be counted.', '')
    : text;
  const missing = reported.keys + doubted.keys;
  const isMiscounted = isIdle && missing > 0 && missing !== lost.length;
  const named = /^The lost keys:\n((?: +- .*\n)+)/m.exec(text)?.[1]?.match(/(?<=- ).*/g) ?? [];
  const hasLoss = lost.length > 0 || (named.length > 0 && named.every((key) => isLostAndReplaced?.(key)));
  const problems = {
    'wrong data': harms.find(({ kind }) => kind === 'wrong')?.text,
    'avoidable loss': lost.find(({ key }) => !isUnavoidable(key))?.text,
    'hidden loss': hasJournal && lost.find((harm) => !isTold(harm))?.text,
    'deleted key is back': harms.find((harm) => harm.kind === 'back' && !isExcused(harm))?.text,
    'wrong count': isMiscounted && `${lost.length} keys are lost, not ${missing}`,
    'false alarm':
      !hasLoss &&
      /.*(?:\d keys? (?:was|were)|(?<!has not received )are) lost\b(?! if).*|.*are not on their target.*/.exec(
        text,
      )?.[0],
    'needless doubt':
      isIdle &&
      hasJournal &&
      lost.length === 0 &&
      /.*cannot tell whether keys were.*/.exec(
        certain.replace(circumstances.unavoidableDoubt ?? '', ''),
      )?.[0],
  };
  return Object.entries(problems).flatMap(([kind, example]) => (example ? `${kind}: ${example}` : []));
}
