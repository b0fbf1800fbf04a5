/** Lets the target of a move claim slots that the source has let go, if it has missed or lost that claim. */

import { ifFailed } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { peerOfLine } from '../../client/peer.ts';
import { advice } from '../../core/advice.ts';
import { sumOf } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { poll } from '../../core/poll.ts';
import { say } from '../../core/text.ts';
import { type MoveSlots, nameOfRef } from '../../plan/plan.ts';
import { nameSlots, rangesOf, SlotSet } from '../../protocol/slots/slot-set.ts';
import { formatAddress, mention } from '../../protocol/text/addresses.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { fetchOwnNode } from '../../survey/cluster-nodes.ts';
import { countKeys } from '../../survey/slot-keys.ts';
import type { MoveContext } from '../context.ts';
import { commandsOf } from '../protocol.ts';
import { takeGivenUp } from '../releases/given-up-slots.ts';
import { sendAll } from '../slot-commands.ts';

const answering = { timeoutMs: 1000, waitMs: 0 };
/** How long to wait for a former target, which may have just come back. trib asks a silent node again only after 5 s. */
const returnWithinMs = 7000;

/**
 * Has the target claim the slots. Records them as unclaimed first, so that their keys get checked: a master deletes the
 * keys of a slot that it loses. Throws a TribError.
 */
export async function reclaimSlots(
  { step, target }: { readonly step: Pick<MoveSlots, 'source' | 'target'>; readonly target: NodeClient },
  slots: readonly number[],
  context: Pick<MoveContext, 'journal' | 'pool' | 'clock'>,
): Promise<void> {
  if (slots.length === 0) return;
  const { journal } = context;
  journal.markSent(slots);
  if (journal.attempts.length > 0) journal.recordUnclaimed(rangesOf(slots.toSorted((a, b) => a - b)));
  const take = () => sendAll(target, commandsOf('reclaim', step, slots).commands);
  await takeGivenUp(step.target, slots, take, context);
}

/**
 * Throws a TribError ("unsafe") if only a former target has the keys of the slots, because it would delete them on
 * losing its claim. That happens if a replica is promoted during an atomic import, which drops the imported keys, and
 * the source releases the slots afterwards. `lines`: the view of the source.
 */
export async function refuseBesideOnlyCopy(
  { step, target }: { readonly step: MoveSlots; readonly target: NodeClient },
  lines: readonly NodeLine[],
  slots: readonly number[],
  { pool, clock, journal }: Pick<MoveContext, 'pool' | 'clock' | 'journal'>,
): Promise<void> {
  for (const line of lines.filter(({ id }) => step.formerIds?.includes(id))) {
    const former = pool.at(peerOfLine(line));
    const given = new SlotSet(slots).within(line.slots);
    if (given.size === 0 || sumOf(await countKeys(target, [...given])) > 0) continue;
    const mayReturn = journal.handOvers.some((handOver) => handOver.target.id === line.id);
    const own = await poll(() => fetchOwnNode(former, answering).catch(ifFailed(undefined)), {
      clock,
      timeoutMs: mayReturn ? returnWithinMs : 0,
    });
    const claimed = [...given.within(own?.slots ?? [])];
    const keys = claimed.length === 0 ? 0 : sumOf(await countKeys(former, claimed));
    if (keys === 0) continue;
    const [name, promoted] = [formatAddress(former.address), nameOfRef(step.target)];
    throw new TribError(
      'unsafe',
      say`${mention(name)} was replaced by ${mention(promoted)}, but has taken ${nameSlots(claimed)}, and has the only copy of their ${counted(keys, 'key')}.`,
      {
        reason: 'data-at-risk',
        node: name,
        hint: say`Do not stop that server. Once it reaches the other nodes, this moves the keys to ${mention(promoted)}: ${advice`trib resume ${promoted}`}`,
      },
    );
  }
}
