/** Looks a last time for restarts, which can come after the journal has ended. Only reads. */

import { ifFailed } from '../../client/command.ts';
import type { ClientPool } from '../../client/pool.ts';
import { nodeById, type Topology } from '../../cluster/model/topology.ts';
import type { Learned } from '../../context/learned.ts';
import { advice } from '../../core/advice.ts';
import { filterAsync, sumOf } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { unavoidable } from '../../core/unavoidable.ts';
import { doubtWarning, restartNote, type TribEvent, warning } from '../../events/events.ts';
import type { LossReport } from '../../losses/evidence/records.ts';
import { assess } from '../../losses/judge/assess.ts';
import { inWords } from '../../losses/words/failures.ts';
import type { Journal } from '../../move/journal/journal.ts';
import { restartOfUnsaved } from '../../move/observe/master.ts';
import { nodesInPlan } from '../../plan/assess.ts';
import { operationTraits } from '../../plan/operation-traits.ts';
import type { Plan } from '../../plan/plan.ts';
import { distinctNodes, idsOf, nameOfRef, refTo } from '../../plan/steps/step-kind.ts';
import type { Flow } from '../../preflight/facts.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { hasRestarted, isSameRun, runIdOf } from '../../protocol/text/history.ts';
import { infoKeyCount } from '../../protocol/text/info.ts';
import { fetchOwnNode } from '../../survey/cluster-nodes.ts';
import { askInfo } from '../../survey/removals.ts';
import { countKeys } from '../../survey/slot-keys.ts';
import type { Recount } from './recount.ts';

const answering = { timeoutMs: 1000, waitMs: 0 };
const answerWithinMs = 2000;

/** Mentions the masters that have restarted without a loss that trib could find. `before`: the cluster when the plan began. */
export async function noteRestarts(
  plan: Plan,
  before: Topology,
  journal: Journal,
  pool: ClientPool,
): Promise<TribEvent[]> {
  const examined = [...journal.restartedIds, ...idsOf(journal.inventories.filter(({ keys }) => keys > 0))];
  const others = distinctNodes([...before.nodes.map(refTo), ...nodesInPlan(plan)]).filter(
    ({ id }) =>
      pool.directory.restarted.has(id) && !examined.includes(id) && nodeById(before, id)?.role !== 'replica',
  );
  const serving = await filterAsync(
    operationTraits[plan.operation].expectsRestarts ? [] : others,
    async (node) => {
      const own = await fetchOwnNode(pool.at(node), answering).catch(ifFailed(undefined));
      return (own?.slots.length ?? 0) > 0;
    },
  );
  return [...journal.restartedUnharmed, ...serving].map(restartNote);
}

/** For a plan that is complete. A source that has restarted from a snapshot has old copies. */
export async function warnOfRestartedSources(flows: readonly Flow[], recount: Recount): Promise<TribEvent[]> {
  const warningOf = async ({ step, source }: Flow): Promise<TribEvent[]> => {
    if (step.kind !== 'move-slots' || source === undefined) return [];
    const info = await recount.infoAt(source);
    if (info?.get('role') !== 'master' || isSameRun(source.info, info)) return [];
    const counting = countKeys(recount.pool.at(source), [...SlotSet.fromRanges(step.slots)]);
    const keys = sumOf(await counting.catch(ifFailed([])));
    const message = unavoidable(
      'returning-keys',
      say`${mention(source.name)} has restarted with old copies of ${counted(keys, 'moved key')}, which clients do not see. See ${advice`trib check ${source.name}`}.`,
    );
    return keys === 0 ? [] : [warning(message)];
  };
  return (await Promise.all(flows.map(warningOf))).flat();
}

/** For the masters that have keys of the plan in none of their files. Call it after the count, so that it covers that time too. */
export async function doubtsAboutUnsaved(journal: Journal, recount: Recount): Promise<LossReport[]> {
  const doubts = journal.unsaved.map(async (master): Promise<LossReport[]> => {
    const info = await askInfo(recount.pool.at(master), answerWithinMs);
    if (info !== undefined && (!hasRestarted(master, info) || info.get('role') === 'slave')) return [];
    const topology = await recount.topology();
    if (master.replicas.some(({ id }) => nodeById(topology, id)?.slotCount)) return [];
    return info === undefined
      ? [
          inWords({
            is: 'unknown',
            cause: 'master-silent',
            slots: master.slots,
            keys: 0,
            checked: [],
            master,
          }),
        ]
      : assess(journal, restartOfUnsaved(master, info, infoKeyCount(info))).verdicts.map(inWords);
  });
  return (await Promise.all(doubts)).flat();
}

/** For a plan that has stopped: the masters that do not answer, and those that have failed and are not judged yet. */
export async function findUnchecked(
  flows: readonly Flow[],
  journal: Journal,
  recount: Recount,
  failure: unknown,
): Promise<string[]> {
  const ends = flows.flatMap(({ source, target }) => (source?.id ? [source, target] : target));
  const silent = await filterAsync(ends, async (end) => (await recount.masterOf(end)) === undefined);
  const failed = await filterAsync(
    journal.attempts.map(({ target }) => target),
    async (target) => {
      const info = await recount.infoAt(target);
      return info?.get('role') !== 'master' || hasRestarted(target, info);
    },
  );
  const restarted = await filterAsync(
    journal.inventories,
    async (one) => one.keys > 0 && hasRestarted(one, await recount.infoAt(one)),
  );
  const names = new Set([...silent, ...failed, ...restarted].map(nameOfRef));
  // A master that is cut off still answers, and counts keys that its successor lacks.
  if (failure instanceof TribError && failure.reason === 'keys-in-doubt' && failure.node !== undefined)
    names.add(failure.node);
  return [...names];
}

/** Forgets the targets of an earlier plan of this run, whose keys may have moved on. */
export function forgetTargets({ countedTargets }: Learned): void {
  countedTargets.clear();
}

/** Records the targets as they were counted, for `refuseEmptiedTargets`. */
export async function rememberTargets(flows: readonly Flow[], recount: Recount): Promise<void> {
  const { countedTargets } = recount.learned;
  const remembering = flows.map(async ({ target }) => {
    const info = await recount.infoAt(target);
    if (info !== undefined)
      countedTargets.set(target.id, { runId: runIdOf(info) ?? '', keys: infoKeyCount(info) });
  });
  await Promise.all(remembering);
}

/** Throws a TribError if a survey after the account shows that a target has restarted, and has fewer keys. */
export function* refuseEmptiedTargets(after: Topology, learned: Learned): Generator<TribEvent, void> {
  for (const [id, before] of learned.countedTargets) {
    const node = nodeById(after, id);
    if (node?.role !== 'master' || node.view === undefined) continue;
    if (!hasRestarted(before, node.view) || node.view.keyCount >= before.keys) continue;
    const name = nameOfRef(refTo(node));
    const keys = `It has ${counted(node.view.keyCount, 'key')}, and had ${before.keys}.`;
    yield doubtWarning(
      'emptied-target',
      say`${mention(name)} has restarted since its keys were counted. ${keys}`,
    );
    throw new TribError('failed', say`The steps are done, but ${mention(name)} may have lost keys.`, {
      reason: 'keys-in-doubt',
      hint: say`Its replicas or a backup may have them. See ${advice`trib check ${name}`}.`,
    });
  }
}
