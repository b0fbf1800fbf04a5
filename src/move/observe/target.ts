/** Finds the attempts whose targets have failed, and the present masters of their shards. Changes nothing. */

import { ifFailed } from '../../client/command.ts';
import type { ClientPool } from '../../client/pool.ts';
import { nodeById, type Topology } from '../../cluster/model/topology.ts';
import { isPromotedOver, slotsTowards } from '../../cluster/outages/broken-moves.ts';
import { filterAsync, groupBy, sumOf } from '../../core/collections.ts';
import type { Text } from '../../core/text.ts';
import type { MoveAttempt, ServerStats } from '../../losses/evidence/records.ts';
import type { KeyFates } from '../../losses/judge/key-fates.ts';
import type { OfTarget } from '../../losses/judge/observation.ts';
import type { TargetFailure } from '../../losses/judge/verdict.ts';
import { masterNow, ownsSlots } from '../../plan/shards.ts';
import { type NodeRef, refTo } from '../../plan/steps/step-kind.ts';
import { hasRestarted, isIntact } from '../../protocol/text/history.ts';
import { hasAppendOnlyFile, type InfoFields } from '../../protocol/text/info.ts';
import { isMaster, ownLineOf } from '../../protocol/text/nodes.ts';
import { fetchOwnNode } from '../../survey/cluster-nodes.ts';
import { countKeysBySlot } from '../../survey/slot-keys.ts';
import type { MoveContext } from '../context.ts';
import type { Ends } from '../ends.ts';
import type { Masters } from '../journal/attempt.ts';
import type { Journal } from '../journal/journal.ts';
import { isTaken } from '../protocol.ts';
import type { PresentShards } from './present-shards.ts';

const answering = { timeoutMs: 1000 };

/** Those of the attempts that have gone to the shard of this target, and need a verdict. */
export function failedIn(
  { step, targetInfo }: Ends,
  attempts: readonly MoveAttempt[],
  { journal }: MoveContext,
): MoveAttempt[] {
  const isMember = ({ id }: NodeRef): boolean =>
    id === step.target.id || step.formerIds?.includes(id) === true;
  return attempts.filter(
    (attempt) =>
      [attempt.target, ...attempt.targetReplicas].some(isMember) &&
      // Exclude attempts in the opposite direction, which match because `formerIds` includes former sources.
      [attempt.source, ...attempt.sourceReplicas].every(({ id }) => id !== step.target.id) &&
      needsVerdict(attempt, targetInfo, journal),
  );
}

function needsVerdict(attempt: MoveAttempt, targetInfo: InfoFields | undefined, journal: Journal): boolean {
  if (journal.isLeftToResume(attempt)) return false;
  return !isIntact(attempt.target, targetInfo) || journal.stateOf(attempt).unclaimed.size > 0;
}

export function byShards(attempts: readonly MoveAttempt[]): [MoveAttempt, ...MoveAttempt[]][] {
  return [...groupBy(attempts, ({ source, target }) => `${source.id} ${target.id}`).values()] as [
    MoveAttempt,
    ...MoveAttempt[],
  ][];
}

/** Finds the present masters of an attempt's two shards. Undefined while the target is down and still owns or awaits slots. */
export function mastersOf(attempt: MoveAttempt, topology: Topology, pool: ClientPool): Masters | undefined {
  const shards = [
    { master: attempt.source, replicas: attempt.sourceReplicas },
    { master: attempt.target, replicas: attempt.targetReplicas },
  ];
  const now = (stats: ServerStats, replicas: readonly NodeRef[]): NodeRef => {
    const node = nodeById(topology, stats.id);
    // A master that has just returned may not know yet that its replica has all its slots.
    const isDemoted = node !== undefined && node.slotCount > 0 && !ownsSlots(node, topology);
    const promoted = replicas
      .flatMap(({ id }) => nodeById(topology, id) ?? [])
      .find((one) => isDemoted && isPromotedOver(one, node));
    const { id, address, busPort } = masterNow(stats, topology, shards);
    const found = promoted ?? nodeById(topology, id);
    return found?.view === undefined ? { id, address, busPort } : refTo(found);
  };
  const [ofSource, target] = [
    now(attempt.source, attempt.sourceReplicas),
    now(attempt.target, attempt.targetReplicas),
  ];
  // Keep the original source if it has lost its last slot and become a replica of the target.
  const source =
    ofSource.id === target.id &&
    [attempt.target, ...attempt.targetReplicas].some(({ id }) => id === target.id)
      ? attempt.source
      : ofSource;
  const node = nodeById(topology, target.id);
  const isGone = node?.view === undefined || node.role !== 'master' || target.id === source.id;
  if (
    node !== undefined &&
    node.view === undefined &&
    node.slotCount + slotsTowards(topology, node).length > 0
  )
    return undefined;
  return { step: { source, target }, source: pool.at(source), target: pool.at(target), isGone };
}

