/** Result of a check on a terminal: whether the cluster heals by itself, its problems, a summary, and what to do now. */

import type { Finding } from '../../../cluster/findings/finding.ts';
import { hasErrors } from '../../../cluster/findings/health.ts';
import { mastersOf, nameOfId, type Topology } from '../../../cluster/model/topology.ts';
import { totalKeys } from '../../../cluster/outages/copies.ts';
import { countServedSlots, describeImpact } from '../../../cluster/outages/impact.ts';
import { outlookOf } from '../../../cluster/outages/outlook.ts';
import { adviceKey, describeRemedy } from '../../../core/advice.ts';
import { counted } from '../../../core/counted.ts';
import { shortList } from '../../../core/short-list.ts';
import { say, type Text } from '../../../core/text.ts';
import { SLOT_COUNT } from '../../../protocol/slots/key-slot.ts';
import { mention } from '../../../protocol/text/addresses.ts';
import type { Session } from '../../session.ts';
import { markColours, marked } from '../marks.ts';
import { type Checked, type Problem, problemLines, problemsOf, stepLines } from './problems.ts';
import { paragraph } from './text.ts';

/** A screen of 24 rows also has the prompt. */
const maxRows = 23;

export function checkLines(checked: Checked, session: Session): Text[] {
  const { topology, findings, moves } = checked;
  const problems = problemsOf(checked, session.isTerminal);
  const impact = describeImpact(topology, findings);
  const outlook =
    impact !== undefined || hasErrors(problems)
      ? outlookOf(topology, findings, moves.length === 0)
      : undefined;
  const head = [outlook?.message, impact].flatMap((text) =>
    text === undefined ? [] : paragraph(text, session, { colour: 'bold' }),
  );
  const lines = [...head, ...(head.length === 0 ? [] : ['']), ...spaced(problems, session)];
  if (findings.some(({ kind }) => kind === 'not-in-cluster')) return lines;
  const healthy = `The cluster is healthy${moves.length > 0 ? '; slots are moving' : ''}`;
  const isMerged = problems.some((problem) => problem.findings?.some(({ merged }) => merged));
  const more = isMerged ? session.paint('dim', ' (trib nodes lists every node)') : '';
  const end = [
    say`${verdict(problems, healthy, session)}${more}`,
    session.paint('dim', `  ${summary(topology)}`),
  ];
  const next = isMerged && hasErrors(problems) ? nextLines(problems, topology, session, false) : [];
  const whole = [...lines, ...end, ...next];
  const tight = (all: Text[]): Text[] => all.filter((line) => line !== '' || !isMerged);
  const fitting = [whole, tight(whole)].find(({ length }) => length <= maxRows);
  if (fitting !== undefined) return fitting;
  // The first lines scroll off the screen.
  return [
    ...tight(lines),
    ...head,
    ...end,
    ...(session.isTerminal ? nextLines(problems, topology, session, true) : []),
  ];
}

/** Repeats the first step, and never one that discards data. `withRest`: also the names, and the cautions after that step. */
function nextLines(
  problems: readonly Problem[],
  topology: Topology,
  session: Session,
  withRest: boolean,
): string[] {
  const advised = problems.filter(({ severity, remedies }) => severity !== 'note' && remedies?.length);
  const { remedies = [], merged, nodes = [] } = advised[0]?.findings?.[0] ?? {};
  const end = remedies.findIndex(({ alternative, discards }) => alternative || discards !== undefined);
  // Its steps are the last ones already.
  if (end === -1 && new Set(advised.map((problem) => adviceKey(problem.remedies))).size === 1) return [];
  const steps = end === -1 ? remedies : remedies.slice(0, end);
  const main = steps.findIndex(({ action }) => action !== 'list' && action !== 'save');
  const shown = withRest || main === -1 ? steps : steps.slice(0, main + 1);
  if (shown.length === 0) return [];
  const names = nodes.map((id) => mention(nameOfId(topology, id)));
  const subject = merged
    ? say`the ${merged.subject}${withRest ? say` (${shortList(names)})` : ''}`
    : names[0];
  return [
    ...paragraph(subject ? say`Next, for ${subject}:` : 'Next:', session, { colour: 'bold' }),
    ...stepLines(shown.map(describeRemedy), session),
  ];
}

/** Errors and warnings, except those that resolve themselves right after a change. */
export function remainingLines(checked: Checked, session: Session, withRemedies: boolean): string[] {
  const passing: readonly Finding['kind'][] = ['replica-without-link', 'broken-link'];
  const lasting = checked.findings.filter(
    ({ kind, severity }) => severity !== 'note' && !passing.includes(kind),
  );
  return problemLines(
    problemsOf({ ...checked, findings: lasting }, session.isTerminal),
    session,
    withRemedies,
  );
}

/** An empty line follows each problem. */
export function spaced(problems: readonly Problem[], session: Session): string[] {
  return problems.flatMap((problem) => [...problemLines([problem], session), '']);
}

/** `healthy`: the result without errors and warnings. */
export function verdict(problems: readonly Problem[], healthy: string, session: Session): Text {
  const parts = (['error', 'warning'] as const).flatMap((severity) => {
    const { length } = problems.filter((problem) => problem.severity === severity);
    return length === 0 ? [] : session.paint(markColours[severity], counted(length, severity));
  });
  return parts.length === 0 ? marked('done', healthy, session) : parts.join(', ');
}

/** "3 masters, 3 replicas, 16384 slots, 1200 keys" */
export function summary(topology: Topology): string {
  const masters = mastersOf(topology);
  const replicas = topology.nodes.length - masters.length;
  const slots = countServedSlots(topology);
  const empty = masters.filter(({ slotCount }) => slotCount === 0).length;
  return [
    `${counted(masters.length, 'master')}${empty === 0 ? '' : ` (${empty} without slots)`}`,
    ...(replicas === 0 ? [] : [counted(replicas, 'replica')]),
    slots === SLOT_COUNT ? 'all slots served' : `${slots} of ${SLOT_COUNT} slots served`,
    counted(totalKeys(topology), 'key'),
  ].join(', ');
}
