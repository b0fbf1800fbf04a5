/** Checks that nodes which receive keys accept writes, and notes those whose keys no replica will have. Pure. */

import { writeRefusalsOf } from '../cluster/checks/refused-writes.ts';
import { replicasOf } from '../cluster/model/topology.ts';
import { seedsOf } from '../cluster/remedies/remedy.ts';
import { evictableBytes } from '../cluster/settings/eviction.ts';
import { memoryOf } from '../cluster/settings/memory.ts';
import { describeRemedy, withFlag } from '../core/advice.ts';
import { byteCount } from '../core/byte-count.ts';
import { joinText, say } from '../core/text.ts';
import { operationTraits } from '../plan/operation-traits.ts';
import { rolesOf } from '../plan/predict-roles.ts';
import type { PreflightResult } from '../plan/reports.ts';
import { leftUnprotected } from '../plan/resilience.ts';
import { replicasBeforeMoves } from '../plan/shards.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { mention } from '../protocol/text/addresses.ts';
import type { InfoFields } from '../protocol/text/info.ts';
import { hasBug } from '../protocol/text/releases.ts';
import {
  brandedVersion,
  needsReplicasToWrite,
  serverHas,
  versionOf,
} from '../protocol/text/server-replies.ts';
import { type Facts, type Flow, isWritten, type Route, type Server } from './facts.ts';
import { setupFor } from './joining-nodes.ts';
import { forEach, note, type Rule, refused, unchecked, warning, withReason } from './rule.ts';

export const writesRule: Rule = {
  name: 'writes',
  reason: 'writes-refused',
  holds: 'The nodes accept writes.',
  judge: (facts) =>
    forEach(
      facts.flows.filter(({ way }) => way !== 'replicate'),
      (flow) => [
        ...judgeTarget(flow, facts),
        ...judgeSource(flow, facts),
        ...judgeHeadroom(flow),
        ...judgeImport(flow, facts),
      ],
    ),
};

function judgeTarget(flow: Flow, facts: Facts): PreflightResult[] {
  const { step, target, source, keys } = flow;
  const { steps, operation } = facts.plan;
  const getsReplicas =
    !isWritten(flow) ||
    steps
      .slice(0, steps.indexOf(step))
      .some((other) => other.kind === 'replicate' && other.master.id === target.id);
  // The rule "room" judges the memory of a node that is to hold more keys.
  const ignored = [...(keys > 0 || !isWritten(flow) ? ['OOM'] : []), ...(getsReplicas ? ['NOREPLICAS'] : [])];
  // Do not refuse a repair because its target refuses writes: it still restores reads, or closes a slot.
  const isRescue = isWritten(flow) ? operationTraits[operation].isUrgent && keys === 0 : source === undefined;
  return refusalsOf(target, ignored, facts).map((objection) =>
    isRescue ? { ...objection, outcome: 'warning' } : objection,
  );
}

/** MIGRATE is a write on the source too, but one that a full server accepts. */
function judgeSource({ way, source, keys }: Flow, facts: Facts): PreflightResult[] {
  return way === 'migrate' && source !== undefined && keys > 0 ? refusalsOf(source, ['OOM'], facts) : [];
}

/**
 * The memory that a move needs on a server. Since Redis 7, the first call of a command costs 24 kB of latency
 * statistics, and a move uses 16 commands. The rest is for buffers.
 */
const bytesForMove = 500_000;

function judgeHeadroom({ step, source }: Flow): PreflightResult[] {
  if (step.kind !== 'move-slots' || source === undefined) return [];
  const { name, info } = source;
  const { usedBytes, limitBytes, policy } = memoryOf(info);
  const keepsLatencies = serverHas(info, 'tracks-latencies');
  if (!keepsLatencies || limitBytes - usedBytes + evictableBytes(info) >= bytesForMove) return [];
  return [
    warning(
      say`${mention(name)} may refuse writes with OOM during the move, which takes about ${byteCount(bytesForMove)} of its memory: it is at its maxmemory, and can evict little or nothing (${policy}).`,
      'To avoid that, raise its maxmemory by 1 MB first.',
    ),
  ];
}

/** True if the target of a move could lose its keys in an atomic migration. */
export function mayDropImport({ step, target: { info } }: Route): boolean {
  return (
    step.kind === 'move-slots' &&
    hasBug(versionOf(info), 'drops-refused-imports') &&
    needsReplicasToWrite(info)
  );
}

