/**
 * Detects events between two states of a watch: failovers, nodes that stop or start answering, moves of slots. Pure.
 */
import { nameOfId, type Topology } from '../../../cluster/topology.ts';
import { formatAddress } from '../../../protocol/text/addresses.ts';
import { nameOf } from '../../../sentinel/group.ts';
import type { EndedMove, MoveState } from './moves.ts';
import type { NodeState } from './node-states.ts';
import type { Sample } from './sample.ts';
import type { WatchState } from './state.ts';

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
  readonly message: string;
  /** IDs of the affected nodes. */
  readonly nodes: readonly string[];
}

export function changesBetween(
  before: WatchState,
  nodes: readonly NodeState[],
  moves: readonly MoveState[],
  ended: readonly EndedMove[],
  sample: Sample,
): LoggedEvent[] {
  const events: LoggedEvent[] = [];
  const log = (kind: ChangeKind, message: string, ...ids: readonly string[]): void => {
    events.push({ unixMs: sample.unixMs, kind, message, nodes: ids });
  };
  const name = (id: string): string => nameIn(id, sample.topology, before.topology);
  const whole = sample.group === undefined ? 'cluster' : 'group';
  const former = new Map(before.nodes.map((node) => [node.id, node]));
  for (const node of nodes) {
    const was = former.get(node.id);
    if (was === undefined) log('joined', `${name(node.id)} joined the ${whole}.`, node.id);
    else logNode(was, node, name, log);
  }
  for (const { id } of before.nodes)
    if (!nodes.some((node) => node.id === id)) log('left', `${name(id)} left the ${whole}.`, id);
  logSentinels(before, sample, log);
  for (const { id, operation, host, pid } of sample.jobs)
    if (!before.jobs.some((job) => job.id === id))
      log('job-started', `trib ${operation} runs on ${host} (process ${pid}).`);
  for (const { id, operation, host } of before.jobs)
    if (!sample.jobs.some((job) => job.id === id))
      log('job-ended', `trib ${operation} on ${host} has ended.`);
  for (const { sourceId, targetId } of moves) {
    const isNew = !before.moves.some((move) => move.sourceId === sourceId && move.targetId === targetId);
    if (isNew)
      log(
        'move-started',
        `Slots are moving from ${name(sourceId)} to ${name(targetId)}.`,
        sourceId,
        targetId,
      );
  }
  for (const { sourceId, targetId, slotsMoved } of ended) {
    const slots = slotsMoved === 1 ? '1 slot' : `${slotsMoved} slots`;
    log('move-ended', `${slots} moved from ${name(sourceId)} to ${name(targetId)}.`, sourceId, targetId);
  }
  const [refused, refuses] = [refusesClients(before.topology), refusesClients(sample.topology)];
  if (!refused && refuses) log('not-serving', 'Nodes refuse clients: the cluster is down (CLUSTERDOWN).');
  if (refused && !refuses) log('serving', 'The cluster serves clients again.');
  return events;
}

function logNode(
  was: NodeState,
  node: NodeState,
  name: (id: string) => string,
  log: (kind: ChangeKind, message: string, ...ids: readonly string[]) => void,
): void {
  const own = formatAddress(node.address);
  if (was.role === 'replica' && node.role === 'master') {
    const { masterId } = was;
    if (masterId === undefined) log('promoted', `${own} is a master now.`, node.id);
    else log('promoted', `${own} took over from ${name(masterId)}.`, node.id, masterId);
  }
  // Sentinels list a master that is down as a replica of its successor.
  if (was.role === 'master' && node.role === 'replica' && node.silence === undefined) {
    const ofMaster = node.masterId === undefined ? '' : ` of ${name(node.masterId)}`;
    log('demoted', `${own} is a replica${ofMaster} now.`, node.id);
  }
  if (was.silence === undefined && node.silence !== undefined)
    log('silent', `${own} stopped answering.`, node.id);
  if (was.silence !== undefined && node.silence === undefined)
    log('answers', `${own} answers again.`, node.id);
}

function logSentinels(
  before: WatchState,
  { group }: Sample,
  log: (kind: ChangeKind, message: string, ...ids: readonly string[]) => void,
): void {
  for (const sentinel of group?.sentinels ?? []) {
    const was = before.group?.sentinels.find(({ id }) => id === sentinel.id);
    const name = nameOf(sentinel);
    if (was === undefined) log('joined', `Sentinel ${name} joined the group.`, name);
    else if (was.view !== undefined && sentinel.view === undefined)
      log('silent', `Sentinel ${name} stopped answering.`, name);
    else if (was.view === undefined && sentinel.view !== undefined)
      log('answers', `Sentinel ${name} answers again.`, name);
  }
}

function refusesClients({ nodes }: Topology): boolean {
  return nodes.some(({ view }) => view?.state === 'fail');
}

/** A node that has left is only in the earlier topology. */
function nameIn(id: string, now: Topology, before: Topology): string {
  return nameOfId(now.nodes.some((node) => node.id === id) ? now : before, id);
}
