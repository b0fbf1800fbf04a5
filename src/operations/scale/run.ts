/** Adds whole shards to a cluster, or removes them. */

import { isTemporary } from '../../client/command.ts';
import { withViews } from '../../cluster/model/merge.ts';
import {
  type NodeView,
  nodeById,
  slotHolders,
  type Topology,
  viewsOf,
} from '../../cluster/model/topology.ts';
import { placerFor, requireZones, withZones, type Zones, zoneWarnings } from '../../cluster/model/zones.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import type { Context } from '../../context/context.ts';
import type { ZonedOptions } from '../../context/options.ts';
import { advice, asAlternative, withFlag } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { quotedInput } from '../../core/secrets.ts';
import { shortList } from '../../core/short-list.ts';
import { type AdvisedCommand, say } from '../../core/text.ts';
import { resumeEarlier, type Start } from '../../engine/requests/resume-earlier.ts';
import { runRequest } from '../../engine/requests/run-request.ts';
import { surveySettled } from '../../engine/settle.ts';
import { type WaitForNodesOptions, waitForNodes } from '../../engine/wait-for-nodes.ts';
import { withContext } from '../../engine/with-context.ts';
import { note, type TribEvent, unchanged, warning } from '../../events/events.ts';
import { refuseBesideUnfinished } from '../../move/recovery/left-journals.ts';
import { hasMovedAll } from '../../plan/earlier/half-done.ts';
import { defaultMoveOptions, type MoveOptions } from '../../plan/plan.ts';
import { refuseSameIds } from '../../plan/same-ids.ts';
import { idsOf } from '../../plan/steps/step-kind.ts';
import { type Address, mention } from '../../protocol/text/addresses.ts';
import { findForgotten } from '../../survey/forgotten.ts';
import { atAddress, nodeNamed, nodesNamed, withNamedNode } from '../../survey/named-node.ts';
import { surveyJoiningNode, withoutCopiedLibraries, withoutTracesOf } from '../add-node/joining-node.ts';
import type { JoiningNode } from '../add-node/plan.ts';
import { risksOf } from '../del-node/plan.ts';
import { planScale } from './plan.ts';

export interface ScaleOptions extends ZonedOptions, WaitForNodesOptions {
  /** The addresses of empty nodes to add, which must form whole shards. */
  readonly add?: readonly Address[] | undefined;
  /** The number of replicas for each new master. Default: as many as the other masters have. */
  readonly replicas?: number | undefined;
  /** The masters to remove, by ID or address. Their replicas leave with them. */
  readonly remove?: readonly string[] | undefined;
  /** Skip nodes of `remove` that have left already. */
  readonly ifExists?: boolean | undefined;
  /** Accept that only one or two masters stay. Automatic failover needs at least three. */
  readonly allowFewMasters?: boolean | undefined;
  /** How keys move. Default: `defaultMoveOptions`. */
  readonly moveOptions?: Partial<MoveOptions> | undefined;
}

/** Ends with a "finished" event. Throws a TribError: "usage" or "unsafe" before any change, and others. */
export function scale(options: ScaleOptions): AsyncGenerator<TribEvent, void> {
  const { add = [], remove = [], replicas, zones } = options;
  return withContext(options, async function* (context) {
    if (add.length + remove.length === 0) throw new TribError('usage', 'Name the nodes to add or to remove.');
    await waitForNodes(add, context);
    const found = withZones(await surveySettled(context, options.seeds), zones);
    yield { type: 'surveyed', topology: found };
    const start = yield* resumeEarlier(found, context);
    if ('type' in start) return void (yield start);
    const { projected: surveyed, earlier } = start;
    refuseNoCluster(surveyed);

    const added = yield* withTheirZones(await surveyAdded(context, start, add), surveyed, zones);
    const { topology, absent, removedAs, ...removal } = await findRemoved(context, start, options);
    const moveOptions = { ...defaultMoveOptions, ...options.moveOptions };
    const { plan, notes } = planScale(withZones(topology, zones), {
      added,
      replicas,
      ...removal,
      allowFewMasters: options.allowFewMasters,
      options: moveOptions,
      earlier: earlier?.plan,
    });
    const gone = absent.length === 0 ? [] : [`No node of the cluster matches ${shortList(absent)}.`];
    if (plan.steps.length === 0 && earlier === undefined) {
      yield* refuseBesideUnfinished(plan, topology, context);
      const present =
        add.length === 0
          ? []
          : ['The added nodes are in the cluster already, with their share of the slots.'];
      return yield* unchanged('scale', [...present, ...gone].join(' '), context.elapsedMs());
    }
    const planNotes = [...risksOf(plan.steps, topology).map(warning), ...[...gone, ...notes].map(note)];
    const request = { operation: 'scale', added: plan.added, removedIds: removal.removedIds } as const;
    // The plan keeps the removed nodes and their typed names, so that the next repetition recognises its
    // request after they have left.
    const { removed, removedAs: words = {} } = earlier?.saved.operation === 'scale' ? earlier.saved : plan;
    const named = { ...plan, removed, removedAs: { ...words, ...removedAs } };
    yield* runRequest({ projected: topology, earlier, plan: named, request, planNotes }, context);
  });
}

