/**
 * Lines of a check: first those of redis-cli, word for word, then other findings. Source: redis-cli.c
 * clusterManagerCheckCluster.
 */

import type { Finding, FindingKind } from '../../cluster/findings/finding.ts';
import { listNodes } from '../../cluster/findings/finding.ts';
import { inOrder, nameOfNode, slotHolders, type Topology } from '../../cluster/model/topology.ts';
import { openSlotsOf } from '../../cluster/slots/replica-slots.ts';
import { describeRemedy } from '../../core/advice.ts';
import { say, type Text } from '../../core/text.ts';
import { SLOT_COUNT } from '../../protocol/slots/key-slot.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { byProblem } from './advice.ts';
import { labelled } from './marks.ts';
import { nodeLines } from './node-lines.ts';

export function checkLines(topology: Topology, findings: readonly Finding[], showsNodes = true): Text[] {
  const has = (kind: FindingKind): boolean => findings.some((finding) => finding.kind === kind);
  const reachable = inOrder(topology).filter(({ view }) => view !== undefined);
  return [
    `>>> Performing Cluster Check (using node ${formatAddress(topology.seed)})`,
    ...(showsNodes ? reachable.flatMap((node) => nodeLines(node, topology)) : []),
    has('disagreement')
      ? "[ERR] Nodes don't agree about configuration!"
      : '[OK] All nodes agree about slots configuration.',
    '>>> Check for open slots...',
    ...openSlotLines(topology),
    '>>> Check slots coverage...',
    coverageLine(topology, has('uncovered-slots')),
    // Open slots have lines of their own. A warning about a symptom adds nothing to its cause.
    ...findings
      .filter(({ kind, severity, causedBy }) => kind !== 'open-slots' && (severity === 'error' || !causedBy))
      .map(({ severity, message }) => labelled(severity, message)),
  ];
}

function coverageLine(topology: Topology, hasUncovered: boolean): Text {
  if (hasUncovered) return `[ERR] Not all ${SLOT_COUNT} slots are covered by nodes.`;
  const unasked = slotHolders(topology).filter(({ view }) => view === undefined);
  return unasked.length === 0
    ? `[OK] All ${SLOT_COUNT} slots covered.`
    : say`[WARNING] Every slot has a master, but ${listNodes(unasked)} could not be asked.`;
}

/** The remedies of errors and warnings, in the order in which to act. Each command has a line of its own. */
export function remedyLines(findings: readonly Finding[]): Text[] {
  const advised = findings.filter(
    ({ kind, severity, cure }) => cure !== undefined && (severity !== 'note' || kind === 'not-in-cluster'),
  );
  const lines = byProblem(advised).flatMap((group) => [
    ...group.map(({ message }) => message),
    ...(group[0].remedies ?? []).flatMap(({ command, ...remedy }) => [
      say`  - ${describeRemedy(remedy)}`,
      ...(command === undefined ? [] : [say`      ${command}`]),
    ]),
  ]);
  return lines.length === 0 ? [] : ['>>> What to do, in this order', ...lines];
}

function openSlotLines(topology: Topology): string[] {
  // Replicas may list copies of their master's open slots.
  const masters = inOrder(topology).filter(({ role }) => role === 'master');
  const lines = masters.flatMap((node) =>
    (['migrating', 'importing'] as const).flatMap((state) => {
      const slots = node[state].map(({ slot }) => slot).join(',');
      return slots === '' ? [] : `[WARNING] Node ${nameOfNode(node)} has slots in ${state} state ${slots}.`;
    }),
  );
  const open = [...new SlotSet(masters.flatMap(openSlotsOf))].join(',');
  return open === '' ? [] : [...lines, `[WARNING] The following slots are open: ${open}.`];
}
