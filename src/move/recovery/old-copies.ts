/** Handles the old copies of moved keys that a source has after a restart from a snapshot, or after a failover to a replica that was behind. */

import { isTemporary } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import type { ClientPool } from '../../client/pool.ts';
import { nodeById, type Topology } from '../../cluster/model/topology.ts';
import { migrationsIn } from '../../cluster/slots/migrations.ts';
import type { StepOutcome } from '../../context/context.ts';
import { advice } from '../../core/advice.ts';
import { sumOf } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { unlessSystemError } from '../../core/expected-errors.ts';
import { retry } from '../../core/poll.ts';
import { joinText, say } from '../../core/text.ts';
import { note, warning } from '../../events/events.ts';
import type { MoveAttempt } from '../../losses/evidence/records.ts';
import type { DeleteOldCopies } from '../../plan/steps/recovery.ts';
import { nameOfRef } from '../../plan/steps/step-kind.ts';
import { nameSlots, rangesOf, type SlotRange, SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { isIntact, isSameRun } from '../../protocol/text/history.ts';
import type { InfoFields } from '../../protocol/text/info.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { isMaster } from '../../protocol/text/nodes.ts';
import { fetchOwnNode } from '../../survey/cluster-nodes.ts';
import { databasesOf } from '../../survey/databases.ts';
import { askInfo, transfersOf } from '../../survey/removals.ts';
import { countKeysBySlot, keysIn, listKeys } from '../../survey/slot-keys.ts';
import type { MoveContext } from '../context.ts';
import { copyOf } from '../journal/batch-records.ts';
import type { JournalFolder } from '../journal/folder.ts';
import type { Journal } from '../journal/journal.ts';
import { deleteImported } from '../migrate/settle-copies.ts';
import { byShards, mastersOf } from '../observe/target.ts';
import { setSlots, setStable } from '../protocol.ts';
import { sendAll } from '../slot-commands.ts';
import { SetAside } from './set-aside.ts';

const keysAtOnce = 500;
const slotsAtOnce = 32;

type Slots = Pick<NodeLine, 'slots' | 'migrating'>;

/** Selects the slots that the owner serves alone. In any other slot, a key on the holder may be the only copy. */
function settledOf(slots: Iterable<number>, holder: Slots, owner: Slots): number[] {
  const [owned, claimed] = [SlotSet.fromRanges(owner.slots), SlotSet.fromRanges(holder.slots)];
  const moving = new Set(owner.migrating.map(({ slot }) => slot));
  return [...slots].filter((slot) => owned.has(slot) && !claimed.has(slot) && !moving.has(slot));
}

/**
 * True if a key that the target lacks can only have been deleted by a client. After a failure of the target, or a MIGRATE from it,
 * a key on the source may be the only one. This run has watched its own attempts.
 */
function hasKeptAll(attempt: MoveAttempt, info: InfoFields | undefined, journal: Journal): boolean {
  if (info === undefined || !isIntact(attempt.target, info)) return false;
  const sent = attempt.target.transfers?.sent ?? (attempt.isContinued === true ? undefined : 0);
  return journal.isOwn(attempt) || transfersOf(info).sent === sent;
}

/**
 * Records the present transfer counters of this run's targets, so that a later run can see whether they have sent keys
 * since. The first reading does not suffice, because this run's own commands count too.
 */
export async function recordTransfers(journal: Journal, pool: ClientPool): Promise<void> {
  for (const attempt of journal.attempts.filter((one) => journal.isOwn(one))) {
    const { unclaimed, position } = journal.stateOf(attempt);
    // A new record would erase these, and the next run judges by them.
    if (unclaimed.size > 0 || position > 0) continue;
    const info = await askInfo(pool.at(attempt.target));
    if (info !== undefined && isIntact(attempt.target, info))
      journal.renewAttempt({ ...attempt, target: { ...attempt.target, transfers: transfersOf(info) } });
  }
}

/**
 * Plans the deletion of old copies on sources that have restarted or failed over. Covers only slots whose target has
 * kept all keys, so that a key which it lacks was deleted by a client. `spared`: further slots to leave alone. Changes
 * nothing, and throws a TribError.
 */
export async function findOldCopies(
  journal: Journal,
  spared: readonly SlotRange[],
  topology: Topology,
  pool: ClientPool,
): Promise<DeleteOldCopies[]> {
  const doubtful = [...journal.reported, ...journal.lossReports, ...(migrationsIn(topology) ?? [])];
  const free = SlotSet.fromRanges([...spared, ...doubtful.flatMap(({ slots }) => slots)]).complement();
  const steps: DeleteOldCopies[] = [];
  for (const attempts of byShards(journal.allAttempts)) {
    const { source, target } = mastersOf(attempts[0], topology, pool)?.step ?? {};
    const [holder, owner] = [source, target].map((node) => node && nodeById(topology, node.id));
    if (
      !source ||
      !target ||
      holder?.role !== 'master' ||
      holder.view === undefined ||
      owner?.view === undefined
    )
      continue;
    const ofEarlierSource = attempts.filter((attempt) => !isSameRun(attempt.source, holder.view));
    const info = ofEarlierSource.length > 0 ? await askInfo(pool.at(target)) : undefined;
    const earlier = ofEarlierSource.filter((attempt) => hasKeptAll(attempt, info, journal));
    const moved = free.within(earlier.flatMap((attempt) => journal.stateOf(attempt).slots.ranges()));
    const slots = settledOf(moved, holder, owner);
    if (slots.length === 0) continue;
    const counts = await countKeysBySlot(pool.at(source), slots);
    // Include slots that are only open: at its start, Redis marks foreign slots in which it has keys as importing.
    const stale = slots.filter(
      (slot) => counts.has(slot) || holder.importing.some((open) => open.slot === slot),
    );
    for (const slot of stale) free.delete(slot);
    if (stale.length > 0)
      steps.push({
        kind: 'delete-old-copies',
        node: source,
        owner: target,
        slots: rangesOf(stale),
        keys: sumOf(counts.values()),
      });
  }
  return steps;
}

/** Builds the error for old copies that the plan has no step to delete. */
export function oldCopiesLeft(steps: readonly DeleteOldCopies[], isRefusal = false): TribError {
  const lines = steps.map(
    ({ node, owner, slots, keys }) =>
      say`${mention(node)} has old copies of ${counted(keys, 'moved key')} in ${nameSlots(SlotSet.fromRanges(slots))}, which ${mention(owner)} serves.`,
  );
  const seeds = steps.slice(0, 1).map(({ owner }) => nameOfRef(owner));
  const effect = isRefusal
    ? 'Nothing was changed, because this plan would show these copies to clients again.'
    : 'Clients do not see these copies.';
  return new TribError(isRefusal ? 'unsafe' : 'failed', joinText(lines), {
    reason: 'unfinished-run',
    node: steps[0] && nameOfRef(steps[0].node),
    hint: say`${effect} To delete them: ${advice`trib resume ${seeds}`}`,
  });
}

/**
 * Deletes the old copies. Those of keys that the owner lacks go to an RDB file first, because no server can prove that
 * a client has deleted them. Throws a TribError.
 */
export async function deleteOldCopies(step: DeleteOldCopies, context: MoveContext): Promise<StepOutcome> {
  const { journal, random, emit } = context;
  const aside = new SetAside((journal.folder as JournalFolder).pathOfSetAside(random.hex(8)));
  try {
    return await deleteAll(step, aside, context).catch(journal.unreadable);
  } finally {
    if (aside.count > 0) {
      unlessSystemError(() => aside.sync());
      emit(
        warning(
          say`${mention(step.owner)} lacks ${counted(aside.count, 'key')} of these copies, as it does if clients have deleted them. They are kept in ${aside.path}. If your application misses them: ${advice`trib restore ${aside.path} ${nameOfRef(step.owner)}`}`,
        ),
      );
    }
  }
}

async function setLackingAside(
  holder: NodeClient,
  owner: NodeClient,
  keys: readonly Buffer[],
  add: (key: Buffer, payload: Buffer, ttlMs: number) => void,
): Promise<void> {
  const options = { repeatable: true };
  const exist = await owner.callAllOrFail(
    keys.map((key) => ['EXISTS', key]),
    options,
  );
  const lacking = keys.filter((_, index) => exist[index] === 0);
  const dumps = await holder.callAllOrFail(
    lacking.flatMap((key) => [['ASKING'], ['PTTL', key], ['ASKING'], ['DUMP', key]]),
    options,
  );
  for (const [index, key] of lacking.entries()) {
    const payload = dumps[4 * index + 3];
    if (Buffer.isBuffer(payload)) add(key, payload, Number(dumps[4 * index + 1]));
  }
}

async function deleteAll(step: DeleteOldCopies, aside: SetAside, context: MoveContext): Promise<StepOutcome> {
  const { pool, clock, joinTimeoutMs, emit } = context;
  const [holder, owner] = [pool.at(step.node), pool.at(step.owner)];
  const stillSettled = async (slots: Iterable<number>): Promise<number[]> => {
    const [own, ofOwner] = await Promise.all([fetchOwnNode(holder), fetchOwnNode(owner)]);
    return isMaster(own) && isMaster(ofOwner) ? settledOf(slots, own, ofOwner) : [];
  };
  const slots = await stillSettled(SlotSet.fromRanges(step.slots));
  if (slots.length === 0) return 'already';
  await sendAll(holder, setSlots(slots, 'IMPORTING', owner.id));
  let deleted = 0;
  // List the keys first, then check that their slots are still closed. A move opens a slot before it sends a key, so
  // the listed keys cannot be from a new move.
  const deleteSome = async (database: number, some: readonly number[]): Promise<number[]> => {
    const client = holder.in(database);
    const lists = await client.callAllOrFail(
      some.map((slot) => listKeys(slot, keysAtOnce)),
      { repeatable: true },
    );
    const keysOf = new Map(some.map((slot, index) => [slot, keysIn(lists[index])]));
    const settled = await stillSettled(some);
    const keys = settled.flatMap((slot) => keysOf.get(slot) ?? []);
    await setLackingAside(client, owner.in(database), keys, (key, payload, ttlMs) =>
      aside.add(database, [copyOf(key, payload, ttlMs < 0 ? 0 : clock.nowMs() + ttlMs)]),
    );
    await deleteImported(client, keys);
    deleted += keys.length;
    return settled.filter((slot) => keysOf.get(slot)?.length === keysAtOnce);
  };
  for (const database of await databasesOf(holder))
    for (const left = [...slots]; left.length > 0;) {
      const some = left.splice(0, slotsAtOnce);
      // Retry, because a master refuses commands for two seconds after its start.
      left.push(
        ...(await retry(() => deleteSome(database, some), { clock, timeoutMs: joinTimeoutMs, isTemporary })),
      );
    }
  await sendAll(holder, setStable(await stillSettled(slots)));
  emit(note(say`Deleted the old copies that ${mention(step.node)} had of ${counted(deleted, 'moved key')}.`));
  return 'done';
}
