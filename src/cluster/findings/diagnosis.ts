/** Puts causes before their symptoms, and gives each finding its remedies. Pure. */

import { adviceKey, asState, describeRemedy, distinctAdvice, type Remedy } from '../../core/advice.ts';
import { severities } from '../../core/severity.ts';
import { joinText } from '../../core/text.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { nodeById, type Topology } from '../model/topology.ts';
import { findCauses } from '../outages/causes.ts';
import { planRecovery } from '../outages/recovery.ts';
import { fixRemedy } from '../remedies/by-fix.ts';
import { remediesOfFinding } from '../remedies/for-findings.ts';
import type { Finding, FindingKind } from './finding.ts';
import { mergeLikeFindings } from './like-findings.ts';

const splits: readonly FindingKind[] = ['partition', 'split-brain', 'two-clusters'];
const outages: readonly FindingKind[] = ['master-unavailable', 'master-lost-data', 'stranded-keys'];

/** `observed`: what the nodes report, without a look at their data. */
export function diagnose(topology: Topology, observed: readonly Finding[]): Finding[] {
  const recovery = planRecovery(topology);
  const all = [...findCauses(topology, recovery), ...observed];
  const findings = all.map((finding): Finding => {
    let root = finding;
    for (let next = causeOf(root, all, topology); next !== undefined; next = causeOf(root, all, topology))
      root = next;
    const remedies = remediesOfFinding(root, topology, (text) => fixRemedy(topology, recovery, text));
    return {
      ...finding,
      ...(remedies.length > 0 && { cure: remedies }),
      ...(root === finding ? { remedies } : { causedBy: root.kind }),
    };
  });
  // A node without slots comes last among the causes: it returns with an old view, which would disturb a repair.
  const rank = ({ kind, severity, causedBy }: Finding): number =>
    3 * severities.indexOf(severity) + (causedBy === undefined ? Number(kind === 'unreachable') : 2);
  return findings.sort((a, b) => rank(a) - rank(b));
}

/** The finding that explains this one. */
function causeOf(
  { kind, nodes, slots, remedies = [] }: Finding,
  all: readonly Finding[],
  topology: Topology,
): Finding | undefined {
  const [id = ''] = nodes;
  const any = (kinds: readonly FindingKind[]) => all.find((other) => kinds.includes(other.kind));
  const about = (subject: string | undefined, ...kinds: FindingKind[]) =>
    all.find((other) => other.nodes[0] === subject && kinds.includes(other.kind));
  const covering = (...kinds: FindingKind[]) => {
    const others = all.filter((other) => kinds.includes(other.kind));
    const explained = SlotSet.fromRanges(others.flatMap((other) => other.slots));
    if (![...SlotSet.fromRanges(slots)].every((slot) => explained.has(slot))) return undefined;
    return others.find((other) => SlotSet.fromRanges(other.slots).has(slots[0]?.first ?? 0));
  };
  const absence = () => about(id, 'master-unavailable', 'unreachable');
  const masterId = nodeById(topology, id)?.masterId ?? '';
  switch (kind) {
    case 'unreachable': {
      const shard = about(id, 'master-unavailable') ?? about(masterId, 'master-unavailable');
      const isCovered =
        shard?.nodes[0] === id || shard?.remedies?.some((remedy) => remedy.nodes?.includes(id));
      return isCovered ? shard : undefined;
    }
    case 'broken-link':
      return (
        absence() ??
        any(splits) ??
        all.find((other) => other.kind === 'unusable-address' && other.nodes.includes(id))
      );
    case 'failing':
    case 'unknown-node':
      return absence() ?? any(splits);
    case 'uncovered-slots':
      return absence() ?? covering('stranded-keys') ?? any(['not-in-cluster']);
    case 'disagreement':
      return (
        any(splits) ??
        covering('multiple-owners', 'uncovered-slots', 'open-slots') ??
        all.find(
          (other) =>
            other.kind === 'unknown-node' && nodeById(topology, other.nodes[0] ?? '')?.view !== undefined,
        )
      );
    case 'multiple-owners':
    case 'epoch-collision':
      return any(splits);
    case 'unknown-master':
      return absence();
    case 'replica-without-link':
      return (
        all.find((other) => outages.includes(other.kind) && other.nodes.some((one) => nodes.includes(one))) ??
        about(masterId, 'unreachable') ??
        about(id, 'replica-without-master') ??
        any(['partition', 'split-brain'])
      );
    case 'no-automatic-failover':
      return (
        about(id, ...outages, 'unreachable') ??
        (remedies.length === 0 ? about(nodes[1], 'replica-without-link') : undefined)
      );
    case 'no-failover-majority':
      return about(undefined, 'uncovered-slots');
    case 'not-serving':
      return any([...splits, 'master-unavailable', 'uncovered-slots', 'unknown-node']);
    default:
      return undefined;
  }
}

