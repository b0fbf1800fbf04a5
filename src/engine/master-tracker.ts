/**
 * Follows failovers while a plan runs. Before a step begins, checks that each master in it is still a master. After a
 * failover the step continues with the promoted replica; during an election it waits.
 */
import { isDeepStrictEqual } from 'node:util';
import type { ClientPool } from '../client/pool.ts';
import type { Topology } from '../cluster/topology.ts';
import { delay } from '../core/clock.ts';
import { TribError } from '../core/errors.ts';
import { askOwnLine, isMaster } from '../execute/cluster-nodes.ts';
import type { StepContext } from '../execute/context.ts';
import { surveyAfterElections } from '../execute/elections.ts';
import type { TribEvent } from '../execute/events.ts';
import { survey } from '../execute/survey.ts';
import { followInPlan, type Succession, successionsIn } from '../plan/follow-failovers.ts';
import { type NodeRef, nameOfRef, type Plan, type Step } from '../plan/plan.ts';
import { mastersIn } from '../steps/kinds.ts';

/** A node that hangs counts as unreachable. */
const answerTimeoutMs = 1000;
/** After a failure, how often to look for a new master. */
const mostSurveys = 5;

export class MasterTracker {
  readonly #plan: Plan;
  /** Pool whose requests fail at once if a node is unreachable. */
  readonly #pool: ClientPool;
  readonly #reported = new Set<string>();

  constructor(plan: Plan, { pool }: Pick<StepContext, 'pool'>) {
    this.#plan = plan;
    this.#pool = pool.impatient();
  }

  /** Like `follow`, after the step failed. A new master that is busy may not answer to the first survey. */
  async followFailure(step: Step, context: StepContext): Promise<Step | undefined> {
    for (let surveys = 1; ; surveys++) {
      const next = await this.follow(step, context);
      if (surveys === mostSurveys || !isDeepStrictEqual(next, step) || (await this.#allStand(step)))
        return next;
      await delay(context.clock, answerTimeoutMs);
    }
  }

  /** The step with the present masters; undefined if nothing is left to do. Throws a TribError. */
  async follow(step: Step, context: StepContext): Promise<Step | undefined> {
    // A cluster in creation has no failovers.
    if (this.#plan.operation === 'create') return step;
    if (await this.#allStand(step)) return step;
    const look = (): Promise<Topology> => survey(this.#pool, this.#seeds, { timeoutMs: answerTimeoutMs });
    const topology = await surveyAfterElections(look, [step], this.#plan, context);
    for (const succession of successionsIn([step], this.#plan, topology)) this.#report(succession, context);
    return followInPlan(step, this.#plan, topology);
  }

  close(): void {
    this.#pool.close();
  }

  get #seeds(): NodeRef['address'][] {
    const { seed, shards = [] } = this.#plan;
    return [
      seed,
      ...shards.flatMap(({ master, replicas }) => [master, ...replicas]).map(({ address }) => address),
    ];
  }

  async #allStand(step: Step): Promise<boolean> {
    const stand = await Promise.all(mastersIn(step).map((master) => this.#isMaster(master)));
    return !stand.includes(false);
  }

  async #isMaster({ id, address }: NodeRef): Promise<boolean> {
    try {
      const own = await askOwnLine(this.#pool.at(address));
      return own?.id === id && isMaster(own);
    } catch (error) {
      if (error instanceof TribError) return false;
      throw error;
    }
  }

  #report({ former, master }: Succession, { emit }: StepContext): void {
    const key = `${former.id} ${master.id}`;
    if (this.#reported.has(key)) return;
    this.#reported.add(key);
    emit(successionNote({ former, master }));
  }
}

export function successionNote({ former, master }: Succession): TribEvent {
  const message = `${nameOfRef(former)} failed over to ${nameOfRef(master)}, which takes its place in the plan.`;
  return { type: 'note', severity: 'note', message };
}
