/**
 * Prepares source and target of a move: connects to them, and checks that every master knows both. Otherwise the move
 * would fail halfway.
 */

import { ConnectionLost, NotNow } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import { type Peer, peerOfLine } from '../client/peer.ts';
import { OtherServer } from '../client/proof.ts';
import { isFailing } from '../cluster/model/merge.ts';
import { joinLimits } from '../context/context.ts';
import { advice } from '../core/advice.ts';
import { listOf } from '../core/counted.ts';
import { TribError } from '../core/errors.ts';
import { poll } from '../core/poll.ts';
import { asClause } from '../core/sentence.ts';
import { say, type Text } from '../core/text.ts';
import { Conflict } from '../jobs/conflict.ts';
import type { MoveSlots, Shard } from '../plan/plan.ts';
import type { NodeRef } from '../plan/steps/step-kind.ts';
import { rangesOf, SlotSet, slotList } from '../protocol/slots/slot-set.ts';
import { type Address, formatAddress, mention } from '../protocol/text/addresses.ts';
import { hasRestarted } from '../protocol/text/history.ts';
import type { InfoFields } from '../protocol/text/info.ts';
import type { NodeLine } from '../protocol/text/nodes.ts';
import { isMaster, ownLineOf } from '../protocol/text/nodes.ts';
import { brandedVersion } from '../protocol/text/server-replies.ts';
import { fetchNodes, replicasIn } from '../survey/cluster-nodes.ts';
import { databasesOf, lackingDatabases } from '../survey/databases.ts';
import { infoOnceLoaded } from '../survey/once-loaded.ts';
import { targetForSource } from '../transfer/migrate/target-for-source.ts';
import { readsFormatOf } from '../transfer/readable/format.ts';
import { remedyForFormat } from '../transfer/readable/remedy.ts';
import type { MoveContext } from './context.ts';
import { readStates, type SlotState, type Traits, traitsOf, type Views } from './protocol.ts';
import { reclaimSlots, refuseBesideOnlyCopy } from './recovery/reclaim.ts';

/**
 * Source and target. Their connections belong to this move alone, so that closing them aborts commands that wait for
 * a failed node.
 */
export interface Ends {
  readonly step: MoveSlots;
  /** Aborted when an end is no longer a master: nothing is retried. */
  readonly lost: AbortController;
  /** For SETSLOT and queries. */
  readonly source: NodeClient;
  readonly target: NodeClient;
  /** Second connection to the source, for MIGRATE, so that queries need not wait for it. */
  readonly stream: NodeClient;
  /** INFO of each end when the attempt began. */
  readonly sourceInfo: InfoFields;
  readonly targetInfo: InfoFields;
  readonly sourceReplicas: readonly NodeClient[];
  readonly targetReplicas: readonly NodeClient[];
  /** All other masters. */
  readonly others: readonly NodeClient[];
  /** Address of the target as seen from the source. */
  readonly targetForSource: Address;
  readonly traits: Traits;
  /** Those that the target had when the attempt began, and has taken with MIGRATE since. */
  readonly targetSlots: SlotSet;
  /** The target has replicas but no slots. Redis would not elect them. */
  readonly needsFirstSlot: boolean;
  /** IDs of nodes that have not answered in time, and are not waited for again. */
  readonly silent: Set<string>;
  /** The slots for which any attempt of this step has sent IMPORTING. A target that hangs can execute that much later. */
  readonly requested: SlotSet;
}

/** A master has restarted, or its slots have changed by themselves. The move goes on with a new attempt. */
export class EndChanged extends ConnectionLost {}

/** The two servers as they ran when the attempt began. */
export type RunningEnds = Pick<Ends, 'source' | 'target' | 'sourceInfo' | 'targetInfo' | 'lost'>;

type Connected = Pick<Ends, 'step' | 'source' | 'target' | 'stream' | 'requested'>;

export interface Prepared {
  readonly ends: Ends;
  readonly views: Views;
  /** Both ends with their present replicas. */
  readonly shards: readonly [source: Shard, target: Shard];
}

export async function fetchViews(ends: Pick<Ends, 'source' | 'target'>): Promise<Views> {
  const [source, target] = await Promise.all([fetchNodes(ends.source), fetchNodes(ends.target)]);
  return { source, target };
}

