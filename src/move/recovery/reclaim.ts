/** Lets the target of a move claim slots that the source has let go, if it has missed or lost that claim. */
import { ifFailed } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { peerOfLine } from '../../client/peer.ts';
import { advice } from '../../core/advice.ts';
import { sumOf } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { poll } from '../../core/poll.ts';
import { type MoveSlots, nameOfRef } from '../../plan/plan.ts';
import { nameSlots, rangesOf, SlotSet } from '../../protocol/slots/slot-set.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { fetchOwnNode } from '../../survey/cluster-nodes.ts';
import { countKeys } from '../../survey/slot-keys.ts';
import type { MoveContext } from '../context.ts';
import { commandsOf } from '../protocol.ts';
import { takeGivenUp } from '../releases/given-up-slots.ts';
import { sendAll } from '../slot-commands.ts';

const answering = { timeoutMs: 1000, waitMs: 0 };
/** The source may have heard of the claim just now. trib asks a node that was silent again after 5 s. */
const returnWithinMs = 7000;

/** Their keys may have gone with the claim, so the evidence notes them first. Throws a TribError. */
export async function reclaimSlots(
  { step, target }: { readonly step: Pick<MoveSlots, 'source' | 'target'>; readonly target: NodeClient },
  slots: readonly number[],
  context: Pick<MoveContext, 'evidence' | 'pool' | 'clock'>,
): Promise<void> {
  if (slots.length === 0) return;
  const { evidence } = context;
  evidence.markSent(slots);
  if (evidence.attempts.length > 0)
    evidence.add({ type: 'unclaimed', slots: rangesOf(slots.toSorted((a, b) => a - b)) });
  const take = () => sendAll(target, commandsOf('reclaim', step, slots).commands);
  await takeGivenUp(step.target, slots, take, context);
}

/**
 * A replica that is promoted during an atomic import drops its keys. If the source has let go of the slots after that, only the
 * former target has them, and deletes them when it loses its claim. `lines`: the view of the source. Throws a TribError ("unsafe").
 */
export async function refuseBesideOnlyCopy(
  { step, target }: { readonly step: MoveSlots; readonly target: NodeClient },
  lines: readonly NodeLine[],
  slots: readonly number[],
  { pool, clock, evidence }: Pick<MoveContext, 'pool' | 'clock' | 'evidence'>,
): Promise<void> {
  for (const line of lines.filter(({ id }) => step.formerIds?.includes(id))) {
    const former = pool.at(peerOfLine(line));
    const given = new SlotSet(slots).within(line.slots);
    if (given.size === 0 || sumOf(await countKeys(target, [...given])) > 0) continue;
    const mayReturn = evidence.handOvers.some((handOver) => handOver.target.id === line.id);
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
      `${name} was replaced by ${promoted}, but has taken ${nameSlots(claimed)}, and has the only copy of their ${counted(keys, 'key')}.`,
      {
        hint: `Do not stop that server. Once it reaches the other nodes, this moves the keys to ${promoted}: ${advice`trib resume ${promoted}`}`,
      },
    );
  }
}
