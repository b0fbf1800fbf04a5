/** Explains why an argument names no member of the cluster, or names one that is down. Only reads. */

import { ifFailed } from '../client/command.ts';
import type { ClientPool } from '../client/pool.ts';
import { adviceAbout } from '../cluster/findings/health.ts';
import { nearestHint, noMatch } from '../cluster/model/find-node.ts';
import type { Successor } from '../cluster/model/node-state.ts';
import { describeState, isAlone, knowsMembers, mayBeReplaced } from '../cluster/model/node-state.ts';
import type { ClusterNode, NodeView, Topology } from '../cluster/model/topology.ts';
import { hasAddress, nameOfNode } from '../cluster/model/topology.ts';
import { seedsOf } from '../cluster/remedies/remedy.ts';
import { advice, asAlternative, asState, type Hint, type Remedy } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { type AdvisedCommand, detail, say, type Text } from '../core/text.ts';
import { mention } from '../protocol/text/addresses.ts';
import { askSuccessor } from './successor.ts';
import { survey } from './survey.ts';

/** Limits the wait for each reply, so that a node that hangs does not delay a refusal for long. */
const adviceTimeoutMs = 2000;

/** Describes how a command uses a node, so that a refusal can print a command line that works. */
export interface NodeUse {
  /** Returns the same command for a member that is gone. It is absent if the command needs a live node. */
  readonly forGone?: (id: string) => AdvisedCommand;
  /** The steps to advise instead of the command, by node ID, for members that are gone and that it would refuse. */
  readonly insteadFor?: ReadonlyMap<string, readonly Text[]>;
  /** These flags of `trib add-node` give a new node the role that the command needs. */
  readonly joinsWith?: readonly string[];
}

/**
 * Returns the error for an argument that names no member. `outsider` is the server that answers at that
 * address, if any.
 */
export function noMember(
  topology: Topology,
  word: string,
  outsider: NodeView | undefined,
  use: NodeUse,
): TribError {
  return noMatch(word, waysToMember(topology, word, outsider, use));
}

function waysToMember(
  topology: Topology,
  word: string,
  outsider: NodeView | undefined,
  { forGone, insteadFor, joinsWith }: NodeUse,
): Hint {
  const seeds = seedsOf(topology);
  if (outsider !== undefined && knowsMembers(topology, outsider)) {
    const remove = say`To finish removing it: ${advice`trib del-node ${seeds} ${word} --if-exists`}`;
    const rejoin = say`To make it a member again: ${advice`trib fix ${seeds},${word}`}`;
    return [
      asState('The node at this address knows the cluster, but the members have forgotten it.'),
      ...(forGone ? [remove, asAlternative(rejoin)] : [rejoin, asAlternative(remove)]),
    ];
  }
  // Find the members without an address, because the argument may mean one of them. The cluster drops the
  // address of a dead node as soon as a new server answers there.
  const lost = /^[0-9a-f]*$/i.test(word) ? [] : topology.nodes.filter((node) => !hasAddress(node));
  const other =
    outsider && asState(`The server at this address is no member: it has the ID ${outsider.id.slice(0, 8)}.`);
  const known = other === undefined ? [] : [other];
  // No command accepts a dead master that still has slots, so those need a new owner first.
  const holders = lost.filter(({ slotCount }) => slotCount > 0);
  if (holders.length > 0 && (forGone !== undefined || outsider !== undefined))
    return [...known, ...adviceAbout(topology, ...holders)];
  if (forGone !== undefined && lost.length > 0) {
    const aim = 'A dead node loses its address when a new server answers there. Name it by its ID:';
    const accepted = lost.filter(({ id }) => !insteadFor?.has(id));
    const ways = lost.map(({ id }) => insteadFor?.get(id)).filter((steps) => steps !== undefined);
    const instead = ways.flatMap((steps, at): (Text | Remedy)[] =>
      at === 0 && accepted.length === 0 ? [...steps] : steps.map(asAlternative),
    );
    const why = asState('A dead master has lost its address, and the nodes do not show its shard.');
    return [...known, ...(accepted.length === 0 ? [why] : forEachId(aim, accepted, forGone)), ...instead];
  }
  if (outsider === undefined) return nearestHint(topology, word);
  const isNew = isAlone({ view: outsider });
  if (isNew && lost.length > 0 && !joinsWith?.length) {
    const lineFor = (id: string): AdvisedCommand => advice`trib replace-node ${seeds} ${id} ${word}`;
    return [
      ...known,
      ...forEachId('If it has come back empty, give it the place of its old ID:', lost, lineFor),
    ];
  }
  if (joinsWith === undefined || !isNew) return [...known, nearestHint(topology, word)];
  return [...known, say`To add it: ${advice`trib add-node ${word} ${seeds} ${joinsWith}`}`];
}

