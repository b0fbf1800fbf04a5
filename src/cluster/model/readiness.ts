/** Reports what a cluster still lacks to be available, converged, fully replicated or listed. Pure. */

import { adviceKey } from '../../core/advice.ts';
import { groupBy } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import { withoutFullStop } from '../../core/sentence.ts';
import { shortList } from '../../core/short-list.ts';
import { joinText, say, type Text } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { usesFormerAddress } from '../addresses/listed-addresses.ts';
import { lacksPasswordOf } from '../checks/drift.ts';
import { findSides } from '../outages/sides.ts';
import { findDisagreements, isPropagating } from '../slots/disagreement.ts';
import { isFailing, isSettled } from './merge.ts';
import { describeState } from './node-state.ts';
import {
  allAgreeAboutSlots,
  type ClusterNode,
  distinctViews,
  mastersOf,
  type NodeView,
  nameOfId,
  nameOfNode,
  nodeById,
  ownersSeenBy,
  replicasOf,
  slotHolders,
  slotOwners,
  type Topology,
  viewsOf,
} from './topology.ts';

/**
 * "ok": every slot has a master that answers, and every node that answers reports cluster_state:ok; replicas
 * and replaced masters may be down. "converged": every node answers, and all know each other and agree about
 * slots and roles. "replicas": every replica answers, is connected to its master, and has what that master
 * had when the wait began. "listed": every node that answers lists every healthy replica in CLUSTER SLOTS.
 */
export const conditions = ['ok', 'converged', 'replicas', 'listed'] as const;
export type Condition = (typeof conditions)[number];

/** Replication offset that the replicas of each master must reach, by master ID. */
export type Goals = ReadonlyMap<string, number>;

export function goalsOf(topology: Topology): Map<string, number> {
  return new Map(
    mastersOf(topology).flatMap(({ id, view }) => {
      const offset = view?.replication.offset;
      return offset === undefined ? [] : [[id, offset] as const];
    }),
  );
}

/** What one node lacks. `plural` completes a number of such nodes. */
interface Lack {
  readonly text: Text;
  readonly name: string;
  readonly plural: string;
}

/** Unmet conditions, a sentence each without a full stop; empty if the condition holds. */
export function missingFor(condition: Condition, topology: Topology, goals: Goals = new Map()): Text[] {
  return lacksFor(condition, topology, goals).map(textOf);
}

/** Like `missingFor`, with one sentence for three or more nodes that lack the same. */
export function summarizeMissing(wanted: readonly Condition[], topology: Topology, goals: Goals): Text[] {
  const all = wanted.flatMap((condition) => lacksFor(condition, topology, goals));
  const distinct = [...groupBy(all, (lack) => adviceKey(textOf(lack))).values()].map(([first]) => first);
  return [...groupBy(distinct, (lack) => (isLack(lack) ? lack.plural : adviceKey(lack)))].flatMap(
    ([plural, like]) => {
      const names = [...new Set(like.flatMap((lack) => (isLack(lack) ? lack.name : [])))];
      return names.length < 3
        ? like.map(textOf)
        : say`${names.length} ${plural}: ${shortList(names.map(mention))}`;
    },
  );
}

function textOf(lack: Lack | Text): Text {
  return isLack(lack) ? lack.text : lack;
}

function isLack(lack: Lack | Text): lack is Lack {
  return typeof lack === 'object' && 'plural' in lack;
}

function lackOf(node: ClusterNode | NodeView, predicate: Text, plural: string): Lack {
  return { text: say`${mention(node)} ${predicate}`, name: nameOfNode(node), plural };
}

function lacksFor(condition: Condition, topology: Topology, goals: Goals): (Lack | Text)[] {
  switch (condition) {
    case 'ok':
      return [...silentOwners(topology), ...refusing(viewsOf(topology)), ...uncovered(topology)];
    case 'converged':
      return [
        ...blank(topology),
        ...silences(topology),
        ...strangers(topology),
        ...differingRoles(topology),
        ...differingSlots(topology),
      ];
    case 'replicas':
      return [...blank(topology), ...replicasBehind(topology, goals)];
    case 'listed':
      return [...blank(topology), ...incompleteLists(topology)];
  }
}

/**
 * What keeps a cluster from being ready for a change, and passes by itself after another change or a start. Every command
 * waits for this. Nothing passes between nodes that are apart, and a node that is down may never be known to all.
 */
