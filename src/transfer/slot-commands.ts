/** Builds CLUSTER SETSLOT commands, and sends them so that all take effect. Callers determine their order. */

import { type Command, type Reply, ReplyError, refusal } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import { isWaitedFor } from '../client/waiting.ts';
import { advice } from '../core/advice.ts';
import { inChunks } from '../core/collections.ts';
import { TribError } from '../core/errors.ts';
import type { MoveSlots } from '../plan/plan.ts';
import { formatAddress } from '../protocol/text/addresses.ts';
import type { InfoFields } from '../protocol/text/info.ts';
import {
  isNotMasterError,
  isNotReplicated,
  ownsSlotAlready,
  replicatesSetSlot,
} from '../protocol/text/server-replies.ts';

type State = 'IMPORTING' | 'MIGRATING' | 'NODE';

export function setSlots(slots: readonly number[], state: State, nodeId: string): Command[] {
  return slots.map((slot) => ['CLUSTER', 'SETSLOT', slot, state, nodeId]);
}

/** Commands that close slots. */
export function setStable(slots: readonly number[]): Command[] {
  return slots.map((slot) => ['CLUSTER', 'SETSLOT', slot, 'STABLE']);
}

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
const rights = new WeakMap<NodeClient, { readonly transacts: boolean; readonly guard: readonly Command[] }>();

/**
 * Executes the commands in one transaction, or `otherwise` without one if the node denies MULTI or EXEC. Both wait for
 * the end of a manual failover, unless PUBLISH is denied. Throws like sendAll.
 */
export async function sendAtomically(
  client: NodeClient,
  commands: readonly Command[],
  otherwise = commands,
): Promise<void> {
  let allowed = rights.get(client);
  if (allowed === undefined) {
    const replies = await client.pipeline([['MULTI'], ['EXEC'], heldByPause], { repeatable: true });
    const [, transacts = true, publishes] = replies.map(
      (reply) => !(reply instanceof ReplyError) || reply.isPassing,
    );
    allowed = { transacts, guard: publishes ? [heldByPause] : [] };
    rights.set(client, allowed);
  }
  if (!allowed.transacts) return sendAll(client, [...allowed.guard, ...otherwise]);
  const sent: readonly Command[] = [['MULTI'], ...commands, ...allowed.guard, ['EXEC']];
  const replies = await client.pipeline(sent, { repeatable: true });
  refuseAny(client, sent, replies);
  const results = replies.at(-1);
  if (!Array.isArray(results))
    throw new TribError('failed', `${formatAddress(client.address)} did not execute a transaction.`);
  refuseAny(client, commands, results);
}

/** How often to retry a SETSLOT that no replica of a Valkey 8 or newer server acknowledged within two seconds. */
const maxTries = 4;

/** Sends repeatable, independent commands: those before a refused one take effect. */
export async function sendUntilReplicated(
  client: NodeClient,
  commands: readonly Command[],
  waitMs?: number,
): Promise<Reply[]> {
  for (let tries = 1; ; tries++) {
    const replies = await client.pipeline(commands, { repeatable: true, waitMs });
    if (tries === maxTries || !replies.some(lacksReplicas)) return replies;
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
  const portions = inChunks(commands, Math.ceil(commands.length / maxLanes));
  const replies = portions.map((portion, lane) => sendUntilReplicated(client.lane(lane), portion));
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
      throw new TribError('unsafe', `${formatAddress(client.address)} is no longer a master.`, {
        hint: `It failed over while slots were moving. See ${advice`trib check`}, then make a new plan.`,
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
      `${formatAddress(address)} refused CLUSTER SETSLOT, because a replica does not acknowledge it (NOREPLICAS).`,
      {
        hint: 'This server changes slots only together with its replicas. Continue when that replica is in sync, or stop it.',
      },
    );
  }
}

/** Makes the target take slots that no node claims, with a new config epoch. */
export async function takeUnclaimed(
  step: MoveSlots,
  target: NodeClient,
  slots: readonly number[],
): Promise<void> {
  await sendAll(target, setSlots(slots, 'IMPORTING', step.source.id));
  await sendAll(target, setSlots(slots, 'NODE', step.target.id));
}