/** Clients connect again by themselves, but what the move knows of a master ends with its process. Costs no request. */
export async function refuseRestarted(
  ends: RunningEnds,
  which: readonly ('source' | 'target')[] = ['source', 'target'],
): Promise<void> {
  for (const end of which) {
    const runId = await ends[end].runId();
    if (!hasRestarted(ends[`${end}Info`], { runId })) continue;
    ends.lost.abort();
    throw new EndChanged(say`${mention(ends[end].address)} has restarted.`);
  }
}

export function closeEnds({ source, target, stream }: Connected): void {
  for (const client of [source, target, stream]) client.close();
}

/** Throws a TribError ("unsafe") if an end is not a master or a master does not know an end. */
export async function prepareEnds(
  step: MoveSlots,
  requested: SlotSet,
  context: MoveContext,
): Promise<Prepared> {
  const connect = (node: Peer): NodeClient => context.pool.separate(node);
  const own = {
    step,
    source: connect(step.source),
    target: connect(step.target),
    stream: connect(step.source),
    requested,
  };
  // A master that returns during the election of its replica would never become ready.
  const stopWatching = context.failovers.watch(step, [], () => closeEnds(own));
  try {
    return await prepare(own, context);
  } catch (error) {
    closeEnds(own);
    throw error;
  } finally {
    stopWatching();
  }
}

async function prepare(own: Connected, context: MoveContext): Promise<Prepared> {
  const { step, source, target } = own;
  const { views, infos, others } = await poll(() => surveyEnds(own, context), {
    ...joinLimits(context),
    until: ({ obstacle }) => obstacle === undefined,
    giveUp: ({ obstacle }) =>
      new TribError('unsafe', say`Slots cannot be moved safely: ${obstacle ?? ''}.`, {
        reason: 'cluster-unsettled',
        hint: 'Every master must know the source and the target. A removed node cannot rejoin for 60 s.',
      }),
  });
  const seen = views.source.find(({ id }) => id === step.target.id);
  const replicasOf = (master: Peer): NodeClient[] =>
    views.source
      .filter((line) => line.masterId === master.id && line.port !== 0 && !isFailing(line))
      .map((line) => context.pool.at(peerOfLine(line)));
  const targetReplicas = replicasOf(step.target);
  const ends: Ends = {
    ...own,
    ...infos,
    lost: new AbortController(),
    others,
    sourceReplicas: replicasOf(step.source),
    targetReplicas,
    targetForSource: await targetForSource(source, target, seen),
    traits: traitsOf(infos.targetInfo, targetReplicas.length > 0),
    targetSlots: SlotSet.fromRanges(ownLineOf(views.target)?.slots ?? []),
    needsFirstSlot: targetReplicas.length > 0 && ownLineOf(views.target)?.slots.length === 0,
    silent: new Set(),
  };
  const shardOf = (master: NodeRef): Shard => ({
    master,
    replicas: replicasIn(views.source, master, context.pool),
  });
  return { ends, views, shards: [shardOf(step.source), shardOf(step.target)] };
}

/** `obstacle`: why slots cannot move yet. Lets the target take the slots that its former master has left unclaimed. */
async function surveyEnds({ step, source, target }: Connected, context: MoveContext) {
  const [ofSource, ofTarget, sourceInfo, targetInfo] = await Promise.all([
    fetchNodes(source),
    fetchNodes(target),
    infoOnceLoaded(source),
    infoOnceLoaded(target),
  ]);
  if ([ofSource, ofTarget].some((lines) => step.formerIds?.includes(ownLineOf(lines)?.masterId ?? '')))
    throw new EndChanged('A master of the move has followed its predecessor again.');
  const others = otherMasters(step, ofSource).map((node) => context.pool.at(node));
  const found = { views: { source: ofSource, target: ofTarget }, infos: { sourceInfo, targetInfo }, others };
  const unclaimed = unclaimedSlots(step, found.views);
  if (unclaimed.length > 0) {
    await refuseBesideOnlyCopy({ step, target }, ofSource, unclaimed, context);
    await reclaimSlots({ step, target }, unclaimed, context);
    return {
      ...found,
      obstacle: say`${mention(target.address)} did not serve all slots of its former master`,
    };
  }
  const reasons = await Promise.all(others.map((other) => whyOtherNotReady(step, other)));
  const obstacle =
    whyNotReady(step, step.source.address, ofSource) ??
    whyNotReady(step, step.target.address, ofTarget) ??
    reasons.find(Boolean);
  return { ...found, obstacle };
}