/** The causes of these findings with their remedies, for the hint of an error. Causes can share their remedies. */
export function explainInParts(topology: Topology, findings: readonly Finding[]): Remedy[] {
  return explainCauses(
    topology,
    findings.filter(({ severity }) => severity === 'error'),
  );
}

function explainCauses(topology: Topology, findings: readonly Finding[]): Remedy[] {
  const causes = findings.filter(({ causedBy }) => causedBy === undefined);
  const explained = causes.flatMap(({ message, cure = [] }) => [[asState(message)], cure]);
  return withMergedCauses(distinctAdvice(explained).flat(), topology, causes);
}

/** Has a terminal show like `causes` as one, in place of the `parts` that explain each. */
export function withMergedCauses(parts: Remedy[], topology: Topology, causes: readonly Finding[]): Remedy[] {
  const shown = mergeLikeFindings(topology, causes);
  if (shown.every(({ merged }) => merged === undefined)) return parts;
  const brief = shown.flatMap(({ message, merged, remedies = [] }): Remedy[] => {
    if (merged === undefined || remedies.length === 0) return [asState(message), ...remedies];
    // An ending lists the steps apart from their causes, and drops a part that it has shown already.
    const heading = shown.length > 1 ? [`For the ${merged.subject}:`] : [];
    return [asState(message), { text: joinText([...heading, ...remedies.map(describeRemedy)]) }];
  });
  return parts.map((part, at) => ({ ...part, brief: at === 0 ? brief : [] }));
}

/** The remedies of some findings, each once. A symptom has those of its cause. */
export function directRemediesOf(findings: readonly Finding[]): Remedy[] {
  return distinctAdvice(findings.map(({ cure = [] }) => cure)).flat();
}

/**
 * The findings about these nodes with their remedies, for the hint of a refusal. Empty if there is no remedy.
 */
export function explainAbout(topology: Topology, all: readonly Finding[], ids: readonly string[]): Remedy[] {
  const directRemedies = new Set(
    all
      .filter(({ nodes: [id = ''] }) => ids.includes(id))
      .filter(isTrouble)
      .map(({ cure }) => adviceKey(cure)),
  );
  return explainCauses(
    topology,
    all.filter(({ cure }) => cure !== undefined && directRemedies.has(adviceKey(cure))),
  );
}

/** The errors with their remedies, or the warnings if there is no error. */
export function explainTrouble(topology: Topology, all: readonly Finding[]): Remedy[] {
  const errors = explainInParts(topology, all);
  return errors.length > 0
    ? errors
    : explainCauses(
        topology,
        all.filter(({ kind }) => lagging.includes(kind)),
      );
}

/** These warnings can keep a command waiting. The others are about the layout, and delay no command. */
const lagging: readonly FindingKind[] = [
  'replica-without-link',
  'replica-behind',
  'broken-link',
  'unreachable',
];

function isTrouble({ severity, kind }: Finding): boolean {
  return severity === 'error' || lagging.includes(kind);
}
