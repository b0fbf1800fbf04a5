/**
 * Says what is known of the data when a run ends: safe, lost, or unknown and what was checked. Pure.
 *
 * This sums up verdicts, and the worst one decides. For example, a run whose account is complete, but whose target has
 * restarted since with fewer keys, ends as "unknown".
 */

import { nothingChanged } from '../../core/advice.ts';
import { sumOf } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import type { DataState } from '../../core/data-state.ts';
import { joinText, say, sentences, type Text } from '../../core/text.ts';
import type { Plan } from '../../plan/plan.ts';
import type { Account, Doubt, FailureReport } from '../../plan/reports.ts';
import type { Step } from '../../plan/steps/kinds.ts';
import { kindOf } from '../../plan/steps/kinds.ts';
import { wipesKeys } from '../../plan/steps/wipe.ts';
import { nameSlots, SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { laterWritesLost } from './account.ts';

export interface DataFacts {
  readonly plan: Plan | undefined;
  readonly steps: readonly { readonly step: Step; readonly isFinished: boolean }[];
  readonly account: Account | undefined;
  /** How many of the steps had begun before the last account. */
  readonly accountedSteps: number;
  readonly doubts: readonly Doubt[];
  /** The masters that have restarted without a loss that trib could find. */
  readonly restarted: readonly string[];
  /** Of an earlier move that this run was to finish, or has found unfinished. */
  readonly earlierMove: 'checked' | 'unchecked' | undefined;
  /** The last check has found keys that are not served, or may soon be overwritten. */
  readonly hasOutage: boolean;
  readonly revivedSlots: SlotSet;
  readonly deletedKeys: number;
  /** The keys that were put back from their copies. */
  readonly putBack: number;
}

const checks: Record<FailureReport['checked'][number], string> = {
  offsets: 'replication offsets',
  names: 'the moved keys by name',
  counts: 'key counts',
  migrations: "the servers' lists of migrations",
  roles: 'the roles of the nodes',
};

const doubtTexts: Record<Doubt, string> = {
  'no-journal': 'A master may have failed during a move of which this machine has no journal.',
  'unchecked-target': 'A target may have restarted without the moved keys.',
  'emptied-target': 'A target has restarted, and has fewer keys than trib had counted on it.',
  'shard-given-up': 'No node that answers has the keys of a failed master.',
  'hidden-keys': 'A master has keys that clients do not see.',
  'late-keys': 'A late MIGRATE can bring old values back.',
  'two-masters': 'Two masters may accept writes to the same slots, of which one loses them.',
};

const outage = 'The cluster has a problem that can cost keys.';
const uncounted = 'trib has not counted the keys since its last change.';

/** A DataState whose summary is not rendered yet. */
export type JudgedData = Omit<DataState, 'summary'> & { readonly summary: Text };

export function judgeData(facts: DataFacts): JudgedData {
  const { account, revivedSlots, restarted, putBack } = facts;
  const { failures = [], earlierFailures, evicted = 0, evictedOnSource = 0 } = account ?? {};
  const earlier = earlierFailures && ofEarlierRuns(earlierFailures);
  const evictions = account && describeEvictions(account);
  const doubts = facts.doubts.map((doubt) => doubtTexts[doubt]);
  const caveats = [
    ...(putBack > 0 ? [laterWritesLost(putBack)] : []),
    ...(revivedSlots.size === 0 ? [] : [say`Deleted keys can be back in ${nameSlots(revivedSlots)}.`]),
    ...(restarted.length === 0
      ? []
      : [
          say`trib cannot check the last writes before the restart of ${joinText(restarted.map(mention), ' and ')}.`,
        ]),
  ];
  const losses = failures.filter(({ is }) => is === 'lost');
  const stated = (state: DataState['state'], ...parts: (Text | undefined)[]): JudgedData => ({
    state,
    summary: sentences(...parts, ...doubts, ...caveats),
    ...(state === 'lost' && { lostKeys: sumOf(losses, ({ keys }) => keys) + evicted + evictedOnSource }),
  });
  if (failures.length > 0)
    return stated(losses.length > 0 ? 'lost' : 'unknown', ofFailures(failures), earlier, evictions);
  if (earlier !== undefined)
    return stated('unknown', 'Unknown.', earlier, 'It has found no new loss.', evictions);
  const [state, reason] = account === undefined ? ofSteps(facts) : ofAccount(account, facts);
  // The reason is left out, because it names a count from before that restart.
  if (facts.doubts.includes('emptied-target')) return stated('unknown', 'Unknown.', evictions);
  if (state === 'unknown' || doubts.length > 0) return stated('unknown', 'Unknown.', reason, evictions);
  if (state === 'not-moved') return stated(state, reason, evictions);
  if (evictions !== undefined) return stated('lost', evictions, 'There is no sign of another loss.');
  return stated(state, revivedSlots.size === 0 ? 'Safe.' : 'No key lost.', reason);
}

function ofEarlierRuns(failures: readonly FailureReport[]): string {
  const keys = sumOf(failures, (one) => one.keys);
  if (keys === 0)
    return 'An earlier run could not tell whether anything was lost, and this run has not checked that again.';
  const kind = failures.every(({ is }) => is === 'lost') ? 'lost' : 'missing';
  return `An earlier run reported ${counted(keys, 'key')} ${kind}. This run has not checked whether you have restored them.`;
}

function ofFailures(failures: readonly FailureReport[]): Text {
  const [lost = [], unknown = []] = ['lost', 'unknown'].map((kind) =>
    failures.filter(({ is }) => is === kind),
  );
  const [lostKeys = 0, missing = 0] = [lost, unknown].map((some) => sumOf(some, ({ keys }) => keys));
  if (lost.length > 0)
    return sentences(
      `${counted(lostKeys, 'key')} lost.`,
      unknown.length === 0 ? undefined : `${missing === 0 ? 'More' : `${missing} more`} may be lost.`,
    );
  const checked = [...new Set(unknown.flatMap((one) => one.checked))];
  if (checked.length === 0) return 'Unknown. trib could not count the keys.';
  const isAllThere = unknown.every(({ cause }) => cause === 'target-failed' || cause === 'master-restarted');
  const found = isAllThere ? 'No key was found missing.' : undefined;
  return sentences(
    'Unknown.',
    missing > 0 ? `${counted(missing, 'key is', 'keys are')} missing, and may be lost.` : found,
    `Checked: ${checked.map((one) => checks[one]).join(', ')}.`,
  );
}

function describeEvictions({ evicted, evictedOnSource = 0 }: Account): string | undefined {
  const parts = [
    ...(evicted === 0 ? [] : [`${counted(evicted, 'key')} evicted by the target`]),
    ...(evictedOnSource === 0 ? [] : [`${counted(evictedOnSource, 'key')} evicted by the source`]),
  ];
  return parts.length === 0 ? undefined : `${parts.join(' and ')}, to stay within maxmemory.`;
}

type Words = readonly [state: Exclude<DataState['state'], 'lost'>, reason: Text];

function ofAccount(account: Account, facts: DataFacts): Words {
  const { unchecked, unjournaledSlots } = account;
  const { plan, steps, accountedSteps, earlierMove, hasOutage } = facts;
  if (plan?.operation === 'sync') return ['not-moved', afterSync];
  if (unchecked !== undefined)
    return ['unknown', say`trib could not check the keys on ${joinText(unchecked.map(mention), ' and ')}.`];
  if (earlierMove !== 'checked' && steps.slice(accountedSteps).some(canCostKeys))
    return ['unknown', uncounted];
  const kinds = new Set(steps.map(({ step }) => step.kind));
  const [state, reason] =
    kinds.has('take-over') && !kinds.has('move-slots') ? ofTakeOver(account) : ofSentKeys(account, facts);
  if (unjournaledSlots !== undefined) {
    const slots = nameSlots(SlotSet.fromRanges(unjournaledSlots));
    return ['unknown', say`${reason} trib cannot check the keys of ${slots} that had moved before this run.`];
  }
  return hasOutage ? ['unknown', sentences(reason, outage)] : [state, reason];
}

/** The keys have come by replication, and the failover has waited for all of them. */
function ofTakeOver({ sent, found }: Account): Words {
  return found === null
    ? ['unknown', 'trib could not count the keys on the new master.']
    : ['safe', `The new master has ${counted(found, 'key')}; the former one had ${sent} when the run began.`];
}

function ofSentKeys({ sent, found, leftOnSource }: Account, { steps, earlierMove }: DataFacts): Words {
  if (found === null && sent > 0 && !steps.every(({ isFinished }) => isFinished))
    return ['unknown', `trib has sent ${counted(sent, 'key')}, but could not count them on the target.`];
  const earlier = earlierMove === 'checked' ? ' No failure has cost keys of the earlier run.' : '';
  const left = leftOnSource
    ? ` ${counted(leftOnSource, 'key is', 'keys are')} still on the source.`
    : earlier;
  if (sent === 0 && earlierMove === 'checked') return afterEarlierMove;
  if (sent === 0) return ['safe', `This run has sent no key.${left}`];
  const keys = counted(sent, 'key');
  // Without a count, a sample or the journal has decided. Otherwise the account has a failure.
  if (found === null) return ['safe', `The target has accepted ${keys}.${left}`];
  if (found < sent) return ['safe', `trib has found no sign of a loss.${left}`];
  return ['safe', `The target has the ${keys} that trib sent.${left}`];
}

/** Its journal shows no more than that: clients or a roll-back may have taken the keys from the target since. */
const afterEarlierMove: Words = ['safe', 'No failure has cost keys of the earlier run.'];
const afterSync = 'A sync deletes nothing on its source. The target can lack keys and writes.';

function ofSteps({ plan, steps, earlierMove, hasOutage, deletedKeys }: DataFacts): Words {
  const wipe = steps.find(({ step }) => step.kind === 'wipe' && wipesKeys(step));
  if (wipe !== undefined)
    return [
      'not-moved',
      `The reset ${wipe.isFinished ? 'has' : 'may have'} deleted the keys that the nodes had.`,
    ];
  const unchanged = steps.length === 0 ? nothingChanged : undefined;
  if (hasOutage) return ['unknown', sentences(unchanged, outage)];
  if (earlierMove === 'unchecked')
    return [
      unchanged === undefined ? 'unknown' : 'not-moved',
      sentences(unchanged, 'This run has not checked the keys of the unfinished move.'),
    ];
  if (earlierMove === 'checked') return afterEarlierMove;
  if (steps.length === 0) return ['not-moved', nothingChanged];
  if (plan?.operation === 'sync') return ['not-moved', afterSync];
  if (plan?.operation === 'delete-keys')
    return ['not-moved', `At least ${counted(deletedKeys, 'key')} deleted. Other matching keys may be left.`];

  if (plan?.operation === 'create' || !steps.some(canCostKeys))
    return ['not-moved', 'This run has moved and deleted no key.'];
  return ['unknown', uncounted];
}

function canCostKeys({ step, isFinished }: DataFacts['steps'][number]): boolean {
  const kind = kindOf(step);
  if (kind.pacing !== 'none' || step.kind === 'delete-old-copies') return true;
  if (step.kind === 'restart' || step.kind === 'sentinel-failover') return !isFinished;
  return kind
    .discards(step)
    .some((one) => (one.by === 'promotion' ? !(isFinished && one.isHandedOver) : one.by === 'assignment'));
}