/** Why another master is not ready. One that is down may be about to fail over. */
async function whyOtherNotReady(step: MoveSlots, other: NodeClient): Promise<Text | undefined> {
  try {
    return whyNotReady(step, other.address, await fetchNodes(other));
  } catch (error) {
    if (error instanceof OtherServer) return asClause(error.text);
    if (error instanceof NotNow) return error.text;
    if (error instanceof ConnectionLost || (error instanceof TribError && error.code === 'timeout'))
      return say`${mention(other.address)} is unreachable`;
    throw error;
  }
}

/** Slots that the source has given to the target, or to a master that this has replaced, and that no node claims. */
function unclaimedSlots(step: MoveSlots, views: Views): number[] {
  if (!isMaster(ownLineOf(views.target))) return [];
  const stateOf = readStates(step, views);
  const takers = views.source.filter(({ id }) => id === step.target.id || step.formerIds?.includes(id));
  const given = SlotSet.fromRanges(takers.flatMap(({ slots }) => slots)).within(step.slots);
  return [...given].filter((slot) => stateOf(slot) === 'unclaimed');
}

/**
 * All other masters, except those that redirect no clients. After a forced election, the former master is not reported as
 * failing yet.
 */
function otherMasters(step: MoveSlots, lines: readonly NodeLine[]): Peer[] {
  const isOut = (line: NodeLine): boolean =>
    step.formerIds?.includes(line.id)
      ? isFailing(line) || line.slots.length === 0
      : isFailing(line) && line.slots.length === 0;
  return lines
    .filter(
      (line) =>
        isMaster(line) &&
        line.id !== step.source.id &&
        line.id !== step.target.id &&
        !line.flags.includes('noaddr') &&
        !isOut(line),
    )
    .map(peerOfLine);
}

/** Why the node at `address` is not ready; undefined if it knows both ends as masters. */
function whyNotReady(step: MoveSlots, address: Address, lines: readonly NodeLine[]): Text | undefined {
  for (const end of [step.source, step.target]) {
    const line = lines.find(({ id }) => id === end.id);
    const name = mention(end.address);
    if (line === undefined) return say`${mention(address)} does not know ${name}`;
    if (!isMaster(line)) return say`${mention(address)} does not see ${name} as a master`;
    if (line.flags.includes('fail')) return say`${mention(address)} sees ${name} as failing`;
  }
  return undefined;
}

/** Throws a TribError ("unsafe") if a slot belongs to neither end, or is open towards a third node. */
export function unfinishedSlots(step: MoveSlots, views: Views): Map<number, SlotState> {
  const { source, target } = step;
  const stateOf = readStates(step, views);
  const all = [...SlotSet.fromRanges(step.slots)];
  const foreign = all.filter((slot) => ['foreign', 'unclaimed'].includes(stateOf(slot)));
  if (foreign.length > 0) {
    const names = say`${mention(source.address)} nor ${mention(target.address)}`;
    throw new Conflict(
      say`Slots ${slotList(rangesOf(foreign))} belong to neither ${names}, or are open towards another node.`,
      {
        hint: say`If a move of them was interrupted, finish it first: ${advice`trib resume ${formatAddress(source.address)}`}. Otherwise the cluster has changed since the plan was made. Make a new plan.`,
      },
    );
  }
  return new Map(all.filter((slot) => stateOf(slot) !== 'released').map((slot) => [slot, stateOf(slot)]));
}

/** Throws a TribError ("unsafe") if the target cannot take keys. The preflight lets empty slots pass, and an end may have failed over since. */
export async function refuseUnfitTarget({ source, target, sourceInfo, targetInfo }: Ends): Promise<void> {
  const [from, to] = [mention(source.address), formatAddress(target.address)];
  const lacking = await lackingDatabases(target, await databasesOf(source));
  if (lacking.length > 0)
    throw new TribError(
      'unsafe',
      say`${from} has keys in ${listOf('database', lacking)}, which ${mention(to)} does not have.`,
      {
        reason: 'incompatible',
        hint: say`None of its slots were moved. Set cluster-databases of ${mention(to)} as on ${from}, then restart ${mention(to)}.`,
      },
    );
  const [written, read] = [brandedVersion(sourceInfo), brandedVersion(targetInfo)];
  if (written === read || (await readsFormatOf(source, target)) !== false) return;
  throw new TribError('unsafe', say`${mention(to)} (${read}) cannot read the keys of ${from} (${written}).`, {
    reason: 'incompatible',
    hint: say`None of its slots were moved. ${remedyForFormat(to, sourceInfo, targetInfo)}`,
  });
}
