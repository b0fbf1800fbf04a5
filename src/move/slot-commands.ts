/** Sends commands that change slots so that all take effect. move/protocol.ts builds them, and has their order. */

import { type Command, isBarred, type Reply, ReplyError, refusal } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import { isWaitedFor } from '../client/waiting.ts';
import { advice } from '../core/advice.ts';
import { inChunks } from '../core/collections.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { mention } from '../protocol/text/addresses.ts';
import type { InfoFields } from '../protocol/text/info.ts';
import {
  isNotMasterError,
  isNotReplicated,
  ownsSlotAlready,
  replicatesSetSlot,
} from '../protocol/text/server-replies.ts';
import { dropFailedReplicas } from './failed-replicas.ts';

/** Sends repeatable commands that must all succeed. Throws a TribError ("unsafe" if the node is a replica). */
export async function sendAll(client: NodeClient, commands: readonly Command[]): Promise<void> {
  refuseAny(client, commands, await sendInOrder(client, commands));
}

/** From the first command that the node puts off, all are sent again, one at a time. */
export async function sendInOrder(client: NodeClient, commands: readonly Command[]): Promise<Reply[]> {
  const replies = await sendUntilReplicated(client, commands, 0);
  for (let at = replies.findIndex(isWaitedFor); at >= 0 && at < commands.length; at++) {
    // Only these fail if they are executed twice.
    if (!(replies[at] instanceof ReplyError) && /^(ADD|DEL)SLOTS$/.test(String(commands[at]?.[1]))) continue;
    const [reply = null] = await sendUntilReplicated(client, commands.slice(at, at + 1));
    // IMPORTING only prepares the NODE behind it, which has been executed then.
    replies[at] = reply instanceof ReplyError && ownsSlotAlready(reply.message) ? null : reply;
  }
  return replies;
}

/**
 * A master pauses writes while it hands over to its replica, but not SETSLOT. If it took a slot then, it would stay a
 * master beside its successor, and Redis 7.2 and newer crash on that. The pause holds back a request with this command.
 */
const heldByPause = ['PUBLISH', '__trib__:slots', ''];
/** ADDSLOTS also works on a replica. This write of no keys is held back too, and makes a replica refuse the transaction. */
export const onlyOnMaster = ['MIGRATE', '', 0, '', 0, 0, 'KEYS'];

interface Rights {
  readonly transacts: boolean;
  readonly guards: readonly Command[];
}

const rights = new WeakMap<NodeClient, Rights>();

/**
 * Executes the commands in one transaction with the `guard`, unless that is denied. If MULTI or EXEC is, sends `otherwise`
 * without one. A client must always have the same guard. Throws like sendAll.
 */
export async function sendAtomically(
  client: NodeClient,
  commands: readonly Command[],
  otherwise = commands,
  guard: Command = heldByPause,
): Promise<void> {
  const { transacts, guards } = rights.get(client) ?? (await askRights(client, guard));
  if (!transacts) {
    await sendAll(client, guards);
    return sendAll(client, otherwise);
  }
  const sent: readonly Command[] = [['MULTI'], ...commands, ...guards, ['EXEC']];
  const replies = await client.pipeline(sent, { repeatable: true });
  refuseAny(client, sent, replies);
  const results = replies.at(-1);
  if (!Array.isArray(results))
    throw new TribError('failed', say`${mention(client.address)} did not execute a transaction.`);
  refuseAny(client, commands, results);
}

async function askRights(client: NodeClient, guard: Command): Promise<Rights> {
  const [, ofExec, ofGuard = null] = await client.pipeline([['MULTI'], ['EXEC'], guard], {
    repeatable: true,
  });
  const transacts = !(ofExec instanceof ReplyError) || ofExec.isPassing;
  const found = { transacts, guards: isBarred(ofGuard) ? [] : [guard] };
  rights.set(client, found);
  return found;
}

/** How often to retry a SETSLOT that no replica of a Valkey 8 or newer server acknowledged within two seconds. */
const maxTries = 4;
const ackTimeoutMs = 2000;

/** Sends repeatable, independent commands: those before a refused one take effect. */
export async function sendUntilReplicated(
  client: NodeClient,
  commands: readonly Command[],
  waitMs?: number,
): Promise<Reply[]> {
  const seen = new Map<string, number>();
  for (let tries = 1; ; tries++) {
    const replies = await client.pipeline(commands, { repeatable: true, waitMs });
    if (!replies.some(lacksReplicas)) return replies;
    if (tries >= Math.max(maxTries, (await dropFailedReplicas(client, seen)) / ackTimeoutMs)) return replies;
  }
}

/** Maximum number of connections for SETSLOT to a server that waits for its replicas. */
const maxLanes = 32;

/**
 * Like sendUntilReplicated, for SETSLOT commands in any order. Valkey 8 and newer replies to each after its replicas
 * have it: on a single connection each would take a round trip to the replicas.
 */
export async function sendSetSlots(
  client: NodeClient,
  server: InfoFields,
  commands: readonly Command[],
): Promise<Reply[]> {
  if (!replicatesSetSlot(server)) return sendUntilReplicated(client, commands);
  const slotGroups = inChunks(commands, Math.ceil(commands.length / maxLanes));
  const replies = slotGroups.map((slotGroup, lane) => sendUntilReplicated(client.lane(lane), slotGroup));
  return (await Promise.all(replies)).flat();
}

export function lacksReplicas(reply: Reply): boolean {
  return reply instanceof ReplyError && isNotReplicated(reply.message);
}

/** Throws a TribError for the first refused command: "unsafe" if the node is no longer a master. */
export function refuseAny(client: NodeClient, commands: readonly Command[], replies: readonly Reply[]): void {
  for (let index = 0; index < commands.length; index++) {
    const reply = replies[index];
    if (!(reply instanceof ReplyError)) continue;
    if (isNotMasterError(reply.message)) {
      throw new TribError('unsafe', say`${mention(client.address)} is no longer a master.`, {
        hint: say`It failed over while slots were moving. See ${advice`trib check`}, then make a new plan.`,
      });
    }
    if (lacksReplicas(reply)) throw new SetSlotNotReplicated(client);
    throw refusal(client.address, commands[index] as Command, reply);
  }
}

export class SetSlotNotReplicated extends TribError {
  constructor({ address }: NodeClient) {
    super(
      'failed',
      say`${mention(address)} refused CLUSTER SETSLOT, because a replica does not acknowledge it (NOREPLICAS).`,
      {
        hint: 'This server changes slots only together with its replicas. Continue when that replica is in sync, or stop it. If its machine has failed, allow CLIENT KILL, or wait for repl-timeout.',
      },
    );
  }
}
