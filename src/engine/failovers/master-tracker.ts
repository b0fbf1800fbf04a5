/**
 * Follows failovers while a plan runs. Before a step begins and after it has failed, checks that each master in it is
 * still a master. After a failover the step continues with the promoted replica; during an election it waits.
 */

import { isDeepStrictEqual } from 'node:util';
import { ifFailed } from '../../client/command.ts';
import type { ClientPool } from '../../client/pool.ts';
import { isFailing } from '../../cluster/model/merge.ts';
import { nodeById, type Topology } from '../../cluster/model/topology.ts';
import { hasDemoted } from '../../cluster/outages/broken-moves.ts';
import { AddedSteps } from '../../context/added-steps.ts';
import type { Failovers, StepContext } from '../../context/context.ts';
import type { Learned } from '../../context/learned.ts';
import type { Observer, Watch } from '../../context/observer.ts';
import { advice } from '../../core/advice.ts';
import { within } from '../../core/clock.ts';
import { poll } from '../../core/poll.ts';
import { say } from '../../core/text.ts';
import { type TribEvent, warning } from '../../events/events.ts';
import type { MoveContext } from '../../move/context.ts';
import { reunionSteps, splitShardsOf } from '../../move/recovery/plan-shards.ts';
import { Promotions } from '../../move/recovery/promotions.ts';
import { reviewElections } from '../../move/recovery/review.ts';
import { followInPlan, type Succession, successionsIn } from '../../plan/follow-failovers.ts';
import { operationTraits } from '../../plan/operation-traits.ts';
import type { NodeRef, Plan, Shard, Step } from '../../plan/plan.ts';
import { nodesOfShard, shardsIn } from '../../plan/shards.ts';
import { followStep, mastersIn, stepsOf } from '../../plan/steps/kinds.ts';
import { distinctNodes, idsOf, refTo } from '../../plan/steps/step-kind.ts';
import type { SlotSet } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { isMaster, ownLineOf } from '../../protocol/text/nodes.ts';
import { presenceOf } from '../../survey/presence.ts';
import { survey } from '../../survey/survey.ts';
import { surveyAfterElections, watchBarredReplicas } from './elections.ts';
import { FailoverUndone, SeenFailovers } from './undone-failovers.ts';

/** A node that hangs counts as unreachable. */
const answerTimeoutMs = 1000;
/** After a failure, how long to look for a new master if no election is under way. */
const searchMs = 4000;
const pauseMs = 200;
/** Clients miss the moved keys of open slots from the promotion of a source's replica until these are opened there. */
const besideFailureMs = 20;

/** A node of the plan's shard of a master. */
interface Member {
  readonly node: NodeRef;
  readonly master: NodeRef;
}

/** What such a member says of that master. */
type Sign = 'replaced' | 'failing' | undefined;

export class MasterTracker implements Failovers {
  readonly addedSteps: AddedSteps;
  #plan: Plan;
  /** Pool whose requests fail at once if a node is unreachable. */
  readonly #pool: ClientPool;
  /** The former masters, by their ID and that of their successor. */
  readonly #reported = new Map<string, NodeRef>();
  readonly #seen: SeenFailovers;
  readonly #promotions: Promotions;
  readonly #observer: Observer;
  readonly #learned: Learned;
  readonly #barWatches: readonly Watch[];
  /** An election can have come and gone between two looks. */
  #hasSeenFailure = false;
  /** Nodes are barred from elections. */
  #hasBars = false;

  constructor(plan: Plan, context: Omit<MoveContext, 'failovers'>, seen = new SeenFailovers()) {
    this.#seen = seen;
    this.#plan = plan;
    this.#observer = context.observer;
    this.#learned = context.learned;
    this.#pool = context.observer.pool;
    this.addedSteps = new AddedSteps(context);
    this.#promotions = new Promotions({ ...context, pool: this.#pool }, this.addedSteps);
    for (const { id } of nonTargetsOf(plan)) this.#learned.nonTargets.add(id);
    // A source that is cut off from the cluster may answer every request.
    const isDue = (): boolean => this.#pool.directory.hasOverdueRequest || this.#hasBars;
    this.#barWatches = watchBarredReplicas(() => this.#plan, isDue, context);
  }

  protect(shard: Shard, runId: string, slots: SlotSet, hasAppendOnlyFile?: boolean): void {
    this.#promotions.add(shard, runId, slots, hasAppendOnlyFile);
  }

  demotes(master: NodeRef, runId: string): Promise<boolean> {
    return this.#promotions.demotes(master, runId);
  }

