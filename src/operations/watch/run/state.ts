/** Derives the state that a watch shows from samples: rates, lags, moves, and a log of events. Pure. */
import { isOfTemporarySetting } from '../../../cluster/drift.ts';
import type { Topology } from '../../../cluster/topology.ts';
import type { RunningJob } from '../../../runtime/jobs/messages.ts';
import type { Group } from '../../../sentinel/group.ts';
import { changesBetween, type LoggedEvent } from './changes.ts';
import { type MoveLog, type MoveState, nextMoves } from './moves.ts';
import { type NodeState, nodeStates } from './node-states.ts';
import type { HotSlot, Sample } from './sample.ts';

export interface WatchState {
  readonly atMs: number;
  readonly unixMs: number;
  readonly topology: Topology;
  /** Present for a group of Sentinels. */
  readonly group?: Group | undefined;
  /** Each master before its replicas, in a stable order. */
  readonly nodes: readonly NodeState[];
  /** trib processes that change the cluster, oldest first. */
  readonly jobs: readonly RunningJob[];
  readonly moves: readonly MoveState[];
  readonly findings: Sample['findings'];
  /** Oldest first. */
  readonly events: readonly LoggedEvent[];
  readonly hotSlots: readonly HotSlot[] | undefined;
  /** Facts about moves that the next state needs. */
  readonly moveLog: MoveLog;
}

const maxEvents = 200;

/** Open slots are not a problem while they are moving, nor are the settings that a running job will restore. */
function isPartOfMove(
  finding: Sample['findings'][number],
  moves: readonly MoveState[],
  sample: Sample,
): boolean {
  if (finding.kind === 'open-slots')
    return (sample.idleSlots?.size ?? 0) === 0 && !moves.some(({ isStalled }) => isStalled);
  return finding.kind === 'migrating-slots' || (sample.jobs.length > 0 && isOfTemporarySetting(finding));
}

export function nextState(before: WatchState | undefined, sample: Sample): WatchState {
  const nodes = nodeStates(before?.nodes ?? [], sample);
  const { moves, log, ended } = nextMoves(before?.moveLog, sample);
  const happened = before === undefined ? [] : changesBetween(before, nodes, moves, ended, sample);
  return {
    atMs: sample.atMs,
    unixMs: sample.unixMs,
    topology: sample.topology,
    group: sample.group,
    nodes,
    jobs: sample.jobs,
    moves,
    findings: sample.findings.filter((finding) => !isPartOfMove(finding, moves, sample)),
    events: [...(before?.events ?? []), ...happened].slice(-maxEvents),
    hotSlots: sample.hotSlots,
    moveLog: log,
  };
}
