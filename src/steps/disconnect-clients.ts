/** Closes the connections of applications to a server, so that they ask where their data is now. */

import { type Command, ifFailed, type Reply, ReplyError } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import type { Context } from '../context/context.ts';
import { say } from '../core/text.ts';
import { note } from '../events/events.ts';
import { mention } from '../protocol/text/addresses.ts';

export const killCommands: readonly Command[] = ['normal', 'pubsub'].map((type) => [
  'CLIENT',
  'KILL',
  'TYPE',
  type,
]);

export async function disconnectClients(client: NodeClient, context: Context): Promise<void> {
  noteConnectedClients(
    client,
    await client.pipeline(killCommands, { repeatable: true }).catch(ifFailed([])),
    context,
  );
}

/** Tells the operator unless the replies to `killCommands` show that both have worked. */
export function noteConnectedClients(
  { address }: NodeClient,
  replies: readonly Reply[],
  { emit }: Context,
): void {
  if (replies.length > 0 && !replies.some((reply) => reply instanceof ReplyError)) return;
  const message = say`${mention(address)} did not accept CLIENT KILL, so applications may still be connected to it.`;
  emit(note(message));
}
