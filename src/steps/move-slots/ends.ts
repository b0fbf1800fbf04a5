/**
 * Prepares source and target of a move: connects to them, checks that every master knows both (otherwise the move
 * would fail halfway), and determines how far each slot has moved.
 */

import { ConnectionLost, NotNow } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { type Peer, peerOfLine } from '../../client/peer.ts';
import { OtherServer } from '../../client/proof.ts';
import { isFailing } from '../../cluster/merge.ts';
import { joinLimits, type StepContext } from '../../context/context.ts';
import { Conflict } from '../../context/jobs/conflict.ts';
import { listOf } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { poll } from '../../core/poll.ts';
import type { MoveSlots, Shard } from '../../plan/plan.ts';
import { formatRanges, rangesOf, SlotSet } from '../../protocol/slots/slot-set.ts';
import { type Address, formatAddress } from '../../protocol/text/addresses.ts';
import type { InfoFields } from '../../protocol/text/info.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { brandedVersion } from '../../protocol/text/server-replies.ts';
import { fetchNodes, isMaster } from '../../survey/cluster-nodes.ts';
import { databasesOf, lackingDatabases } from '../../survey/databases.ts';
import { targetForSource } from '../../transfer/migrate/target-for-source.ts';
import { readsFormatOf } from '../../transfer/readable/format.ts';
import { takeUnclaimed } from '../../transfer/slot-commands.ts';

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
  /** INFO server of each end. */
  readonly sourceInfo: InfoFields;
  readonly targetInfo: InfoFields;
  readonly sourceReplicas: readonly NodeClient[];
  readonly targetReplicas: readonly NodeClient[];
  /** All other masters. */
  readonly others: readonly NodeClient[];
  /** Address of the target as seen from the source. */
  readonly targetForSource: Address;
}

/** Slots of the step by what is left to do. */
export interface Stages {
  /** Owned by the source, open or not. */
  readonly toMove: readonly number[];
  /** Owned by the target, but not closed on the source. */
  readonly toClose: readonly number[];
  /** Slots to move that are open on one node only, or towards a former end. */
  readonly halfOpen: readonly number[];
  /** Those of them for which the source redirects no client to the target. */
  readonly hidden: readonly number[];
  /**
   * Slots to move that the target imports without seeing the source as their owner. Gossip does not change importing
   * slots.
   */
  readonly seenElsewhere: readonly number[];
  /** True if any slot is open, or taken but not closed. */
  readonly hasOpen: boolean;
}

type Connected = Pick<Ends, 'step' | 'source' | 'target' | 'stream'>;

export interface Prepared {
  readonly ends: Ends;
  readonly stages: Stages;
  /** Both ends with their present replicas. */
  readonly shards: readonly Shard[];
}

interface Views {
  readonly source: readonly NodeLine[];
  readonly target: readonly NodeLine[];
}

export function closeEnds({ source, target, stream }: Connected): void {
  for (const client of [source, target, stream]) client.close();
}

/** Throws a TribError ("unsafe") if an end is not a master or a master does not know an end. */
export async function prepareEnds(step: MoveSlots, context: StepContext): Promise<Prepared> {
  const connect = (node: Peer): NodeClient => context.pool.separate(node);
  const own = {
    step,
    source: connect(step.source),
    target: connect(step.target),
    stream: connect(step.source),
  };
  try {
    return await prepare(own, context);
  } catch (error) {
    closeEnds(own);
    throw error;
  }
}

async function prepare(own: Connected, context: StepContext): Promise<Prepared> {
  const { step, source, target } = own;
  const { views, infos, others } = await poll(() => surveyEnds(own, context), {
    ...joinLimits(context),
    until: ({ obstacle }) => obstacle === undefined,
    giveUp: ({ obstacle }) =>
      new TribError('unsafe', `Slots cannot be moved safely: ${obstacle}.`, {
        hint: 'Every master must know the source and the target. A removed node cannot rejoin for 60 s.',
      }),
  });
  const seen = views.source.find(({ id }) => id === step.target.id);
  const replicasOf = (master: Peer): NodeClient[] =>
    views.source
      .filter((line) => line.masterId === master.id && line.port !== 0 && !isFailing(line))
      .map((line) => context.pool.at(peerOfLine(line)));
  const ends: Ends = {
    ...own,
    ...infos,
    lost: new AbortController(),
    others,
    sourceReplicas: replicasOf(step.source),
    targetReplicas: replicasOf(step.target),
    targetForSource: await targetForSource(source, target, seen),
  };
  const shards = [step.source, step.target].map((master) => ({
    master,
    replicas: views.source
      .filter(({ masterId, flags }) => masterId === master.id && !flags.includes('noaddr'))
      .map((line) => ({
        id: line.id,
        address: context.pool.addressOf(peerOfLine(line)),
        busPort: line.busPort,
      })),
  }));
  return { ends, stages: stagesOf(step, views), shards };
}