export function stillPassing(topology: Topology): Text[] {
  const { partitions, memberships } = findSides(topology);
  if (partitions.length > 1) return [];
  const isWhole = topology.nodes.every(({ view }) => view !== undefined) && memberships.length === 1;
  // A new master refuses clients for its node timeout. If all nodes refuse them, waiting does not help.
  const isServed = viewsOf(topology).some(({ state }) => state === 'ok');
  // Gossip does not tell a master who owns the slots that it imports.
  const imports = (view: NodeView): boolean => (nodeById(topology, view.id)?.importing.length ?? 0) > 0;
  return [
    ...(isWhole ? [...strangers(topology), ...differingRoles(topology)].map(textOf) : []),
    ...(isWhole && isServed ? refusals(viewsOf(topology).filter((view) => !imports(view))) : []),
    ...(isPropagating(topology) ? [slotDisagreement(viewsOf(topology))] : []),
  ];
}

/** Returns a clause that names two nodes which disagree about slots. The views must not all agree. */
export function slotDisagreement(views: readonly NodeView[]): Text {
  const first = views.slice(0, 1);
  const other = views.find((view) => !allAgreeAboutSlots([...first, view]));
  const names = first.concat(other ?? []).map(({ address }) => mention(address));
  return say`${joinText(names, ' and ')} disagree about the owners of slots`;
}

/** A replica connects to its master at once, and tries again every second. */
export const connectMs = 3000;

/** The replicas among the nodes that await or load their copy, or have had less than `connectMs` to ask for it. */
export function copiesUnderWay(
  topology: Topology,
  nodes: readonly ClusterNode[],
  waitedMs = connectMs,
): Text[] {
  return nodes.flatMap((node) => {
    const master = nodeById(topology, node.masterId ?? '');
    if (master?.view === undefined || (node.view?.masterLinkUp ?? node.refusal !== 'loading')) return [];
    // Valkey 9 shows a transfer even while the master refuses the login of the replica.
    if (lacksPasswordOf(node, master)) return [];
    const isCopying =
      node.refusal === 'loading' || node.view?.replication.syncing || master.view.replication.isCopying;
    return isCopying || waitedMs < connectMs
      ? say`${mention(node)} is still getting its copy from ${mention(master)}`
      : [];
  });
}

/** The nodes among these that load their data. */
export function loads(nodes: readonly ClusterNode[]): Text[] {
  return nodes
    .filter(({ refusal }) => refusal === 'loading')
    .map((node) => say`${mention(node)} is loading its data`);
}

/** A node on its own agrees with itself, and has no replica that could be behind. */
function blank({ nodes }: Topology): Text[] {
  const alone = nodes.length === 1 ? nodes.filter(({ slotCount }) => slotCount === 0) : [];
  return alone.map((node) => say`${mention(node)} is not part of a cluster`);
}

function silences(topology: Topology): Lack[] {
  return topology.nodes
    .filter(({ view }) => view === undefined)
    .map((node) => lackOf(node, whyNoView(topology, node), silentPlural(node)));
}

function silentPlural({ role, refusal }: ClusterNode): string {
  return `${role}s ${refusal === undefined ? 'do not answer' : `refuse commands (${refusal})`}`;
}

function whyNoView(topology: Topology, node: ClusterNode): Text {
  return node.refusal === undefined ? 'does not answer' : describeState(topology, node);
}

/** Masters that do not answer: their slots are unavailable, whatever other nodes still report. */
function silentOwners(topology: Topology): Lack[] {
  const owners = new Set(slotOwners(topology));
  return silences({ ...topology, nodes: topology.nodes.filter((node) => owners.has(node)) });
}

/** The nodes that answer CLUSTERDOWN. */
export function refusals(views: readonly NodeView[]): Text[] {
  return refusing(views).map(textOf);
}

function refusing(views: readonly NodeView[]): Lack[] {
  return views
    .filter(({ state }) => state === 'fail')
    .map((view) =>
      isNewMaster(view)
        ? lackOf(view, 'is a new master and not ready yet', 'new masters are not ready yet')
        : lackOf(view, 'refuses clients', 'nodes refuse clients'),
    );
}

/** True for an empty master that answers CLUSTERDOWN although it sees no reason: its delay of at most 5 s is running. */
export function isNewMaster(view: NodeView | undefined): boolean {
  if (view?.state !== 'fail' || view.keyCount > 0 || view.masterLinkUp !== undefined) return false;
  return !view.lines.some(isFailing) && isAboutToServe(view);
}

/** True for a node that answers CLUSTERDOWN although it knows a working master for every slot. */
export function isAboutToServe(view: NodeView): boolean {
  if (view.state !== 'fail') return false;
  return (
    !view.lines.some((line) => line.slots.length > 0 && isFailing(line)) &&
    !ownersSeenBy(view).includes(undefined)
  );
}

