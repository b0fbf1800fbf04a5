/** Judges the legs whose targets have failed, records the verdict, and continues their evidence with the present masters. */

import { ifFailed } from '../../client/command.ts';
import type { ClientPool } from '../../client/pool.ts';
import { isPromotedOver, slotsTowards } from '../../cluster/broken-moves.ts';
import { nodeById, type Topology } from '../../cluster/topology.ts';
import { warning } from '../../context/events.ts';
import { filterAsync, groupBy, sumOf } from '../../core/collections.ts';
import { masterNow, ownsSlots } from '../../plan/shards.ts';
import { type NodeRef, nameOfRef, refTo } from '../../plan/steps/step-kind.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { hasRestarted, isIntact, isSameRun, keepsAllWrites, runIdOf } from '../../protocol/text/history.ts';
import { hasAppendOnlyFile, type InfoFields } from '../../protocol/text/info.ts';
import { fetchOwnNode, isMaster, ownLineOf } from '../../survey/cluster-nodes.ts';
import { countKeysBySlot } from '../../survey/slot-keys.ts';
import type { MoveContext } from '../context.ts';
import { EndChanged, type Ends } from '../ends.ts';
import type { Evidence } from '../journal/evidence.ts';
import { beginLeg, type Masters } from '../journal/leg.ts';
import type { Damage, Leg, Witness } from '../journal/records.ts';
import { isTaken, type SlotState } from '../protocol.ts';
import { Restorer } from '../recovery/put-back.ts';
import { examine } from './examine.ts';
import { Scene } from './scene.ts';
import type { Verdict } from './verdict.ts';
import { copyFilesNow, describeSplit, describeStranded, describeVerdict, type Failure } from './words.ts';

const answering = { timeoutMs: 1000 };

/** Servers hide or refuse the keys of slots in these states. Their legs wait until the move continues. */
const isVisible = (state: SlotState): boolean => state !== 'half-open' && state !== 'unclaimed';

/** For a move that is about to continue, or has ended. Clients are waiting, so this asks no other node. Throws a TribError. */
export async function auditSlots(ends: Ends, slots: SlotSet, context: MoveContext): Promise<void> {
  const legs = failedIn(ends, context.evidence.legsOf(slots), context);
  if (legs.length > 0) await audit(legs, ends, () => true, context);
}

/** Those of the legs that have gone to the shard of this target, and need a verdict. */
export function failedIn({ step, targetInfo }: Ends, legs: readonly Leg[], { evidence }: MoveContext): Leg[] {
  const isMember = ({ id }: NodeRef): boolean =>
    id === step.target.id || step.formerIds?.includes(id) === true;
  return legs.filter(
    (leg) =>
      [leg.target, ...leg.targetReplicas].some(isMember) &&
      // The former masters of a step include those of its source.
      [leg.source, ...leg.sourceReplicas].every(({ id }) => id !== step.target.id) &&
      needsVerdict(leg, targetInfo, evidence),
  );
}

function needsVerdict(leg: Leg, targetInfo: InfoFields | undefined, evidence: Evidence): boolean {
  if (evidence.unresolved.has(leg.id)) return false;
  return !isIntact(leg.target, targetInfo) || evidence.stateOf(leg).unclaimed.size > 0;
}

/** For all legs, or for those whose slots have all changed their owner. Returns those that cannot be judged yet. Throws a TribError. */
export async function auditMoves(context: MoveContext, which: 'all' | 'finished' = 'all'): Promise<Leg[]> {
  const { evidence, failovers } = context;
  const isReady = (state: SlotState): boolean => isVisible(state) && (which === 'all' || isTaken(state));
  const failed = await failedLegs(evidence.legs, context);
  for (const legs of byShards(failed)) {
    const [{ source, target }] = legs;
    const topology = await failovers.surveyFor({ kind: 'move-slots', source, target, slots: [] }, context);
    const masters = mastersOf(legs[0], topology, context.pool);
    if (masters !== undefined) await audit(legs, masters, isReady, context);
  }
  return failed.filter((leg) => isOpen(leg, context));
}

/** For a run that a refused login has stopped. A restart erases the users that were in no file. */
export async function warnOfUnjudged(context: MoveContext): Promise<void> {
  for (const [{ source, target }] of byShards(await failedLegs(context.evidence.legs, context)))
    context.emit(
      warning(
        `trib cannot check the keys that ${nameOfRef(target)} has received. If it has restarted, some may be lost: copy the RDB or append only file of ${nameOfRef(source)} now. trib resume checks them.`,
      ),
    );
}

/** False once it was judged. */
function isOpen(leg: Leg, { evidence }: MoveContext): boolean {
  return evidence.legs.includes(leg) && !evidence.unresolved.has(leg.id);
}

