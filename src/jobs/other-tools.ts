/**
 * Finds masters on which another tool is moving slots: redis-cli, valkey-cli, or a trib process that does not answer.
 *
 * Half-moved slots alone prove nothing, since the tool may have died. There must also be a client whose last commands
 * belong to a move, and which continues with them or changes the slots during the check.
 */

import { ifFailed } from '../client/command.ts';
import type { ClientPool } from '../client/pool.ts';
import type { ClusterNode, Topology } from '../cluster/model/topology.ts';
import { openSlotsOf } from '../cluster/slots/replica-slots.ts';
import { answeringMasters } from '../cluster/slots/slot-facts.ts';
import { sumOf } from '../core/collections.ts';
import { poll } from '../core/poll.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import { type ListedClient, parseClients } from '../protocol/text/client-list.ts';
import { fetchOwnNode } from '../survey/cluster-nodes.ts';
import { countKeys } from '../survey/slot-keys.ts';

/** CLIENT LIST counts idle time in whole seconds: after this time an inactive client is idle for at least 1 s. */
const watchMs = 1100;
const pauseMs = 100;
/** Redis before 7.0 does not report subcommands. */
const movingCommands = new Set(['migrate', 'cluster|setslot', 'cluster|getkeysinslot', 'cluster']);

export interface Mover {
  readonly node: ClusterNode;
  /** Address of the client that moves slots. */
  readonly address: string;
}

/**
 * `known`: slots that trib jobs move, which do not indicate another tool. Takes a second if a client may be moving
 * other slots, otherwise no time. Never throws.
 */
export async function findMovers(
  pool: ClientPool,
  topology: Topology,
  known: SlotSet,
): Promise<readonly Mover[]> {
  const movers = await Promise.all(
    answeringMasters(topology).map(async (node) => {
      const open = new SlotSet(openSlotsOf(node).filter((slot) => !known.has(slot)));
      if (open.size === 0) return undefined;
      return findMover(pool, node, open, known.size > 0).catch(ifFailed(undefined));
    }),
  );
  return movers.filter((mover) => mover !== undefined);
}

/** `besideJobs`: a client that continues with MIGRATE may be a known trib job. */
async function findMover(
  pool: ClientPool,
  node: ClusterNode,
  open: SlotSet,
  besideJobs: boolean,
): Promise<Mover | undefined> {
  const suspects = (await listClients(pool, node)).filter(
    ({ idleSeconds, command }) => idleSeconds <= 1 && movingCommands.has(command),
  );
  const [first] = suspects;
  if (first === undefined) return undefined;
  if (await keepsMoving(pool, [node], [...open])) return { node, address: first.address };
  if (besideJobs) return undefined;
  const busy = (await listClients(pool, node)).find(
    ({ id, idleSeconds, command }) =>
      idleSeconds === 0 && command === 'migrate' && suspects.some((suspect) => suspect.id === id),
  );
  return busy === undefined ? undefined : { node, address: busy.address };
}

async function listClients(pool: ClientPool, node: ClusterNode): Promise<ListedClient[]> {
  return parseClients(String(await pool.at(node).call(['CLIENT', 'LIST'], { repeatable: true })));
}

/**
 * Watches open slots for a second. True if one closes, or if the first node loses keys of them while the second, if
 * there is one, gains some. Throws a TribError.
 */
export async function keepsMoving(
  pool: ClientPool,
  ends: readonly ClusterNode[],
  slots: readonly number[],
): Promise<boolean> {
  const ask = async (node: ClusterNode) => {
    const [own, counts] = await Promise.all([fetchOwnNode(pool.at(node)), countKeys(pool.at(node), slots)]);
    return { open: own === undefined ? [] : openSlotsOf(own), keys: sumOf(counts) };
  };
  const before = await Promise.all(ends.map(ask));
  const hasMoved = async (): Promise<boolean> => {
    const now = await Promise.all(ends.map(ask));
    const open = new Set(now.flatMap((end) => end.open));
    const [onSource = 0, onTarget = 1] = now.map(({ keys }, index) => keys - (before[index]?.keys ?? 0));
    return (onSource < 0 && onTarget > 0) || slots.some((slot) => !open.has(slot));
  };
  return poll(hasMoved, { clock: pool.clock, timeoutMs: watchMs, pauseMs });
}
