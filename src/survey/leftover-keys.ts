/**
 * Looks for keys that the target of an atomic import, or a replica of it, has in the slots already. Valkey
 * would crash, and Redis would delete them. Only reads.
 */

import { ifFailed } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import type { Peer } from '../client/peer.ts';
import { advice, type Hint, withFlag } from '../core/advice.ts';
import type { Clock } from '../core/clock.ts';
import { sumOf } from '../core/collections.ts';
import { counted } from '../core/counted.ts';
import { poll } from '../core/poll.ts';
import { say, type Text } from '../core/text.ts';
import { nameSlots, SlotSet } from '../protocol/slots/slot-set.ts';
import { formatAddress, mention } from '../protocol/text/addresses.ts';
import { infoDatabases } from '../protocol/text/info.ts';
import type { ServerVersion } from '../protocol/text/releases.ts';
import { migrationLists } from '../protocol/text/server-replies.ts';
import { isUnderWay, parseMigrations } from '../protocol/text/slot-migrations.ts';
import { replicationIn } from './ask-node.ts';
import { databasesOf } from './databases.ts';
import { askHiddenTotal } from './hidden-keys.ts';
import { countKeysBySlot } from './slot-keys.ts';

/** A node that has such keys. */
export interface LeftoverKeys {
  readonly node: Peer;
  readonly isReplica: boolean;
  readonly keys: number;
  /** Undefined on Redis, which shows only that it has keys of some slots that it does not own. */
  readonly slots: readonly number[] | undefined;
  /** True for a replica that is behind, so that its master may have deleted these keys already. */
  readonly isLagging: boolean;
}

export interface Importers {
  readonly brand: ServerVersion['brand'];
  readonly target: NodeClient;
  readonly replicas: readonly NodeClient[];
}

/** A replica that hangs must not hold up a move, which has its own rules for that. */
const answering = { timeoutMs: 1000, waitMs: 0 };

/** `patienceMs`: how long a replica may take to catch up. Throws a TribError if the target cannot count. */
export async function askLeftoverKeys(
  { brand, target, replicas }: Importers,
  slots: SlotSet,
  { clock, patienceMs }: { readonly clock: Clock; readonly patienceMs: number },
): Promise<LeftoverKeys[]> {
  if (brand === 'redis') {
    // Replicas of Redis get every deletion, so they have no keys that their master lacks.
    const keys = await askHiddenTotal(target);
    return keys > 0 ? [{ node: target, isReplica: false, keys, slots: undefined, isLagging: false }] : [];
  }
  const [own, ...ofReplicas] = await Promise.all([
    countIn(target, slots),
    ...replicas.map((replica) => countOnReplica(replica, slots)),
  ]);
  const suspects = replicas.filter((_, index) =>
    [...(ofReplicas[index]?.keys() ?? [])].some((slot) => !own.has(slot)),
  );
  if (own.size + suspects.length === 0) return [];

  // Slots of an import that is running or being cleaned up are skipped, because the server handles their
  // keys.
  const importing = await askImportedSlots(target);
  const idle = new SlotSet([...slots].filter((slot) => !importing.has(slot)));
  const ofTarget = await countIn(target, idle);
  const others = new SlotSet([...idle].filter((slot) => !ofTarget.has(slot)));
  const offset = replicationIn(await target.info('replication')).offset ?? 0;
  const recounts = suspects.map(async (replica) => {
    const hasCaughtUp = await poll(() => hasReached(replica, offset), { clock, timeoutMs: patienceMs });
    return leftoversOf(replica, await countOnReplica(replica, others), {
      isReplica: true,
      isLagging: !hasCaughtUp,
    });
  });
  const ofMaster = leftoversOf(target, ofTarget, { isReplica: false, isLagging: false });
  return [...ofMaster, ...(await Promise.all(recounts)).flat()];
}

function leftoversOf(
  node: Peer,
  counts: ReadonlyMap<number, number>,
  state: Pick<LeftoverKeys, 'isReplica' | 'isLagging'>,
): LeftoverKeys[] {
  return counts.size === 0
    ? []
    : [{ node, keys: sumOf(counts.values()), slots: [...counts.keys()], ...state }];
}

/** CLUSTER SLOT-STATS leaves out the slots that a node does not own, so each slot is asked. */
async function countIn(client: NodeClient, slots: SlotSet): Promise<Map<number, number>> {
  return countKeysBySlot(client, [...slots], await databasesOf(client));
}

/**
 * Empty for a replica that does not answer, and for one without a link, whose next copy replaces its keys.
 */
async function countOnReplica(replica: NodeClient, slots: SlotSet): Promise<Map<number, number>> {
  const info = await replica.info('default', answering).catch(ifFailed(undefined));
  if (info?.get('master_link_status') !== 'up') return new Map();
  const databases = infoDatabases(info).map(({ database }) => database);
  return countKeysBySlot(replica, [...slots], databases).catch(ifFailed(new Map<number, number>()));
}

async function hasReached(replica: NodeClient, offset: number): Promise<boolean> {
  const info = await replica.info('replication', answering).catch(ifFailed(undefined));
  return info !== undefined && (replicationIn(info).offset ?? 0) >= offset;
}

async function askImportedSlots(target: NodeClient): Promise<SlotSet> {
  const [reply] = await target.pipeline([migrationLists.valkey.command], { repeatable: true });
  const migrations = Array.isArray(reply) ? parseMigrations('valkey', reply) : [];
  const imports = migrations.filter((one) => one.operation === 'import' && isUnderWay(one));
  return SlotSet.fromRanges(imports.flatMap(({ slots }) => slots));
}

/** Says without a full stop what the node has, and what an atomic import would do with that. */
export function describeLeftovers({ node, isReplica, keys, slots }: LeftoverKeys): Text {
  const name = say`${mention(node.address)}${isReplica ? ', a replica of the target,' : ''}`;
  return slots === undefined
    ? say`${name} has ${counted(keys, 'key')} of slots that it does not own, which an atomic migration may delete`
    : say`${name} has ${counted(keys, 'key')} in ${nameSlots(slots)} already, so an atomic migration would crash it`;
}

/** Returns the advice for an operator who has asked for an atomic migration despite leftover keys. */
export function remedyForLeftovers({ node, isReplica }: LeftoverKeys): Hint {
  const fix = advice`trib fix ${formatAddress(node.address)} --search-multiple-owners`;
  return isReplica
    ? withFlag('Use --engine migrate.', '--engine migrate')
    : say`Move them to the owners of their slots first: ${fix}`;
}
