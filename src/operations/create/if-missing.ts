/** Runs `trib create --if-not-exists`: creates the cluster, finishes it, or waits until the existing one is ready. */

import { NotNow } from '../../client/command.ts';
import type { Peer } from '../../client/peer.ts';
import type { ClientPool } from '../../client/pool.ts';
import { explainInParts } from '../../cluster/findings/diagnosis.ts';
import { findProblems } from '../../cluster/findings/health.ts';
import { loads, missingFor } from '../../cluster/model/readiness.ts';
import type { ClusterNode } from '../../cluster/model/topology.ts';
import { mastersOf, type Topology, viewsOf } from '../../cluster/model/topology.ts';
import type { Context } from '../../context/context.ts';
import { notReady } from '../../context/context.ts';
import { withFlag } from '../../core/advice.ts';
import { delay } from '../../core/clock.ts';
import { counted } from '../../core/counted.ts';
import { formatDuration } from '../../core/duration.ts';
import { Interrupted, TribError } from '../../core/errors.ts';
import { withoutFullStop } from '../../core/sentence.ts';
import { distinctTexts, say, type Text } from '../../core/text.ts';
import { DataWait, joinLimit } from '../../data-wait/wait.ts';
import { lackingReplicas } from '../../engine/requests/created.ts';
import { inTurn } from '../../engine/take-turns.ts';
import { finishedWithoutMoves, note, type TribEvent, unchanged, warning } from '../../events/events.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { infoNumber, parseInfo } from '../../protocol/text/info.ts';
import { untilListed } from '../../steps/waits/until-listed.ts';
import { misledMasters } from '../../survey/misled-masters.ts';
import { survey, surveyEach } from '../../survey/survey.ts';
import { resumeCreate } from './earlier.ts';
import type { CreateContext } from './execute.ts';
import { runCreatePlan } from './execute.ts';
import type { Cast } from './plan.ts';
import { type CreateRequest, planCast } from './plan.ts';
import { haveNoCluster, refuseBroken, remarksOn, whyNotReady } from './plan-existing.ts';
import { successionsIn } from './plan-rejoin.ts';
import { restOf } from './plan-rest.ts';
import type { Wanted } from './plan-used.ts';
import { nodesAt, refuseAnyUsed } from './plan-used.ts';
import { rejoinNext, whyNotOnlyCluster } from './rejoin.ts';
import { surveyGiven } from './survey.ts';

interface Missing extends Wanted {
  /** See `CreateOptions`. */
  readonly rejoin?: Address | undefined;
  /** The cluster matches its topology file, so no roles are planned, and the run only waits. */
  readonly isComplete?: boolean;
}

/** Why the cluster is not ready. */
interface Obstacles {
  readonly reasons: readonly Text[];
  readonly cluster?: Topology;
  /** A repair has just ended. */
  readonly hasChanged?: boolean;
}

const pauseMs = 250;
/** More than these make no progress. */
const maxRepairs = 100;

/** Ends with a "finished" event. Throws a TribError: "unsafe" or "timeout" for a cluster that needs a repair. */
export async function* createIfMissing(
  wanted: Missing,
  context: CreateContext,
): AsyncGenerator<TribEvent, void> {
  const { clock, joinTimeoutMs } = context;
  for (let wait: DataWait | undefined, repairs = 0; ; await delay(clock, pauseMs)) {
    if (wait !== undefined && context.signal.aborted) throw new Interrupted();
    const apart = await surveyGiven(wanted.addresses, context).catch((error: unknown) => {
      throw error instanceof NotNow ? inUse({ reasons: [error.text] }, joinTimeoutMs, repairs > 0) : error;
    });
    const { nodes } = apart;
    const isFirst = wait === undefined && repairs === 0;
    const obstacles = yield* inTurn('create', nodes, context, async function* () {
      const start = isFirst ? yield* resumeCreate(apart, wanted.request, context) : undefined;
      if (start !== undefined && 'type' in start) return void (yield start);
      return yield* attempt(wanted, context, repairs > 0);
    });
    if (obstacles === undefined) return;
    if (obstacles.hasChanged === true && ++repairs <= maxRepairs) continue;
    const [example = ''] = obstacles.reasons;
    if (wait === undefined) yield note(say`Waiting for the cluster: ${withoutFullStop(example)}.`);
    wait ??= new DataWait(context, joinLimit(context), () => nodes.map((node) => ({ node })));
    if (await wait.isOverdue()) throw inUse(obstacles, joinTimeoutMs, repairs > 0);
    if (!wait.showProgress()) yield { type: 'waiting', missing: obstacles.reasons.length, example };
  }
}

