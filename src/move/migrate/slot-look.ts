/** Asks a source which keys of a batch it has, in the request of their MIGRATE. That does not say which keys it has moved. Pure. */

import type { Command, Reply } from '../../client/command.ts';
import { repliesByGroup } from '../../client/reply-groups.ts';
import { presenceCommands, presenceIn, unseen } from '../../survey/key-presence.ts';
import { countKeysIn, keysIn, listKeys } from '../../survey/slot-keys.ts';
import type { SlotKeys } from '../../transfer/keys-differ.ts';
import type { SlotOnSource } from './leftovers.ts';

/** A list alone can miss any key of a large slot: a server that resizes its table lists other keys each time. */
interface Questions {
  /** How many keys to list; 0 for no list. */
  readonly listed: number;
  readonly counts: boolean;
  readonly asksEach: boolean;
  /** The source imports the slot. */
  readonly imports: boolean;
}

export interface SlotLook {
  readonly commands: readonly Command[];
  /** Takes the replies to `commands`. */
  read(replies: readonly Reply[]): SlotOnSource & { readonly list: Reply };
}

export function lookAt(
  { slot, database, keys }: SlotKeys,
  { listed, counts, asksEach, imports }: Questions,
): SlotLook {
  const asked = unseen(asksEach ? keys : [], database);
  const groups = {
    lists: listed > 0 ? [listKeys(slot, listed)] : [],
    counts: counts ? [countKeysIn(slot)] : [],
    times: presenceCommands(asked, imports),
  };
  return {
    commands: Object.values(groups).flat(),
    read(replies) {
      const {
        lists: [list = null],
        counts: [count],
        times,
      } = repliesByGroup(groups, replies);
      const { present } = presenceIn(asked, times, 0, 0);
      return { list, count, keys: keysIn(list).concat(present.map(({ key }) => key)) };
    },
  };
}
