/** Compares a cluster with a topology file, creates it, or changes it to match the file. */

import { ifFailed } from '../../client/command.ts';
import { isRefused } from '../../client/dial.ts';
import { mergeViews } from '../../cluster/model/merge.ts';
import { isAlone } from '../../cluster/model/node-state.ts';
import { type ClusterNode, type Topology, viewsOf } from '../../cluster/model/topology.ts';
import type { Layout } from '../../cluster/placement/layout.ts';
import { spellingWarnings } from '../../cluster/placement/zone-names.ts';
import type { Context } from '../../context/context.ts';
import type { OperationOptions } from '../../context/options.ts';
import { orWithFlag } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { joinText, say } from '../../core/text.ts';
import type { Start } from '../../engine/requests/resume-earlier.ts';
import { hasMovedPart, resumeEarlier } from '../../engine/requests/resume-earlier.ts';
import { runRequest, runWithEarlier } from '../../engine/requests/run-request.ts';
import { waitForNodes } from '../../engine/wait-for-nodes.ts';
import { withContext } from '../../engine/with-context.ts';
import type { Finished } from '../../events/events.ts';
import { finishedWithoutMoves, note, type TribEvent, warning } from '../../events/events.ts';
import { defaultMoveOptions, type MoveOptions, nameOfRef, type Plan, refTo } from '../../plan/plan.ts';
import type { Comparison } from '../../plan/reports.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { needsNewId } from '../../plan/steps/release.ts';
import { type Address, formatAddress, mention } from '../../protocol/text/addresses.ts';
import { surveyEach } from '../../survey/survey.ts';
import { withoutTracesOf } from '../add-node/joining-node.ts';
import { resumeCreate } from '../create/earlier.ts';
import type { CreateContext } from '../create/execute.ts';
import { runCreatePlan } from '../create/execute.ts';
import { createIfMissing } from '../create/if-missing.ts';
import { type Cast, type CreateRequest, planCreateAs, requestOf, weightedCast } from '../create/plan.ts';
import type { Wanted } from '../create/plan-used.ts';
import { refuseAnyUsed } from '../create/plan-used.ts';
import { type CreateOptions, createAnew, mayPromote, refuseResetOfExisting } from '../create/run.ts';
import { hintToWait } from '../create/survey.ts';
import { planApplyLayout, planRenewal } from './plan.ts';
import { compareLayout } from './plan-differences.ts';
import { type Found, type Roster, replicasIn, rosterOf } from './plan-roster.ts';
import { SeveralClusters, surveyLayout } from './survey.ts';

export interface LayoutOptions extends OperationOptions {
  /** The nodes, roles and slots that the cluster should have: a parsed topology file. */
  readonly layout: Layout;
}

export interface CreateFromOptions extends LayoutOptions, Omit<CreateOptions, 'nodes' | 'replicas'> {
  /** The file of the layout, for the commands that errors advise. */
  readonly file?: string | undefined;
}

export interface ApplyLayoutOptions extends Omit<CreateFromOptions, 'ifNotExists' | 'reset'> {
  /** Remove nodes that the layout does not list; otherwise they are only reported. */
  readonly prune?: boolean;
  /** How keys move. Default: `defaultMoveOptions`. */
  readonly moveOptions?: MoveOptions;
  /** @internal The plan is saved to be applied later, so a change that takes two plans is refused. */
  readonly appliesLater?: boolean;
}

/** Changes nothing. Ends with a "finished" event; `ok` if nothing differs. Throws a TribError. */
export function diff(options: LayoutOptions): AsyncGenerator<TribEvent, void> {
  return withContext(options, async function* (context) {
    yield* spellingsIn(options.layout).map(warning);
    const found = await surveyLayout(context, options.layout);
    const comparison = yield* compare(options.layout, found);
    const ok = comparison.differences.length === 0;
    yield finishedWithoutMoves('diff', ok, context.elapsedMs());
  });
}

/**
 * Changes nothing if the cluster already exists, but honours `waitServing`. Ends with a "finished" event.
 * Throws a TribError: "unsafe" if the nodes form another cluster or are not empty, and those of `create`.
 */
