/** Words a verdict: how many keys, in which slots, after which event, and where a copy may still be. Pure. */
import { redisCli } from '../../cluster/remedy.ts';
import { advice, inMessage } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { type NodeRef, nameOfRef } from '../../plan/steps/step-kind.ts';
import { formatRanges, nameSlots, type SlotRange, SlotSet } from '../../protocol/slots/slot-set.ts';
import type { Damage, HandOver, Holding, Leg, Witness } from '../journal/records.ts';
import type { Share, Verdict } from './verdict.ts';

/** What trib has seen of the failure of a leg's target. */
export interface Failure {
  readonly leg: Leg;
  readonly event: 'replaced' | 'restarted' | 'restarted empty' | 'elected again' | 'unclaimed' | 'gone';
  /** Its present master, or the source if it is gone. */
  readonly master: NodeRef;
  /** The keys that a restarted source has of the affected slots, although it does not own them. */
  readonly oldCopies: number;
  /** Says where the copies of --durable are, if all keys in question have one. Older files would only bring deleted keys back. */
  readonly setAside?: string | undefined;
}

/** Empty if all keys were kept. */
export function describeVerdict(verdict: Verdict, failure: Failure): Damage[] {
  const [lost, unknown] = [verdict.of('lost'), verdict.of('unknown')];
  const event = describeEvent(failure);
  const slots = SlotSet.fromRanges([...(lost?.slots ?? []), ...(unknown?.slots ?? [])]).ranges();
  const hint =
    verdict.copies.keys > 0
      ? `This machine has copies of ${counted(verdict.copies.keys, 'key')}. To put them back: ${advice`trib resume ${nameOfRef(failure.master)}`}`
      : (failure.setAside ??
        whereToLook(failure, slots, lost !== undefined && failure.event !== 'restarted empty'));
  return [
    ...(lost === undefined ? [] : [damageOf('lost', lost, describeLoss(lost, event, verdict.isExact), hint)]),
    ...(unknown === undefined
      ? []
      : [damageOf('unknown', unknown, describeDoubt(unknown, event, verdict), hint)]),
  ];
}

function damageOf(is: Damage['is'], { missing, slots, names }: Share, message: string, hint: string): Damage {
  return { is, keys: missing, slots, names, message, hint };
}

function describeEvent({ leg, event, master }: Failure): string {
  const target = `the target ${nameOfRef(leg.target)}`;
  return {
    replaced: `${target} was replaced by ${nameOfRef(master)}`,
    restarted: `${target} has restarted`,
    'restarted empty': `${target} has restarted without data`,
    'elected again': `${target} has been a replica since`,
    unclaimed: `${target} had lost its claim to these slots`,
    gone: `${target} is no longer a master of the cluster`,
  }[event];
}

function describeLoss({ missing, slots }: Share, event: string, isExact: boolean): string {
  const keys = `${isExact ? '' : 'About '}${counted(missing, 'key was', 'keys were')}`;
  return `${keys} lost in ${nameSlots(SlotSet.fromRanges(slots))}: ${event}.`;
}

function describeDoubt({ missing, slots }: Share, event: string, verdict?: Verdict): string {
  const ofPresent = verdict?.mayHaveOldCopies
    ? 'its snapshot can have older contents of them, and keys that were deleted since'
    : 'clients may have added keys, or created lost ones anew';
  const but = verdict?.hasUnseen ? 'a master has refused to show some of them' : ofPresent;
  const seen =
    missing > 0
      ? `${counted(missing, 'key is', 'keys are')} missing, and no server shows whether through that, a deletion or an expiry.${verdict?.mayHaveOldCopies ? ' Its snapshot can also have older contents of keys, and keys that were deleted since.' : ''}`
      : `It found ${verdict?.of('lost') === undefined ? 'none' : 'no others'} missing, but ${but}.`;
  return `trib cannot tell whether keys were lost in ${nameSlots(SlotSet.fromRanges(slots))}: ${event}. ${seen}`;
}

function whereToLook(
  { leg, master, oldCopies }: Failure,
  slots: readonly SlotRange[],
  isLost: boolean,
): string {
  const source = nameOfRef(leg.source);
  const replicas = leg.targetReplicas.filter(({ id }) => id !== master.id);
  return [
    ...(oldCopies === 0
      ? []
      : [
          `${source} has restarted too, and has old copies of ${counted(oldCopies, 'key')} of these slots in memory. Bring those back with ${advice`trib fix ${source} --search-multiple-owners`}, and then run ${advice`trib resume ${source}`}.`,
        ]),
    'A copy may still be in:',
    `  - ${fileOf(leg.source)}, or that of its replicas, until the next save`,
    `  - an append only file of ${source} or its replicas, until the next rewrite; it has their deletion too`,
    ...(leg.target.id === master.id
      ? []
      : [`  - ${fileOf(leg.target)}, or its append only file, until it rejoins`]),
    ...replicas.map((replica) => `  - the replica ${nameOfRef(replica)}, until it synchronizes again`),
    '  - your backups',
    `Copy such a file now. ${restoreAdvice(master, slots, isLost)}`,
  ].join('\n');
}

