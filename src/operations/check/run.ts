/** Surveys a cluster, or a group of Sentinels, and reports its problems. Changes nothing. */
import { type Finding, findProblems, hasErrors } from '../../cluster/health.ts';
import type { Judge } from '../../cluster/judge.ts';
import { slotsInDoubt, slotsWithStrays } from '../../cluster/slot-facts.ts';
import { reportSlots } from '../../cluster/slot-report.ts';
import { nodeById, type Topology } from '../../cluster/topology.ts';
import { withTools } from '../../engine/with-tools.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { finishedWithoutMoves, type TribEvent } from '../../runtime/events.ts';
import { movingSlots } from '../../runtime/jobs/moving-slots.ts';
import type { SeededOptions, Tools } from '../../runtime/options.ts';
import { surveyGroup } from '../../survey/sentinels.ts';
import { askSlotFacts } from '../../survey/slot-facts.ts';
import { type SurveyOptions, survey, unlessSentinel } from '../../survey/survey.ts';
import { checkGroup } from './run-group.ts';

export type LookOptions = SeededOptions;

export interface CheckOptions extends SeededOptions {
  /** Search for slots with several owners and for misplaced keys. */
  readonly searchOwners?: boolean;
  /** Decides which findings fail the check. Default: their own severities. */
  readonly judge?: Judge | undefined;
}

/** Ends with a "finished" event; `ok` if there are no errors. Throws a TribError if no seed answers. */
export function check(options: CheckOptions): AsyncGenerator<TribEvent, void> {
  return withTools(options, async function* (tools) {
    const startMs = tools.clock.monotonicMs();
    const topology = await unlessSentinel(survey(tools.pool, options.seeds, checkedParts));
    if (topology === undefined) yield* checkGroup(tools, options.seeds);
    else yield* checkTopology(tools, topology, options, startMs);
  });
}

/** What a check needs beside the roles and slots of the nodes. */
export const checkedParts: SurveyOptions = { settings: true, migrations: true, reportDenied: true };

/** Reports the problems of a cluster that was surveyed with `checkedParts`. The check began at `startMs`. */
export async function* checkTopology(
  { pool, clock }: Pick<Tools, 'pool' | 'clock'>,
  topology: Topology,
  options: CheckOptions,
  startMs: number,
): AsyncGenerator<TribEvent, void> {
  const found = findProblems(topology);
  // While slots move, nodes that are queried a moment apart seem to disagree.
  const findings = found.some((finding) => mayPass(finding) && !isAboutSilent(finding, topology))
    ? confirmed(found, findProblems(await survey(pool, options.seeds, { reportDenied: true })))
    : found;
  yield { type: 'checked', topology, findings };
  const moves = await movingSlots({ pool, clock }, topology);
  if (moves.length > 0) yield { type: 'slots-moving', moves };
  const searched = options.searchOwners ?? false;
  // Every slot in doubt causes an error among the findings.
  const doubtful = hasErrors(findings) || searched ? slotsInDoubt(topology) : new SlotSet();
  if (doubtful.size > 0 || searched) {
    const facts = await askSlotFacts(pool, topology, searched);
    const strays = slotsWithStrays(topology, facts);
    for (const slot of strays) doubtful.add(slot);
    const slots = reportSlots(topology, facts, doubtful);
    yield { type: 'slots-examined', searched, slots };
  }
  const judged = options.judge?.(findings, topology) ?? findings;
  const ok = !hasErrors(judged) && (!searched || doubtful.size === 0);
  yield finishedWithoutMoves('check', ok, clock.monotonicMs() - startMs);
}

function mayPass({ kind }: Finding): boolean {
  return (
    kind === 'uncovered-slots' ||
    kind === 'multiple-owners' ||
    kind === 'disagreement' ||
    kind === 'stranded-keys'
  );
}

/** True for a finding about a node that did not answer: asking again would take as long, and not change it. */
function isAboutSilent({ nodes }: Finding, topology: Topology): boolean {
  return nodes.some((id) => nodeById(topology, id)?.silence !== undefined);
}

/** Drops findings about slots that the second survey does not confirm. */
function confirmed(found: readonly Finding[], later: readonly Finding[]): Finding[] {
  const lasting = found.filter((finding) => {
    if (!mayPass(finding)) return true;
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

/** Surveys a cluster, or a group of Sentinels, without checking it. */
export function look(options: LookOptions): AsyncGenerator<TribEvent, void> {
  return withTools(options, async function* ({ pool }) {
    const topology = await unlessSentinel(survey(pool, options.seeds, { migrations: true }));
    yield topology === undefined
      ? { type: 'group-surveyed', group: await surveyGroup(pool, options.seeds) }
      : { type: 'surveyed', topology };
  });
}
