/**
 * Finds masters that cannot read the keys of others: the target of an interrupted move may be an older server that
 * refuses the source's payloads. Tests only masters of different versions that share a slot in doubt. Writes nothing.
 */
import { ReplyError } from '../client/command.ts';
import type { ClientPool } from '../client/pool.ts';
import { answeringMasters, holdersOf, type SlotFacts, unreadablePair } from '../cluster/slot-facts.ts';
import { type ClusterNode, nodeById, type Topology } from '../cluster/topology.ts';
import { isBusyKeyError, isRedirection } from '../protocol/text/server-replies.ts';
import { databasesOf } from '../survey/databases.ts';
import { keysIn, listKeys } from '../survey/slot-keys.ts';
import { possiblePayloads, readsVersion, versionQuestion } from './migrate/payload-version.ts';

/** Pairs as formatted by `unreadablePair`. Throws a TribError if a master no longer answers. */
export async function askUnreadable(
  pool: ClientPool,
  topology: Topology,
  facts: SlotFacts,
): Promise<ReadonlySet<string>> {
  const known = new Map<string, boolean>();
  for (const target of answeringMasters(topology)) {
    for (const { slot } of target.importing) {
      for (const id of holdersOf(facts, slot).keys()) {
        const source = nodeById(topology, id);
        if (source === undefined || source === target || serverOf(source) === serverOf(target)) continue;
        const pair = unreadablePair(source.id, target.id);
        if (known.has(pair)) continue;
        const reads = await readsKeysOf(pool, source, target, slot);
        if (reads !== undefined) known.set(pair, reads);
      }
    }
  }
  return new Set([...known].flatMap(([pair, reads]) => (reads ? [] : [pair])));
}

function serverOf({ view }: ClusterNode): string {
  return `${view?.brand ?? ''} ${view?.version ?? ''}`;
}

/** Undefined if the slot is inconclusive: its keys are gone, or the target already has them. */
async function readsKeysOf(
  pool: ClientPool,
  source: ClusterNode,
  target: ClusterNode,
  slot: number,
): Promise<boolean | undefined> {
  const [giver, taker] = [pool.at(source), pool.at(target)];
  for (const database of await databasesOf(giver)) {
    const [key] = keysIn(await giver.in(database).callOrFail(listKeys(slot, 1), { repeatable: true }));
    if (key === undefined) continue;
    const payload = await giver.in(database).callOrFail(['DUMP', key], { repeatable: true });
    if (!Buffer.isBuffer(payload)) continue;
    for (const each of possiblePayloads(payload, source.view?.isBundled === true)) {
      const [, reply] = await taker.pipeline([['ASKING'], versionQuestion(key, each)], { repeatable: true });
      if (reply instanceof ReplyError && (isBusyKeyError(reply.message) || isRedirection(reply.message)))
        return undefined;
      if (readsVersion(taker, reply)) return true;
    }
    return false;
  }
  return undefined;
}