/** `isLost` is false for a master without any data, too: it may have been flushed before it stopped. */
function restoreAdvice(master: NodeRef, slots: readonly SlotRange[], isLost: boolean): string {
  return `${isLost ? 'This' : 'Only if your application misses keys, this'} brings back only these slots, also keys that were deleted since, and overwrites nothing: ${advice`trib restore FILE ${nameOfRef(master)} --range ${formatRanges(slots, ',')}`}`;
}

/** For the keys that a master had before the move. */
export function describeRestart(
  is: Damage['is'],
  missing: number,
  master: Holding,
  what = 'has restarted',
): Damage {
  const [name, share] = [nameOfRef(master), { missing, slots: master.slots, names: [] }];
  const event = `${name}, which had ${counted(master.keys, 'key')} before, ${what}`;
  const message =
    is === 'lost' ? describeLoss(share, `${event} without data`, false) : describeDoubt(share, event);
  const hint = `A copy may still be in your backups, or on a replica of ${name} until it synchronizes again. ${restoreAdvice(master, master.slots, false)}`;
  return damageOf(is, share, message, hint);
}

/** No server shows whether it has saved before it stopped, and a count misses writes that came after it. */
export function describeBareRestart(master: NodeRef): string {
  return `${nameOfRef(master)} has restarted meanwhile. Unless it was shut down cleanly, the latest writes of its clients may be lost. trib cannot check those.`;
}

/** For a master that has not saved what it has received. */
export function describeSilence(master: Holding): Damage {
  const [name, share] = [nameOfRef(master), { missing: 0, slots: master.slots, names: [] }];
  const message = `trib cannot tell whether keys will be lost in ${nameSlots(SlotSet.fromRanges(master.slots))}: ${name} no longer answers, and may not have saved its keys.`;
  const [replica] = master.replicas;
  const hint =
    replica === undefined
      ? 'Count its keys when it is back.'
      : `Do not start it again before a replica has replaced it. See ${advice`trib check ${nameOfRef(replica)}`}.`;
  return damageOf('unknown', share, message, hint);
}

type Election = { readonly master: NodeRef; readonly replica: NodeRef; readonly slots: readonly SlotRange[] };

/** For a replica that trib has had elected, while its master could accept writes. */
export function describeLateElection({ master, replica, slots }: Election): Damage {
  const [former, heir] = [nameOfRef(master), nameOfRef(replica)];
  const message = `trib cannot tell whether writes were lost in ${nameSlots(SlotSet.fromRanges(slots))}: it has had ${heir} elected to save the keys that ${former} lacked, but ${former} may have accepted writes before it heard of that.`;
  const hint = `The logs of both show when ${former} began to serve, and when it became a replica.`;
  return damageOf('unknown', { missing: 0, slots, names: [] }, message, hint);
}

/** For a master that has won its shard back before a run could follow its election. */
export function describeUndoneElection({ master, replica, slots }: Election): Damage {
  const [winner, heir, all] = [nameOfRef(master), nameOfRef(replica), SlotSet.fromRanges(slots)];
  const message = `Writes to ${nameSlots(all)} may be lost: ${heir} had replaced ${winner}, but has followed it again, which undoes the writes in between.`;
  const hint = `The log of ${heir} shows from when to when it was the master.`;
  return damageOf('unknown', { missing: 0, slots: all.ranges(), names: [] }, message, hint);
}

/** For a promotion that an earlier run has asked for. */
export function describeDivergence({ master, replica, slots }: Election): Damage {
  const [former, heir] = [nameOfRef(master), nameOfRef(replica)];
  const message = `trib cannot tell whether writes were lost in ${nameSlots(SlotSet.fromRanges(slots))}: ${heir} has taken over while no run was watching, and a replica had to copy all its data again. That happens if ${former} went on accepting writes.`;
  const hint = `The logs show when ${heir} was elected, and when ${former} heard of that. To go on, resume with --allow-data-loss.`;
  return damageOf('unknown', { missing: 0, slots, names: [] }, message, hint);
}

/** For an import from a source that was replaced, which trib could not cancel. */
export function describeLateImport({ source, target, slots }: HandOver): Damage {
  const [former, taker] = [nameOfRef(source), nameOfRef(target)];
  const message = `trib cannot tell whether writes were lost in ${nameSlots(SlotSet.fromRanges(slots))}: ${taker} has imported them from ${former}, perhaps after a replica had taken the place of that master.`;
  const hint = `The logs show when that replica was elected, and when the import on ${taker} has ended.`;
  return damageOf('unknown', { missing: 0, slots, names: [] }, message, hint);
}

/** `isSeen`: the source says that it has ended its pause. */
export function describeLateHandOver({ source, target, slots }: HandOver, isSeen: boolean): Damage {
  const [giver, taker, which] = [nameOfRef(source), nameOfRef(target), nameSlots(SlotSet.fromRanges(slots))];
  const message = isSeen
    ? `Writes to ${which} may be lost: the hand-over stalled, and ${taker} took the slots after ${giver} had accepted writes again.`
    : `trib cannot tell whether writes were lost in ${which}: ${taker} may have taken them after ${giver} had accepted writes again.`;
  const hint = `The log of ${giver} shows whether and when its pause ran out. Only its append only file, if it has one, has the writes from then until the hand-over.`;
  return damageOf('unknown', { missing: 0, slots, names: [] }, message, hint);
}

