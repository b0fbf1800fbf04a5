/**
 * Lets at most one of two conflicting runs proceed, on whichever machines they are. Each announces itself first and
 * looks for others afterwards, so at least one of them sees the other.
 *
 * A run announces itself by the name of a connection to each node that it changes, and as a job on a Pub/Sub channel.
 * Either is enough, since ACL rules often deny one of them. Neither writes a key. Both end with the process, and
 * expire if its machine fails.
 */

import type { Peer } from '../client/peer.ts';
import { answeringNodes, type Topology } from '../cluster/model/topology.ts';
import type { TribError } from '../core/errors.ts';
import { type Attempt, growing, poll } from '../core/poll.ts';
import { normalSelection } from '../core/selection.ts';
import { operationTraits } from '../plan/operation-traits.ts';
import type { Plan } from '../plan/plan.ts';
import { slotsOfPlan } from '../plan/slots-of-plan.ts';
import { kindOf, outsidersOf } from '../plan/steps/kinds.ts';
import { SlotSet } from '../protocol/slots/slot-set.ts';
import type { Job, JobContext } from './job.ts';
import { closeEarlierRuns } from './late-commands.ts';
import { Lease } from './lease.ts';
import { jobsChannel } from './messages.ts';
import { expiryMs, lockOf, NamedConnections } from './named-connections.ts';
import { jobsRunning, lockHeld, otherSlotJobs } from './refuse-beside-jobs.ts';

/** Of two runs that see each other, the one with the lower ID waits this long for the other to give up. */
const precedenceMs = 1000;
/** A node lists the connection of a run that has ended until it receives its last packet. */
const lingerMs = 500;
/** A master that the plan does not change must not hold it up. */
const bystanderMs = 1000;

interface ConcurrentRun {
  readonly jobId: string;
  readonly refusal: TribError;
  /** Only the name of its connection was seen, so it may have ended. */
  readonly isSilent?: true;
  /** Its lock is about to expire. */
  readonly isLate?: boolean | undefined;
}

/** The part of a run's context that its lock needs. */
interface LockContext extends JobContext {
  readonly job: Job;
  readonly learned: { readonly predecessor: string | undefined };
}

export class Lock {
  /** Undefined if the run may go on after its lock has expired. */
  lease: Lease | undefined;
  readonly #plan: Plan;
  readonly #topology: Topology;
  readonly #context: LockContext;
  #connections: NamedConnections;
  /** A node has listed this run among its clients. */
  #isListed = false;
  #hasExpiredBefore = false;

  constructor(plan: Plan, topology: Topology, context: LockContext) {
    this.#plan = plan;
    this.#topology = topology;
    this.#context = context;
    const ids = new Set(plan.steps.flatMap((step) => kindOf(step).changes(step, topology)));
    const nodes = [...answeringNodes(topology), ...outsidersOf(plan.steps, topology)].filter(({ id }) =>
      ids.has(id),
    );
    this.#connections = new NamedConnections(nodes, context.pool);
    this.lease = operationTraits[plan.operation].needsLease
      ? new Lease(answeringNodes(topology), context.pool, context.jobId)
      : undefined;
  }

