/** Asks a master whether it reads a value of a module, without writing a key. */
import { ReplyError } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { payloadOf, type RawObject } from '../../protocol/rdb/raw-object.ts';
import { keySlot } from '../../protocol/slots/key-slot.ts';
import type { SlotRange } from '../../protocol/slots/slot-set.ts';
import { hasFunctions, isUnreadablePayload } from '../../protocol/text/server-replies.ts';

interface Probed {
  readonly slots: readonly SlotRange[];
  readonly payloadVersion: number;
}

/**
 * RESTORE decodes a value before it checks the time to live, and creates no key that has expired. Servers before 7.0
 * may create such a key briefly, and a node without slots redirects the command; these only show whether they have
 * any module. Undefined if the reply does not tell. Throws a TribError.
 */
export async function askReadsValue(
  client: NodeClient,
  { slots, payloadVersion }: Probed,
  object: RawObject,
): Promise<boolean | undefined> {
  const command =
    slots.length > 0 && hasFunctions(payloadVersion)
      ? ['RESTORE', probeKeyIn(slots), 1, payloadOf(object), 'ABSTTL']
      : ['MODULE', 'LIST'];
  const [reply] = await client.pipeline([command], { repeatable: true });
  if (reply instanceof ReplyError) return isUnreadablePayload(reply.message) ? false : undefined;
  if (Array.isArray(reply)) return reply.length === 0 ? false : undefined;
  return true;
}

/** An unused key in one of these slots. */
export function probeKeyIn(slots: readonly SlotRange[]): string {
  for (let number = 0; ; number++) {
    const key = `trib:module-check:${number}`;
    const slot = keySlot(key);
    if (slots.some(({ first, last }) => first <= slot && slot <= last)) return key;
  }
}
