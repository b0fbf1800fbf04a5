/** Decides about keys that the target of a MIGRATE has already, from an earlier attempt or from a client. */

import type { Command } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import type { StepContext } from '../../context/context.ts';
import type { SlotKeys } from '../../transfer/keys-differ.ts';
import { compareCopies } from '../../transfer/migrate/compare-copies.ts';
import { commandsOfReading } from '../../transfer/read-copies.ts';
import type { DrainEnds } from './drain-ends.ts';
import type { Leftovers } from './leftovers.ts';

/** What is left to do with the keys of a batch. */
interface Settlement {
  /** To be sent with REPLACE. */
  readonly replace: readonly Buffer[];
  /** The target lacks these. */
  readonly send: readonly Buffer[];
  /** These stay. */
  readonly differing: readonly Buffer[];
}

/** Where the target serves the slot, deletes the unwanted copies on the source. Throws a TribError. */
export async function settleCopies(
  batch: SlotKeys,
  { source, target, targetServes = false, isNewToTarget }: DrainEnds,
  leftovers: Leftovers,
  { pace, clock, moveOptions }: StepContext,
): Promise<Settlement> {
  const ends = { source: source.in(batch.database), target: target.in(batch.database) };
  for (const end of [source, target]) pace?.throttle.noteOwn(end, [...commandsOfReading, 'DEL']);
  const compared = await compareCopies({ ...ends, sourceImports: targetServes }, batch.keys, clock);
  // Clients use the source's copy as long as there is one, so a copy that a broken MIGRATE has left is only older.
  const isLeftover = leftovers.among(batch);
  if (![...compared.equal, ...compared.differing].every(isLeftover)) leftovers.noteUnrecorded(batch.slot);
  const isOutdated = (key: Buffer): boolean => isNewToTarget?.(batch.slot) === true && isLeftover(key);
  const equal = [...compared.equal, ...compared.differing.filter(isOutdated)];
  // Where the target serves, --replace keeps its values.
  const keepsTarget = targetServes && moveOptions.replace;
  const differing = keepsTarget ? [] : compared.differing.filter((key) => !isOutdated(key));
  if (targetServes)
    await deleteImported(ends.source, keepsTarget ? [...equal, ...compared.differing] : equal);
  return { replace: targetServes ? [] : equal, send: compared.missing, differing };
}

/** Deletes keys of a slot that the node imports. */
export async function deleteImported(node: NodeClient, keys: readonly Buffer[]): Promise<void> {
  const commands = keys.flatMap((key): Command[] => [['ASKING'], ['DEL', key]]);
  if (commands.length > 0) await node.callAllOrFail(commands, { repeatable: true });
}
