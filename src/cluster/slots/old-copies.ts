/**
 * Judges hidden keys: those that one master has in slots which another serves without sending clients there. They are either keys
 * of an unfinished move, and the only copies, or old copies from a snapshot or a replica that was behind, of which clients may have
 * deleted some since. Only a journal proves which. Without one, trib uses them only if nothing speaks for old copies. Pure.
 */

import { advice, asAlternative, asState, type Remedy } from '../../core/advice.ts';
import { sumOf } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { say, type Text } from '../../core/text.ts';
import { nameSlots, SlotSet } from '../../protocol/slots/slot-set.ts';
import { type Address, formatAddress, mention } from '../../protocol/text/addresses.ts';
import { cutOf } from '../../protocol/text/history.ts';
import { hasAppendOnlyFile, type InfoFields, infoNumber } from '../../protocol/text/info.ts';
import { emptyStreamBytes } from '../outages/broken-moves.ts';

export interface HiddenKeys {
  readonly slot: number;
  readonly keys: number;
  /** How many of them the owner has too. */
  readonly shared: number;
  /** Their master has received enough keys since its start, and shows no sign of older ones. */
  readonly mayHaveArrived?: boolean;
}

/** False only if the server shows that it has started empty. Redis 6 does not count loaded keys, and none counts those of appended commands. */
export function mayHaveLoadedKeys(info: InfoFields): boolean {
  return infoNumber(info, 'rdb_last_load_keys_loaded') !== 0 || hasAppendOnlyFile(info);
}

/** True if its INFO shows that it was promoted, or has started with keys. */
export function mayHaveOldData(info: InfoFields): boolean {
  const isPromoted = (cutOf(info)?.offset ?? -1) >= emptyStreamBytes;
  return isPromoted || Boolean(infoNumber(info, 'rdb_last_load_keys_loaded'));
}

/** All of them if clients would see any key again that the owner lacks, because the others are evidence. Otherwise none. */
export function thoseInDoubt(hidden: readonly HiddenKeys[]): readonly HiddenKeys[] {
  return hidden.some(({ keys, shared }) => shared < keys) ? hidden : [];
}

export function slotsOfKeys(hidden: readonly HiddenKeys[]): SlotSet {
  return new SlotSet(hidden.map(({ slot }) => slot));
}

/** Leaves the choice to the operator. What the counts make more likely comes first. */
export function oldCopiesInDoubt(holder: Address, owner: Address, hidden: readonly HiddenKeys[]): TribError {
  const [from, to] = [mention(holder), formatAddress(owner)];
  const [keys, shared] = [sumOf(hidden, (one) => one.keys), sumOf(hidden, (one) => one.shared)];
  const gather = advice`trib fix ${to} --search-multiple-owners`;
  const remove = say`To delete them, and keep those that ${mention(to)} lacks in a file: ${advice`trib fix ${to} --delete-old-copies`}`;
  // MIGRATE deletes the keys that it has sent, so an unfinished move leaves few on both masters.
  const ways: (Text | Remedy)[] =
    2 * shared > keys && !hidden.every(({ mayHaveArrived }) => mayHaveArrived)
      ? [
          {
            text: say`As most are on both masters, they are probably old copies. ${remove}`,
            discards: 'the old copies',
          },
          asAlternative(
            say`This gives them to ${mention(to)} instead, and so brings back keys that clients have deleted there: ${gather}`,
          ),
        ]
      : [
          say`If a move of these slots to ${from} was not finished, they are the only copies. To give them to ${mention(to)}: ${gather}`,
          {
            text: say`If these slots have moved away from the shard of ${from}, they are old copies. ${remove}`,
            alternative: true,
            discards: 'the old copies',
          },
        ];
  return new TribError(
    'unsafe',
    say`${from} has ${counted(keys, 'key')} of ${nameSlots(slotsOfKeys(hidden))}, which ${mention(to)} serves. ${mention(to)} has ${shared} of them too, and trib cannot tell whether clients have deleted the others.`,
    {
      reason: 'data-at-risk',
      hint: [asState('trib has left them where they are, and clients do not see them.'), ...ways],
    },
  );
}
