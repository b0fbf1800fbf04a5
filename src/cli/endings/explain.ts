/** Adds what is left and how to continue to an error that has ended a run. */

import { doubtsAddress } from '../../client/dial.ts';
import { explainAbout, explainInParts } from '../../cluster/findings/diagnosis.ts';
import { nameOfNode, replicasOf } from '../../cluster/model/topology.ts';
import { slotsInDoubt } from '../../cluster/slots/slot-facts.ts';
import {
  advice,
  asAlternative,
  asState,
  type Hint,
  hasFlag,
  type Remedy,
  remediesOf,
} from '../../core/advice.ts';
import { isCausedBy, TribError } from '../../core/errors.ts';
import { advises, commandsOf } from '../../core/next.ts';
import { type AdvisedCommand, commandsIn, mapCommands, say, type Text } from '../../core/text.ts';
import { seeCluster } from '../../engine/outcome/shortfall.ts';
import { Conflict } from '../../jobs/conflict.ts';
import { AtomicMigrationFailed } from '../../move/atomic/failure.ts';
import { KeysStay } from '../../move/migrate/stuck-slot.ts';
import { MoveStopped } from '../../move/stop.ts';
import { idsOf, isBlank } from '../../plan/steps/step-kind.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { NotTheMaster } from '../../survey/standalone.ts';
import { KeysDiffer, keysOfSlots } from '../../transfer/keys-differ.ts';
import { commandToContinue, howLines } from './continuation.ts';
import { type EndedRun, howToContinue, howToResume, whatIsLeft } from './rest.ts';
import type { RunRecord } from './run-record.ts';

/** A move that could still ask both masters has said which slots are open. */
const namingOpenSlots = [MoveStopped, KeysDiffer, KeysStay, AtomicMigrationFailed];

export function explain(error: TribError, run: EndedRun): TribError {
  const { record } = run;
  const { hasBegun, plan } = record;
  if (error instanceof KeysDiffer)
    for (const name of keysOfSlots(error.found)) record.observed.keyNames.add(name);
  const own = error.remedies.filter((part) => !(hasBegun && doubtsAddress(part)));
  const parts = [...own, ...remediesOf(hasBegun ? afterStop(error, run) : afterRefusal(error, run))];
  const seeds = record.seeds();
  if (record.barsRepetition && !parts.some((part) => advises(part, 'resume')))
    parts.push(...remediesOf(howToConfirm(seeds, run)));
  if (hasBegun && parts.every(({ isState }) => isState)) parts.push(seeCluster(seeds));
  // An advised `trib check` gets the seeds of the run, because the typed node may have left the cluster.
  const withSeeds = (command: AdvisedCommand): AdvisedCommand =>
    plan && command.name === 'check' && command.operands.length === 0 ? advice`trib check ${seeds}` : command;
  const hint = parts.map((part) => ({ ...part, text: mapCommands(part.text, withSeeds) }));
  return hint.length === 0 ? error : new TribError(error.code, error.text, { ...error.asCause, hint });
}

function howToConfirm(seeds: string, { session, texts }: EndedRun): Text[] {
  const resume = commandToContinue(seeds, undefined, texts?.resumeWords ?? []);
  return howLines(
    'The same command is refused until you confirm that you have seen this. To do so',
    resume,
    session,
  );
}

/**
 * Returns advice for a refusal that has none: the remedies of the findings, or `trib resume` if an earlier
 * run has caused the refusal.
 */
function afterRefusal({ code, reason, text, node, hint, remedies: own }: TribError, run: EndedRun): Hint {
  const { record } = run;
  const advised = [...commandsIn(text), ...own.flatMap(commandsOf)];
  const isMasterDown = record.problems.some(({ kind }) => kind === 'master-unavailable');
  if (isMasterDown && code !== 'usage' && advised.length === 0 && record.cluster !== undefined)
    return explainInParts(record.cluster, record.problems);
  const concerned = record.cluster?.nodes.filter((member) => nameOfNode(member) === node) ?? [];
  if (hint === undefined && advised.length === 0 && record.cluster !== undefined && !record.isRepetition) {
    const remedies = explainAbout(record.cluster, record.problems, idsOf(concerned));
    if (remedies.length > 0) return remedies;
  }
  if (reason === 'unfinished-run' || advised.some(({ name }) => name === 'resume')) return [];
  // A repeated command gets a usage error if a node that it names has changed its role since.
  if (record.isRepetition && code === 'usage') {
    const resume = advice`trib resume ${record.seeds()}`;
    return record.cluster !== undefined && slotsInDoubt(record.cluster).size > 0
      ? say`Slots of the earlier run are still open, and clients can get errors until they are closed. This runs the rest of its plan with the present masters: ${resume}`
      : say`To run the rest of the earlier plan with the present masters: ${resume}`;
  }
  if (!record.hasJournal) return [];
  if (record.isOwnPlan) return howToResume(record);
  return advised.some((command) => hasFlag(command, '--roll-back')) ? howToContinue(run, record.left) : [];
}

function afterStop(error: TribError, run: EndedRun): Remedy[] {
  const { record, texts } = run;
  const { left, topology, plan } = record;
  // A plan for servers outside a cluster is not kept.
  if (topology !== undefined && isBlank(topology)) return [];
  if (left.length === 0 && plan?.operation === 'reshard' && error.reason !== 'request-unmet')
    return [asState('All slots have moved, so do not repeat the reshard.')];
  if (left.length === 0 || (texts?.repeat !== undefined && error.code === 'unsafe')) return [];
  // The plan no longer fits the cluster, so it cannot be resumed.
  const isOutdated = isCausedBy(error, [Conflict, NotTheMaster]);
  const mayBeOpen =
    record.hasMoved && record.slotsIn(left) > 0 && !isOutdated && !isCausedBy(error, namingOpenSlots);
  return [
    ...(mayBeOpen ? [asState('Slots may still be open.')] : []),
    ...howToReplace(error, run),
    asState(whatIsLeft(run, left)),
    ...(isOutdated ? [] : howToContinue(run, left, cautionAfter(error, record))),
  ];
}

/** A master that returns without the moved keys makes its replicas drop them too. */
function cautionAfter(error: TribError, { cluster, hasMoved }: RunRecord): Text | undefined {
  if (error.code !== 'connect' || !hasMoved || cluster === undefined) return undefined;
  const down = cluster.nodes.find((node) => nameOfNode(node) === error.node);
  return down?.role === 'master' && replicasOf(cluster, down.id).length === 0
    ? say`${mention(down)} has no replica, so clients get errors while it is down. Start it again, with its data. To continue then`
    : 'Do not start a failed master again yet. To continue, or to see what that needs';
}

/** "trib resume" alone would find the same conflict again. */
function howToReplace(error: TribError, { record, session }: EndedRun): Remedy[] {
  const isMove = record.left.some(({ kind }) => kind === 'move-slots');
  if (!isMove || !(error instanceof KeysDiffer) || !error.mayReplace) return [];
  const fix = advice`trib fix ${record.seeds()} --replace`;
  return howLines('To keep the values of the source', fix, session).map(asAlternative);
}
