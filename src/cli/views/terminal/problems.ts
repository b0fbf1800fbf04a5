/**
 * Lists the problems of a cluster on a terminal: one entry for each cause, with slot ranges and the command that
 * fixes it. Omits findings that only result from another one.
 */

import type { Finding, FindingKind } from '../../../cluster/findings/finding.ts';
import { type MergedFinding, mergeLikeFindings } from '../../../cluster/findings/like-findings.ts';
import {
  type ClusterNode,
  countSlots,
  nameOfId,
  nodeById,
  type Topology,
} from '../../../cluster/model/topology.ts';
import { type OpenSlots, openSlotsIn } from '../../../cluster/slots/open-slots.ts';
import type { SlotReport } from '../../../cluster/slots/slot-report.ts';
import { counted } from '../../../core/counted.ts';
import { type Severity, severities } from '../../../core/severity.ts';
import { shortList } from '../../../core/short-list.ts';
import { say, type Text } from '../../../core/text.ts';
import type { MovingSlots, RunningJob } from '../../../plan/job-reports.ts';
import { rangesOf, type SlotRange, SlotSet } from '../../../protocol/slots/slot-set.ts';
import { type Address, mention, sameAddress } from '../../../protocol/text/addresses.ts';
import { adviceOf, byProblem } from '../advice.ts';
import { notice, paragraph, type Style, shortRanges } from './text.ts';

export interface Problem {
  readonly severity: Severity;
  /** The first line is the headline. */
  readonly lines: readonly Text[];
  /** They are in the order in which to act. */
  readonly remedies?: readonly Text[];
  readonly findings?: readonly MergedFinding[];
}

export interface Checked {
  readonly topology: Topology;
  readonly findings: readonly Finding[];
  /** Keys of inconsistent slots, if counted. */
  readonly reports: readonly SlotReport[];
  /** Open slots that are moving right now. */
  readonly moves: readonly MovingSlots[];
}

/** Errors first. `merges`: like findings are shown as one. */
export function problemsOf(checked: Checked, merges = true): Problem[] {
  const { topology, findings, moves } = checked;
  const moving = SlotSet.fromRanges(moves.flatMap(({ slots }) => slots));
  const open = openSlotsIn(topology).filter(({ slots }) => !slots.some((slot) => moving.has(slot)));
  const isOfMoves: Partial<Record<FindingKind, (finding: Finding) => boolean>> = {
    // Slots changed owners while the masters were queried one after another.
    'multiple-owners': ({ nodes }) =>
      moves.some(({ source, target }) =>
        nodes.every((id) => [source, target].some((end) => isAt(nodeById(topology, id), end))),
      ),
    disagreement: () => moves.length > 0,
    'open-slots': (finding) => openIn([finding], open).length === 0,
  };
  const shown = findings.filter((finding) => isOfMoves[finding.kind]?.(finding) !== true);
  const problems = [
    ...movingProblems(moves),
    ...byProblem(merges ? mergeLikeFindings(topology, shown) : shown).flatMap((group) =>
      group[0].kind === 'open-slots'
        ? { ...openProblem(openIn(group, open), checked, adviceOf(group[0])), findings: group }
        : problemOf(group, topology),
    ),
  ];
  return severities.flatMap((severity) => problems.filter((problem) => problem.severity === severity));
}

/** `withRemedies`: false if the repairs are about to run. */
export function problemLines(problems: readonly Problem[], session: Style, withRemedies = true): string[] {
  return problems.flatMap(({ severity, lines: [headline = '', ...details], remedies = [] }) => [
    ...notice(severity, headline, session),
    ...details.flatMap((detail) => paragraph(detail, session, { indent: 2 })),
    ...(withRemedies ? stepLines(remedies, session) : []),
  ]);
}

export function stepLines(remedies: readonly Text[], session: Style): string[] {
  const sign = session.paint('dim', session.signs.arrow);
  return remedies.flatMap((remedy) => paragraph(remedy, session, { indent: 2, sign }));
}

