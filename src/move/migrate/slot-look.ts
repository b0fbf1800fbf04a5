/** Asks a source which keys of a batch it has, in the request of their MIGRATE. That does not say which keys it has moved. */

import type { Command, Reply } from '../../client/command.ts';
import { repliesByGroup } from '../../client/reply-groups.ts';
import { joined, sumOf } from '../../core/collections.ts';
import { presenceCommands, presenceIn, unseen } from '../../survey/key-presence.ts';
import { countKeysIn, keysIn, listKeys } from '../../survey/slot-keys.ts';
import type { SlotKeys } from '../../transfer/keys-differ.ts';
import type { Sent } from '../../transfer/migrate/sender.ts';
import type { SentBatches } from './drain-ends.ts';
import type { Leftovers, SlotOnSource } from './leftovers.ts';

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
    commands: joined(Object.values(groups)),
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

export interface LooksAround {
  readonly batch: SlotKeys;
  readonly before: SlotLook;
  readonly after: SlotLook;
}

/** The commands before and after the MIGRATE commands of a request. Those of the journal come first. */
export function commandsAround(looks: readonly LooksAround[], ofJournal: readonly Command[]) {
  return {
    prior: joined([ofJournal, ...looks.map(({ before }) => before.commands)]),
    next: joined(looks.map(({ after }) => after.commands)),
  };
}

/** Divides the replies to a request with `commandsAround` among its batches, and notes the keys that have stayed. */
export function outcomeOf(looks: readonly LooksAround[], sent: Sent, leftovers: Leftovers): SentBatches {
  const before = looks.map((look) => look.before.commands);
  const ofJournal = sent.prior.length - sumOf(before, ({ length }) => length);
  const earlier = repliesByGroup(before, sent.prior.slice(ofJournal));
  const later = repliesByGroup(
    looks.map((look) => look.after.commands),
    sent.next,
  );
  const seen = looks.map((look, index) => {
    const [first, last] = [look.before.read(earlier[index] ?? []), look.after.read(later[index] ?? [])];
    return { list: last.list, stayed: leftovers.afterMigrate(look.batch, sent.migrated[index], last, first) };
  });
  return {
    replies: sent.migrated,
    listed: seen.map(({ list }) => list),
    stayed: seen.map(({ stayed }) => stayed),
    prior: sent.prior.slice(0, ofJournal),
  };
}
