/** Lets the target of a move claim slots that the source has let go, if it has missed or lost that claim. */
import type { NodeClient } from '../../client/node-client.ts';
import { rangesOf } from '../../protocol/slots/slot-set.ts';
import { sendAll } from '../../transfer/slot-commands.ts';
import type { MoveContext } from '../context.ts';
import { commandsOf, type Move } from '../protocol.ts';

/** Their keys may have gone with the claim, so the evidence notes them first. Throws a TribError. */
export async function reclaimSlots(
  { step, target }: { readonly step: Move; readonly target: NodeClient },
  slots: readonly number[],
  { evidence }: Pick<MoveContext, 'evidence'>,
): Promise<void> {
  if (slots.length === 0) return;
  if (evidence.legs.length > 0)
    evidence.add({ type: 'unclaimed', slots: rangesOf(slots.toSorted((a, b) => a - b)) });
  await sendAll(target, commandsOf('reclaim', step, slots).commands);
}
