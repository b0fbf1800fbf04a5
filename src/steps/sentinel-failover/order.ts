/** Orders a Sentinel to fail over, and follows that until a replica is promoted or none can be any more. */

import { asFailure, ifFailed, isTemporary, ReplyError } from '../../client/command.ts';
import { isRefused } from '../../client/dial.ts';
import type { Peer } from '../../client/peer.ts';
import { OtherServer } from '../../client/proof.ts';
import { type StepContext, stillWaiting } from '../../context/context.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { poll } from '../../core/poll.ts';
import { withoutFullStop } from '../../core/sentence.ts';
import { say } from '../../core/text.ts';
import { warning } from '../../events/events.ts';
import { mention, sameAddress } from '../../protocol/text/addresses.ts';
import { instanceAddress, instanceFlags, parseInstances } from '../../protocol/text/sentinel.ts';
import { hasNoGoodReplica } from '../../protocol/text/server-replies.ts';
import { nameOf, type Server, type WatchedMaster } from '../../sentinel/group.ts';
import { askServer } from '../../survey/sentinels.ts';

/** Once a master is down, a Sentinel wants recent INFO of the replicas, and needs a moment to get it. */
const freshInfoMs = 3000;
const pollMs = 10;
/** A server that hangs must not hide what the others do. */
const replyMs = 500;
const orderReplyMs = 2000;
/** How long writes wait for a replica that does not react to its promotion. */
const longestOverdueMs = 10_000;

export interface Sentinels {
  /** The one that gets the order. */
  readonly leader: Peer;
  readonly others: readonly Peer[];
}

/** What a Sentinel does about the master. "promoting": it waits for the replica that it has chosen. */
type Activity = 'idle' | 'promoting' | 'busy' | 'silent' | 'gone';

export class FailoverOrder {
  readonly #watched: WatchedMaster;
  readonly #sentinels: Sentinels;
  readonly #context: StepContext;
  /** The leader's failover-timeout, once trib has shortened it. */
  #timeoutBefore: string | undefined;
  #timeout: string | undefined;

  constructor(watched: WatchedMaster, sentinels: Sentinels, context: StepContext) {
    this.#watched = watched;
    this.#sentinels = sentinels;
    this.#context = context;
  }