export function createFrom(options: CreateFromOptions): AsyncGenerator<TribEvent, void> {
  const { layout } = options;
  return withContext({ ...options, zones: layout }, async function* (context) {
    refuseResetOfExisting(options);
    yield* spellingsIn(layout).map(warning);
    const wanted = wantedBy(options);
    await waitForNodes(wanted.addresses, context);
    if (options.ifNotExists === true) return yield* createIfMissing(wanted, context);
    if (options.reset === true) return yield* createAnew(wanted, context);
    // The comparison below is for nodes that have met, and reports those that do not answer.
    const each = await surveyEach(context.pool, wanted.addresses).catch(ifFailed(undefined));
    const start = each && (yield* resumeCreate(each, wanted.request, context));
    if (start !== undefined && 'type' in start) return void (yield start);
    if (each !== undefined && each.nodes.length > 1 && each.nodes.every(isAlone)) refuseAnyUsed(each, wanted);
    const found = await surveyLayout(context, layout);
    if (found.cluster === undefined) return yield* make(found, context);
    const { differences } = yield* compare(options.layout, found);
    if (differences.length > 0) {
      throw new TribError(
        'unsafe',
        '[ERR] The nodes already form a cluster, which differs from the topology file.',
        {
          hint: orWithFlag(
            'To show the differences, use trib diff. To change the cluster to match the file, use trib apply. To start over, add --reset.',
            '--reset',
          ),
        },
      );
    }
    if (wanted.request.waitServing) return yield* createIfMissing({ ...wanted, isComplete: true }, context);
    yield finishedWithoutMoves('create', true, 0);
  });
}

/** Creates the cluster if there is none. Ends with a "finished" event. Throws a TribError. */
export function applyLayout(options: ApplyLayoutOptions): AsyncGenerator<TribEvent, void> {
  const { layout, prune = false } = options;
  return withContext(options, async function* (context) {
    yield* spellingsIn(layout).map(warning);
    await waitForNodes(addressesIn(layout), context);
    const found = yield* surveyUnlessHalfMade(layout, context);
    if ('type' in found) return void (yield found);
    if (found.cluster !== undefined) yield* compare(layout, found, prune);
    const start = yield* resumeEarlier(found.cluster ?? apart(found), context);
    if ('type' in start) return void (yield start);
    if (found.cluster !== undefined) return yield* change(found, start, context);
    yield* make(found, { ...context, options: { ...context.options, zones: layout } });
  });
}

/** Changes an existing cluster to match the layout. */
async function* change(
  found: Found,
  start: Start,
  context: Context<ApplyLayoutOptions>,
): AsyncGenerator<TribEvent, void> {
  const { layout, prune = false, moveOptions = defaultMoveOptions } = context.options;
  let { projected: cluster, earlier } = start;
  const request = { layout, prune, options: moveOptions, isUnderWay: hasMovedPart(start) };
  const joiningNodes = await Promise.all(
    found.joiningNodes.map(async (one) => withoutTracesOf(earlier?.saved, context.pool, cluster, one)),
  );
  let plan = planApplyLayout({ ...found, cluster, joiningNodes }, request);
  const renewal = planRenewal(plan, cluster);
  if (renewal !== undefined && context.options.appliesLater === true) throw cannotSave(renewal);
  if (renewal !== undefined) yield renewalNote(renewal);
  if (renewal !== undefined && context.options.dryRun !== true) {
    const first = yield* runWithEarlier({ projected: cluster, earlier, plan: renewal }, context);
    if (first.outcome !== 'done') return void (yield first);
    const renewed = await surveyAfresh(context, layout);
    [cluster, earlier] = [renewed.cluster ?? cluster, undefined];
    plan = planApplyLayout({ ...renewed, cluster }, request);
  }
  const hasWork = plan.steps.length > 0 || earlier !== undefined;
  async function* surveyAfter(): AsyncGenerator<TribEvent, Topology | undefined> {
    if (!hasWork) return undefined;
    const after = await surveyAfresh(context, layout);
    yield* compare(layout, after);
    return after.cluster;
  }
  const listedIds = [...found.ids.values()];
  const members = cluster.nodes.filter(({ id }) => listedIds.includes(id)).map(refTo);
  const wanted = { operation: 'topology', members } as const;
  yield* runRequest({ projected: cluster, earlier, plan, request: wanted, surveyAfter }, context);
}

/**
 * Surveys the nodes of the layout. If an earlier creation stopped before its masters had met, it finishes
 * that creation instead and returns the last event, because those masters look like separate clusters.
 */