function isAt(node: ClusterNode | undefined, address: Address): boolean {
  return node !== undefined && sameAddress(node.address, address);
}

function problemOf(group: readonly [Finding, ...Finding[]], topology: Topology): Problem {
  const [first] = group;
  return {
    severity: first.kind === 'not-in-cluster' ? 'error' : first.severity,
    lines: group.map((finding) => headlineOf(finding, topology)),
    remedies: adviceOf(first),
    findings: group,
  };
}

function headlineOf({ kind, message, nodes, slots }: Finding, topology: Topology): Text {
  switch (kind) {
    case 'uncovered-slots':
      return `${slotsInWords(slots)} ${countSlots(slots) === 1 ? 'has' : 'have'} no master.`;
    case 'disagreement':
      return `The nodes disagree about ${slotsInWords(slots)}.`;
    case 'multiple-owners':
      return say`${slotsInWords(slots)} ${countSlots(slots) === 1 ? 'is' : 'are'} claimed by ${shortList(
        nodes.map((id) => mention(nameOfId(topology, id))),
        ' and ',
      )}.`;
    default:
      return message;
  }
}

/** "64 slots (100-163)" */
function slotsInWords(slots: readonly SlotRange[]): string {
  return `${counted(countSlots(slots), 'slot')} (${shortRanges(slots)})`;
}

function openIn(findings: readonly Finding[], open: readonly OpenSlots[]): OpenSlots[] {
  const found = SlotSet.fromRanges(findings.flatMap(({ slots }) => slots));
  return open.filter(({ slots }) => slots.some((slot) => found.has(slot)));
}

const maxMovesShown = 3;

function openProblem(
  open: readonly OpenSlots[],
  { topology, reports }: Checked,
  remedies: readonly Text[],
): Problem {
  const keysIn = new Map(
    reports.flatMap(({ slot, masters }) => masters.map(({ id, keys }) => [`${slot} ${id}`, keys] as const)),
  );
  const lines = open.slice(0, maxMovesShown).map(({ sourceId, targetId, slots, ends }) => {
    const [source, target] = [mention(nameOfId(topology, sourceId)), mention(nameOfId(topology, targetId))];
    const keys = slots.reduce((sum, slot) => sum + (keysIn.get(`${slot} ${sourceId}`) ?? 0), 0);
    const end = ends === 'source' ? source : target;
    const detail =
      ends === 'both'
        ? reports.length === 0
          ? ''
          : ` ${counted(keys, 'key')} left to move.`
        : say` Only ${end} has ${slots.length === 1 ? 'it' : 'them'} open.`;
    return say`The move of ${slotsInWords(rangesOf(slots))} from ${source} to ${target} is not finished.${detail}`;
  });
  const more = open.slice(maxMovesShown).flatMap(({ slots }) => slots);
  if (more.length > 0) lines.push(`Also open: ${slotsInWords(new SlotSet(more).ranges())}.`);
  return { severity: 'error', lines, remedies };
}

/** One line for each trib job, and one for the moves of other tools. */
function movingProblems(moves: readonly MovingSlots[]): Problem[] {
  const jobs = new Map(moves.flatMap(({ job }) => (job === null ? [] : [[job.id, job]])));
  const others = moves.filter(({ job }) => job === null);
  const ends = others.map(({ source, target }) => say`${mention(source)} to ${mention(target)}`);
  return [
    ...[...jobs.values()].map(jobLine),
    ...(others.length === 0
      ? []
      : [say`Moving ${slotsInWords(others.flatMap(({ slots }) => slots))} from ${shortList(ends)}`]),
  ].map((line): Problem => ({ severity: 'note', lines: [line] }));
}

/** "trib reshard (pid 4711 on db1): 284 of 455 slots moved, 1200 keys/s" */
function jobLine({ operation, slots, keysPerSecond, limits, host, pid }: RunningJob): string {
  const speed = limits.paused ? 'paused' : `${keysPerSecond} keys/s`;
  return `trib ${operation} (pid ${pid} on ${host}): ${slots.done} of ${counted(slots.total, 'slot')} moved, ${speed}`;
}
