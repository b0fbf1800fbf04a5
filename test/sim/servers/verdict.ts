/** Compares the harm that the nodes show with what trib has said about it. */

import { sumOf } from '../../../src/core/collections.ts';
import type { Account, FailureReport } from '../../../src/plan/reports.ts';
import { SlotSet } from '../../../src/protocol/slots/slot-set.ts';
import type { Exit } from '../world/world.ts';
import type { Harm } from './application.ts';
import { faultOfData } from './true-endings.ts';

export interface Circumstances {
  /** No client has written, so trib can know exactly. */
  readonly isIdle: boolean;
  /** False if trib was killed, and its journal was lost or not used. */
  readonly hasJournal: boolean;
  /** The target had failed when trib ended, and had no successor yet. */
  readonly isTargetDown?: boolean;
  /** No server shows that nobody has written, so a doubt without a missing key is right. */
  readonly mayDoubtCounts?: boolean;
  /** True for a key that no tool could have kept. */
  isUnavoidable(key: string): boolean;
  /** True for a key that is back although the servers could prove its deletion. No warning excuses that. */
  isProvablyDeleted?(harm: Harm): boolean;
  /** True for a key that no node had after the failure, and that a client has written anew. */
  isLostAndReplaced?(key: string): boolean;
}

/** The others are about writes of clients, or about what may still happen. */
const aboutKeys: readonly FailureReport['cause'][] = [
  'target-failed',
  'master-restarted',
  'count-differs',
  'not-counted',
];

function accountsOf(exits: readonly Exit[]): Account[] {
  return exits.flatMap(({ events = [] }) => events.filter((event) => event.type === 'accounted'));
}

/** A later run can repeat one. */
function failuresOf(exits: readonly Exit[]): FailureReport[] {
  const all = accountsOf(exits).flatMap(({ failures = [] }) =>
    failures.filter(({ cause }) => aboutKeys.includes(cause)),
  );
  return [...new Map(all.map((one) => [JSON.stringify([one.is, one.slots, one.keys]), one])).values()];
}

/** What trib has done wrong, as "kind: example". `exits`: of the command and of those that followed its failure. */
export function judge(
  harms: readonly Harm[],
  exits: readonly Exit[],
  circumstances: Circumstances,
): string[] {
  const { isIdle, hasJournal, isTargetDown, isUnavoidable, isProvablyDeleted, isLostAndReplaced } =
    circumstances;
  const reported = failuresOf(exits.filter(({ code }) => code === 1)).filter(({ slots }) => slots.length > 0);
  const told = SlotSet.fromRanges(reported.flatMap(({ slots }) => slots));
  // Redis does not tell replicas of open slots, so a promoted one serves them without the keys that have moved.
  const warned = SlotSet.fromRanges(
    exits.flatMap(({ events = [] }) =>
      events.flatMap((event) => (event.type === 'note' && event.revivedSlots) || []),
    ),
  );
  const lost = harms.filter(({ kind }) => kind === 'missing' || kind === 'outdated');
  const isTold = ({ slot }: Harm): boolean => told.has(slot);
  const isExcused = (harm: Harm): boolean => warned.has(harm.slot) && !isProvablyDeleted?.(harm);
  const isNeedless = ({ is, cause, keys }: FailureReport): boolean =>
    is === 'unknown' &&
    !(cause === 'not-counted' && isTargetDown) &&
    !(cause === 'target-failed' && keys === 0 && circumstances.mayDoubtCounts);
  const missing = sumOf(reported, ({ keys }) => keys);
  const isMiscounted = isIdle && missing > 0 && missing !== lost.length;
  const named = accountsOf(exits).flatMap((account) => (account.lost === undefined ? [] : account.missing));
  const hasLoss = lost.length > 0 || (named.length > 0 && named.every((key) => isLostAndReplaced?.(key)));
  // Clients can delete or replace a lost key, so only an idle cluster shows the number.
  const lostKeys = isIdle
    ? { least: lost.length, most: lost.length }
    : { least: Math.min(1, lost.length), most: hasLoss ? Infinity : 0 };
  const problems = {
    'wrong ending': exits.map((exit) => faultOfData(exit, lostKeys)).find(Boolean),
    'wrong data': harms.find(({ kind }) => kind === 'wrong')?.text,
    'avoidable loss': lost.find(({ key }) => !isUnavoidable(key))?.text,
    'hidden loss': hasJournal && lost.find((harm) => !isTold(harm))?.text,
    'deleted key is back': harms.find((harm) => harm.kind === 'back' && !isExcused(harm))?.text,
    'wrong count': isMiscounted && `${lost.length} keys are lost, not ${missing}`,
    'false alarm': !hasLoss && JSON.stringify(failuresOf(exits).find(({ is }) => is === 'lost')),
    'needless doubt':
      isIdle && hasJournal && lost.length === 0 && JSON.stringify(failuresOf(exits).find(isNeedless)),
  };
  return Object.entries(problems).flatMap(([kind, example]) => (example ? `${kind}: ${example}` : []));
}