  /** Returns if the failover has begun or may have. Throws a TribError ("unsafe") if the Sentinel refuses. */
  async give(force: boolean): Promise<void> {
    const refusal = await poll(() => this.#start(), {
      clock: this.#context.clock,
      timeoutMs: force ? freshInfoMs : 0,
      pauseMs: 200,
      until: (reply) => reply === undefined || !hasNoGoodReplica(reply),
    });
    if (refusal !== undefined)
      throw new TribError(
        'unsafe',
        say`${mention(nameOf(this.#sentinels.leader))} refused the failover: ${refusal}`,
      );
  }

  /** Returns the reply of a Sentinel that refuses. */
  async #start(): Promise<string | undefined> {
    const { leader } = this.#sentinels;
    const command = ['SENTINEL', 'FAILOVER', this.#watched.name];
    const send = () => this.#context.pool.at(leader).pipeline([command], { timeoutMs: orderReplyMs });
    const [reply] = await send().catch(async (error: unknown) => {
      if (!isTemporary(error)) throw error;
      if ((await this.#activityOf(leader)) !== 'idle') return [];
      const replies = await send().catch(ifFailed([]));
      // The first order may have arrived in between.
      return replies.filter((one) => !(one instanceof ReplyError && one.code === 'INPROG'));
    });
    return reply instanceof ReplyError ? reply.message : undefined;
  }

  /**
   * Returns the candidate that was promoted, or undefined if the failover is still under way when the time is over.
   * Throws a TribError if it has ended without a promotion.
   */
  untilPromoted(candidates: readonly Server[]): Promise<Server | undefined> {
    const { clock, joinTimeoutMs } = this.#context;
    const { leader } = this.#sentinels;
    const overdueMs = Math.min(longestOverdueMs, joinTimeoutMs / 3);
    let last = { activity: 'busy' as Activity, sinceMs: clock.monotonicMs() };
    const findPromoted = async (): Promise<Server | undefined> => {
      const activity = await this.#activityOf(leader);
      if (activity !== last.activity) last = { activity, sinceMs: clock.monotonicMs() };
      const isOverdue = clock.monotonicMs() - last.sinceMs > overdueMs;
      // A replica that obeys after the Sentinel has given up is a master that no client is sent to.
      const isCalledOff = activity === 'idle' || this.#timeoutBefore !== undefined;
      const promoted = await this.#promotedAmong(candidates, isCalledOff);
      if (promoted !== undefined) return promoted;
      if (activity === 'idle' || (activity === 'gone' && isOverdue)) await this.#refuseEnded(activity);
      if (activity === 'promoting' && isOverdue) await this.#callOff();
      return undefined;
    };
    return poll(findPromoted, {
      clock,
      timeoutMs: joinTimeoutMs,
      pauseMs: (_, elapsedMs) => (elapsedMs > orderReplyMs ? 100 : pollMs),
      onWait: (_, { elapsedMs }) => {
        const state = last.activity === 'silent' ? 'does not answer' : 'has not promoted a replica yet';
        if (elapsedMs > orderReplyMs)
          stillWaiting(this.#context, say`the failover is under way, and ${mention(leader)} ${state}`);
      },
    }).finally(() => this.#restoreTimeout());
  }

  async #refuseEnded(activity: Activity): Promise<void> {
    // The others may take a master that is paused for down, and replace it themselves.
    const activities = await Promise.all(this.#sentinels.others.map((one) => this.#activityOf(one)));
    if (activities.some((one) => one === 'busy' || one === 'promoting')) return;
    const [leader, master] = [nameOf(this.#sentinels.leader), nameOf(this.#watched.master)];
    const [other = this.#sentinels.leader] = this.#sentinels.others;
    if (activity === 'gone')
      throw new TribError(
        'failed',
        say`${mention(leader)} has ended during the failover, and trib saw no promotion.`,
        {
          hint: say`See which server is the master: ${advice`trib check ${nameOf(other)}`}`,
        },
      );
    const reason = this.#timeoutBefore === undefined ? '' : ', because the replica did not react in time';
    throw new TribError('failed', say`${mention(leader)} has given up the failover${reason}.`, {
      hint: say`${mention(master)} is still the master. See the log of the Sentinel, and ${advice`trib check ${leader}`}`,
    });
  }

  async #activityOf(sentinel: Peer): Promise<Activity> {
    const { name, master } = this.#watched;
    try {
      const client = this.#context.pool.at(sentinel);
      const reply = await client.callOrFail(['SENTINEL', 'MASTER', name], { timeoutMs: replyMs });
      const [fields = new Map<string, string>()] = parseInstances([reply]);
      if (sentinel === this.#sentinels.leader) this.#timeout ??= fields.get('failover-timeout');
      if (/^(send_slaveof_noone|wait_promotion)$/.test(fields.get('failover-state') ?? ''))
        return 'promoting';
      const isIdle =
        !instanceFlags(fields).includes('failover_in_progress') &&
        sameAddress(instanceAddress(fields), master.address);
      return isIdle ? 'idle' : 'busy';
    } catch (error) {
      if (!(error instanceof TribError)) throw error;
      return isRefused(error) || error instanceof OtherServer ? 'gone' : 'silent';
    }
  }

  /** The roles of the replicas tell it up to a second before the Sentinels do. */
  async #promotedAmong(candidates: readonly Server[], isCalledOff: boolean): Promise<Server | undefined> {
    const { pool } = this.#context;
    if (!isCalledOff) {
      const views = await Promise.all(
        candidates.map((server) => askServer(pool, server, replyMs).catch(ifFailed(undefined))),
      );
      const seen = candidates[views.findIndex((view) => view?.role === 'master')];
      if (seen !== undefined || !views.includes(undefined)) return seen;
    }
    const { leader, others } = this.#sentinels;
    const question = ['SENTINEL', 'GET-MASTER-ADDR-BY-NAME', this.#watched.name];
    const announced = await Promise.all(
      [leader, ...others].map((sentinel) =>
        pool.at(sentinel).call(question, { timeoutMs: replyMs }).then(String, ifFailed('')),
      ),
    );
    return this.#watched.replicas.find(({ address }) =>
      announced.includes(`${address.host},${address.port}`),
    );
  }

  /** No command aborts a failover, but a Sentinel gives up when its failover-timeout is over. */
  async #callOff(): Promise<void> {
    if (this.#timeoutBefore !== undefined || this.#timeout === undefined) return;
    this.#timeoutBefore = this.#timeout;
    const error = await this.#setFailoverTimeout('1');
    // After a refusal, the failover goes on as before.
    if (error !== undefined && error.code !== 'connect' && error.code !== 'timeout')
      this.#timeoutBefore = undefined;
  }

  async #restoreTimeout(): Promise<void> {
    if (this.#timeoutBefore === undefined) return;
    const error = await this.#setFailoverTimeout(this.#timeoutBefore);
    if (error === undefined) return;
    const { leader } = this.#sentinels;
    const { host, port } = leader.address;
    const message = say`failover-timeout of ${mention(leader)} was not restored: ${withoutFullStop(error.text)}. To restore it, run: ${advice`redis-cli -h ${host} -p ${port} sentinel set ${this.#watched.name} failover-timeout ${this.#timeoutBefore}`}`;
    this.#context.emit(warning(message));
  }

  /** Returns the failure, if any. */
  async #setFailoverTimeout(value: string): Promise<TribError | undefined> {
    const command = ['SENTINEL', 'SET', this.#watched.name, 'failover-timeout', value];
    const leader = this.#context.pool.at(this.#sentinels.leader);
    return leader.callOrFail(command, { repeatable: true }).then(() => undefined, asFailure);
  }
}