  /** Lets other runs find this one until `release`. */
  async announce(): Promise<void> {
    const name = `${familyOf(this.#plan)}:${this.#plan.operation}:${this.#context.jobId}`;
    this.#connections.keepName(name);
    await Promise.all([this.#connections.setName(name), this.#context.job.announce(this.#topology)]);
  }

  /** Throws a TribError ("unsafe") if another run conflicts. Returns false if the user may not look for others. */
  async refuseConcurrentRuns(): Promise<boolean> {
    const [first] = this.#connections.nodes;
    if (first === undefined) return true;
    const { clock, jobId } = this.#context;
    // A busy node delays the result, but the others have answered at once: only the time of asking counts.
    const look = async ({ elapsedMs }: Attempt) => ({
      askedAtMs: elapsedMs,
      concurrentRuns: await this.#concurrentRuns(),
    });
    const { concurrentRuns } = await poll(look, {
      clock,
      timeoutMs: precedenceMs + expiryMs,
      triesAfterTimeout: true,
      pauseMs: growing(25, 200),
      until: ({ askedAtMs, concurrentRuns: found }) =>
        found.length === 0 ||
        found.some(
          (other) =>
            !other.isLate &&
            askedAtMs >= (other.jobId > jobId ? precedenceMs : other.isSilent ? lingerMs : 0),
        ),
    });
    if (concurrentRuns[0] !== undefined) throw concurrentRuns[0].refusal;
    if (this.#isListed) return true;
    const listeners = await this.#connections.ask(first, ['PUBSUB', 'NUMSUB', jobsChannel]);
    return Array.isArray(listeners) && Number(listeners[1]) > 0;
  }

  /** Call it before the cluster is read again. Any master can have been the target of an earlier run. */
  async closeEarlierRuns({ ignoresLocks }: { ignoresLocks: boolean }): Promise<void> {
    const { pool, jobId } = this.#context;
    if (
      this.lease === undefined ||
      (!operationTraits[this.#plan.operation].finishesOtherPlans && slotsOfPlan(this.#plan).size === 0)
    )
      return;
    const masters = answeringNodes(this.#topology).filter(({ role }) => role === 'master');
    await Promise.all(
      masters.map((node) => {
        const isNeeded = this.#connections.nodes.some(({ id }) => id === node.id);
        const options = isNeeded ? { repeatable: true } : { timeoutMs: bystanderMs };
        return closeEarlierRuns(
          pool.at(node),
          { jobId, ignoresLocks, includesOwn: this.#hasExpiredBefore },
          options,
        );
      }),
    );
  }

  /** Replaces a lock that has expired and was released. Throws like `refuseConcurrentRuns`. */
  async takeAgain(): Promise<void> {
    const { pool, jobId } = this.#context;
    this.#hasExpiredBefore = true;
    this.#connections = new NamedConnections(this.#connections.nodes, pool);
    this.lease = new Lease(answeringNodes(this.#topology), pool, jobId);
    await this.announce();
    await this.refuseConcurrentRuns();
    await this.closeEarlierRuns({ ignoresLocks: false });
  }

  release(): void {
    this.#connections.close();
    this.lease?.release();
  }

  async #concurrentRuns(): Promise<ConcurrentRun[]> {
    const [jobs, locks] = await Promise.all([
      otherSlotJobs(this.#context, this.#topology),
      Promise.all(this.#connections.nodes.map((node) => this.#locksOn(node))),
    ]);
    const named = locks.flat();
    const own = slotsOfPlan(this.#plan);
    const conflicting = jobs.filter(({ job, slots }) =>
      // A repair leaves out the slots of running jobs, and may share their nodes.
      operationTraits[this.#plan.operation].runsBesideJobs
        ? [...SlotSet.fromRanges(slots)].some((slot) => own.has(slot))
        : own.size > 0 || named.some(({ jobId }) => jobId === job.id),
    );
    const nowMs = this.#context.clock.nowMs();
    return [
      ...conflicting.map(({ job }) => ({
        jobId: job.id,
        refusal: jobsRunning(conflicting, this.#topology, nowMs),
      })),
      ...named.filter(({ jobId }) => jobs.every(({ job }) => job.id !== jobId)),
    ];
  }

  async #locksOn(node: Peer): Promise<ConcurrentRun[]> {
    return (await this.#connections.clientsOn(node)).flatMap((client) => {
      const { address } = client;
      const { family, operation, jobId, isLate, hasExpired } = lockOf(client) ?? {};
      if (family !== familyOf(this.#plan) || hasExpired) return [];
      if (jobId === this.#context.jobId) this.#isListed = true;
      if (jobId === undefined || jobId === this.#context.jobId || jobId === this.#context.learned.predecessor)
        return [];
      return [{ jobId, refusal: lockHeld(node, operation, address), isSilent: true, isLate }];
    });
  }
}

/** Only runs of one family conflict. A sync follows every change of its target but another sync of the same keys. */
function familyOf({ steps: [step] }: Plan): string {
  // A running move may need a larger maxmemory or buffer.
  if (step?.kind === 'set-config' || step?.kind === 'copy-users') return 'trib-setup';
  if (step?.kind !== 'sync-keys') return 'trib';
  // Syncs that differ only in their exclusions or their database still write the same keys.
  const { match = [] } = normalSelection({ match: step.match });
  return `trib-sync-${match.map((pattern) => Buffer.from(pattern).toString('hex')).join('-')}`;
}
