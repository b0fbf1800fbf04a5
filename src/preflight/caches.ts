/** Decides which nodes of a plan are caches, whose evictions need no consent of the operator. Pure. */

import { canEvict } from '../cluster/settings/eviction.ts';
import { isFullCache, type Memory, memoryOf } from '../cluster/settings/memory.ts';
import { counted } from '../core/counted.ts';
import { say, type Text } from '../core/text.ts';
import { wasCache } from '../plan/earlier/carry-over.ts';
import type { Plan } from '../plan/plan.ts';
import { mention } from '../protocol/text/addresses.ts';
import { infoLastingKeys } from '../protocol/text/info.ts';
import { type Facts, type Flow, type Server, serversOf } from './facts.ts';

/** Records which nodes of the plan are full caches or get their keys from such, unless it has that record. */
export function withCaches(plan: Plan, { flows }: Facts, earlier?: Plan): Plan {
  if (plan.cacheIds !== undefined || flows.length === 0) return plan;
  const caches = serversOf(flows).filter(
    (server) =>
      server.id !== '' &&
      whyStore(server.id, flows) === undefined &&
      (wasCache(server.id, earlier) ?? isCache(server, flows)),
  );
  return { ...plan, cacheIds: caches.map(({ id }) => id) };
}

function isCache(server: Server, flows: readonly Flow[]): boolean {
  const memory = memoryOf(server.info);
  // Applications will use the target of a sync in place of its source, and an earlier run may have filled it.
  const synced = flows.filter(({ way, target }) => way === 'sync' && target === server);
  if (synced.some(({ source }) => !source || memoryOf(source.info).evictedKeys === 0)) return false;
  if (isFullCache(memory)) return true;
  const moves = flows.filter(({ step, keys }) => step.kind === 'move-slots' && keys > 0);
  const own = moves.filter(({ target }) => target === server);
  if (own.length === 0 || !memory.evicts) return false;
  // Not every master of a cache is at its limit at every moment.
  const sources = own.flatMap(({ source }) => (source === undefined ? [] : memoryOf(source.info)));
  if (sources.some(isFullCache) && sources.every(({ evictedKeys }) => evictedKeys > 0)) return true;
  // A node also counts as a cache if a master with the same policy and limit has evicted keys, because a
  // promoted replica has not evicted any yet.
  const isAlike = ({ policy, limitBytes, evictedKeys }: Memory): boolean =>
    evictedKeys > 0 && policy === memory.policy && limitBytes === memory.limitBytes;
  return memory.policy.startsWith('allkeys') && serversOf(moves).some(({ info }) => isAlike(memoryOf(info)));
}

/** True if the node may evict keys during the plan. */
export function mayEvict({ plan, flows }: Pick<Facts, 'plan' | 'flows'>, id: string): boolean {
  const { options, steps, cacheIds = [], shards = [] } = plan;
  if (options.allowEviction === true) return true;
  // The present keys and policies take precedence, because the plan's list of caches may be older.
  if (whyStore(id, flows) !== undefined) return false;
  // An import deletes the keys on its source, which may not be a cache, so an eviction would lose the only
  // copy.
  if (steps.some((step) => step.kind === 'import-keys' && !step.copy)) return false;
  // A node that replaces a cache is a cache too.
  const replaced = [
    ...shards.filter(({ replicas }) => replicas.some((replica) => replica.id === id)),
    ...steps.flatMap((step) => (step.kind === 'take-over' && step.node.id === id ? [step] : [])),
  ];
  return cacheIds.includes(id) || replaced.some(({ master }) => cacheIds.includes(master.id));
}

/**
 * Returns a sentence on why a node is no cache, however full it is: it gets the only copy of keys that it
 * could evict, and that their source or the master of their backup could not. Returns undefined if that is
 * not so, or if a policy is unknown.
 */
export function whyStore(id: string, flows: readonly Flow[]): Text | undefined {
  for (const { way, keys, exposedKeys = [], source, target } of flows) {
    for (const [policy, count] of target.id === id ? exposedKeys : [])
      if (policy !== undefined)
        return `Under ${memoryOf(target.info).policy} it can evict ${counted(count, 'key')} of the backup that ${policy} has protected.`;
    const takesKeys = way === 'take-over' || ((way === 'migrate' || way === 'atomic') && keys > 0);
    if (target.id !== id || !takesKeys || source === undefined) continue;
    const from = memoryOf(source.info).knownPolicy;
    const to = memoryOf(target.info).knownPolicy;
    if (to === undefined || !canEvict(to, false) || canEvict(from, false)) continue;
    const lasting = infoLastingKeys(source.info);
    if (lasting > 0)
      return say`Under ${to} it can evict keys without an expiry, which ${mention(source.name)} keeps under ${String(from)} (${lasting} in all its slots).`;
  }
  return undefined;
}