function uncovered(topology: Topology): string[] {
  const count = slotOwners(topology).filter((owner) => owner === undefined).length;
  return count === 0 ? [] : [`${counted(count, 'slot')} ${count === 1 ? 'has' : 'have'} no master`];
}

function strangers(topology: Topology): Lack[] {
  const views = viewsOf(topology);
  const isComplete = ({ lines }: NodeView): boolean =>
    lines.every(isSettled) && lines.length === topology.nodes.length;
  if (distinctViews(views).every(isComplete)) return [];
  return views.flatMap((view) => {
    const known = new Set(view.lines.filter(isSettled).map(({ id }) => id));
    const unknown = topology.nodes.filter(({ id }) => !known.has(id)).map(nameOfNode);
    if (unknown.length > 0)
      return [
        lackOf(
          view,
          say`does not know ${joinText(unknown.map(mention), ', ')}`,
          `nodes do not know ${shortList(unknown)}`,
        ),
      ];
    const handshakes = view.lines.length - known.size;
    return handshakes === 0
      ? []
      : [lackOf(view, 'has handshakes in progress', 'nodes have handshakes in progress')];
  });
}

function differingRoles(topology: Topology): Lack[] {
  const views = viewsOf(topology);
  const isWrong = (line: NodeLine): boolean => {
    const node = nodeById(topology, line.id);
    return isSettled(line) && node?.view !== undefined && node.masterId !== line.masterId;
  };
  if (!distinctViews(views).some(({ lines }) => lines.some(isWrong))) return [];
  return views.flatMap((view) => {
    const wrong = view.lines.filter(isWrong);
    const names = joinText(
      wrong.map(({ id }) => mention(nameOfId(topology, id))),
      ', ',
    );
    return wrong.length === 0
      ? []
      : [lackOf(view, say`does not know the role of ${names}`, 'nodes do not know the roles of all others')];
  });
}

function differingSlots(topology: Topology): Text[] {
  return findDisagreements(topology).map(({ message }) => withoutFullStop(message));
}

function replicasBehind(topology: Topology, goals: Goals): Lack[] {
  return topology.nodes.flatMap((node: ClusterNode) => {
    if (node.masterId === undefined) return [];
    const name = nameOfNode(node);
    const behind = (why: Text, plural: string): Lack => ({
      text: say`replica ${mention(name)} is not up to date: ${why}`,
      name,
      plural,
    });
    if (node.view === undefined) return [behind(say`it ${whyNoView(topology, node)}`, silentPlural(node))];
    const reason = usesFormerAddress(node.view)
      ? 'it uses a former address of its master'
      : whyBehind(node.view, node.masterId, goals.get(node.masterId));
    return reason === undefined ? [] : [behind(reason, 'replicas are not up to date')];
  });
}

/** A replica that a node leaves out of CLUSTER SLOTS. */
export interface Unlisted {
  readonly replica: ClusterNode;
  readonly by: NodeView;
}

/**
 * Compares the healthy replicas with `listedReplicaIds`. Those that are getting their copy count too, so that
 * a wait does not end before a new cluster has any. CLUSTER SLOTS has no place for replicas of a master
 * without slots.
 */
export function unlistedReplicas(topology: Topology): Unlisted[] {
  const replicas = slotHolders(topology)
    .flatMap(({ id }) => replicasOf(topology, id))
    .filter((node) => node.view?.masterLinkUp === true || copiesUnderWay(topology, [node]).length > 0);
  return viewsOf(topology).flatMap((by) => {
    const listed = new Set(by.listedReplicaIds);
    return replicas.filter(({ id }) => !listed.has(id)).map((replica) => ({ replica, by }));
  });
}

function incompleteLists(topology: Topology): Lack[] {
  return [...groupBy(unlistedReplicas(topology), ({ by }) => by)].map(([view, unlisted]) => {
    const names = shortList(unlisted.map(({ replica }) => mention(replica)));
    return lackOf(
      view,
      say`does not list ${names} in CLUSTER SLOTS`,
      'nodes do not list all replicas in CLUSTER SLOTS',
    );
  });
}

/** Why a replica is not up to date; `goal`: the replication offset that it must reach. */
export function whyBehind(
  view: NodeView | undefined,
  masterId: string,
  goal: number | undefined,
): string | undefined {
  if (view === undefined) return 'it does not answer';
  const own = view.lines.find(({ id }) => id === view.id);
  if (own?.masterId !== masterId) return 'it is not a replica of this master yet';
  if (view.replication.syncing) return 'it is loading the data of its master';
  if (view.masterLinkUp !== true) return 'it is not connected to its master yet';
  const { offset } = view.replication;
  if (goal === undefined || offset === undefined || offset >= goal) return undefined;
  return `it is ${goal - offset} bytes behind`;
}
