/**
 * Detects events between two states of a watch: failovers, nodes that stop or start answering, moves of slots. Pure.
 */

import { nameOfId, nodeById, type Topology } from '../../../cluster/model/topology.ts';
import { counted } from '../../../core/counted.ts';
import { say, type Text } from '../../../core/text.ts';
import { mention } from '../../../protocol/text/addresses.ts';
import { nameOf } from '../../../sentinel/group.ts';
import type { EndedMove, MoveState } from './moves.ts';
import type { NodeState } from './node-states.ts';
import type { Sample } from './sample.ts';

type ChangeKind =
  | 'promoted'
  | 'demoted'
  | 'silent'
  | 'answers'
  | 'joined'
  | 'left'
  | 'job-started'
  | 'job-ended'
  | 'move-started'
  | 'move-ended'
  | 'not-serving'
  | 'serving';

export interface LoggedEvent {
  readonly unixMs: number;
  readonly kind: ChangeKind;
  /** A sentence that names nodes by address. */
  readonly message: Text;
  /** IDs of the affected nodes. */
  readonly nodes: readonly string[];
}

/** The part of a state in which changes are found. */
export interface Observed extends Pick<Sample, 'unixMs' | 'topology' | 'group' | 'jobs'> {
  /** Each master before its replicas, in a stable order. */
  readonly nodes: readonly NodeState[];
  readonly moves: readonly MoveState[];
}

type Log = (kind: ChangeKind, message: Text, ...ids: readonly string[]) => void;

export function changesBetween(before: Observed, now: Observed, ended: readonly EndedMove[]): LoggedEvent[] {
  const events: LoggedEvent[] = [];
  const log: Log = (kind, message, ...nodes) => events.push({ unixMs: now.unixMs, kind, message, nodes });
  // A node that has left is only in the earlier topology.
  const name = (id: string): Text =>
    mention(nameOfId(nodeById(now.topology, id) ? now.topology : before.topology, id));
  const whole = now.group === undefined ? 'cluster' : 'group';
  const former = new Map(before.nodes.map((node) => [node.id, node]));
  for (const node of now.nodes) {
    const was = former.get(node.id);
    if (was === undefined) log('joined', say`${name(node.id)} joined the ${whole}.`, node.id);
    else logNode(was, node, name, log);
  }
  for (const { id } of onlyIn(before.nodes, now.nodes)) log('left', say`${name(id)} left the ${whole}.`, id);
  logSentinels(before, now, log);
  for (const { operation, host, pid } of onlyIn(now.jobs, before.jobs))
    log('job-started', `trib ${operation} runs on ${host} (process ${pid}).`);
  for (const { operation, host } of onlyIn(before.jobs, now.jobs))
    log('job-ended', `trib ${operation} on ${host} has ended.`);
  const logMove = (kind: ChangeKind, what: string, { sourceId, targetId }: EndedMove): void =>
    log(kind, say`${what} from ${name(sourceId)} to ${name(targetId)}.`, sourceId, targetId);
  for (const move of now.moves)
    if (
      !before.moves.some(({ sourceId, targetId }) => move.sourceId === sourceId && move.targetId === targetId)
    )
      logMove('move-started', 'Slots are moving', move);
  for (const move of ended) logMove('move-ended', `${counted(move.slotsMoved, 'slot')} moved`, move);
  const [refused, refuses] = [refusesClients(before.topology), refusesClients(now.topology)];
  if (!refused && refuses) log('not-serving', 'Nodes refuse clients: the cluster is down (CLUSTERDOWN).');
  if (refused && !refuses) log('serving', 'The cluster serves clients again.');
  return events;
}

function onlyIn<T extends { readonly id: string }>(these: readonly T[], others: readonly T[]): T[] {
  return these.filter(({ id }) => !others.some((other) => other.id === id));
}

function logNode(was: NodeState, node: NodeState, name: (id: string) => Text, log: Log): void {
  const own = mention(node.address);
  if (was.role === 'replica' && node.role === 'master') {
    const { masterId } = was;
    if (masterId === undefined) log('promoted', say`${own} is a master now.`, node.id);
    else log('promoted', say`${own} took over from ${name(masterId)}.`, node.id, masterId);
  }
  // Sentinels list a master that is down as a replica of its successor.
  if (was.role === 'master' && node.role === 'replica' && node.silence === undefined) {
    const ofMaster = node.masterId === undefined ? '' : say` of ${name(node.masterId)}`;
    log('demoted', say`${own} is a replica${ofMaster} now.`, node.id);
  }
  if (was.silence === undefined && node.silence !== undefined)
    log('silent', say`${own} stopped answering.`, node.id);
  if (was.silence !== undefined && node.silence === undefined)
    log('answers', say`${own} answers again.`, node.id);
}

function logSentinels(before: Observed, { group }: Observed, log: Log): void {
  for (const sentinel of group?.sentinels ?? []) {
    const was = before.group?.sentinels.find(({ id }) => id === sentinel.id);
    const name = nameOf(sentinel);
    if (was === undefined) log('joined', say`Sentinel ${mention(name)} joined the group.`, name);
    else if (was.view !== undefined && sentinel.view === undefined)
      log('silent', say`Sentinel ${mention(name)} stopped answering.`, name);
    else if (was.view === undefined && sentinel.view !== undefined)
      log('answers', say`Sentinel ${mention(name)} answers again.`, name);
  }
}

function refusesClients({ nodes }: Topology): boolean {
  return nodes.some(({ view }) => view?.state === 'fail');
}
