/** Checks that nodes have room under their maxmemory for the keys that a plan gives them. Pure. */

import { nodeById } from '../cluster/model/topology.ts';
import { seedsOf } from '../cluster/remedies/remedy.ts';
import { evictableBytes } from '../cluster/settings/eviction.ts';
import { effectOfLimit, hasLowerLimit, isNearLimit, memoryOf } from '../cluster/settings/memory.ts';
import { advice, asAlternative, withFlag } from '../core/advice.ts';
import { byteCount } from '../core/byte-count.ts';
import { groupBy } from '../core/collections.ts';
import { say, sentences, type Text } from '../core/text.ts';
import { unavoidable } from '../core/unavoidable.ts';
import type { MemoryEstimate, PreflightResult } from '../plan/reports.ts';
import { mention } from '../protocol/text/addresses.ts';
import { replicaLinks } from '../protocol/text/info.ts';
import { hasBug, hasTrait } from '../protocol/text/releases.ts';
import { brandedVersion, versionOf } from '../protocol/text/server-replies.ts';
import { mayEvict, whyStore } from './caches.ts';
import { type Facts, type Flow, isWritten, type Server } from './facts.ts';
import {
  forEach,
  migrateOr,
  note,
  type Rule,
  refused,
  unchecked,
  unknown,
  warning,
  withReason,
} from './rule.ts';

export const roomRule: Rule = {
  name: 'room',
  reason: 'no-room',
  holds: 'The keys fit under maxmemory.',
  judge: (facts) =>
    forEach(byTarget(facts), ([target, flows]) => [
      ...judgeRoom(target, flows, facts),
      ...judgeEvictions(target, flows, facts),
    ]),
};

export function estimateMemory(facts: Facts): MemoryEstimate[] {
  return byTarget(facts).map(([{ name, info }, flows]) => {
    const { usedBytes, limitBytes } = memoryOf(info);
    return {
      node: name,
      usedBytes,
      estimatedBytes: flows.some(({ bytes }) => bytes === undefined) ? null : usedBytes + growthOf(flows),
      limitBytes: Number.isFinite(limitBytes) ? limitBytes : null,
    };
  });
}

function byTarget({ flows }: Facts): [Server, Flow[]][] {
  // A new replica also gets the keys that the plan moves to its master.
  const withMoved = (flow: Flow): Flow => {
    if (flow.way !== 'replicate' || flow.bytes === undefined) return flow;
    const moved = flows.filter(
      ({ step, target }) => step.kind === 'move-slots' && target.id === flow.source?.id,
    );
    return { ...flow, bytes: flow.bytes + growthOf(moved) };
  };
  return [...groupBy(flows.map(withMoved), ({ target }) => target)];
}

/** Keys that the node gives away are not deducted, since they may leave after the others have arrived. */
function growthOf(flows: readonly Flow[]): number {
  return Math.round(flows.reduce((sum, { bytes = 0 }) => sum + bytes, 0));
}

function judgeRoom({ id, name, info }: Server, flows: readonly Flow[], facts: Facts): PreflightResult[] {
  if (!info.has('maxmemory'))
    return [unknown('limit', say`The memory limit of ${mention(name)} is unknown: INFO does not report it.`)];
  const memory = memoryOf(info);
  const { usedBytes, limitBytes, evicts } = memory;
  const neededBytes = usedBytes + growthOf(flows);
  const addsNothing = flows.every((flow) => isWritten(flow) && flow.keys === 0);
  if (addsNothing || !Number.isFinite(limitBytes)) return [];
  if (neededBytes <= limitBytes) return flows.filter(({ hidesSizes }) => hidesSizes).map(roughEstimate);
  const effect = effectOfLimit(memory);
  const excess = say`${mention(name)} needs about ${byteCount(neededBytes)}, but its maxmemory is ${byteCount(limitBytes)}`;
  if (flows.every((flow) => changesNothing(flow, neededBytes)))
    return [warning(say`${excess}: as a master it will ${effect}.`)];
  const { plan } = facts;
  if (mayEvict(facts, id) && (evicts || plan.options.allowEviction === true)) {
    const keys = flows.reduce((sum, flow) => sum + flow.keys, 0);
    const share = Math.min(1, (neededBytes - limitBytes) / Math.max(1, growthOf(flows)));
    const count =
      evicts && keys > 0 ? `, about ${Math.ceil(keys * share)} if they are as large as the new ones` : '';
    return [warning(unavoidable('evicting-cache', say`${excess}: it will ${effect}${count}.`))];
  }
  const canRollBack =
    nodeById(facts.topology, id)?.importing.length && flows.some(({ step }) => step.kind === 'move-slots');
  const hint = [
    `Raise maxmemory${flows.some(isWritten) ? ', or send fewer keys there' : ''}.`,
    ...(evicts || !flows.some(isWritten)
      ? [asAlternative(withFlag('To proceed anyway, add --allow-eviction.', '--allow-eviction'))]
      : []),
    ...(canRollBack
      ? [asAlternative(say`To undo the half-done moves: ${advice`trib fix ${seedsOf(plan)} --roll-back`}.`)]
      : []),
  ];
  const message = sentences(say`${excess}: it would ${effect}.`, whyStore(id, flows));
  return [refused(message, hint)];
}

