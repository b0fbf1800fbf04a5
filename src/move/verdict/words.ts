/** Words what a failure has cost: how many keys, in which slots, why, and where a copy may still be. Pure. */

import { advice } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { nameOfRef } from '../../plan/steps/step-kind.ts';
import { formatRanges, nameSlots, SlotSet } from '../../protocol/slots/slot-set.ts';
import type { Damage, Holding, Leg, SlotEvidence, Witness } from '../journal/records.ts';
import type { Verdict } from './judge.ts';

/** `leg` was before the failure, and `now` after it. `cause`: a clause that replaces the one derived from these. */
export function describeDamage(
  { is, keys, slots, isExact }: Verdict,
  leg: Leg,
  now: Leg,
  cause = causeOf(leg, now),
): Damage {
  const where = nameSlots(SlotSet.fromRanges(slots));
  const doubt = `trib cannot tell whether keys were lost in ${where}: ${cause}.`;
  const messages = {
    lost: `*** ${isExact ? '' : 'About '}${counted(keys, 'key was', 'keys were')} lost in ${where}: ${cause}.${isExact ? '' : ' The number is not exact, because clients may have changed keys meanwhile.'}`,
    missing: `*** ${doubt} ${counted(keys, 'key is', 'keys are')} missing, but clients have deleted keys meanwhile, or keys have expired.`,
    doubt: `${doubt} The counts show no loss, but clients may have added keys, or created lost ones anew.`,
  };
  const replicas = leg.targetReplicas.filter(({ id }) => id !== now.target.id);
  const hint = [
    'A copy may still be in:',
    `  - ${fileOf(leg.source)}, or that of its replicas, until the next save`,
    ...(leg.target.id === now.target.id
      ? []
      : [`  - ${fileOf(leg.target)}, or its append only file, until it rejoins`]),
    ...replicas.map((replica) => `  - the replica ${nameOfRef(replica)}, until it synchronizes again`),
    '  - your backups',
    `Copy such a file now. ${is === 'lost' ? 'This' : 'Only if your application misses keys, this'} brings back only these slots, also keys that were deleted since, and overwrites nothing: ${advice`trib restore FILE ${nameOfRef(now.target)} --range ${formatRanges(slots, ',')}`}`,
  ];
  return { is, keys, slots, message: messages[is], hint: hint.join('\n') };
}

export function describeRestartedSource({ is, keys, slots }: Verdict, { source, target }: Leg): Damage {
  const where = nameSlots(SlotSet.fromRanges(slots));
  const name = nameOfRef(source);
  const message =
    is === 'lost'
      ? `*** About ${counted(keys, 'key was', 'keys were')} lost in ${where}: the source ${name} restarted without them, before they had moved.`
      : `trib cannot tell whether keys were lost in ${where}: the source ${name} has restarted with ${counted(keys, 'key')} fewer. It had not saved them, or clients had deleted them.`;
  const hint = `A copy may still be in your backups, or on a replica of ${name} until it synchronizes again. This brings back only these slots: ${advice`trib restore FILE ${nameOfRef(target)} --range ${formatRanges(slots, ',')}`}`;
  return { is, keys, slots, message, hint };
}

export function describeRestartedMaster({ is, keys, slots }: Verdict, master: Holding): Damage {
  const name = nameOfRef(master);
  const message = `${is === 'doubt' ? '' : '*** '}${name} has restarted during the move, and about ${keys} of the ${counted(master.keys, 'key')} that it had in ${nameSlots(SlotSet.fromRanges(slots))} are not accounted for. It had not saved them, unless they have expired or clients have deleted them: trib cannot tell.`;
  const hint = `A copy may still be in your backups, or on a replica of ${name} until it synchronizes again. This brings back only its slots, also keys that were deleted since, and overwrites nothing: ${advice`trib restore FILE ${name} --range ${formatRanges(slots, ',')}`}`;
  return { is, keys, slots, message, hint };
}

/** For a loss in slots of which the source has loaded old copies in a restart. */
export function withOldCopies(damage: Damage, { source }: Leg, keys: number): Damage {
  if (keys === 0) return damage;
  const name = nameOfRef(source);
  const first = `${name} has restarted too, and has old copies of ${counted(keys, 'key')} of these slots in memory. Bring those back with ${advice`trib fix ${name}`}, and then run ${advice`trib resume ${name}`}.`;
  return { ...damage, hint: `${first}\n${damage.hint}` };
}

/** For slots whose target has neither returned nor a successor. */
export function describeGone({ target }: Leg, sent: readonly SlotEvidence[]): Damage {
  const slots = new SlotSet(sent.map(({ slot }) => slot));
  const message = `trib cannot tell whether keys were lost in ${nameSlots(slots)}: their target ${nameOfRef(target)} is gone.`;
  return { is: 'doubt', keys: 0, slots: slots.ranges(), message, hint: '' };
}

/** For the moment at which a loss is found. The move goes on, and may take long. */
export function copyFilesNow({ source }: Leg): string {
  return `Moved keys may be missing; the details follow at the end. If it exists, copy ${fileOf(source)} now: its next save overwrites it.`;
}

function causeOf({ source, target }: Leg, now: Leg): string {
  const name = nameOfRef(target);
  if (target.id !== now.target.id)
    return `the target ${name} failed before its successor ${nameOfRef(now.target)} had confirmed them`;
  if (target.runId !== now.target.runId)
    return `the target ${name} restarted before its files were known to have them`;
  return `they have left ${nameOfRef(source)}, but ${name} no longer has all of them`;
}

export function fileOf(node: Witness): string {
  return `the RDB file of ${nameOfRef(node)}${node.file === undefined ? '' : ` (${node.file})`}`;
}