/** `obstacle`: why slots cannot move yet. Lets the target take the slots that its former master has left unclaimed. */
async function surveyEnds({ step, source, target }: Connected, { pool }: StepContext) {
  const [ofSource, ofTarget, sourceInfo, targetInfo] = await Promise.all([
    fetchNodes(source),
    fetchNodes(target),
    source.info('server'),
    target.info('server'),
  ]);
  const others = otherMasters(step, ofSource).map((node) => pool.at(node));
  const found = { views: { source: ofSource, target: ofTarget }, infos: { sourceInfo, targetInfo }, others };
  const unclaimed = unclaimedSlots(step, found.views);
  if (unclaimed.length > 0) {
    await takeUnclaimed(step, target, unclaimed);
    return {
      ...found,
      obstacle: `${formatAddress(target.address)} did not serve all slots of its former master`,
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
async function whyOtherNotReady(step: MoveSlots, other: NodeClient): Promise<string | undefined> {
  try {
    return whyNotReady(step, other.address, await fetchNodes(other));
  } catch (error) {
    if (error instanceof OtherServer) return error.message.replace(/^A/, 'a').replace(/\.$/, '');
    if (error instanceof ConnectionLost) return `${formatAddress(other.address)} is unreachable`;
    if (error instanceof NotNow) return error.message;
    throw error;
  }
}

/**
 * Slots that the source has given to a target that then failed, and that the promoted replica does not claim: it had
 * received an outdated packet of the source after the slots were taken. The replica has their keys.
 */
function unclaimedSlots({ target, slots, formerIds = [] }: MoveSlots, views: Views): number[] {
  const failed = views.source.filter(({ id, flags }) => formerIds.includes(id) && flags.includes('fail'));
  const given = SlotSet.fromRanges(failed.flatMap((line) => line.slots));
  if (given.size === 0) return [];
  const claimed = SlotSet.fromRanges(views.target.find(({ id }) => id === target.id)?.slots ?? []);
  return [...SlotSet.fromRanges(slots)].filter((slot) => given.has(slot) && !claimed.has(slot));
}

/** All other masters, except failing ones that have no slots or were replaced: they redirect no clients. */
function otherMasters(step: MoveSlots, lines: readonly NodeLine[]): Peer[] {
  return lines
    .filter(
      (line) =>
        isMaster(line) &&
        line.id !== step.source.id &&
        line.id !== step.target.id &&
        !line.flags.includes('noaddr') &&
        !(isFailing(line) && (line.slots.length === 0 || step.formerIds?.includes(line.id))),
    )
    .map(peerOfLine);
}

/** Why the node at `address` is not ready; undefined if it knows both ends as masters. */
function whyNotReady(step: MoveSlots, address: Address, lines: readonly NodeLine[]): string | undefined {
  for (const end of [step.source, step.target]) {
    const line = lines.find(({ id }) => id === end.id);
    const name = formatAddress(end.address);
    if (line === undefined) return `${formatAddress(address)} does not know ${name}`;
    if (!isMaster(line)) return `${formatAddress(address)} does not see ${name} as a master`;
    if (line.flags.includes('fail')) return `${formatAddress(address)} sees ${name} as failing`;
  }
  return undefined;
}

/** Throws a TribError ("unsafe") if a slot belongs to neither end, or is open towards a third node. */
function stagesOf({ source, target, slots, formerIds = [] }: MoveSlots, views: Views): Stages {
  const ofSource = views.source.find(({ id }) => id === source.id);
  const ofTarget = views.target.find(({ id }) => id === target.id);
  const sourceOwns = SlotSet.fromRanges(ofSource?.slots ?? []);
  const targetOwns = SlotSet.fromRanges(ofTarget?.slots ?? []);
  const migrating = new Map(ofSource?.migrating.map(({ slot, nodeId }) => [slot, nodeId]));
  const importing = new Map(ofTarget?.importing.map(({ slot, nodeId }) => [slot, nodeId]));
  const isForeign = (end: string | undefined, own: string): boolean =>
    end !== undefined && end !== own && !formerIds.includes(end);
  const seenAtSource = SlotSet.fromRanges(views.target.find(({ id }) => id === source.id)?.slots ?? []);
  const all = [...SlotSet.fromRanges(slots)];
  const foreign = all.filter(
    (slot) =>
      isForeign(migrating.get(slot), target.id) ||
      isForeign(importing.get(slot), source.id) ||
      !(sourceOwns.has(slot) || targetOwns.has(slot)),
  );
  if (foreign.length > 0) {
    const names = `${formatAddress(source.address)} nor ${formatAddress(target.address)}`;
    throw new Conflict(
      `Slots ${formatRanges(rangesOf(foreign), ',')} belong to neither ${names}, or are open towards another node.`,
      { hint: 'The cluster has changed since the plan was made. Make a new plan.' },
    );
  }
  const toMove = all.filter((slot) => !targetOwns.has(slot));
  const toClose = all.filter((slot) => targetOwns.has(slot) && (sourceOwns.has(slot) || migrating.has(slot)));
  const open = toMove.filter((slot) => migrating.has(slot) || importing.has(slot));
  const halfOpen = open.filter(
    (slot) => migrating.get(slot) !== target.id || importing.get(slot) !== source.id,
  );
  const seenElsewhere = toMove.filter((slot) => importing.has(slot) && !seenAtSource.has(slot));
  const hidden = open.filter((slot) => !migrating.has(slot));
  return { toMove, toClose, halfOpen, hidden, seenElsewhere, hasOpen: toClose.length + open.length > 0 };
}

/** Throws a TribError ("unsafe") if the target cannot take keys. The preflight lets empty slots pass, and an end may have failed over since. */
export async function refuseUnfitTarget({ source, target, sourceInfo, targetInfo }: Ends): Promise<void> {
  const [from, to] = [source, target].map(({ address }) => formatAddress(address));
  const lacking = await lackingDatabases(target, await databasesOf(source));
  if (lacking.length > 0)
    throw new TribError(
      'unsafe',
      `${from} has keys in ${listOf('database', lacking)}, which ${to} does not have.`,
      {
        hint: `None of its slots were moved. Set cluster-databases of ${to} as on ${from}, then restart ${to}.`,
      },
    );
  const [written, read] = [sourceInfo, targetInfo].map(brandedVersion);
  if (written === read || (await readsFormatOf(source, target)) !== false) return;
  throw new TribError('unsafe', `${to} (${read}) cannot read the keys of ${from} (${written}).`, {
    hint: `None of its slots were moved. Slots can only move to the same or a newer version: upgrade ${to} first.`,
  });
}
