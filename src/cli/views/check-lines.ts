/**
 * Lines of a check: first those of redis-cli, word for word, then other findings. Source: redis-cli.c
 * clusterManagerCheckCluster.
 */

import type { Finding, FindingKind } from '../../cluster/finding.ts';
import { describeRemedy } from '../../cluster/remedy.ts';
import { inOrder, nameOfNode, type Topology } from '../../cluster/topology.ts';
import type { Severity } from '../../core/severity.ts';
import { SLOT_COUNT } from '../../protocol/slots/key-slot.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import type { OpenSlot } from '../../protocol/text/nodes.ts';
import type { Session } from '../session.ts';
import type { Colour, Paint } from '../style.ts';
import { rootFindings } from './advice.ts';
import { nodeLines } from './node-lines.ts';
import { withAccess } from './terminal/text.ts';

const label: Readonly<Record<Severity, { readonly word: string; readonly colour: Colour }>> = {
  error: { word: '[ERR]', colour: 'red' },
  warning: { word: '[WARNING]', colour: 'yellow' },
  note: { word: '[NOTE]', colour: 'cyan' },
};

/** Findings that have lines of their own. */
const shownElsewhere: readonly FindingKind[] = ['open-slots'];

export function checkLines(
  topology: Topology,
  findings: readonly Finding[],
  paint: Paint,
  showsNodes = true,
): string[] {
  const has = (kind: FindingKind): boolean => findings.some((finding) => finding.kind === kind);
  const reachable = inOrder(topology).filter(({ view }) => view !== undefined);
  return [
    paint('bold', `>>> Performing Cluster Check (using node ${formatAddress(topology.seed)})`),
    ...(showsNodes ? reachable.flatMap((node) => nodeLines(node, topology)) : []),
    has('disagreement')
      ? paint('red', "[ERR] Nodes don't agree about configuration!")
      : paint('green', '[OK] All nodes agree about slots configuration.'),
    paint('bold', '>>> Check for open slots...'),
    ...openSlotLines(topology, paint),
    paint('bold', '>>> Check slots coverage...'),
    has('uncovered-slots')
      ? paint('red', `[ERR] Not all ${SLOT_COUNT} slots are covered by nodes.`)
      : paint('green', `[OK] All ${SLOT_COUNT} slots covered.`),
    ...findings
      .filter(({ kind }) => !shownElsewhere.includes(kind))
      .map(({ severity, message }) => paint(label[severity].colour, `${label[severity].word} ${message}`)),
  ];
}

/** The remedies of errors and warnings, in the order in which to act. Each command has a line of its own. */
export function remedyLines(
  findings: readonly Finding[],
  session: Pick<Session, 'paint' | 'accessWords'>,
): string[] {
  const lines = rootFindings(findings)
    .filter(
      ({ kind, severity, cure }) => cure !== undefined && (severity !== 'note' || kind === 'not-in-cluster'),
    )
    .flatMap(({ message, remedies = [] }) => [
      message,
      ...remedies.flatMap(({ command, ...remedy }) => [
        `  - ${describeRemedy(remedy)}`,
        ...(command === undefined ? [] : [`      ${withAccess(command, session)}`]),
      ]),
    ]);
  return lines.length === 0 ? [] : [session.paint('bold', '>>> What to do, in this order'), ...lines];
}

function openSlotLines(topology: Topology, paint: Paint): string[] {
  const lines: string[] = [];
  const open = new Set<number>();
  // Replicas may list copies of their master's open slots.
  for (const node of inOrder(topology).filter(({ role }) => role === 'master')) {
    for (const [state, slots] of [
      ['migrating', node.migrating],
      ['importing', node.importing],
    ] as const) {
      if (slots.length === 0) continue;
      lines.push(`[WARNING] Node ${nameOfNode(node)} has slots in ${state} state ${numbers(slots)}.`);
      for (const { slot } of slots) open.add(slot);
    }
  }
  if (open.size > 0) {
    lines.push(`[WARNING] The following slots are open: ${[...open].sort((a, b) => a - b).join(',')}.`);
  }
  return lines.map((line) => paint('yellow', line));
}

function numbers(slots: readonly OpenSlot[]): string {
  return slots.map(({ slot }) => slot).join(',');
}
