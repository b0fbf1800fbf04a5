/** Words the losses and doubts of an account, as errors and as the fields of its report. Pure. */

import { seedsOf } from '../../cluster/remedies/remedy.ts';
import { advice, orWithFlag } from '../../core/advice.ts';
import { sumOf } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { keyLines } from '../../core/key-lines.ts';
import { joinText, say, type Text } from '../../core/text.ts';
import type { Plan } from '../../plan/plan.ts';
import type { Account, FailureReport } from '../../plan/reports.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { LossReport } from '../evidence/records.ts';

export function reportOf({ is, cause, slots, keys, checked }: LossReport): FailureReport {
  return { is, cause, slots, keys, checked };
}

export type Losses = Pick<Account, 'missing' | 'doubt' | 'lost' | 'lostSlots' | 'failures'> & {
  readonly losses: readonly TribError[];
  /** A sentence on a check that the rights of the user or a hosted service have prevented. */
  readonly prevented?: string;
};

/** The verdict of the moves, as errors and fields of the account. */
export function lossesIn(lossReports: readonly LossReport[]): Losses {
  const lost = lossReports.filter(({ is }) => is === 'lost');
  const doubt = joinText(lossReports.flatMap(({ is, message }) => (is === 'unknown' ? message : [])));
  const losses = lossReports.map(({ is, message, names, keys, hint }) => {
    const lines = is === 'lost' ? [say`*** ${message}`] : [message];
    const listed =
      names.length === 0
        ? []
        : [
            is === 'lost' ? 'The lost keys:' : 'The keys in question:',
            ...keyLines(names, Math.max(keys, names.length)),
          ];
    return new TribError('failed', joinText([...lines, ...listed]), { hint });
  });
  const lostSlots = SlotSet.fromRanges(lost.flatMap(({ slots }) => slots)).ranges();
  return {
    ...{
      losses,
      missing: lossReports.flatMap(({ keys, names }) => (keys > 0 ? names : [])),
      ...(doubt !== '' && { doubt }),
    },
    ...(lossReports.length > 0 && {
      failures: lossReports.map(reportOf),
    }),
    ...(lost.length > 0 && { lost: sumOf(lost, ({ keys }) => keys), lostSlots }),
  };
}

/** Without a journal, the slots are not known. */
export function byCounts(
  is: FailureReport['is'],
  cause: FailureReport['cause'],
  keys: number,
): FailureReport[] {
  return [{ is, cause, slots: [], keys, checked: cause === 'not-counted' ? [] : ['counts'] }];
}

export function sentElsewhere(sent: number): TribError {
  return new TribError(
    'failed',
    `*** The source has sent ${counted(sent, 'key')}, but the cluster did not receive them.`,
    {
      hint: 'From the source, the addresses that the masters announce lead to other servers. Look for the keys there.',
    },
  );
}

export function remedyForLoss(hasMoved: boolean): Text {
  return hasMoved
    ? say`Copy the RDB file of the source now: it may have the keys until its next save. So may a backup, or the files of a node that is still down.\nThis restores all keys of such a FILE. It overwrites nothing, but can bring deleted keys back: ${advice`trib restore FILE HOST:PORT`}`
    : 'Run the command again to copy them.';
}

export function unverified(failed: Text, plan: Plan): TribError {
  return new TribError(
    'failed',
    say`${failed} no longer answers, so the keys that it received cannot be counted.`,
    {
      hint: say`See ${advice`trib check ${seedsOf(plan)}`}`,
    },
  );
}

const unless = 'They are lost, unless clients have deleted them or they have expired';

export function missingInFlight(names: readonly string[], failed: Text): Text[] {
  return [
    say`*** ${names.length} keys that were in flight when ${failed} failed are missing. ${unless}:`,
    ...keyLines(names),
  ];
}

export function missingUnnamed(keys: number, failed: Text): Text {
  return say`*** ${failed} failed or restarted, and ${keys} keys that it had received are missing. ${unless}.`;
}

export function mayHaveEvicted(names: Text): TribError {
  const message = say`Copied keys are missing, and ${names} may have evicted them: its INFO does not report evictions.`;
  const hint = orWithFlag(
    'Give the target more memory, and run the command again. For a cache, add --allow-eviction.',
    '--allow-eviction',
  );
  return new TribError('failed', message, { hint });
}

export function unconfirmedAtFailure(names: readonly string[], failed: Text): Text {
  return say`trib cannot tell whether keys were lost: no replica had confirmed ${counted(names.length, 'key')} in flight when ${failed} failed. trib found none missing, but a client may have created one anew, without its earlier contents. Check, for example: ${names.slice(0, 3).join(', ')}`;
}

export function unconfirmedAtStop(names: readonly string[], master: string): Text {
  return say`trib cannot tell whether keys will be lost: no replica of ${mention(master)} has confirmed ${counted(names.length, 'key')} of the move. They are lost if it fails over first, as in a partition. Check, for example: ${names.slice(0, 3).join(', ')}`;
}
