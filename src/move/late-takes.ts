/**
 * Keeps a command that takes slots from arriving after the move was given up. A kernel or a proxy can deliver it minutes after
 * trib has stopped waiting, or has died. The target would then own slots whose keys are on the source. So the connection of such
 * commands has a name, and whoever closes or rolls back a slot first closes the other connections with that name.
 */

import { ReplyError } from '../client/command.ts';
import type { Connection } from '../client/connection.ts';
import type { NodeClient } from '../client/node-client.ts';
import { parseClients } from '../protocol/text/client-list.ts';

const name = 'trib-takes-slots';
const named = new WeakSet<Connection>();

/** Call it right before such a command. A node may deny the name. Throws a TribError. */
export async function nameTaker(target: NodeClient): Promise<void> {
  const connection = await target.connect();
  if (named.has(connection)) return;
  await target.pipeline([['CLIENT', 'SETNAME', name]]);
  named.add(connection);
}

/** Call it before the state of the slots is read. A move that is running connects again. Throws a TribError. */
export async function cutOffTakers(target: NodeClient): Promise<void> {
  const [list] = await target.pipeline([['CLIENT', 'LIST', 'TYPE', 'normal']], { repeatable: true });
  const idle = (list instanceof ReplyError ? [] : parseClients(String(list))).filter(
    (client) => client.name === name && client.idleSeconds > 0,
  );
  if (idle.length > 0)
    await target.pipeline(
      idle.map(({ id }) => ['CLIENT', 'KILL', 'ID', id]),
      { repeatable: true },
    );
}