/**
 * True if the target could evict keys during an atomic migration, which its replicas would then keep. A full
 * source does not count: it rarely hides an eviction, and MIGRATE would keep it under pressure much longer.
 */
export function mayHideEvictions({ id, info }: Server, flows: readonly Flow[]): boolean {
  const moves = flows.filter(({ step, target }) => step.kind === 'move-slots' && target.id === id);
  const memory = memoryOf(info);
  const hasReplica =
    replicaLinks(info).length > 0 ||
    flows.some(({ way, source }) => way === 'replicate' && source?.id === id);
  return (
    moves.length > 0 &&
    hasReplica &&
    hasBug(versionOf(info), 'hides-migration-evictions') &&
    memory.evicts &&
    isNearLimit({ ...memory, usedBytes: memory.usedBytes + growthOf(moves) })
  );
}

/**
 * True if evicting its own keys would not make room on the target for an atomic migration, which then fails.
 */
export function mayFailImport({ id, info }: Server, flows: readonly Flow[]): boolean {
  const moves = flows.filter(
    ({ step, target, keys }) => step.kind === 'move-slots' && target.id === id && keys > 0,
  );
  const memory = memoryOf(info);
  if (moves.length === 0 || !memory.evicts || !hasTrait(versionOf(info), 'keeps-imported-keys')) return false;
  return isNearLimit({ ...memory, usedBytes: memory.usedBytes - evictableBytes(info) + growthOf(moves) });
}

function judgeEvictions(target: Server, own: readonly Flow[], facts: Facts): PreflightResult[] {
  const { plan, flows, copying } = facts;
  const risk =
    plan.options.engine === 'migrate' || copying !== undefined ? undefined : riskOfAtomic(target, flows);
  if (risk === undefined) return [];
  if (!own.some(({ way }) => way === 'atomic')) return [note(say`${risk}, so the slots move with MIGRATE.`)];
  // A migration that only fails harms no key.
  if (!mayHideEvictions(target, flows) || plan.options.allowEviction === true)
    return [warning(say`${risk}.`, 'Use --engine migrate.')];
  return [withReason(refused(say`${risk}.`, migrateOr('--allow-eviction')), 'data-at-risk')];
}

function riskOfAtomic(target: Server, flows: readonly Flow[]): Text | undefined {
  const start = say`${mention(target.name)} may evict keys. In an atomic migration of ${brandedVersion(target.info)}`;
  if (mayHideEvictions(target, flows))
    return say`${start}, its replicas would keep them and could crash later`;
  return mayFailImport(target, flows)
    ? say`${start}, it cannot evict the new ones and could run out of memory`
    : undefined;
}

/** Replicas ignore maxmemory, so that of a full master is somewhat above it. */
const replicaExcess = 1.1;

/** True if clients are no worse off after the step, although the target is above its limit. */
function changesNothing({ way, source, target }: Flow, neededBytes: number): boolean {
  if (way !== 'promote') return way === 'replicate';
  const { limitBytes, evicts } = memoryOf(target.info);
  if (source !== undefined) return !hasLowerLimit(target.info, source.info);
  return !evicts || neededBytes <= limitBytes * replicaExcess;
}

function roughEstimate({ source, target }: Flow): PreflightResult {
  const message = say`The sizes of the keys are unknown, because ${source ? mention(source.name) : 'the source'} refuses MEMORY USAGE. They fit on ${mention(target.name)} if they are of average size.`;
  return unchecked(message, {
    node: (source ?? target).name,
    command: 'MEMORY USAGE',
    subject: 'the sizes of keys',
    assumption: 'The keys fit under maxmemory if they are of average size.',
  });
}
