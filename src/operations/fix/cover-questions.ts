/**
 * Asks the questions of `redis-cli --cluster fix` about uncovered slots, for which expect scripts wait.
 * Source: redis-cli.c clusterManagerFixSlotsCoverage.
 */

import { approvesAll } from '../../cli/access/environment.ts';
import { Asker } from '../../cli/questions/ask.ts';
import type { Session } from '../../cli/session.ts';
import { ifFailed } from '../../client/command.ts';
import { slotOwners } from '../../cluster/model/topology.ts';
import { ownersIn, type SlotReport } from '../../cluster/slots/slot-report.ts';
import { nothingChanged } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { formatRanges, rangesOf } from '../../protocol/slots/slot-set.ts';
import { check } from '../check/run.ts';

/** By the number of masters that have keys of a slot. */
const questions = [
  ['no keys across the cluster', 'covering with a random node'],
  ['keys in just one node', 'covering with those nodes'],
  ['keys in multiple nodes', 'moving keys into a single node'],
] as const;

/** Asks only with --cluster, on a terminal. Throws a TribError unless each is confirmed. */
export async function confirmCovering(session: Session, withUnreachable: boolean): Promise<void> {
  if (!session.canAsk || session.dialect?.isApproved !== false || approvesAll(process.env)) return;
  // The repair waits for nodes that are not ready, and reports those that it cannot reach.
  const uncovered = await uncoveredSlots(session, withUnreachable).catch(ifFailed([]));
  for (const [holders, [state, repair]] of questions.entries()) {
    const slots = uncovered
      .filter((report) => Math.min(ownersIn(report).length, 2) === holders)
      .map(({ slot }) => slot);
    if (slots.length === 0) continue;
    session.write(`The following uncovered slots have ${state}:\n${formatRanges(rangesOf(slots), ',')}\n`);
    const question = `Fix these slots by ${repair}?`;
    if (!(await new Asker(session).confirm(question, `${question} (type 'yes' to accept): `)))
      throw new TribError('failed', nothingChanged);
  }
}

async function uncoveredSlots({ connection }: Session, withUnreachable: boolean): Promise<SlotReport[]> {
  let owners: ReturnType<typeof slotOwners> = [];
  const isUncovered = ({ slot }: SlotReport): boolean =>
    (withUnreachable ? owners[slot]?.view : owners[slot]) === undefined;
  for await (const event of check(connection)) {
    if (event.type === 'checked') owners = slotOwners(event.topology);
    if (event.type === 'slots-examined') return event.slots.filter(isUncovered);
  }
  return [];
}