/** Returns undefined after the "finished" event. */
async function* attempt(
  wanted: Missing,
  context: CreateContext,
  hasRepaired: boolean,
): AsyncGenerator<TribEvent, Obstacles | undefined> {
  const { pool } = context;
  const { addresses, request, rejoin } = wanted;
  const apart = await surveyEach(pool, addresses);
  const given = nodesAt(addresses, apart);
  // Its keys are not counted yet.
  const loading = loads(given);
  if (loading.length > 0) return { reasons: loading };
  const rest = restFor(wanted, apart, given);
  if (rest !== undefined) {
    await refuseSuccessors(pool, given);
    const unknown = rejoin === undefined ? [] : await whyNotOnlyCluster(pool, rejoin, given);
    if (unknown.length > 0) return { reasons: unknown };
    yield { type: 'surveyed', topology: apart };
    if (given.some(({ slotCount }) => slotCount > 0))
      yield note('Finishing a cluster whose creation was interrupted.');
    // Without promotions every node gets its final role at once, wherever this run is killed.
    yield* runCreatePlan(planCast(apart, rest, { ...request, mayPromote: false }), apart, context);
    return undefined;
  }
  const seeds = given.toSorted((a, b) => Math.sign(b.slotCount) - Math.sign(a.slotCount));
  const cluster = await survey(pool, [...seeds.map(({ address }) => address), ...(rejoin ? [rejoin] : [])]);
  // Before any repair: a blank server that joins no longer shows that it was copied.
  const [misled] = await misledMasters(pool, cluster);
  if (misled !== undefined) throw new TribError('unsafe', misled.message, { hint: misled.cure });
  const repaired = rejoin && (yield* rejoinNext(cluster, context));
  if (repaired?.outcome === 'done')
    return { reasons: ['a repair has to be repeated'], cluster, hasChanged: true };
  if (repaired !== undefined) return void (yield repaired);
  // A successor joins when its shard has elected another master.
  const successors = rejoin ? successionsIn(cluster).map(({ node }) => node.id) : [];
  const members = given.filter(({ id }) => !successors.includes(id));
  if (haveNoCluster(members, cluster)) refuseAnyUsed(apart, wanted);
  refuseBroken(members, cluster, hasRepaired);
  if (rejoin) await whyNotOnlyCluster(pool, rejoin, cluster.nodes);
  const reasons = [
    ...whyNotReady(members, cluster, request),
    ...(rejoin ? [...missingFor('converged', cluster), ...missingFor('replicas', cluster)] : []),
  ];
  if (reasons.length === 0 && request.serveAtOnce === true)
    reasons.push(...(await lackingReplicas(pool, cluster)));
  if (reasons.length > 0) return { reasons, cluster };
  yield* existing(cluster, request, hasRepaired, context);
  return undefined;
}

function restFor(
  { isComplete, castOf }: Missing,
  apart: Topology,
  given: readonly ClusterNode[],
): Cast | undefined {
  return isComplete ? undefined : restOf(apart, castOf(given));
}

async function* existing(
  cluster: Topology,
  request: CreateRequest,
  hasRepaired: boolean,
  context: Context,
): AsyncGenerator<TribEvent, void> {
  yield { type: 'surveyed', topology: cluster };
  yield* remarksOn(cluster, request).map(warning);
  if (request.waitServing && context.options.dryRun !== true) await untilListed(viewsOf(cluster), context);
  const elapsedMs = context.elapsedMs();
  const masters = mastersOf(cluster).length;
  const shape = `${counted(masters, 'master')} and ${counted(cluster.nodes.length - masters, 'replica')}`;
  const state = `The cluster exists already, with ${shape}.`;
  yield* hasRepaired
    ? [note(state), finishedWithoutMoves('create', true, elapsedMs)]
    : unchanged('create', state, elapsedMs);
}

/**
 * Refuses nodes that all came back empty while other members of their cluster live on. Those have sent a PING to
 * each old address, whereas a new node's first packet is a MEET.
 */
async function refuseSuccessors(pool: ClientPool, nodes: readonly Peer[]): Promise<void> {
  for (const node of nodes) {
    const info = parseInfo(String(await pool.at(node).callOrFail(['CLUSTER', 'INFO'], { repeatable: true })));
    const has = (kind: string): boolean => (infoNumber(info, `cluster_stats_messages_${kind}`) ?? 0) > 0;
    if (!has('ping_received') || ['ping_sent', 'meet_sent', 'meet_received'].some(has)) return;
  }
  throw new TribError(
    'unsafe',
    'The nodes are empty, but a cluster has looked for its members at their addresses.',
    {
      unchanged: true,
      hint: 'Run trib check on a remaining node of that cluster. To create a new one anyway, leave out --if-not-exists.',
    },
  );
}

function inUse({ reasons, cluster }: Obstacles, waitedMs: number, hasRepaired: boolean): TribError {
  const subject = cluster === undefined ? 'The nodes are' : 'The nodes are in use, but their cluster is';
  const heading = `${subject} not ready after ${formatDuration(waitedMs)}:`;
  const advice = cluster === undefined ? [] : explainInParts(cluster, findProblems(cluster));
  const next =
    advice.length === 0 ? withFlag('To wait longer, raise --join-timeout.', '--join-timeout') : advice;
  const { code, text } = notReady(heading, distinctTexts(reasons));
  return new TribError(code, text, { unchanged: !hasRepaired, hint: next });
}