function refuseNoCluster(topology: Topology): void {
  if (slotHolders(topology).length > 0) return;
  throw new TribError('unsafe', say`${mention(topology.seed)} is not part of a cluster that has slots.`, {
    unchanged: true,
    hint: 'As HOST:PORT, give a node that is in the cluster and stays there.',
  });
}

async function surveyAdded(
  context: Context,
  { projected: topology, earlier }: Start,
  addresses: readonly Address[],
): Promise<JoiningNode[]> {
  const { pool } = context;
  const asking = addresses.map((address) =>
    surveyJoiningNode(context, topology, address).catch(async (error: unknown) => {
      if (!isTemporary(error) || (await atAddress(pool, topology.nodes, address)).length === 0) throw error;
      throw new TribError(error.code, error.text, {
        ...error.asCause,
        hint: [
          say`It has joined the cluster, and has failed since. See: ${advice`trib check ${seedsOf(topology)}`}`,
          asAlternative('To finish without it, leave it out of --add.'),
        ],
      });
    }),
  );
  const added = await Promise.all(asking);
  refuseSameIds(added.flatMap(({ node }) => node.view ?? []));
  return Promise.all(
    added.map(async (one) => {
      if (nodeById(topology, one.node.id)) return one;
      const own = await withoutTracesOf(earlier?.saved, pool, topology, one);
      // Functions that equal those of the cluster are accepted even without a saved plan.
      return withoutCopiedLibraries(pool, topology, own);
    }),
  );
}

/** Yields warnings. Throws a TribError ("usage") if nodes are to join, and the zones leave out a node. */
function* withTheirZones(
  added: readonly JoiningNode[],
  cluster: Topology,
  zones: Zones | undefined,
): Generator<TribEvent, JoiningNode[]> {
  const joining = added.flatMap(({ node }) => (nodeById(cluster, node.id) ? [] : node));
  if (joining.length > 0) {
    const nodes = [...joining, ...cluster.nodes];
    requireZones(nodes, zones);
    yield* zoneWarnings(nodes, zones).map(warning);
  }
  const place = placerFor(zones);
  return added.map((one) => ({ ...one, node: place(one.node) }));
}

/** `topology` gains the nodes that only these names lead to. `absent`: the quoted names of those that have left. */
async function findRemoved(context: Context, start: Start, { remove = [], ifExists }: ScaleOptions) {
  const { pool } = context;
  let topology = start.projected;
  const saved = start.earlier?.saved;
  const isEmptied = start.earlier !== undefined && hasMovedAll(start.earlier.plan, topology);
  const removedAs: Record<string, string> = {};
  const [removedIds, absent, forgotten]: [string[], string[], NodeView[]] = [[], [], []];
  for (const word of remove.map((given) => given.trim())) {
    // If the name matches no member, the saved plan gives its ID, because the node may have a new address.
    const node =
      (await nodesNamed(context, topology, word)).length > 0
        ? await nodeNamed(context, topology, word)
        : nodeById(topology, (saved?.operation === 'scale' && saved.removedAs?.[word]) || '');
    if (node !== undefined) {
      topology = await withNamedNode(pool, topology, node);
      removedIds.push(node.id);
      removedAs[word] = node.id;
      continue;
    }
    // The unknown name is skipped, because the earlier run has removed that node.
    if (isEmptied) continue;
    if (ifExists !== true) await refuseUnknown(word, context, topology);
    const view = await findForgotten(pool, topology, word);
    if (view === undefined) absent.push(quotedInput(word));
    else forgotten.push(view);
  }
  if (forgotten.length > 0) topology = withViews(topology, [...viewsOf(topology), ...forgotten]);
  return { topology, removedIds, removedAs, forgottenIds: idsOf(forgotten), absent };
}

/** Throws the error with which `nodeNamed` explains a word that is no member. */
async function refuseUnknown(word: string, context: Context, topology: Topology): Promise<void> {
  const forGone = (id: string): AdvisedCommand => advice`trib del-node ${seedsOf(topology)} ${id}`;
  await nodeNamed(context, topology, word, { forGone }).catch((error: unknown) => {
    if (!(error instanceof TribError)) throw error;
    const ifLeft = withFlag('If it may have left already, add --if-exists.', '--if-exists');
    throw new TribError(error.code, error.text, {
      cause: error,
      hint: [...error.remedies, asAlternative(ifLeft)],
    });
  });
}
