/** Result of a check on a terminal: problems first, then a summary of the cluster. */

import { totalKeys } from '../../../cluster/copies.ts';
import type { Finding } from '../../../cluster/finding.ts';
import { countServedSlots, describeImpact } from '../../../cluster/impact.ts';
import { mastersOf, type Topology } from '../../../cluster/topology.ts';
import { SLOT_COUNT } from '../../../protocol/slots/key-slot.ts';
import type { Session } from '../../session.ts';
import { type Look, type Problem, problemLines, problemsOf } from './problems.ts';
import { counted } from './text.ts';

export function checkLines(look: Look, session: Session): string[] {
  const { topology, findings } = look;
  const problems = problemsOf(look);
  const isAlone = findings.some(({ kind }) => kind === 'not-in-cluster');
  const impact = describeImpact(topology, findings);
  return [
    ...(impact === undefined ? [] : [session.paint('bold', impact), '']),
    ...(problems.length === 0 ? [] : [...spaced(problems, session), '']),
    ...(isAlone
      ? []
      : [
          verdict(
            problems,
            `The cluster is healthy${look.moves.length > 0 ? '; slots are moving' : ''}`,
            session,
          ),
          session.paint('dim', `  ${summary(topology)}`),
        ]),
  ];
}

/** Errors and warnings, except those that resolve themselves right after a change. */
export function remainingLines(look: Look, session: Session, withRemedies: boolean): string[] {
  const passing: readonly Finding['kind'][] = ['replica-without-link', 'broken-link', 'epoch-collision'];
  const lasting = look.findings.filter(
    ({ kind, severity }) => severity !== 'note' && !passing.includes(kind),
  );
  return problemLines(problemsOf({ ...look, findings: lasting }), session, withRemedies);
}

/** Separates the problems with empty lines. */
export function spaced(problems: readonly Problem[], session: Session): string[] {
  return problems.flatMap((problem, index) => [
    ...(index === 0 ? [] : ['']),
    ...problemLines([problem], session),
  ]);
}

/** `healthy`: the result without errors and warnings. */
export function verdict(problems: readonly Problem[], healthy: string, { paint, signs }: Session): string {
  const count = (severity: Problem['severity']): number =>
    problems.filter((problem) => problem.severity === severity).length;
  const [errors, warnings] = [count('error'), count('warning')];
  const parts = [
    ...(errors === 0 ? [] : [paint('red', counted(errors, 'error'))]),
    ...(warnings === 0 ? [] : [paint('yellow', counted(warnings, 'warning'))]),
  ];
  return parts.length === 0 ? `${paint('green', signs.done)} ${healthy}` : parts.join(', ');
}

/** "3 masters, 3 replicas, 16384 slots, 1200 keys" */
export function summary(topology: Topology): string {
  const masters = mastersOf(topology);
  const replicas = topology.nodes.length - masters.length;
  const slots = countServedSlots(topology);
  return [
    counted(masters.length, 'master'),
    ...(replicas === 0 ? [] : [counted(replicas, 'replica')]),
    slots === SLOT_COUNT ? 'all slots served' : `${slots} of ${SLOT_COUNT} slots served`,
    counted(totalKeys(topology), 'key'),
  ].join(', ');
}
