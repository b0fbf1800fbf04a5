/** Words a verdict: how many keys, in which slots, after which event, and where a copy may still be. Pure. */

import { redisCli } from '../../cluster/remedies/remedy.ts';
import { advice } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { joinText, say, type Text } from '../../core/text.ts';
import type { NodeRef } from '../../plan/steps/step-kind.ts';
import { nameOfRef } from '../../plan/steps/step-kind.ts';
import type { SlotRange } from '../../protocol/slots/slot-set.ts';
import { formatRanges, nameSlots, SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { HandOver, LossReport, MasterInventory, MoveAttempt, ServerStats } from '../evidence/records.ts';
import type { KeyFates } from '../judge/key-fates.ts';
import type { FailureVerdict, TargetFailure } from '../judge/verdict.ts';

type Words = readonly [message: Text, hint: Text];

export function inWords(verdict: FailureVerdict): LossReport {
  const { is, cause, slots, keys, checked, names = [] } = verdict;
  const [message, hint] = wordsOf(verdict, nameSlots(SlotSet.fromRanges(slots)));
  return { is, cause, slots, keys, checked, names, message: say`${message}`, hint: say`${hint}` };
}

function wordsOf(verdict: FailureVerdict, slots: Text): Words {
  if ('failure' in verdict) return ofTarget(verdict, slots);
  if ('handOver' in verdict) return ofMigration(verdict, slots);
  if ('replica' in verdict) return ofElection(verdict, slots);
  return 'master' in verdict ? ofMaster(verdict, slots) : ofOwners(verdict, slots);
}

function ofTarget(verdict: Extract<FailureVerdict, { failure: unknown }>, slots: Text): Words {
  const { failure } = verdict;
  const { fates } = failure;
  const [former, master] = [mention(failure.attempt.target), nameOfRef(failure.master)];
  const lack = say`${mention(master)} lacks ${counted(verdict.keys, 'moved key')} of ${slots}. They may be lost`;
  if (verdict.cause === 'keys-on-former-replica')
    return [
      say`${lack}, or among the keys that its former replica ${mention(verdict.holder)} has in these slots.`,
      say`This gives those keys to their owner: ${advice`trib fix ${master} --search-multiple-owners`}`,
    ];
  if (verdict.cause === 'keys-on-former-target')
    return [
      say`${lack}: only the former target ${former} can still have them.`,
      say`Once ${former} has rejoined or is gone for good, this moves the keys that it still has, and names the others: ${advice`trib resume ${master}`}`,
    ];
  return [
    ofKeys(verdict, slots, say`the target ${former} ${describeChange(failure)}`, fates),
    whatToDo(failure),
  ];
}

/** Older files are advised only for keys without a copy here, because restoring them can bring deleted keys back. */
function whatToDo(failure: TargetFailure): Text {
  const { fates, change, master, files, oldCopies } = failure;
  if (fates.copies.keys > 0)
    return say`This machine has copies of ${counted(fates.copies.keys, 'key')}. To put them back: ${advice`trib resume ${nameOfRef(master)}`}`;
  const revived =
    fates.unproven > 0 ? ['Delete those of these keys again that your application had deleted.'] : [];
  const isCovered =
    files.length + revived.length > 0 &&
    fates.missing === fates.setAside &&
    fates.incompleteIds.size + oldCopies === 0;
  const isLost = fates.of('lost') !== undefined && change.is !== 'restarted empty';
  return joinText([
    ...files,
    ...revived,
    ...(isCovered ? [] : [whereToLook(failure, fates.slots.ranges(), isLost)]),
  ]);
}

function describeChange({ attempt, change, master }: TargetFailure): Text {
  if (change.is === 'gone') return 'is no longer a master of the cluster';
  if (master.id !== attempt.target.id) return say`was replaced by ${mention(master)}`;
  if (change.is === 'unchanged') return 'had lost its claim to these slots';
  if (change.is === 'changed more than once') return 'has been a replica since';
  return change.is === 'restarted empty' ? 'has restarted without data' : 'has restarted';
}

function ofKeys({ is, keys }: FailureVerdict, slots: Text, event: Text, fates?: KeyFates): Text {
  if (is === 'lost')
    return say`${fates?.isExact ? '' : 'About '}${counted(keys, 'key was', 'keys were')} lost in ${slots}: ${event}.`;
  if (keys === 0 && fates !== undefined && fates.unproven > 0)
    return say`trib cannot tell whether keys were lost or deleted in ${slots}: ${event}. It could not write their copies to a file, so it has put back ${counted(fates.unproven, 'key')}.`;
  const ofPresent = fates?.mayHaveOldCopies
    ? 'its snapshot can have older contents of them, and keys that were deleted since'
    : 'clients may have added keys, or created lost ones anew';
  const but = fates?.hasUnseen ? 'a master has refused to show some of them' : ofPresent;
  const seen =
    keys > 0
      ? `${counted(keys, 'key is', 'keys are')} missing, and no server shows whether through that, a deletion, an expiry or an eviction.${fates?.mayHaveOldCopies ? ' Its snapshot can also have older contents of keys, and keys that were deleted since.' : ''}`
      : `It found ${fates?.of('lost') === undefined ? 'none' : 'no others'} missing, but ${but}.`;
  return say`trib cannot tell whether keys were lost in ${slots}: ${event}. ${seen}`;
}

function ofOwners(verdict: Extract<FailureVerdict, { attempt: unknown }>, slots: Text): Words {
  const { attempt, keys, hasCopies } = verdict;
  const target = nameOfRef(attempt.target);
  const what = say`${mention(target)} has lost its claim to ${slots}, and no master that answers has their keys`;
  return hasCopies
    ? [
        say`${what}.`,
        say`This machine has copies. Run ${advice`trib fix ${target}`}, and then ${advice`trib resume ${target}`}.`,
      ]
    : [
        say`About ${counted(keys, 'moved key')} may be lost: ${what}.`,
        say`Copy ${fileOf(attempt.source)} now, and those of its replicas. Then ${advice`trib fix ${target}`} gives the slots an owner, and names the missing keys.`,
      ];
}

function ofMaster(verdict: Extract<FailureVerdict, { master: MasterInventory }>, slots: Text): Words {
  const { master, isReplaced, sources = [] } = verdict;
  const [name, [replica]] = [mention(master), master.replicas];
  if (verdict.cause === 'master-silent')
    return [
      say`trib cannot tell whether keys will be lost in ${slots}: ${name} no longer answers, and may not have saved its keys.`,
      replica === undefined
        ? 'Count its keys when it is back.'
        : say`Do not start it again before a replica has replaced it. See ${advice`trib check ${nameOfRef(replica)}`}.`,
    ];
  const what = isReplaced
    ? 'has been replaced'
    : `has restarted${verdict.is === 'lost' ? ' without data' : ''}`;
  const files = say`The RDB file of ${joinText(sources.map(mention), ' and ')}, or that of a replica, may have the moved keys until its next save. `;
  return [
    verdict.checked.length === 0
      ? say`trib cannot tell whether keys were lost in ${slots}: ${name} ${what}, and the journal ends before their move.`
      : ofKeys(verdict, slots, say`${name}, which had ${counted(master.keys, 'key')} before, ${what}`),
    say`${sources.length > 0 ? files : ''}A copy may still be in your backups, or on a replica of ${name} until it synchronizes again. ${restoreAdvice(master, verdict.slots, false)}`,
  ];
}

function ofElection(verdict: Extract<FailureVerdict, { replica: unknown }>, slots: Text): Words {
  const [master, replica] = [nameOfRef(verdict.master), mention(verdict.replica)];
  switch (verdict.cause) {
    case 'late-election':
      return [
        say`trib cannot tell whether writes were lost in ${slots}: it has had ${replica} elected to save the keys that ${mention(master)} lacked, but ${mention(master)} may have accepted writes before it heard of that.`,
        say`The logs of both show when ${mention(master)} began to serve, and when it became a replica.`,
      ];
    case 'open-election':
      return [
        say`trib cannot tell whether writes will be lost: it has asked ${replica} to take over from ${mention(master)}, but has no answer. If ${replica} still does, the writes on ${mention(master)} since its restart are undone.`,
        say`If ${replica} is frozen, kill that server instead of letting it continue. Once it answers, ${advice`trib check ${master}`} shows which one is the master.`,
      ];
    case 'undone-election':
      return [
        say`Writes to ${slots} may be lost: ${replica} had replaced ${mention(master)}, but has followed it again, which undoes the writes in between.`,
        say`The log of ${replica} shows from when to when it was the master.`,
      ];
    case 'unseen-election':
      return [
        say`trib cannot tell whether writes were lost in ${slots}: ${replica} has taken over while no run was watching, and a replica had to copy all its data again. That happens if ${mention(master)} went on accepting writes.`,
        say`The logs show when ${replica} was elected, and when ${mention(master)} heard of that. To go on, resume with --allow-data-loss.`,
      ];
  }
}

function ofMigration(
  { cause, handOver, isSeen }: Extract<FailureVerdict, { handOver: unknown }>,
  slots: Text,
): Words {
  const [source, target] = [mention(handOver.source), mention(handOver.target)];
  if (cause === 'late-import')
    return [
      say`trib cannot tell whether writes were lost in ${slots}: ${target} has imported them from ${source}, perhaps after a replica had taken the place of that master.`,
      say`The logs show when that replica was elected, and when the import on ${target} has ended.`,
    ];
  return [
    isSeen
      ? say`Writes to ${slots} may be lost: the hand-over stalled, and ${target} took the slots after ${source} had accepted writes again.`
      : say`trib cannot tell whether writes were lost in ${slots}: ${target} may have taken them after ${source} had accepted writes again.`,
    say`The log of ${source} shows whether and when its pause ran out. Only its append only file, if it has one, has the writes from then until the hand-over.`,
  ];
}

function whereToLook(
  { attempt, master, oldCopies }: TargetFailure,
  slots: readonly SlotRange[],
  isLost: boolean,
): Text {
  const source = nameOfRef(attempt.source);
  const replicas = attempt.targetReplicas.filter(({ id }) => id !== master.id);
  const others = [
    'its append only file',
    ...(attempt.sourceReplicas.length === 0 ? [] : ['the files of its replicas']),
    ...(attempt.target.id === master.id
      ? []
      : [say`the files of ${mention(attempt.target)} until it rejoins`]),
    ...replicas.map((replica) => say`the replica ${mention(replica)} until it synchronizes again`),
  ];
  return joinText([
    ...(oldCopies === 0
      ? []
      : [
          say`${mention(source)} has restarted too, and has old copies of ${counted(oldCopies, 'key')} of these slots in memory. Bring those back with ${advice`trib fix ${source} --search-multiple-owners`}, and then run ${advice`trib resume ${source}`}.`,
        ]),
    say`Copy ${fileOf(attempt.source)} now: it may have the keys until the next save. So may ${joinText(others, ', ')}, and your backups.`,
    restoreAdvice(master, slots, isLost),
  ]);
}

/**
 * Advises `trib restore`, with a caveat unless `isLost`. A master that has restarted empty gets the caveat too: it may
 * have been flushed before it stopped.
 */
function restoreAdvice(master: NodeRef, slots: readonly SlotRange[], isLost: boolean): Text {
  return say`${isLost ? 'Restore' : 'Only if your application misses keys, restore'} these slots from such a FILE. This overwrites nothing, but can bring deleted keys back: ${advice`trib restore FILE ${nameOfRef(master)} --range ${formatRanges(slots, ',')}`}`;
}

/** Words the warning that trib has not seen an atomic migration end. `isJournaled`: false for a move of empty slots. */
export function describeUnseenEnd({ target, slots }: HandOver, isJournaled: boolean): Text {
  const check = isJournaled ? 'trib resume checks that.' : 'Its log shows when the migration has ended.';
  return say`trib has not seen the end of the atomic migration of ${nameSlots(SlotSet.fromRanges(slots))}. If ${mention(target)} takes or announces them late, that undoes the writes in these slots until then. ${check}`;
}

/** Words the warning to copy the files that may have missing keys. It comes at once, because the move may take long. */
export function copyFilesNow({ source, target }: MoveAttempt, isTargetCutOff: boolean): Text {
  const save = redisCli(target, '--rdb', 'FILE');
  const what = isTargetCutOff
    ? say`${mention(target)} is cut off, and can delete its keys when it rejoins. Save them now: ${save}`
    : say`Copy ${fileOf(source)} now, and its append only file if it has one: the next save or rewrite overwrites them.`;
  return say`Moved keys may be missing; the details follow at the end. ${what}`;
}

/** Like `copyFilesNow`, for a target that has restarted between two runs. */
export function copyFilesOfSources(sources: readonly NodeRef[]): Text {
  return say`Moved keys may be missing; the details follow at the end. Copy the RDB file of ${joinText(sources.map(mention), ' and ')} now: the next save overwrites it.`;
}

function fileOf(node: ServerStats): Text {
  return say`the RDB file of ${mention(node)}${node.file === undefined ? '' : ` (${node.file})`}`;
}