async function* surveyUnlessHalfMade(
  layout: Layout,
  context: Context,
): AsyncGenerator<TribEvent, Found | Finished> {
  try {
    return await surveyLayout(context, layout);
  } catch (error) {
    if (!(error instanceof SeveralClusters)) throw error;
    const start = yield* resumeEarlier(await surveyEach(context.pool, addressesIn(layout)), context);
    if ('type' in start) return start;
    throw error;
  }
}

async function surveyAfresh(context: Context, layout: Layout): Promise<Found> {
  using pool = context.pool.withoutRetries();
  return await surveyLayout({ ...context, pool }, layout);
}

function cannotSave({ steps }: Plan): TribError {
  const reasons = stepsOf(steps, 'reset').map(({ node }) => needsNewId(node));
  return new TribError('unsafe', joinText(reasons), {
    hint: 'No plan was saved. To see the changes first, use --dry-run without --plan.',
  });
}

function renewalNote({ steps }: Plan): TribEvent {
  const names = stepsOf(steps, 'reset').map(({ node }) => nameOfRef(node));
  return note(
    say`A replica needs a new node ID to become the master of a new shard. So a first plan removes ${joinText(names.map(mention), ', ')} from the cluster, and a second one adds ${names.length === 1 ? 'it' : 'them'} again. If trib stops between the two, apply the file again.`,
  );
}

async function* compare(layout: Layout, found: Found, prune = false): AsyncGenerator<TribEvent, Comparison> {
  yield { type: 'surveyed', topology: found.cluster ?? apart(found) };
  const comparison = compareLayout(layout, found, prune);
  yield { type: 'compared', ...comparison };
  return comparison;
}

async function* make(
  found: Found,
  context: CreateContext & Context<CreateFromOptions>,
): AsyncGenerator<TribEvent, void> {
  const [away] = found.silences;
  if (away !== undefined) {
    const hint =
      away.failure && isRefused(away.failure)
        ? hintToWait(away.failure, context.options)
        : 'Is the node running?';
    throw new TribError('connect', away.reason, { hint });
  }
  const topology = apart(found);
  yield { type: 'surveyed', topology };
  const { layout } = context.options;
  refuseAnyUsed(topology, wantedBy(context.options));
  const { holders, replicas } = rolesOf(layout, found);
  const request = requestOf(
    context.options,
    layout.replicas ?? Math.floor(replicas.length / Math.max(1, holders.length)),
  );
  const promotes =
    request.serveAtOnce === true && replicas.length > 0 && (await mayPromote(context, topology));
  const plan = planCreateAs(topology, holders, replicas, { ...request, mayPromote: promotes });
  yield* runCreatePlan(plan, topology, context);
}

function wantedBy(options: CreateFromOptions): Wanted {
  const { layout, file = 'FILE' } = options;
  const request = requestOf(options, layout.replicas ?? 0);
  return { addresses: addressesIn(layout), file, request, castOf: (nodes) => castOf(layout, nodes, request) };
}

function rolesOf(layout: Layout, found: Found): Pick<Roster, 'holders'> & Pick<Cast, 'replicas'> {
  const roster = rosterOf(layout, found, false);
  return { holders: roster.holders, replicas: replicasIn(roster) };
}

/** The roles that the nodes of the layout would get if they were empty. */
function castOf(layout: Layout, nodes: readonly ClusterNode[], request: CreateRequest): Cast {
  const { holders, replicas } = rolesOf(layout, {
    cluster: undefined,
    joiningNodes: nodes.map((node) => ({ node: { ...node, slots: [], slotCount: 0 }, libraries: 0 })),
    silences: [],
    ids: new Map(nodes.map(({ address, id }) => [formatAddress(address), id])),
  });
  return weightedCast(holders, replicas, request);
}

function spellingsIn({ nodes }: Layout): string[] {
  return spellingWarnings(nodes.map(({ zone }) => zone));
}

function addressesIn({ nodes }: Layout): Address[] {
  return nodes.map(({ address: { host, port } }) => ({ host, port }));
}

/** The topology of nodes that are not in a cluster yet. */
function apart({ joiningNodes }: Found): Topology {
  const views = joiningNodes.flatMap(({ node }) => viewsOf({ seed: node.address, nodes: [node] }));
  return mergeViews(views[0]?.address ?? { host: '', port: 0 }, views);
}