export function byShards(legs: readonly Leg[]): [Leg, ...Leg[]][] {
  return [...groupBy(legs, ({ source, target }) => `${source.id} ${target.id}`).values()] as [
    Leg,
    ...Leg[],
  ][];
}

/** The present masters of its shards. Undefined while the target is down, until a repair has given it up. */
export function mastersOf(leg: Leg, topology: Topology, pool: ClientPool): Masters | undefined {
  const shards = [
    { master: leg.source, replicas: leg.sourceReplicas },
    { master: leg.target, replicas: leg.targetReplicas },
  ];
  const now = (witness: Witness, replicas: readonly NodeRef[]): NodeRef => {
    const node = nodeById(topology, witness.id);
    // A master that has just returned may not know yet that its replica has all its slots.
    const isDeposed = node !== undefined && node.slotCount > 0 && !ownsSlots(node, topology);
    const heir = replicas
      .flatMap(({ id }) => nodeById(topology, id) ?? [])
      .find((one) => isDeposed && isPromotedOver(one, node));
    const { id, address, busPort } = masterNow(witness, topology, shards);
    const found = heir ?? nodeById(topology, id);
    return found?.view === undefined ? { id, address, busPort } : refTo(found);
  };
  const [giver, target] = [now(leg.source, leg.sourceReplicas), now(leg.target, leg.targetReplicas)];
  // A master without slots follows the one that has taken them.
  const source =
    giver.id === target.id && [leg.target, ...leg.targetReplicas].some(({ id }) => id === target.id)
      ? leg.source
      : giver;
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

/** Those that need a verdict. */
export async function failedLegs(
  legs: readonly Leg[],
  { evidence, pool }: Pick<MoveContext, 'evidence' | 'pool'>,
): Promise<Leg[]> {
  const targets = new Map(legs.map(({ target }) => [target.id, pool.at(target)]));
  const infos = new Map(
    await Promise.all(
      Array.from(
        targets,
        async ([id, client]) =>
          [id, await client.info('default', answering).catch(ifFailed(undefined))] as const,
      ),
    ),
  );
  return legs.filter((leg) =>
    needsVerdict(leg, pool.directory.unlessCutOff(infos.get(leg.target.id)), evidence),
  );
}

function audit(
  given: readonly Leg[],
  masters: Masters,
  isReady: (state: SlotState) => boolean,
  context: MoveContext,
): Promise<void> {
  const { evidence } = context;
  return evidence.auditing.run(async () => {
    // Another step may have judged them meanwhile.
    const legs = given.filter((leg) => isOpen(leg, context));
    const scenes = (await Promise.all(legs.map((leg) => Scene.of(leg, masters, context)))).filter(
      ({ leg, stateOf }) => [...evidence.stateOf(leg).slots].every((slot) => isReady(stateOf(slot))),
    );
    const scene = scenes.find(({ shown }) => !keepsAllWrites(shown.change)) ?? scenes[0];
    if (scene === undefined) return;
    // A master that has just restarted may be about to give way to a replica that has the keys.
    const runId = runIdOf(scene.shown.targetInfo);
    if (runId !== undefined && (await context.failovers.deposes(masters.step.target, runId)))
      throw new EndChanged(`${nameOfRef(masters.step.target)} has failed over.`);
    const restorer = new Restorer(context);
    const verdict = await examine(scenes, evidence, restorer.restore)
      .finally(() => restorer.end(masters))
      .catch(evidence.unreadable);
    await scene.refuseChanged();
    await conclude(verdict, scene, scenes, restorer, context);
  });
}

/** Records the verdict of the `scenes`, in the words of one of them. */
async function conclude(
  verdict: Verdict,
  scene: Scene,
  scenes: readonly Scene[],
  restorer: Restorer,
  context: MoveContext,
): Promise<void> {
  const { evidence } = context;
  const failure = failureOf(scene, await countOldCopies(verdict, scene));
  const setAside = describeSetAside(restorer, scenes, failure);
  const damage = describeVerdict(verdict, { ...failure, setAside });
  const isMissing =
    verdict.copies.keys === 0 && setAside === undefined && damage.some(({ keys }) => keys > 0);
  if (isMissing && context.plan.steps.length > 0)
    context.emit(warning(copyFilesNow(scene.leg, isCutOff(scene.leg, context))));
  if (verdict.copies.keys > 0) return leaveToResume(scenes, damage, evidence);
  if (isMissing && (await mayReturnWithKeys(scene, context)))
    return leaveToResume(
      scenes,
      damage.map((one) => describeStranded(one, failure)),
      evidence,
    );
  for (const one of damage) {
    const holder = isMissing && one.keys > 0 ? await promotedHolderOf(one, scene, context) : undefined;
    evidence.add({ type: 'damage', damage: holder ? describeSplit(one, failure, holder) : one });
  }
  for (const one of scenes) await continueLeg(one, context);
}

function describeSetAside(
  restorer: Restorer,
  scenes: readonly Scene[],
  { master, oldCopies }: Failure,
): string | undefined {
  const files = restorer.describeFiles(master);
  const hasAll = files.length > 0 && oldCopies === 0 && scenes.every(({ leg }) => leg.engine === 'durable');
  return hasAll ? files.join('\n') : undefined;
}

function leaveToResume(scenes: readonly Scene[], damage: readonly Damage[], evidence: Evidence): void {
  for (const { leg } of scenes) evidence.unresolved.set(leg.id, damage);
}

function isCutOff({ target }: Leg, { pool }: MoveContext): boolean {
  return pool.directory.cutOff.has(target.replicationId);
}

/** A replaced target without slots can rejoin as a master, with its memory or its append only file. `trib resume` then moves its keys. */
async function mayReturnWithKeys({ leg, shown }: Scene, context: MoveContext): Promise<boolean> {
  if (!context.evidence.isOwn(leg) || leg.engine !== 'migrate') return false;
  if (!isCutOff(leg, context)) {
    const { views, targetInfo = new Map() } = shown;
    const [successor, former] = [
      ownLineOf(views.target),
      views.target.find(({ id }) => id === leg.target.id),
    ];
    return (
      former !== successor &&
      isMaster(former) &&
      successor?.slots.length === 0 &&
      hasAppendOnlyFile(targetInfo)
    );
  }
  const own = await fetchOwnNode(context.pool.at(leg.target), answering).catch(ifFailed(undefined));
  return isMaster(own) && own.slots.length === 0;
}

/** A replica that was elected before it knew all slots of the target stays a master beside it, and hides their keys. */
async function promotedHolderOf(
  { slots }: Damage,
  { leg, masters, shown }: Scene,
  { pool }: MoveContext,
): Promise<NodeRef | undefined> {
  const promoted = leg.targetReplicas.filter(
    ({ id }) => id !== masters.step.target.id && isMaster(shown.views.target.find((line) => line.id === id)),
  );
  const [holder] = await filterAsync(promoted, async (node) => {
    const counts = countKeysBySlot(pool.at(node), [...SlotSet.fromRanges(slots)]);
    return ((await counts.catch(ifFailed(undefined)))?.size ?? 0) > 0;
  });
  return holder;
}

function failureOf({ leg, masters, shown }: Scene, oldCopies: number): Failure {
  const { step, isGone } = masters;
  const failure = { leg, master: isGone === true ? step.source : step.target, oldCopies };
  if (isGone === true) return { ...failure, event: 'gone' };
  if (step.target.id !== leg.target.id) return { ...failure, event: 'replaced' };
  if (isIntact(leg.target, shown.targetInfo)) return { ...failure, event: 'unclaimed' };
  if (isSameRun(leg.target, shown.targetInfo)) return { ...failure, event: 'elected again' };
  return { ...failure, event: shown.change.is === 'restarted empty' ? 'restarted empty' : 'restarted' };
}

/** Of missing keys, on a source that has restarted too. */
async function countOldCopies(verdict: Verdict, { leg, masters, shown, stateOf }: Scene): Promise<number> {
  if (!hasRestarted(leg.source, shown.sourceInfo)) return 0;
  const slots = SlotSet.fromRanges(
    [verdict.of('lost'), verdict.of('unknown')].flatMap((share) => share?.slots ?? []),
  );
  const moved = [...slots].filter((slot) => isTaken(stateOf(slot)));
  return moved.length === 0 ? 0 : sumOf((await countKeysBySlot(masters.source, moved)).values());
}

/** The present master can fail too before it has saved. */
async function continueLeg(scene: Scene, context: MoveContext): Promise<void> {
  const { evidence } = context;
  const { leg, masters } = scene;
  if (masters.isGone === true) return evidence.end(leg);
  const entries = evidence.unnamedOf(leg).filter(({ slot }) => !scene.isAway(slot));
  const counts = await scene.count(entries.map(({ slot }) => slot));
  const { target, targetReplicas } = await beginLeg(masters, leg.engine, context);
  // The present master does not show what its predecessor has sent while no run was watching.
  const transfers = evidence.isOwn(leg) ? target.transfers : undefined;
  const continued = { ...leg, target: { ...target, transfers }, targetReplicas, isContinued: true };
  evidence.add({ type: 'leg', leg: continued });
  const renewed = evidence
    .unnamedOf(leg)
    .map(({ slot, keys }) =>
      scene.isAway(slot)
        ? { slot, keys }
        : { slot, keys: Math.min(keys, counts.get(slot) ?? 0), fromOffset: 0, toOffset: target.offset },
    );
  evidence.record(continued, renewed);
}
