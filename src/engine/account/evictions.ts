/**
 * Counts the keys that the servers of a plan have evicted while it ran, and their refused writes. Only reads.
 */

import { ifFailed } from '../../client/command.ts';
import type { Evictions } from '../../cluster/settings/eviction.ts';
import { addEvictions, evictionsBetween } from '../../cluster/settings/eviction.ts';
import { memoryOf, reportsEvictions } from '../../cluster/settings/memory.ts';
import { counted } from '../../core/counted.ts';
import type { TribError } from '../../core/errors.ts';
import { joinText, say, type Text } from '../../core/text.ts';
import type { TribEvent } from '../../events/events.ts';
import { warning } from '../../events/events.ts';
import type { Guards } from '../../guards/guards.ts';
import { keysEvicted } from '../../guards/stops.ts';
import type { TargetGuard } from '../../guards/target-guard.ts';
import { mayEvict, whyStore } from '../../preflight/caches.ts';
import type { Facts, Flow } from '../../preflight/facts.ts';
import { isWritten, serversOf } from '../../preflight/facts.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { isSameRun } from '../../protocol/text/history.ts';
import type { InfoFields } from '../../protocol/text/info.ts';
import type { Recount } from './recount.ts';

/** Those of targets. */
export async function findEvictions(
  flows: readonly Flow[],
  facts: Facts,
  guards: Guards,
  recount: Recount,
): Promise<{ readonly keys: number; readonly loss: TribError | undefined }[]> {
  const written = guards.all.map(async (guard) => {
    if ((await recount.infoAt(guard)) !== undefined) await guard.check().catch(ifFailed(undefined));
    return { keys: guard.evicted.any, loss: guard.eviction };
  });
  // A replica ignores its limit, and evicts as soon as it is the master.
  const promoted = flows
    .filter((flow) => !isWritten(flow))
    .map(async ({ target: { id, address, info } }) => {
      const memory = memoryOf((await recount.infoAt({ id, address })) ?? info);
      const keys = evictionsBetween(memoryOf(info), memory).any;
      return {
        keys,
        loss:
          keys === 0 || mayEvict(facts, id)
            ? undefined
            : keysEvicted(address, keys, memory, whyStore(id, flows)),
      };
    });
  return Promise.all([...written, ...promoted]);
}

/**
 * Returns a doubt if a cache may have evicted keys from files that record no eviction policy. A cache needs
 * no consent to evict, but these keys may not be cache entries.
 */
export function doubtAboutEvicted({ plan, flows }: Facts, guards: readonly TargetGuard[]): Text | undefined {
  if (plan.options.allowEviction === true) return undefined;
  const names = flows.flatMap(({ target, exposedKeys }) =>
    exposedKeys?.has(undefined) &&
    guards.some(({ id, evicted, mayEvict }) => id === target.id && mayEvict && evicted.any > 0)
      ? target.name
      : [],
  );
  if (names.length === 0) return undefined;
  return say`trib cannot tell whether keys were lost: ${joinText(names.map(mention), ', ')} may have evicted restored keys, and the files do not say whether those were cache entries.`;
}

/** The flows whose target may have evicted keys without saying so. */
export function withUnknownEvictions(flows: readonly Flow[]): Flow[] {
  return flows.filter((flow) => isWritten(flow) && !reportsEvictions(flow.target.info));
}

/** The buffers of a move count towards maxmemory, so a full source evicts keys, also of slots that stay. */
export async function countSourceEvictions(flows: readonly Flow[], recount: Recount): Promise<Evictions> {
  const sources = new Map(
    flows.flatMap(({ step, source }) => (step.kind === 'move-slots' && source ? [[source.id, source]] : [])),
  );
  for (const { target } of flows) sources.delete(target.id);
  const counting = [...sources.values()].map(async (source) => {
    const now = await recount.infoAt(source);
    return evictionsBetween(memoryOf(source.info), memoryOf(now ?? source.info));
  });
  return addEvictions(...(await Promise.all(counting)));
}

/** A master that has nothing left to evict refuses writes instead. Servers count that since Redis 6.2. */
export async function warnOfRefusedWrites(flows: readonly Flow[], recount: Recount): Promise<TribEvent[]> {
  const ends = serversOf(flows.filter(({ step }) => step.kind === 'move-slots'));
  const refusalsIn = (info: InfoFields): number => Number(info.get('errorstat_OOM')?.match(/\d+/)?.[0] ?? 0);
  const asking = ends.map(async (server) => {
    const now = await recount.infoAt(server);
    if (now === undefined) return [];
    const refused = refusalsIn(now) - (isSameRun(server.info, now) ? refusalsIn(server.info) : 0);
    const message = say`${mention(server.name)} has refused ${counted(refused, 'write')} with OOM during the move, because it had reached its maxmemory.`;
    return refused > 0 ? [warning(message)] : [];
  });
  return (await Promise.all(asking)).flat();
}
