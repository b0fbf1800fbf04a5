/** Finds the problems of a surveyed cluster, and asks the nodes again where one survey is no evidence. Changes nothing. */

import { protectedFinding } from '../../cluster/addresses/protection.ts';
import { wrongForClients } from '../../cluster/checks/addresses.ts';
import { isOfTemporarySetting } from '../../cluster/checks/drift.ts';
import { isGettingCopy } from '../../cluster/checks/sync-failure.ts';
import type { Finding } from '../../cluster/findings/finding.ts';
import { findProblems, hasErrors } from '../../cluster/findings/health.ts';
import { isPutOff, isUp } from '../../cluster/model/node-state.ts';
import { nodeById, type Topology, viewsOf } from '../../cluster/model/topology.ts';
import { openSlotsIn } from '../../cluster/slots/open-slots.ts';
import { answeringMasters, misplacedKeys } from '../../cluster/slots/slot-facts.ts';
import type { Context } from '../../context/context.ts';
import { delay } from '../../core/clock.ts';
import { filterAsync } from '../../core/collections.ts';
import { severities } from '../../core/severity.ts';
import { runningJobs } from '../../jobs/running-jobs.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { announcedFaults } from '../../survey/announced-address.ts';
import { misledMasters } from '../../survey/misled-masters.ts';
import { askMisplacedSlots } from '../../survey/misplaced-keys.ts';
import { withPauses } from '../../survey/pauses.ts';
import { isProtectedMember } from '../../survey/protected-nodes.ts';
import { findSidecar, hasStrayAddresses } from '../../survey/sidecar.ts';
import { survey } from '../../survey/survey.ts';
import { behindSidecar } from './behind-sidecar.ts';
import { indexFindings } from './indexes.ts';
import { shardIdFindings } from './shard-ids.ts';

/** A node opens a lost link again within 100 ms. */
const reconnectMs = 300;

/** A slot may have closed since its master was asked, and a new replica takes a moment to greet its master. */
export async function mayBeOutdated(topology: Topology, { clock }: Context): Promise<boolean> {
  // A silent node would delay a second survey too.
  if (!topology.nodes.every((node) => isUp(node) || isPutOff(node))) return false;
  const isConnecting = topology.nodes.some(
    (node) => node.view?.masterLinkUp === false && !isGettingCopy(topology, node),
  );
  if (isConnecting) await delay(clock, reconnectMs);
  return isConnecting || openSlotsIn(topology).length > 0;
}

/** `topology`: surveyed with `checkedParts`. Throws a TribError if no seed answers any more. */
export async function confirmedFindings(
  { pool, clock }: Pick<Context, 'pool' | 'clock'>,
  topology: Topology,
  seeds: readonly Address[],
): Promise<Finding[]> {
  let findings = findProblems(await withPauses(pool, topology)).flatMap((one) =>
    withCopyExcused(one, topology),
  );
  // While slots move, nodes that are queried a moment apart seem to disagree.
  const doubtful = findings.filter((finding) => mayPass(finding) && !isAboutSilent(finding, topology));
  if (doubtful.some(({ kind }) => kind === 'broken-link')) await delay(clock, reconnectMs);
  if (doubtful.length > 0)
    findings = confirmed(findings, findProblems(await survey(pool, seeds, { reportDenied: true })));
  if (findings.some(isOfTemporarySetting)) {
    const jobs = await runningJobs(pool, answeringMasters(topology));
    if (jobs.length > 0) findings = findings.filter((finding) => !isOfTemporarySetting(finding));
  }
  const closed = await filterAsync(topology.nodes, (node) => isProtectedMember(pool, node));
  findings = [...(await misledMasters(pool, topology)), ...findings, ...closed.map(protectedFinding)];
  if (closed.length > 0)
    findings.sort((a, b) => severities.indexOf(a.severity) - severities.indexOf(b.severity));
  if (hasErrors(findings)) {
    const views = viewsOf(topology);
    const sidecar =
      findings.some(isOfLinks) && hasStrayAddresses(views) ? await findSidecar(pool, views) : undefined;
    return sidecar === undefined ? findings : behindSidecar(findings, sidecar, topology);
  }
  const all = [
    ...misplacedKeys(topology, await askMisplacedSlots(pool, topology), 'warning'),
    ...(await indexFindings(pool, topology)),
    ...(await shardIdFindings(pool, topology)),
    ...wrongForClients(await announcedFaults(pool, viewsOf(topology), viewsOf(topology)), topology),
    ...findings,
  ];
  return all.sort((a, b) => Number(a.severity === 'note') - Number(b.severity === 'note'));
}

/** A replica that loads its copy holds up a change, but is no fault of the cluster. */
function withCopyExcused(finding: Finding, topology: Topology): Finding[] {
  const node = finding.kind === 'unreachable' ? nodeById(topology, finding.nodes[0] ?? '') : undefined;
  const master = nodeById(topology, node?.masterId ?? '');
  if (node?.refusal !== 'loading' || master === undefined || !isUp(master)) return [finding];
  // Servers before 7.0 tell nothing else while they load.
  if (node.view === undefined) return [{ ...finding, severity: 'note' }];
  return isGettingCopy(topology, node) ? [] : [finding];
}

function isOfLinks({ kind }: Finding): boolean {
  return [
    'partition',
    'split-brain',
    'broken-link',
    'unknown-node',
    'unreachable',
    'failing',
    'uncovered-slots',
  ].includes(kind);
}

function mayPass({ kind }: Finding): boolean {
  return (
    kind === 'uncovered-slots' ||
    kind === 'multiple-owners' ||
    kind === 'disagreement' ||
    kind === 'stranded-keys' ||
    kind === 'open-on-replica' ||
    kind === 'broken-link'
  );
}

/** True for a finding about a node that did not answer: asking again would take as long, and not change it. */
function isAboutSilent({ nodes }: Finding, topology: Topology): boolean {
  return nodes.some((id) => nodeById(topology, id)?.silence !== undefined);
}

/** Drops findings about slots and links that the second survey does not confirm. */
function confirmed(found: readonly Finding[], later: readonly Finding[]): Finding[] {
  const lasting = found.filter((finding) => {
    if (!mayPass(finding)) return true;
    if (finding.kind === 'broken-link')
      return later.some(({ kind, nodes }) => kind === finding.kind && nodes[0] === finding.nodes[0]);
    const slots = SlotSet.fromRanges(finding.slots);
    const again = later.filter(({ kind }) => kind === finding.kind).flatMap((other) => other.slots);
    return [...SlotSet.fromRanges(again)].some((slot) => slots.has(slot));
  });
  // If the cause of a symptom has passed, the second survey tells what is left of it.
  return lasting.flatMap((finding) =>
    finding.causedBy === undefined || lasting.some(({ kind }) => kind === finding.causedBy)
      ? finding
      : later
          .filter(({ kind }) => kind === finding.kind)
          .slice(0, 1)
          .map(({ causedBy: _, ...left }) => left),
  );
}
