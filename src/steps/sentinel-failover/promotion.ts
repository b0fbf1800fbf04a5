/**
 * Lets Sentinels promote a replica without losing writes. Sentinels do not stop writes during a failover on request:
 * trib pauses them on the master, lets the replicas catch up, and makes the old master a replica as soon as its
 * successor is promoted.
 */

import type { Peer } from '../../client/peer.ts';
import type { Context, StepContext } from '../../context/context.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { poll } from '../../core/poll.ts';
import { type AdvisedCommand, say } from '../../core/text.ts';
import { warningIfAccepted } from '../../events/events.ts';
import { type Address, mention } from '../../protocol/text/addresses.ts';
import { cutOf } from '../../protocol/text/history.ts';
import type { Server, WatchedMaster } from '../../sentinel/group.ts';
import { askServer } from '../../survey/sentinels.ts';
import { catchUpMs } from '../../survey/write-states.ts';
import { disconnectClients } from '../disconnect-clients.ts';
import { FailoverOrder, type Sentinels } from './order.ts';
import { rewriteConfig } from './settings.ts';
import { lastSpanMs, WritePause } from './write-pause.ts';

const pollMs = 10;

export interface PromotionRequest {
  /** Replicas that the Sentinels prefer, which must have all writes. */
  readonly contenders: readonly Server[];
  /** All replicas that could be promoted. */
  readonly candidates: readonly Server[];
  readonly sentinels: Sentinels;
  /** Do not involve the master. */
  readonly force: boolean;
}

/**
 * Promotes a replica, and returns the new master. Throws a TribError if that fails or, without `force`, if writes may be
 * lost. After a failure, writes resume if no replica was promoted and none can still be.
 */
export async function promote(
  watched: WatchedMaster,
  { contenders, candidates, sentinels, force }: PromotionRequest,
  context: StepContext,
): Promise<Address> {
  const { master } = watched;
  const { pool, emit } = context;
  const pause = force ? undefined : new WritePause(pool.at(master), context);
  await pause?.begin();
  let lastOffset: number | undefined;
  let successor: Server;
  let wasPaused: boolean;
  try {
    if (!force) lastOffset = await untilCaughtUp(master, contenders, context);
    pause?.prolong();
    const order = new FailoverOrder(watched, sentinels, context);
    await order.give(force);
    const promoted = await order.untilPromoted(candidates);
    if (promoted === undefined)
      throw stillUnderWay(watched, sentinels.leader, (await pause?.leave()) === true);
    successor = promoted;
    const isDemoted = master.view !== undefined && (await demote(master, successor, force, context));
    wasPaused = pause?.holds === true;
    if (isDemoted) await rewriteConfig(master, 'its role as the master', context);
    // Closed connections make clients ask for the new master.
    if (isDemoted) await disconnectClients(pool.at(master), context);
  } finally {
    await pause?.end();
  }
  if (master.view === undefined) return successor.address;

  const doubt = say`Writes to ${mention(master)} during the failover may be lost`;
  const message = force
    ? say`${doubt}: --force does not pause them.`
    : say`${mention(successor)} was promoted. ${doubt}: their pause ended before the failover did.`;
  if (!wasPaused)
    emit(warningIfAccepted(force, new TribError('failed', message, { reason: 'keys-in-doubt' })));
  if (lastOffset !== undefined && !contenders.includes(successor))
    await refuseGap(successor, lastOffset, context);
  return successor.address;
}

/** Does what the Sentinels would do ten seconds later. Returns false if that fails with `force`. */
async function demote(master: Server, successor: Server, force: boolean, context: Context): Promise<boolean> {
  const { host, port } = successor.address;
  const client = context.pool.at(master);
  try {
    await client.callOrFail(['REPLICAOF', host, port], { repeatable: true });
  } catch (cause) {
    if (!(cause instanceof TribError)) throw cause;
    await disconnectClients(client, context);
    const message = say`${mention(successor)} was promoted, but ${mention(master)} is still a master. Writes that it accepts until the Sentinels make it a replica are lost. ${cause.text}`;
    const hint = `To end that at once, run REPLICAOF ${host} ${port} on it.`;
    context.emit(warningIfAccepted(force, new TribError('failed', message, { cause, hint })));
    return false;
  }
  return true;
}

/** For a replica that trib did not wait for. */
async function refuseGap(successor: Server, lastOffset: number, { pool }: Context): Promise<void> {
  const info = await pool.at(successor).info('replication');
  const lacking = lastOffset - (cutOf(info)?.offset ?? -1);
  if (lacking > 0)
    throw new TribError(
      'failed',
      say`The Sentinels promoted ${mention(successor)}, which lacked the last ${lacking} bytes of writes. These are lost.`,
      { reason: 'keys-lost' },
    );
}

/** Returns the offset of the master's last write. */
async function untilCaughtUp(
  master: Server,
  candidates: readonly Server[],
  { pool, clock }: Context,
): Promise<number> {
  const { offset: goal, replicationId } = await askServer(pool, master);
  if (goal === undefined)
    throw new TribError('unsafe', say`${mention(master)} does not report its replication offset.`);
  const deadlineMs = clock.monotonicMs() + catchUpMs;
  for (const replica of candidates) {
    const askBehind = async (): Promise<number | undefined> => {
      const view = await askServer(pool, replica);
      // After a restart, a master counts its offset from 0 again.
      return view.replicationId === replicationId ? goal - (view.offset ?? 0) : undefined;
    };
    await poll(askBehind, {
      clock,
      timeoutMs: deadlineMs - clock.monotonicMs(),
      pauseMs: pollMs,
      until: (behind) => behind !== undefined && behind <= 0,
      giveUp: (behind) => {
        const state = behind === undefined ? 'has not synchronized with' : `is ${behind} bytes behind`;
        return new TribError('unsafe', say`${mention(replica)} ${state} its master.`, {
          reason: 'replica-not-ready',
          hint: say`Nothing was promoted. See ${advice`trib check`} for the reason, or name another replica.`,
        });
      },
    });
  }
  return goal;
}

function stillUnderWay({ name, master }: WatchedMaster, leader: Peer, isPaused: boolean): TribError {
  const { host, port } = master.address;
  const cli = (...words: string[]): AdvisedCommand => advice`redis-cli -h ${host} -p ${port} ${words}`;
  const writes = isPaused
    ? say`Writes to ${mention(master)} stay paused for ${lastSpanMs / 60_000} minutes, because a promotion would discard them.`
    : say`If it does, the writes that ${mention(master)} accepts from then on are lost.`;
  const unpause = isPaused ? say` Only then end the pause: ${cli('client', 'unpause')}` : '';
  return new TribError(
    'timeout',
    say`A failover of ${name} is under way: ${mention(leader)} has the order, and may still promote a replica. ${writes}`,
    {
      hint: say`End the process of that Sentinel, or wait for it. If a replica has become a master, make the old one follow it: ${cli('replicaof', 'HOST', 'PORT')}.${unpause}`,
    },
  );
}