/**
 * Advises one command for each node in `lost`. All but the first are alternatives, because trib cannot tell
 * which of these nodes had the address.
 */
function forEachId(
  aim: string,
  lost: readonly ClusterNode[],
  lineFor: (id: string) => AdvisedCommand,
): (Text | Remedy)[] {
  return lost.map(({ id }, at) => {
    const line = detail(lineFor(id));
    return at === 0 ? say`${aim}\n${line}` : asAlternative(line);
  });
}

/**
 * Runs a planner. If it refuses, this function asks the nodes for the cause: which node has replaced a
 * `named` master that is down, or why a replica of a named shard has no link. `lineFor` returns the same
 * command for the successor.
 */
export async function planOrExplain<Result>(
  plan: (topology: Topology) => Result,
  { pool, topology }: { readonly pool: ClientPool; readonly topology: Topology },
  named: readonly string[],
  lineFor?: (dead: ClusterNode, successor: string) => AdvisedCommand,
): Promise<Result> {
  try {
    return plan(topology);
  } catch (error) {
    if (!(error instanceof TribError)) throw error;
    const dead = topology.nodes.find((node) => named.includes(node.id) && mayBeReplaced(topology, node));
    if (dead !== undefined) {
      const successor = await askSuccessor(pool, topology, dead);
      const hint = waysPast(dead, successor, topology, lineFor && ((name) => lineFor(dead, name)));
      throw new TribError(error.code, error.text, { ...error.asCause, hint });
    }
    const isUnlinked = ({ id, masterId = '', view }: ClusterNode): boolean =>
      view?.masterLinkUp === false && (named.includes(id) || named.includes(masterId));
    // Plan again with the nodes' settings, so that the repeated refusal can name a cause.
    if (topology.nodes.some(isUnlinked)) plan(await withSettings(pool, topology));
    throw error;
  }
}

/**
 * Surveys the cluster again and also reads the nodes' settings, so that findings can name causes such as a
 * wrong masterauth.
 */
export function withSettings(pool: ClientPool, topology: Topology): Promise<Topology> {
  const seeds = [topology.seed, ...(topology.listed ?? [])];
  const options = { settings: true, reportDenied: true, anyCluster: true, timeoutMs: adviceTimeoutMs };
  return survey(pool, seeds, options).catch(ifFailed(topology));
}

function waysPast(
  dead: ClusterNode,
  successor: Successor,
  topology: Topology,
  lineFor: ((successor: string) => AdvisedCommand) | undefined,
): Hint {
  const remedies = adviceAbout(topology, dead).filter(({ isState }) => !isState);
  const absence = say`${mention(dead)} ${describeState(topology, dead)}`;
  if (successor === 'none') return [asState(say`${absence}, and had no slots.`), ...remedies];
  if (successor === 'unknown')
    return [
      asState(say`${absence} and has no slots, so a replica may have replaced it.`),
      ...remedies,
      asAlternative(say`To see the present masters: ${advice`trib nodes ${seedsOf(topology)}`}`),
    ];
  const name = nameOfNode(successor);
  return [
    asState(say`${absence}, and ${mention(name)} has replaced it as the master.`),
    ...(lineFor ? [say`Name ${mention(name)} instead: ${lineFor(name)}`] : remedies),
  ];
}
