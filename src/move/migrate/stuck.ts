/** Builds the errors for keys that were not moved. */

import { redisCli } from '../../cluster/remedies/remedy.ts';
import { advice, asAlternative, type Remedy, withFlag } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { keyLines } from '../../core/key-lines.ts';
import { type AdvisedCommand, joinText, say, type Text } from '../../core/text.ts';
import type { MoveAttempt } from '../../losses/evidence/records.ts';
import { SlotSet, slotList } from '../../protocol/slots/slot-set.ts';
import { formatAddress, mention } from '../../protocol/text/addresses.ts';
import { cutOf, hasRestarted } from '../../protocol/text/history.ts';
import { hasTrait } from '../../protocol/text/releases.ts';
import { versionOf } from '../../protocol/text/server-replies.ts';
import { differOnTwoNodes, type KeysDiffer, keysOfSlots, type SlotKeys } from '../../transfer/keys-differ.ts';
import type { Ends } from '../ends.ts';
import {
  allowMore,
  keysSkipped,
  keysTooLarge,
  raiseTimeout,
  type StuckSlot,
  stuckBecause,
} from './stuck-slot.ts';

const chooseCopies = say`Delete the wrong copies, or move the slots again with --replace to keep the values of the source. On the target, send ASKING before GET or DEL, and do not follow redirections.`;
const ofExpiry = 'Another expiry counts as a difference, as after a MIGRATE that arrived late.';
const afterFailover = say`After a failover or a restart, the source may have old copies of these keys, or clients may have created them anew there. --replace would destroy the contents on the target: compare the two copies of each key, merge them if need be, and keep one. If a client has deleted one by then, the other is back.`;

/** The error for slots that stay open. Differing keys are reported before others. */
export function whyStuck(
  ends: Ends,
  stuck: readonly StuckSlot[],
  attempts: readonly MoveAttempt[],
): TribError {
  const [differing, large] = [stuckBecause(stuck, 'differs'), stuckBecause(stuck, 'too large')];
  if (differing.length > 0) return keysDiffer(ends, differing, attempts);
  const { source, step } = ends;
  if (large.length > 0)
    return keysTooLarge(source.address, large, [
      say`${stayOpen(large)} ${raiseTimeout}, then move again.`,
      ...atomicWay(ends),
    ]);
  const skipped = stuckBecause(stuck, 'skipped');
  const way = say`from ${mention(source.address)} to ${mention(step.target.address)}`;
  return keysSkipped(
    skipped,
    say`${stayOpen(skipped)} Move the slots ${way} again with ${allowMore}, or reduce the size of the keys.`,
  );
}

/** An atomic migration sends a large collection in parts, but cannot take over an open slot. */
function atomicWay({ step, sourceInfo, targetInfo }: Ends): Remedy[] {
  if (![sourceInfo, targetInfo].every((info) => hasTrait(versionOf(info), 'atomic-migration'))) return [];
  const rollBack = advice`trib fix ${formatAddress(step.source.address)} --roll-back`;
  return [
    asAlternative(
      say`To let the servers move these slots instead, without copies, close them with ${rollBack}, and run your command again with --engine atomic.`,
    ),
  ];
}

function keysDiffer(
  { step, source, sourceInfo, target, targetForSource }: Ends,
  stuck: readonly SlotKeys[],
  attempts: readonly MoveAttempt[],
): KeysDiffer {
  const isRestarted = attempts.some(
    (attempt) => attempt.source.id === source.id && hasRestarted(attempt.source, sourceInfo),
  );
  // Without a journal, only its replication history shows that the source has replaced another master.
  const isSuccessor = step.formerIds !== undefined || cutOf(sourceInfo) !== undefined;
  const hasFailedInReturn = attempts.some(
    (attempt) => attempt.isReturn === true && attempt.isContinued === true,
  );
  const mayReplace = !isSuccessor && !isRestarted && !hasFailedInReturn;
  const database = String(stuck[0]?.database ?? 0);
  const onSource = (...words: string[]): AdvisedCommand =>
    redisCli(source, ...(database === '0' ? [] : ['-n', database]), ...words);
  const { host, port } = targetForSource;
  const login = target.acceptedCredentials && [
    'auth2',
    target.acceptedCredentials.username ?? 'default',
    'PASSWORD',
  ];
  const ways = [
    afterFailover,
    say`To read the target's copy, send ASKING there first. To keep it: ${onSource('del', 'KEY')}`,
    say`To keep the source's copy: ${onSource('migrate', host, String(port), 'KEY', database, '5000', 'replace', ...(login ?? []))}`,
  ];
  return differOnTwoNodes(
    source.address,
    target.address,
    stuck.map((keys) => ({ ...keys, nodes: [source.address, target.address] })),
    say`${stayOpen(stuck)} ${mayReplace ? chooseCopies : joinText(ways)}\n${ofExpiry}`,
    mayReplace,
  );
}

/** For keys found before anything was moved. */
export function keysRefused(ends: Ends, found: readonly SlotKeys[]): TribError {
  return new TribError(
    'unsafe',
    joinText([
      say`*** ${mention(ends.source.address)} has key(s) too large for the allowed pause:`,
      ...keyLines(keysOfSlots(found)),
    ]),
    {
      hint: withFlag(
        'None of its slots were moved. Increase --max-pause, use --big-keys alone to send each such key alone, or use --big-keys skip to leave them.',
        '--max-pause',
        '--big-keys alone',
        '--big-keys skip',
      ),
    },
  );
}

function stayOpen(stuck: readonly SlotKeys[]): Text {
  const slots = new SlotSet(stuck.map(({ slot }) => slot)).ranges();
  return say`Slots ${slotList(slots)} stay open, and both masters keep their keys.`;
}
