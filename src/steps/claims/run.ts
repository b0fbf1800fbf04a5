/**
 * Takes unassigned slots, and drops claims that another master has too.
 *
 * When a claim with a higher epoch arrives, a master deletes its keys of the slots that it loses. So a master that
 * loses a slot first drops its claim and imports the slot, which makes it ignore claims; and a master only takes
 * slots that no other claims. Source: Redis 7.0 cluster.c clusterUpdateSlotsConfigWith, clusterCommand.
 */

import type { Command } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { joinLimits, type StepContext, type StepOutcome } from '../../context/context.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { poll } from '../../core/poll.ts';
import { say, type Text } from '../../core/text.ts';
import { setSlots } from '../../move/protocol.ts';
import { takeGivenUp } from '../../move/releases/given-up-slots.ts';
import { sendAll } from '../../move/slot-commands.ts';
import type { DropClaim, TakeSlots } from '../../plan/plan.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { isMaster, ownLineOf, ownsAll } from '../../protocol/text/nodes.ts';
import { hasTrait } from '../../protocol/text/releases.ts';
import { versionOf } from '../../protocol/text/server-replies.ts';
import { fetchNodes, fetchOwnNode } from '../../survey/cluster-nodes.ts';

/**
 * Takes the slots with an epoch that wins. The last slot is taken like an imported one, which makes the node
 * broadcast its slots at once.
 */
export async function takeSlots(
  { node, slots, target }: TakeSlots,
  context: StepContext,
): Promise<StepOutcome> {
  const { pool } = context;
  const client = pool.at(node);
  const lines = await fetchNodes(client);
  const own = requireMaster(lines, client);
  const owned = SlotSet.fromRanges(own.slots);
  const goneTo = target === undefined ? [] : ((await fetchOwnNode(pool.at(target)))?.slots ?? []);
  const gone = SlotSet.fromRanges(goneTo);
  const missing = [...SlotSet.fromRanges(slots)].filter((slot) => !owned.has(slot) && !gone.has(slot));
  if (missing.length === 0) return 'already';
  const taker = target === undefined ? undefined : pool.at(target);
  const importing = setSlots(missing, 'IMPORTING', node.id);
  // Otherwise the target imports first, so that no client is redirected there in vain.
  const importsLast = taker !== undefined && (await mayTakeUnclaimed(taker));
  if (taker !== undefined && !importsLast) await sendAll(taker, importing);
  const bound = SlotSet.fromRanges(lines.flatMap((line) => (line.id === own.id ? [] : line.slots)));
  const toUnbind = missing.filter((slot) => bound.has(slot));
  const other = lines.find((line) => isMaster(line) && line.id !== own.id);
  const last = missing[missing.length - 1] as number;
  const rest = other === undefined ? missing : missing.slice(0, -1);
  const taking = [
    ['CLUSTER', 'BUMPEPOCH'],
    ...(toUnbind.length === 0 ? [] : [['CLUSTER', 'DELSLOTS', ...toUnbind]]),
    ...(rest.length === 0 ? [] : [['CLUSTER', 'ADDSLOTS', ...rest]]),
    ...(other === undefined
      ? []
      : [...setSlots([last], 'IMPORTING', other.id), ...setSlots([last], 'NODE', own.id)]),
    // Redirects clients that ask for a key of the target, even if it imports last: they would create the key anew.
    ...(target === undefined ? [] : setSlots(missing, 'MIGRATING', target.id)),
  ];
  await takeGivenUp(node, toUnbind, () => sendAll(client, taking), context);
  if (taker !== undefined && target !== undefined && importsLast) {
    const failure = say`does not accept that slots belong to ${mention(node.address)}`;
    await untilView(taker, failure, (view) => ownsAll(view, node.id, missing), context);
    // Each node has its own connection to the other. A packet without the claim may arrive on one after the claim on the other.
    await Promise.all([untilPonged(taker, node.id, context), untilPonged(client, target.id, context)]);
    await sendAll(taker, importing);
  }
  return 'done';
}

async function mayTakeUnclaimed(client: NodeClient): Promise<boolean> {
  const info = await client.info('server');
  return hasTrait(versionOf(info), 'takes-unclaimed-imports');
}

/** Waits until the cluster bus has brought the node to this view. `failure` follows its name in the error. */
async function untilView(
  client: NodeClient,
  failure: Text,
  isReached: (lines: readonly NodeLine[]) => boolean,
  context: StepContext,
): Promise<void> {
  const giveUp = () =>
    new TribError('timeout', say`${mention(client.address)} ${failure}.`, {
      hint: say`All nodes must reach each other. To find broken links, use ${advice`trib check`}.`,
    });
  await poll(async () => isReached(await fetchNodes(client)), { ...joinLimits(context), giveUp });
}

/**
 * Waits until all packets that the other node sent on this node's connection before now have arrived. The first reply to a
 * PING may have been sent before now, the second was not.
 */
async function untilPonged(client: NodeClient, otherId: string, context: StepContext): Promise<void> {
  const heard = new Set<number>();
  const hasPonged = (lines: readonly NodeLine[]): boolean => {
    heard.add(lines.find(({ id }) => id === otherId)?.pongReceivedMs ?? 0);
    return heard.size > 2;
  };
  await untilView(client, 'gets no replies on the cluster bus', hasPonged, context);
}

/** Drops only claims to slots that both masters claim at present. The keys stay in place. */
export async function dropClaim(
  { node, owner, slots, opens }: DropClaim,
  { pool }: StepContext,
): Promise<StepOutcome> {
  const [loser, winner] = [pool.at(node), pool.at(owner)];
  const lines = await fetchNodes(loser);
  const own = requireMaster(lines, loser);
  const kept = SlotSet.fromRanges(requireMaster(await fetchNodes(winner), winner).slots);
  const claimed = SlotSet.fromRanges(own.slots);
  const both = [...SlotSet.fromRanges(slots)].filter((slot) => claimed.has(slot) && kept.has(slot));
  if (both.length === 0) return 'already';
  if (!isMaster(lines.find(({ id }) => id === owner.id))) {
    throw new TribError(
      'unsafe',
      say`${mention(loser.address)} does not know that ${mention(winner.address)} is a master, so it cannot give slots to it.`,
      { hint: say`All nodes must know each other. To find those that do not, use ${advice`trib check`}.` },
    );
  }
  if (opens) await sendAll(winner, setSlots(both, 'MIGRATING', node.id));
  const imports = opens || !(await mayTakeUnclaimed(loser));
  // Slot by slot, so that none stays unassigned for long.
  await sendAll(
    loser,
    both.flatMap((slot): Command[] => [
      ['CLUSTER', 'DELSLOTS', slot],
      ...setSlots([slot], 'NODE', owner.id),
      ...(imports ? setSlots([slot], 'IMPORTING', owner.id) : []),
    ]),
  );
  return 'done';
}

function requireMaster(lines: readonly NodeLine[], { address }: NodeClient): NodeLine {
  const own = ownLineOf(lines);
  if (isMaster(own)) return own;
  throw new TribError('unsafe', say`${mention(address)} is no longer a master.`, {
    hint: say`It has failed over. Run ${advice`trib fix`} again.`,
  });
}
