/** Surveys a cluster, or a group of Sentinels, and reports its problems. Changes nothing. */

import type { ClientPool } from '../../client/pool.ts';
import { findExpiringCertificates } from '../../cluster/checks/certificates.ts';
import { withVolumes } from '../../cluster/checks/data-files.ts';
import type { Finding } from '../../cluster/findings/finding.ts';
import { hasErrors } from '../../cluster/findings/health.ts';
import type { Judge } from '../../cluster/findings/judge-findings.ts';
import { isPutOff } from '../../cluster/model/node-state.ts';
import { nodeById, type Topology } from '../../cluster/model/topology.ts';
import { withZones, zoneWarnings } from '../../cluster/model/zones.ts';
import {
  misplacedKeys,
  type SlotFacts,
  slotsInDoubt,
  slotsWithStrays,
} from '../../cluster/slots/slot-facts.ts';
import { reportSlots } from '../../cluster/slots/slot-report.ts';
import type { Context } from '../../context/context.ts';
import type { ZonedOptions } from '../../context/options.ts';
import { withContext, withoutWaiting } from '../../engine/with-context.ts';
import { finishedWithoutMoves, type TribEvent, warning } from '../../events/events.ts';
import { movingSlots } from '../../jobs/moving-slots.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { surveyGroup } from '../../survey/sentinels.ts';
import { withZonesOfSilent } from '../../survey/shards.ts';
import { askSlotFacts } from '../../survey/slot-facts.ts';
import { type SurveyOptions, survey, unlessSentinel } from '../../survey/survey.ts';
import { confirmedFindings, mayBeOutdated } from './confirm.ts';
import { checkGroup } from './group.ts';
import { twinFindings } from './twins.ts';

export type SurveyClusterOptions = ZonedOptions;

export interface CheckOptions extends ZonedOptions {
  /** Search for slots with several owners and for misplaced keys. */
  readonly searchOwners?: boolean;
  /** @internal Decides which findings fail the check. Default: their own severities. */
  readonly judge?: Judge | undefined;
}

/** Ends with a "finished" event; `ok` if there are no errors. Throws a TribError if no seed answers. */
export function check(options: CheckOptions): AsyncGenerator<TribEvent, void> {
  return withContext(withoutWaiting(options), async function* (context) {
    const topology = await unlessSentinel(survey(context.pool, options.seeds, checkedParts));
    if (topology === undefined) yield* checkGroup(context, options.seeds);
    else yield* checkTopology(context, topology, options);
  });
}

/** What a check needs beside the roles and slots of the nodes. */
export const checkedParts: SurveyOptions = { settings: true, migrations: true, reportDenied: true };

/** Reports the problems of a cluster that was surveyed with `checkedParts`. */
export async function* checkTopology(
  context: Context,
  surveyed: Topology,
  options: CheckOptions,
): AsyncGenerator<TribEvent, void> {
  const { pool } = context;
  const latest = (await mayBeOutdated(surveyed, context))
    ? await survey(pool, options.seeds, checkedParts)
    : surveyed;
  const topology = yield* withAllZones(pool, withVolumes(latest, options.separateVolumes), options);
  // If two servers share a node ID, report only that. The other findings would mix both clusters, and
  // no repair could end them.
  const twins = await twinFindings(pool, topology, options.seeds);
  const confirmed = twins.length > 0 ? twins : await confirmedFindings(context, topology, options.seeds);
  // `watch` shares the other findings, but keeps its connections and would not see a renewed certificate.
  const found = [...confirmed, ...findExpiringCertificates(topology, context.clock.nowMs())].sort(
    (a, b) => Number(a.severity === 'note') - Number(b.severity === 'note'),
  );
  const searched = options.searchOwners ?? false;
  // Every slot in doubt causes an error among the findings.
  const doubtful = hasErrors(found) || searched ? slotsInDoubt(topology) : new SlotSet();
  const searchedFacts = searched ? await askSlotFacts(pool, topology, true) : undefined;
  const findings = searchedFacts === undefined ? found : withStrays(found, topology, searchedFacts);
  yield { type: 'checked', topology, findings: findings.filter((each) => !isRepetition(each, topology)) };
  const moves = await movingSlots(context, topology);
  if (moves.length > 0) yield { type: 'slots-moving', moves };
  if (doubtful.size > 0 || searched) {
    const facts = searchedFacts ?? (await askSlotFacts(pool, topology, false));
    for (const slot of slotsWithStrays(topology, facts)) doubtful.add(slot);
    const slots = reportSlots(topology, facts, doubtful);
    yield { type: 'slots-examined', searched, slots };
  }
  const judged = options.judge?.(findings, topology) ?? findings;
  const ok = !hasErrors(judged) && (!searched || doubtful.size === 0);
  yield finishedWithoutMoves('check', ok, context.elapsedMs());
}

/** Yields warnings if the given zones do not fit the cluster. */
async function* withAllZones(
  pool: ClientPool,
  surveyed: Topology,
  { zones }: ZonedOptions,
): AsyncGenerator<TribEvent, Topology> {
  const topology = await withZonesOfSilent(pool, withZones(surveyed, zones));
  yield* zoneWarnings(topology.nodes, zones).map(warning);
  return topology;
}

/** The finding about the shard of a master that loads or is busy says all that is known of that master. */
function isRepetition({ kind, causedBy, nodes: [id = ''] }: Finding, topology: Topology): boolean {
  const node = nodeById(topology, id);
  return kind === 'unreachable' && causedBy !== undefined && node?.role === 'master' && isPutOff(node);
}

/** A plain `trib fix` finds the keys of slots that are in doubt. */
function withStrays(found: readonly Finding[], topology: Topology, facts: SlotFacts): Finding[] {
  const doubtful = slotsInDoubt(topology);
  const strays = new SlotSet([...slotsWithStrays(topology, facts)].filter((slot) => !doubtful.has(slot)));
  const others = found.filter(({ kind }) => kind !== 'misplaced-keys');
  const errors = others.filter(({ severity }) => severity === 'error');
  return [...errors, ...misplacedKeys(topology, strays, 'error'), ...others.slice(errors.length)];
}

/** Surveys a cluster, or a group of Sentinels, without checking it. */
export function surveyCluster(options: SurveyClusterOptions): AsyncGenerator<TribEvent, void> {
  return withContext(withoutWaiting(options), async function* ({ pool, elapsedMs }) {
    const topology = await unlessSentinel(survey(pool, options.seeds, { migrations: true, memory: true }));
    yield topology === undefined
      ? { type: 'group-surveyed', group: await surveyGroup(pool, options.seeds) }
      : { type: 'surveyed', topology: yield* withAllZones(pool, topology, options) };
    yield finishedWithoutMoves('survey', true, elapsedMs());
  });
}
