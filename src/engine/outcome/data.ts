/** Says what is known of the data when a run ends: safe, lost, or unknown and what was checked. Pure. */

import { sumOf } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import type { DataState } from '../../core/data-state.ts';
import { nothingChanged } from '../../core/hint.ts';
import type { Plan } from '../../plan/plan.ts';
import type { Account, FailureReport } from '../../plan/reports.ts';
import type { Step } from '../../plan/steps/kinds.ts';
import { kindOf } from '../../plan/steps/kinds.ts';
import { wipesKeys } from '../../plan/steps/wipe.ts';
import { nameSlots, type SlotSet } from '../../protocol/slots/slot-set.ts';

export interface DataFacts {
  readonly plan: Plan | undefined;
  readonly steps: readonly { readonly step: Step; readonly isFinished: boolean }[];
  readonly account: Account | undefined;
  /** Of an earlier move that this run was to finish, or has found unfinished. */
  readonly earlierMove: 'checked' | 'unchecked' | undefined;
  /** The last check has found keys that are not served, or may soon be overwritten. */
  readonly hasOutage: boolean;
  readonly revivedSlots: SlotSet;
  readonly deletedKeys: number;
}

const checks: Record<FailureReport['checked'][number], string> = {
  offsets: 'replication offsets',
  names: 'the moved keys by name',
  counts: 'key counts',
  migrations: "the servers' lists of migrations",
  roles: 'the roles of the nodes',
};

export function judgeData(facts: DataFacts): DataState {
  const { account, revivedSlots } = facts;
  const { failures = [], earlierFailures } = account ?? {};
  const earlier = earlierFailures && ofEarlierRuns(earlierFailures);
  const evictions = account && describeEvictions(account);
  const revived =
    revivedSlots.size === 0 ? undefined : `Deleted keys can be back in ${nameSlots(revivedSlots)}.`;
  const losses = failures.filter(({ is }) => is === 'lost');
  const lostKeys =
    sumOf(losses, ({ keys }) => keys) + (account?.evicted ?? 0) + (account?.evictedOnSource ?? 0);
  const stated = (state: DataState['state'], ...parts: (string | undefined)[]): DataState => ({
    state,
    summary: sentences(...parts, revived),
    ...(state === 'lost' && { lostKeys }),
  });
  if (failures.length > 0)
    return stated(losses.length > 0 ? 'lost' : 'unknown', ofFailures(failures), earlier, evictions);
  if (earlier !== undefined)
    return stated('unknown', 'Unknown.', earlier, 'It has found no new loss.', evictions);
  const [state, reason] = account === undefined ? ofSteps(facts) : ofAccount(account, facts);
  if (state === 'unknown') return stated(state, 'Unknown.', reason, evictions);
  if (state === 'not-moved') return stated(state, reason, evictions);
  if (evictions !== undefined) return stated('lost', evictions, 'There is no sign of another loss.');
  return stated(state, revived === undefined ? 'Safe.' : 'No key lost.', reason);
}

function sentences(...parts: readonly (string | undefined)[]): string {
  return parts.filter(Boolean).join(' ');
}

function ofEarlierRuns(failures: readonly FailureReport[]): string {
  const keys = sumOf(failures, (one) => one.keys);
  if (keys === 0)
    return 'An earlier run could not tell whether anything was lost, and this run has not checked that again.';
  const kind = failures.every(({ is }) => is === 'lost') ? 'lost' : 'missing';
  return `An earlier run reported ${counted(keys, 'key')} ${kind}. This run has not checked whether you have restored them.`;
}

function ofFailures(failures: readonly FailureReport[]): string {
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

type Words = readonly [state: Exclude<DataState['state'], 'lost'>, reason: string];

function ofAccount(
  { sent, found, leftOnSource, unchecked }: Account,
  { plan, steps, earlierMove }: DataFacts,
): Words {
  if (plan?.operation === 'sync') return ['not-moved', afterSync];
  if (unchecked !== undefined)
    return ['unknown', `trib could not check the keys on ${unchecked.join(' and ')}.`];
  if (found === null && sent > 0 && !steps.every(({ isFinished }) => isFinished))
    return ['unknown', `trib has sent ${counted(sent, 'key')}, but could not count them on the target.`];
  const earlier = earlierMove === 'checked' ? ' Those of the earlier run are there too.' : '';
  const left = leftOnSource
    ? ` ${counted(leftOnSource, 'key is', 'keys are')} still on the source.`
    : earlier;
  if (sent === 0 && earlierMove === 'checked') return afterEarlierMove;
  if (sent === 0) return ['safe', `This run has sent no key.${left}`];
  const keys = counted(sent, 'key');
  if (found === null) return ['safe', `The target has accepted ${keys}.${left}`];
  return [
    'safe',
    found >= sent
      ? `The target has the ${keys} that trib sent.${left}`
      : `The target has ${found} of the ${keys} that trib sent; the others have expired, were deleted by clients, or were sent twice.${left}`,
  ];
}

const afterEarlierMove: Words = ['safe', 'The target has the keys that the earlier run sent.'];
const afterSync = 'A sync deletes nothing on its source. The target can lack keys and writes.';

function ofSteps({ plan, steps, earlierMove, hasOutage, deletedKeys }: DataFacts): Words {
  const wipe = steps.find(({ step }) => step.kind === 'wipe' && wipesKeys(step));
  if (wipe !== undefined)
    return [
      'not-moved',
      `The reset ${wipe.isFinished ? 'has' : 'may have'} deleted the keys that the nodes had.`,
    ];
  const unchanged = steps.length === 0 ? nothingChanged : undefined;
  if (hasOutage) return ['unknown', sentences(unchanged, 'The cluster has a problem that can cost keys.')];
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
  return ['unknown', 'trib has not counted the keys since its last change.'];
}

function canCostKeys({ step, isFinished }: DataFacts['steps'][number]): boolean {
  const kind = kindOf(step);
  if (kind.pacing !== 'none') return true;
  if (step.kind === 'restart' || step.kind === 'sentinel-failover') return !isFinished;
  return kind
    .discards(step)
    .some((one) => (one.by === 'promotion' ? !(isFinished && one.isHandedOver) : one.by === 'assignment'));
}