  async surveyFor(step: Step, context: StepContext): Promise<Topology> {
    await this.#promotions.look();
    return surveyAfterElections(() => this.#survey(), [step], this.#plan, context);
  }

  /** The steps that reunite the shards which have split in the failovers of this run. Throws a TribError. */
  async reunions({ journal }: MoveContext): Promise<Step[]> {
    if (this.#reported.size === 0 && this.#seen.isEmpty && !this.#hasSeenFailure) return [];
    const topology = await this.#survey();
    this.#seen.refuseUndone(topology);
    reviewElections(journal, topology);
    return splitShardsOf(this.#plan, topology).flatMap((pair) => reunionSteps(pair, topology));
  }

  /** A failover during a move can end in a crash of the former master, as on Redis 8.8. */
  async warnOfFormerMasters({ emit, clock }: StepContext): Promise<void> {
    if (stepsOf(this.#plan.steps, 'move-slots').length === 0) return;
    const removed = stepsOf(this.#plan.steps, 'forget').map(({ id }) => id);
    const formers = distinctNodes([...this.#reported.values()]).filter(({ id }) => !removed.includes(id));
    const presences = await Promise.all(
      formers.map((node) => within(clock, answerTimeoutMs, presenceOf(node, { pool: this.#pool }))),
    );
    for (const [at, node] of formers.entries()) {
      const name = mention(node);
      if (presences[at] === 'gone')
        emit(
          warning(
            say`The former master ${name} refuses connections. Unless somebody has stopped it, look for a crash in its log.`,
          ),
        );
      const ending = presences[at] === 'there' ? undefined : this.#howItReturns(node);
      if (ending !== undefined) emit(warning(say`${name} ${ending}. Run ${advice`trib fix`} then.`));
    }
  }

  /** Undefined for a former master that will follow its successor by itself. */
  #howItReturns({ id }: NodeRef): string | undefined {
    if (this.#promotions.strays.some((stray) => stray.id === id))
      return 'had no slots, so it will return as a master, perhaps with old copies of moved keys';
    return stepsOf(this.#plan.steps, 'replica-migration').some(({ node }) => node.id === id)
      ? 'can return as an empty master with open slots'
      : undefined;
  }

  #survey(): Promise<Topology> {
    return survey(this.#pool, this.#seeds, { timeoutMs: answerTimeoutMs });
  }

  /** The step with the present masters; undefined if nothing is left to do. Throws a TribError. */
  async follow<S extends Step>(step: S, context: StepContext): Promise<S | undefined> {
    // A cluster in creation has no failovers.
    if (this.#plan.operation === 'create') return step;
    if (step.kind === 'replica-failover') this.#hasBars = !step.allow;
    return this.#reported.size === 0 && (await this.#allStand(step)) ? step : this.#followNow(step, context);
  }

  async #followNow<S extends Step>(step: S, context: StepContext): Promise<S | undefined> {
    const topology = await this.surveyFor(step, context);
    this.#seen.refuseUndone(topology);
    for (const succession of successionsIn([step], this.#plan, topology)) {
      this.#noteCutOff(succession, topology);
      this.#report(succession, topology, context);
    }
    // A former target can return as a master of the last slots that it took. Further ones would hide that it was replaced.
    const splits = step.kind === 'move-slots' ? splitShardsOf(this.#plan, topology) : [];
    const followed = followStep(step, (node) => {
      const successor = splits.find(({ former }) => former.id === node.id)?.successor;
      return successor === undefined ? node : refTo(successor);
    });
    // A step keeps its kind.
    return (followed && followInPlan(followed, this.#plan, topology)) as S | undefined;
  }

  #noteCutOff(succession: Succession, topology: Topology): void {
    const [former, master] = [succession.former, succession.master].map(({ id }) => nodeById(topology, id));
    const stream = former?.view?.replication.id;
    if (stream !== undefined && former && master && hasDemoted(master, former))
      this.#learned.cutOff.add(stream);
  }

  async followFailure<S extends Step>(step: S, context: StepContext): Promise<S | undefined> {
    const { clock, signal, joinTimeoutMs } = context;
    const search = async (): Promise<{ next: S | undefined; waitMs: number }> => {
      await this.#promotions.look();
      const following = (await this.#isReplaced(step))
        ? this.#followNow(step, context)
        : this.follow(step, context);
      const next = await following.catch((error: unknown) => {
        if (error instanceof FailoverUndone) throw error;
        return ifFailed(step)(error);
      });
      if (!isDeepStrictEqual(next, step)) return { next, waitMs: 0 };
      // The former master may not know yet that it has been replaced.
      if (await this.#isReplaced(step)) return { next: step, waitMs: joinTimeoutMs };
      return { next: step, waitMs: (await this.#allStand(step)) ? 0 : searchMs };
    };
    const { next } = await poll(search, {
      clock,
      signal,
      pauseMs,
      until: ({ waitMs }, { elapsedMs }) => elapsedMs >= waitMs,
    });
    return next;
  }

  watch(step: Step, shards: readonly Shard[], onReplaced: () => void): () => void {
    // Masters may have got replicas since the plan was made. Those that have left their shard in the plan stay out.
    const known = shardsIn(this.#plan);
    const ids = new Set(known.flatMap(nodesOfShard).map(({ id }) => id));
    const added = shards
      .map(({ master, replicas }) => ({ master, replicas: replicas.filter(({ id }) => !ids.has(id)) }))
      .filter(({ replicas }) => replicas.length > 0);
    this.#plan = { ...this.#plan, shards: [...known, ...added] };
    const watches = this.#membersBeside(step).map(({ node, master }) => {
      let sign: Sign;
      return this.#observer.watch(node, 'view', {
        pauseMs: () => (sign === 'failing' ? besideFailureMs : pauseMs),
        saw: (lines) => {
          sign = this.#signIn(lines, master, step);
          if (sign !== 'replaced') return;
          stop();
          onReplaced();
        },
      });
    });
    const stop = (): void => {
      for (const watch of watches) watch.stop();
    };
    return stop;
  }

  async close(): Promise<void> {
    for (const watch of this.#barWatches) watch.stop();
    await this.#promotions.close();
  }

  get #seeds(): NodeRef['address'][] {
    const { seed, shards = [] } = this.#plan;
    return [seed, ...shards.flatMap(nodesOfShard).map(({ address }) => address)];
  }

  async #allStand(step: Step): Promise<boolean> {
    const stands = async (master: NodeRef): Promise<boolean> => {
      const own = ownLineOf(await this.#observer.ask.view(master));
      return own?.id === master.id && isMaster(own);
    };
    return !(await Promise.all(mastersIn(step).map(stands))).includes(false);
  }

  /** True if another member of the shard of one of the step's masters says that it has that master's slots now. */
  async #isReplaced(step: Step): Promise<boolean> {
    const signs = this.#membersBeside(step).map(async ({ node, master }) =>
      this.#signIn(await this.#observer.ask.view(node), master, step),
    );
    return (await Promise.all(signs)).includes('replaced');
  }

  #membersBeside(step: Step): Member[] {
    const shards = shardsIn(this.#plan).map(nodesOfShard);
    return mastersIn(step).flatMap((master) =>
      shards
        .filter((nodes) => nodes.some(({ id }) => id === master.id))
        .flatMap((nodes) => nodes.filter(({ id }) => id !== master.id))
        .map((node) => ({ node, master })),
    );
  }

  #signIn(lines: readonly NodeLine[], master: NodeRef, step: Step): Sign {
    const formerIds = stepsOf([step], 'move-slots').flatMap((move) => move.formerIds ?? []);

    const [own, former] = [ownLineOf(lines), lines.find(({ id }) => id === master.id)];
    if (former !== undefined && own?.masterId === former.id && isFailing(former)) {
      this.#hasSeenFailure = true;
      return 'failing';
    }
    const hasReplaced =
      isMaster(own) &&
      former?.slots.length === 0 &&
      (own.slots.length > 0 || own.configEpoch > former.configEpoch || former.masterId === own.id) &&
      !this.#reported.has(`${own.id} ${master.id}`) &&
      // One that was replaced before this run, and is still cut off, takes its successor for its replica.
      !(formerIds.includes(own.id) && former.masterId === own.id);
    return hasReplaced ? 'replaced' : undefined;
  }

  #report({ former, master }: Succession, topology: Topology, { emit }: StepContext): void {
    const key = `${former.id} ${master.id}`;
    if (this.#reported.has(key)) return;
    this.#reported.set(key, former);
    this.#seen.add({ former, master }, topology);
    this.#learned.replaced.add(former.id);
    emit(successionNote({ former, master }));
  }
}

/** Any replica of a target can become the target in a failover, and in a repair any member. */
function nonTargetsOf(plan: Plan): NodeRef[] {
  const targetIds = stepsOf(plan.steps, 'move-slots').map(({ target }) => target.id);
  const hasTarget = (nodes: readonly NodeRef[]): boolean => nodes.some(({ id }) => targetIds.includes(id));
  const shards = [
    ...shardsIn(plan).map(nodesOfShard),
    ...stepsOf(plan.steps, 'replicate').map(({ node, master }) => [node, master]),
  ];
  const members = operationTraits[plan.operation].choosesSuccessors
    ? []
    : shardsIn(plan).flatMap(nodesOfShard);
  const joining = stepsOf(plan.steps, 'join').map(({ node }) => node);
  const receivingIds = [...targetIds, ...idsOf(shards.filter(hasTarget).flat())];
  return [...members, ...joining].filter(({ id }) => !receivingIds.includes(id));
}

/**
 * Returns the note about a failover. `isFollowed` says that the plan of this run continues with the
 * successor.
 */
export function successionNote({ former, master }: Succession, isFollowed = true): TribEvent {
  const sequel = isFollowed ? ', which takes its place in the plan' : ' after the earlier run had begun';
  const message = say`${mention(former)} failed over to ${mention(master)}${sequel}.`;
  return {
    type: 'note',
    severity: 'note',
    message,
    failover: { former: former.address, master: master.address },
  };
}
