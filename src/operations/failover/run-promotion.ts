/**
 * Lets Sentinels promote a replica without losing writes. Sentinels do not stop writes during a failover on request:
 * trib pauses them on the master, lets the replicas catch up, and makes the old master a replica as soon as its
 * successor is promoted.
 */

import { ReplyError } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import type { Peer } from '../../client/peer.ts';
import { delay } from '../../core/clock.ts';
import { TribError } from '../../core/errors.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { defaultJoinTimeoutMs } from '../../runtime/context.ts';
import type { Tools } from '../../runtime/options.ts';
import { nameOf, namesOf, type Server, type WatchedMaster } from '../../sentinel/group.ts';
import { askServer } from '../../survey/sentinels.ts';

/**
 * Longest pause of writes. Sentinels send PUBLISH to the master, which waits like a write, so after a longer pause
 * they would take the master for down.
 */
const longestPauseMs = 3000;
const catchUpMs = 1500;
const pollMs = 10;
/** A replica that hangs must not hide that another one was promoted. */
const replyMs = 500;

export interface PromotionRequest {
  /** Replicas that the Sentinels prefer, which must have all writes. */
  readonly contenders: readonly Server[];
  /** All replicas that could be promoted. */
  readonly candidates: readonly Server[];
  readonly sentinel: Peer;
  /** Do not involve the master. */
  readonly force: boolean;
}

export interface Promoted {
  readonly successor: Address;
  /** Writes were paused until the old master was a replica, so none is lost. */
  readonly hadAllWrites: boolean;
}

/** Throws a TribError. Writes continue if nothing was promoted. */
export async function promote(
  { name, master }: WatchedMaster,
  { contenders, candidates, sentinel, force }: PromotionRequest,
  { pool, clock }: Tools,
): Promise<Promoted> {
  const client = master.view === undefined ? undefined : pool.at(master);
  const pausedMs = clock.monotonicMs();
  const isPaused = !force && client !== undefined && (await pauseWrites(client));
  try {
    if (isPaused) await untilCaughtUp(master, contenders, { pool, clock });
    await startFailover(name, sentinel, { pool });
    const successor = await untilPromoted(candidates, { pool, clock });
    if (client !== undefined) {
      const { host, port } = successor;
      // As Sentinels do ten seconds later. Closed connections make clients ask for the new master.
      await client
        .pipeline([
          ...[['MULTI'], ['REPLICAOF', host, port], ['CONFIG', 'REWRITE']],
          ...[['CLIENT', 'KILL', 'TYPE', 'normal'], ['CLIENT', 'KILL', 'TYPE', 'pubsub'], ['EXEC']],
        ])
        .catch((error: unknown) => {
          if (!(error instanceof TribError)) throw error;
        });
    }
    // Writes continue when the pause ends, whatever the Sentinels have done by then.
    return { successor, hadAllWrites: isPaused && clock.monotonicMs() - pausedMs < longestPauseMs };
  } finally {
    if (isPaused) await client?.pipeline([['CLIENT', 'UNPAUSE']], { repeatable: true }).catch(() => {});
  }
}

/** Returns false for servers that can only pause all commands, which would stop the Sentinels too. */
async function pauseWrites(client: NodeClient): Promise<boolean> {
  const [reply] = await client.pipeline([['CLIENT', 'PAUSE', longestPauseMs, 'WRITE']]);
  return !(reply instanceof ReplyError);
}

async function untilCaughtUp(
  master: Server,
  candidates: readonly Server[],
  { pool, clock }: Pick<Tools, 'pool' | 'clock'>,
): Promise<void> {
  const { offset: goal = 0 } = await askServer(pool, master);
  const deadlineMs = clock.monotonicMs() + catchUpMs;
  for (const replica of candidates) {
    for (;;) {
      const { offset = 0 } = await askServer(pool, replica);
      if (offset >= goal) break;
      if (clock.monotonicMs() > deadlineMs)
        throw new TribError('unsafe', `${nameOf(replica)} is ${goal - offset} bytes behind its master.`, {
          hint: 'Nothing was promoted. Try again when it has caught up.',
        });
      await delay(clock, pollMs);
    }
  }
}

async function startFailover(name: string, sentinel: Peer, { pool }: Pick<Tools, 'pool'>): Promise<void> {
  const [reply] = await pool.at(sentinel).pipeline([['SENTINEL', 'FAILOVER', name]]);
  if (reply instanceof ReplyError)
    throw new TribError('unsafe', `${nameOf(sentinel)} refused the failover: ${reply.message}`);
}

/** Returns the address of the first candidate that is a master. Throws a TribError ("timeout"). */
async function untilPromoted(
  candidates: readonly Server[],
  { pool, clock }: Pick<Tools, 'pool' | 'clock'>,
): Promise<Address> {
  const deadlineMs = clock.monotonicMs() + defaultJoinTimeoutMs;
  while (clock.monotonicMs() < deadlineMs) {
    const views = await Promise.all(
      candidates.map((server) => askServer(pool, server, replyMs).catch(() => undefined)),
    );
    const at = views.findIndex((view) => view?.role === 'master');
    const promoted = candidates[at];
    if (promoted !== undefined) return promoted.address;
    await delay(clock, pollMs);
  }
  throw new TribError('timeout', `None of ${namesOf(candidates)} was promoted.`, {
    hint: 'See the log of the Sentinel.',
  });
}
