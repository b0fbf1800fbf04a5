/** Surveys the nodes of a plan again after its approval, and refuses a plan that the cluster has outdated. */

import type { ClientPool } from '../client/pool.ts';
import { displacedBy } from '../cluster/model/discovery.ts';
import { mergeViews } from '../cluster/model/merge.ts';
import {
  answeringNodes,
  type ClusterNode,
  hasAddress,
  type NodeView,
  nodeById,
  type Silence,
  type Topology,
} from '../cluster/model/topology.ts';
import { advice } from '../core/advice.ts';
import { counted } from '../core/counted.ts';
import { TribError } from '../core/errors.ts';
import { joinText, say, type Text, withDetails } from '../core/text.ts';
import { note, type TribEvent } from '../events/events.ts';
import { Conflict } from '../jobs/conflict.ts';
import { inventoriesOf } from '../move/journal/inventories.ts';
import { changesBetween, whyNotAsApproved } from '../plan/changes.ts';
import { withMissedClaims } from '../plan/missed-claims.ts';
import { operationTraits } from '../plan/operation-traits.ts';
import { nameOfRef, type Plan } from '../plan/plan.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { idsOf, isBlank, type NodeRef } from '../plan/steps/step-kind.ts';
import { mention } from '../protocol/text/addresses.ts';
import { hasRestarted } from '../protocol/text/history.ts';
import { NodesParser } from '../protocol/text/many-nodes.ts';
import { findNodeAt } from '../survey/ask-node.ts';
import { silenceOf, withCountedKeys } from '../survey/outage.ts';

type Asked = NodeRef & Partial<Pick<ClusterNode, 'view'>>;

const replyTimeoutMs = 5000;
/** For nodes that did not answer before: an outage must not last longer because of them. */
const shortTimeoutMs = 500;
const nodesAtOnce = 200;

/** Returns the present cluster. Throws a TribError: "unsafe", or the failure of a node that no other can report on. */
export async function* surveyAgain(
  plan: Plan,
  approved: Topology,
  pool: ClientPool,
): AsyncGenerator<TribEvent, Topology> {
  // The plan is for servers outside a cluster.
  if (isBlank(approved)) return approved;
  const quickPool = pool.withoutRetries();
  const now = await askEach(approved, quickPool)
    .then((found) => withCountedKeys(quickPool, found))
    .finally(() => quickPool.close());
  const changes = changesBetween(approved, withMissedClaims(now, stepsOf(plan.steps, 'move-slots')));
  if (changes.length === 0) return now;
  const heading = 'The cluster has changed since the plan was made:';
  const reasons = [...whyNotAsApproved(plan, approved, now), ...emptiedMasters(plan, approved, now)];
  if (reasons.length > 0) {
    throw new Conflict(withDetails(heading, [...changes, ...reasons]), {
      unchanged: true,
      hint: 'Run the command again for a new plan.',
    });
  }
  yield note(joinText([heading, ...changes, 'The plan still fits.'], ' '));
  return now;
}

/**
 * Surveys a cluster through those of its nodes that are given. Throws a TribError if none of them answers.
 */
export async function surveyMembers(
  { cluster, joining }: { readonly cluster: Topology; readonly joining: readonly NodeRef[] },
  pool: ClientPool,
): Promise<Topology> {
  const quickPool = pool.withoutRetries();
  const now = await askEach(cluster, quickPool, joining).finally(() => quickPool.close());
  if (answeringNodes(now).length > 0) return now;
  throw new TribError('connect', 'No node of the cluster answers.');
}

/** The account starts from the present cluster, so it would hide what such a restart has cost. A repair is what follows a loss. */
function emptiedMasters({ operation, steps }: Plan, approved: Topology, now: Topology): Text[] {
  return (operationTraits[operation].followsLosses ? [] : inventoriesOf(steps, approved)).flatMap(
    (before) => {
      const { role, view } = nodeById(now, before.id) ?? {};
      return role === 'master' &&
        view !== undefined &&
        hasRestarted(before, view) &&
        view.keyCount < before.keys
        ? say`${mention(before)} has ${counted(view.keyCount, 'key')}, and had ${before.keys} before. Its replicas may still have the others: see ${advice`trib check ${nameOfRef(before)}`}.`
        : [];
    },
  );
}

/** Queries each node at its known address, since nodes that are to join do not know the others yet. */
async function askEach(
  before: Topology,
  pool: ClientPool,
  joining: readonly NodeRef[] = [],
): Promise<Topology> {
  const parser = new NodesParser();
  const silences: Silence[] = [];
  const failures = new Map<string, unknown>();
  const ask = async ({ id, address, view }: Asked): Promise<NodeView[]> => {
    const timeoutMs = view === undefined && !idsOf(joining).includes(id) ? shortTimeoutMs : replyTimeoutMs;
    const settings = view?.settings !== undefined;
    const found = await findNodeAt(pool, pool.addressOf({ id, address }), {
      parser,
      timeoutMs,
      waitMs: view === undefined ? 0 : Number.POSITIVE_INFINITY,
      settings,
    }).catch((error: unknown) => {
      failures.set(id, error);
      return silenceOf(address, error);
    });
    if ('id' in found && found.id === id) return [found];
    silences.push('id' in found ? { ...displacedBy(found), address } : found);
    return [];
  };
  const views: NodeView[] = [];
  const askAll = async (nodes: readonly Asked[]): Promise<Topology> => {
    for (let at = 0; at < nodes.length; at += nodesAtOnce)
      views.push(...(await Promise.all(nodes.slice(at, at + nodesAtOnce).map(ask))).flat());
    return { ...before, ...mergeViews(before.seed, views, silences) };
  };
  const asked = [...before.nodes.filter(hasAddress), ...joining];
  const known = await askAll(asked);
  // No node that answers can tell what has become of these.
  const lost = before.nodes.find(
    ({ id, view }) => view !== undefined && nodeById(known, id) === undefined && failures.has(id),
  );
  if (lost !== undefined) throw failures.get(lost.id);
  const ids = new Set(idsOf([...before.nodes, ...joining]));
  const joined = known.nodes.filter((node) => hasAddress(node) && !ids.has(node.id));
  return joined.length === 0 ? known : askAll(joined);
}