function judgeImport(flow: Flow, { plan, copying }: Facts): PreflightResult[] {
  if (!mayDropImport(flow) || plan.options.engine === 'migrate' || copying !== undefined) return [];
  const { name, info } = flow.target;
  const risk = say`${mention(name)} has min-replicas-to-write. If it lost a replica during an atomic migration, ${brandedVersion(info)} would drop the remaining keys`;
  return flow.way === 'atomic'
    ? [
        withReason(
          refused(say`${risk}.`, withFlag('Use --engine migrate.', '--engine migrate')),
          'data-at-risk',
        ),
      ]
    : [note(say`${risk}, so the slots move with MIGRATE.`)];
}

function refusalsOf(server: Server, ignored: readonly string[], { plan }: Facts): PreflightResult[] {
  const { name, info, settings, address } = server;
  const refusals = writeRefusalsOf(info, settings ?? new Map(), address, seedsOf(plan))
    .filter(({ code }) => !ignored.includes(code))
    .map(({ reason, remedy, inGroup = remedy }) =>
      refused(
        say`${mention(name)} refuses writes: ${reason}.`,
        describeRemedy(plan.standalone ? inGroup : remedy),
      ),
    );
  const dependsOnSettings = info.get('rdb_last_bgsave_status') === 'err' || needsReplicasToWrite(info);
  if (settings !== undefined || refusals.length > 0 || !dependsOnSettings) return refusals;
  const message = say`It is unknown whether ${mention(name)} accepts writes, because it refuses CONFIG GET.`;
  return [unchecked(message, { node: name, command: 'CONFIG GET', subject: 'whether writes are accepted' })];
}

function hasOnlineReplica(info: InfoFields): boolean {
  return [...info].some(
    ([field, value]) => /^slave\d+$/.test(field) && /,port=[1-9]\d*,state=online,/.test(value),
  );
}

export const replicasRule: Rule = {
  name: 'replicas',
  holds: 'Each node that receives keys has a live replica.',
  judge({ plan, flows, topology, outlook }) {
    const targets = new Set(
      flows.filter((flow) => isWritten(flow) && flow.keys > 0).map(({ target }) => target),
    );
    if (targets.size === 0) return undefined;
    // The topology of a single server lists no replicas.
    if (plan.standalone) {
      const replicated = [...targets].filter(({ info }) => hasOnlineReplica(info));
      if (replicated.length === 0) return undefined;
      return replicated.map(({ name }) =>
        note(say`trib does not wait for the replicas of ${mention(name)}.`),
      );
    }
    const lacking = [...targets]
      // A replica that is promoted first has its former master.
      .filter(({ id }) => !stepsOf(plan.steps, 'failover').some(({ replica }) => replica.id === id))
      .filter(({ id }) => !replicasBeforeMoves(plan.steps).some(({ master }) => master.id === id))
      .filter(({ id }) => !replicasOf(topology, id).some(({ view }) => view?.masterLinkUp === true))
      // The guard follows a replica that trib cannot reach by its acknowledgements.
      .filter(
        ({ id, info }) =>
          !(hasOnlineReplica(info) && replicasOf(topology, id).some(({ view }) => view === undefined)),
      );
    if (lacking.length === 0) return [];
    const warnedOf = leftUnprotected(rolesOf(topology), outlook.roles);
    const names = lacking.flatMap(({ id, name }) => (warnedOf.includes(id) ? [] : name)).sort();
    if (names.length === 0) return undefined;
    const message = say`${joinText(names.map(mention), ', ')} ${names.length === 1 ? 'has' : 'have'} no live replica.`;
    return [note(message)];
  },
};

export const masterauthRule: Rule = {
  name: 'masterauth',
  judge: ({ flows, plan }) =>
    flows
      .filter(({ target }) => !setupFor(target.id, plan)?.settings.includes('masterauth'))
      .filter(({ way }) => way === 'replicate' || way === 'take-over')
      .filter(({ source, target }) => source?.hasPassword === true && target.lacksMasterauth)
      .map(({ source, target }) =>
        warning(
          say`${mention(target.name)} cannot copy the data of ${source ? mention(source.name) : 'the source'}, which requires a password.`,
          say`Set masterauth on ${mention(target.name)}.`,
        ),
      ),
};
