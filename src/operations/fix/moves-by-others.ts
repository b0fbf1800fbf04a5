/** Finds slots that another trib, another tool or the servers are moving, so that a repair leaves them alone. */

import { nameOfId, type Topology } from '../../cluster/model/topology.ts';
import { migrationsIn } from '../../cluster/slots/migrations.ts';
import { openSlotsOf } from '../../cluster/slots/replica-slots.ts';
import { answeringMasters, claimantsBySlot, slotsInDoubt } from '../../cluster/slots/slot-facts.ts';
import { say, type Text } from '../../core/text.ts';
import type { JobContext } from '../../jobs/job.ts';
import { describeJob } from '../../jobs/job-text.ts';
import { findMovers, type Mover } from '../../jobs/other-tools.ts';
import { otherSlotJobs } from '../../jobs/refuse-beside-jobs.ts';
import { hasSilentJob } from '../../jobs/running-jobs.ts';
import { SlotSet, slotList } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';

export interface ExternalMigrations {
  readonly slots: SlotSet;
  /** Which process moves the slots that look broken, a sentence each. */
  readonly reasons: readonly Text[];
}

export const noMoves: ExternalMigrations = { slots: new SlotSet(), reasons: [] };

/**
 * Returns the last survey: a move may have ended during the search, which leaves its
 * slots in order.
 */
export async function findExternalMigrations(
  context: JobContext,
  resurvey: () => Promise<Topology>,
): Promise<{ readonly topology: Topology; readonly moving: ExternalMigrations }> {
  const first = await resurvey();
  const jobs = await otherSlotJobs(context, first);
  const ofJobs = jobs.map(({ job, slots }) => ({
    slots: SlotSet.fromRanges(slots),
    reason: describeJob(job, context.clock.nowMs()),
  }));
  const known = new SlotSet(ofJobs.flatMap(({ slots }) => [...slots]));
  const isExplained = [...slotsInDoubt(first)].every((slot) => known.has(slot));
  const movers = isExplained ? [] : await findMovers(context.pool, first, known);
  const isSilent = !isExplained && (await hasSilentJob(context.pool, answeringMasters(first)));
  const topology = isExplained ? first : await resurvey();
  const groups = [
    ...ofJobs,
    ...ofServers(topology),
    ...movers.map((mover) => ofMover(mover, first, topology)),
    ...(isSilent ? [ofSilentJob(topology)] : []),
  ];
  const doubtful = slotsInDoubt(topology);
  const moving = new SlotSet();
  const reasons = groups.flatMap(({ slots, reason }) => {
    const broken = new SlotSet([...slots].filter((slot) => doubtful.has(slot) && !moving.has(slot)));
    for (const slot of slots) moving.add(slot);
    return broken.size === 0 ? [] : [say`Slots ${slotList(broken.ranges())} are being moved: ${reason}`];
  });
  return { topology, moving: { slots: moving, reasons } };
}

interface Group {
  readonly slots: SlotSet;
  readonly reason: Text;
}

function ofServers(topology: Topology): Group[] {
  return (migrationsIn(topology) ?? []).map(({ slots, sourceId, targetId }) => ({
    slots: SlotSet.fromRanges(slots),
    reason: say`${mention(nameOfId(topology, sourceId))} migrates them to ${mention(nameOfId(topology, targetId))} atomically.`,
  }));
}

/** Assumes all open slots, since the job does not report its own. */
function ofSilentJob(topology: Topology): Group {
  return {
    slots: new SlotSet(answeringMasters(topology).flatMap(openSlotsOf)),
    reason:
      'a trib process that does not answer may be moving them. It is suspended, or its host is unreachable.',
  };
}

/**
 * All slots in doubt of the master and of masters that exchange slots with it: the tool moves slots one after
 * another.
 */
function ofMover({ node, address }: Mover, before: Topology, now: Topology): Group {
  const lines = [...before.nodes, ...now.nodes].filter(({ id }) => id === node.id);
  const ends = new Set([
    node.id,
    ...lines.flatMap(({ migrating, importing }) => [...migrating, ...importing].map(({ nodeId }) => nodeId)),
  ]);
  const claimants = claimantsBySlot(now);
  const slots = [...slotsInDoubt(now)].filter((slot) => claimants[slot]?.some(({ id }) => ends.has(id)));
  return {
    slots: new SlotSet(slots),
    reason: say`another tool is connected to ${mention(node)} from ${address}.`,
  };
}