/**
 * Asks each target for its INFO, and returns the attempts that need a verdict: their target has changed, is silent, or
 * has lost a claim.
 */
export async function failedAttempts(
  attempts: readonly MoveAttempt[],
  { journal, pool, learned }: Pick<MoveContext, 'journal' | 'pool' | 'learned'>,
): Promise<MoveAttempt[]> {
  const targets = new Map(attempts.map(({ target }) => [target.id, pool.at(target)]));
  const infos = new Map(
    await Promise.all(
      Array.from(
        targets,
        async ([id, client]) =>
          [id, await client.info('default', answering).catch(ifFailed(undefined))] as const,
      ),
    ),
  );
  return attempts.filter((attempt) =>
    needsVerdict(attempt, learned.unlessCutOff(infos.get(attempt.target.id)), journal),
  );
}

/**
 * Builds the observation of a failed target: the fates of its keys, and where missing ones may still be. `files`
 * describes the files with copies that were set aside. Throws a TribError.
 */
export async function observeTarget(
  shardsNow: PresentShards,
  fates: KeyFates,
  files: readonly Text[],
  context: MoveContext,
): Promise<OfTarget> {
  const { attempt, masters, shown } = shardsNow;
  const master = masters.step[masters.isGone === true ? 'source' : 'target'];
  const oldCopies = await countOldCopies(fates, shardsNow);
  const failure = { attempt, change: shown.change, master, fates, oldCopies, files };
  const mayReturn = lacksCopies(failure) && (await mayReturnWithKeys(shardsNow, context));
  const holder =
    lacksCopies(failure) && !mayReturn ? await promotedHolderOf(fates, shardsNow, context) : undefined;
  return { of: 'target', ...failure, mayReturnWithKeys: mayReturn, holder };
}

/** True if keys are missing of which this machine has no copy. */
export function lacksCopies({ fates }: TargetFailure): boolean {
  return fates.missing > fates.setAside && fates.copies.keys === 0;
}

export function isCutOff({ target }: MoveAttempt, { learned }: MoveContext): boolean {
  return learned.cutOff.has(target.replicationId);
}

async function mayReturnWithKeys({ attempt, shown }: PresentShards, context: MoveContext): Promise<boolean> {
  if (!context.journal.isOwn(attempt) || attempt.engine === 'atomic') return false;
  if (!isCutOff(attempt, context)) {
    const { views, targetInfo = new Map() } = shown;
    const [successor, former] = [
      ownLineOf(views.target),
      views.target.find(({ id }) => id === attempt.target.id),
    ];
    return (
      former !== successor &&
      isMaster(former) &&
      successor?.slots.length === 0 &&
      hasAppendOnlyFile(targetInfo)
    );
  }
  const own = await fetchOwnNode(context.pool.at(attempt.target), answering).catch(ifFailed(undefined));
  return isMaster(own) && own.slots.length === 0;
}

async function promotedHolderOf(
  fates: KeyFates,
  { attempt, masters, shown }: PresentShards,
  { pool }: MoveContext,
): Promise<NodeRef | undefined> {
  const promoted = attempt.targetReplicas.filter(
    ({ id }) => id !== masters.step.target.id && isMaster(shown.views.target.find((line) => line.id === id)),
  );
  const [holder] = await filterAsync(promoted, async (node) => {
    const counts = countKeysBySlot(
      pool.at(node),
      [...fates.slots].filter((slot) => fates.missingIn(slot) > 0),
    );
    return ((await counts.catch(ifFailed(undefined)))?.size ?? 0) > 0;
  });
  return holder;
}

/** Counts the keys that a restarted source has loaded in the affected slots that it no longer owns. */
async function countOldCopies(
  { slots }: KeyFates,
  { attempt, masters, shown, stateOf }: PresentShards,
): Promise<number> {
  if (!hasRestarted(attempt.source, shown.sourceInfo)) return 0;

  const moved = [...slots].filter((slot) => isTaken(stateOf(slot)));
  return moved.length === 0 ? 0 : sumOf((await countKeysBySlot(masters.source, moved)).values());
}