/** `isJournaled`: false for a move of empty slots, which has no journal. */
export function describeUnseenEnd({ target, slots }: HandOver, isJournaled: boolean): string {
  const check = isJournaled ? 'trib resume checks that.' : 'Its log shows when the migration has ended.';
  return `trib has not seen the end of the atomic migration of ${nameSlots(SlotSet.fromRanges(slots))}. If ${nameOfRef(target)} takes or announces them late, that undoes the writes in these slots until then. ${check}`;
}

/** For a replica that trib has asked to take over, without learning the result. */
export function describeOpenElection({ master, replica, slots }: Election): Damage {
  const [owner, heir] = [nameOfRef(master), nameOfRef(replica)];
  const message = `trib cannot tell whether writes will be lost: it has asked ${heir} to take over from ${owner}, but has no answer. If ${heir} still does, the writes on ${owner} since its restart are undone.`;
  const hint = `If ${heir} is frozen, kill that server instead of letting it continue. Once it answers, ${advice`trib check ${owner}`} shows which one is the master.`;
  return damageOf('unknown', { missing: 0, slots, names: [] }, message, hint);
}

/** For the moment at which a loss is found. The move goes on, and may take long. */
export function copyFilesNow({ source, target }: Leg, isTargetCutOff: boolean): string {
  const save = inMessage(redisCli(target, '--rdb', 'FILE'));
  const what = isTargetCutOff
    ? `${nameOfRef(target)} is cut off, and can delete its keys when it rejoins. Save them now: ${save}`
    : `Copy ${fileOf(source)} now, and its append only file if it has one: the next save or rewrite overwrites them.`;
  return `Moved keys may be missing; the details follow at the end. ${what}`;
}

/** The same for a target that has restarted between two runs. */
export function copyFilesOfGivers(givers: readonly NodeRef[]): string {
  return `Moved keys may be missing; the details follow at the end. Copy the RDB file of ${givers.map(nameOfRef).join(' and ')} now: the next save overwrites it.`;
}

export function withFilesOfGivers(damage: Damage, givers: readonly NodeRef[]): Damage {
  const files = `The RDB file of ${givers.map(nameOfRef).join(' and ')}, or that of a replica, may have the moved keys until its next save.`;
  return givers.length === 0 ? damage : { ...damage, hint: `${files} ${damage.hint}` };
}

/** For missing keys that a replaced target may bring back. */
export function describeStranded(damage: Damage, { leg, master }: Failure): Damage {
  if (damage.keys === 0) return damage;
  const [former, successor] = [nameOfRef(leg.target), nameOfRef(master)];
  return {
    ...damage,
    is: 'unknown',
    message: `${successor} lacks ${counted(damage.keys, 'moved key')} of ${nameSlots(SlotSet.fromRanges(damage.slots))}. They may be lost: only the former target ${former} can still have them.`,
    hint: `Once ${former} has rejoined or is gone for good, this moves the keys that it still has, and names the others: ${advice`trib resume ${successor}`}`,
  };
}

/** For missing keys in whose slots a former replica of the target has keys, as a master. */
export function describeSplit(damage: Damage, { master }: Failure, holder: NodeRef): Damage {
  const [owner, other] = [nameOfRef(master), nameOfRef(holder)];
  return {
    ...damage,
    is: 'unknown',
    message: `${owner} lacks ${counted(damage.keys, 'moved key')} of ${nameSlots(SlotSet.fromRanges(damage.slots))}. They may be lost, or among the keys that its former replica ${other} has in these slots.`,
    hint: `This gives those keys to their owner: ${advice`trib fix ${owner} --search-multiple-owners`}`,
  };
}

/** For slots without an owner, in which no master has keys. */
export function describeLostClaim(leg: Leg, slots: readonly SlotRange[], missing: number): Damage {
  const [share, target] = [{ missing, slots, names: [] }, nameOfRef(leg.target)];
  const what = `${target} has lost its claim to ${nameSlots(SlotSet.fromRanges(slots))}, and no master that answers has their keys`;
  const repair = `Then ${advice`trib fix ${target}`} gives the slots an owner, and names the missing keys.`;
  return leg.engine === 'durable'
    ? damageOf(
        'unknown',
        share,
        `${what}.`,
        `This machine has copies. Run ${advice`trib fix ${target}`}, and then ${advice`trib resume ${target}`}.`,
      )
    : damageOf(
        'unknown',
        share,
        `About ${counted(missing, 'moved key')} may be lost: ${what}.`,
        `Copy ${fileOf(leg.source)} now, and those of its replicas. ${repair}`,
      );
}

function fileOf(node: Witness): string {
  return `the RDB file of ${nameOfRef(node)}${node.file === undefined ? '' : ` (${node.file})`}`;
}
