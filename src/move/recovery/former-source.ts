/** Guards against the last MIGRATE of a source that a replica has replaced: the target would still restore its keys. */

import { within } from '../../core/clock.ts';
import { say } from '../../core/text.ts';
import { doubtWarning } from '../../events/events.ts';
import { nodesOfShard, shardsIn } from '../../plan/shards.ts';
import type { NodeRef } from '../../plan/steps/step-kind.ts';
import { nameSlots, SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { presenceOf } from '../../survey/presence.ts';
import type { MoveContext } from '../context.ts';
import type { Ends } from '../ends.ts';

const answerMs = 500;

/**
 * Closes the target's connections from replaced sources. A source that is cut off would otherwise deliver old keys when
 * the network heals. `lines`: the view of the target. Throws a TribError.
 */
export async function disconnectFormerSources(
  ends: Ends,
  lines: readonly NodeLine[],
  context: MoveContext,
): Promise<void> {
  const formers = formerSources(ends, context).map(({ id, address }) => ({
    address,
    ip: lines.find((line) => line.id === id)?.ip,
  }));
  if (formers.length > 0)
    await context.guards.of(ends.target).lateKeys.disconnect(formers, ends.target, context);
}

/**
 * Warns of replaced sources that hang while slots are open. A paused server runs its last MIGRATE when it continues,
 * over a new connection, and only the operator can prevent that.
 */
export async function warnOfHungSources(
  ends: Ends,
  open: readonly number[],
  context: MoveContext,
): Promise<void> {
  for (const former of open.length === 0 ? [] : formerSources(ends, context)) {
    // Do not wait for a server that is loading: it has restarted, so it has no MIGRATE left.
    const presence = await within(context.clock, answerMs, presenceOf(former, context, { waitMs: 0 }));
    if (presence === 'there' || presence === 'gone') continue;
    context.emit(
      doubtWarning(
        'late-keys',
        say`The former source ${mention(former)} does not answer. If it is only paused, kill that server instead of letting it continue. Its last MIGRATE would still run, and then old values of keys in ${nameSlots(new SlotSet(open))} can be back.`,
      ),
    );
  }
}

function formerSources({ step }: Ends, { plan }: MoveContext): NodeRef[] {
  return shardsIn(plan)
    .map(nodesOfShard)
    .filter((members) => members.some(({ id }) => id === step.source.id))
    .flat()
    .filter(({ id }) => id !== step.source.id && step.formerIds?.includes(id));
}
