/**
 * Lets Sentinels promote a replica without losing writes. Sentinels do not stop writes during a failover on request:
 * trib pauses them on the master, lets the replicas catch up, and makes the old master a replica as soon as its
 * successor is promoted.
 */

import { ConnectionLost, ifFailed, ReplyError } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import type { Peer } from '../../client/peer.ts';
import { delay, pollFor } from '../../core/clock.ts';
import { TribError } from '../../core/errors.ts';
import { type Address, sameAddress } from '../../protocol/text/addresses.ts';
import { infoNumber, parseInfo } from '../../protocol/text/info.ts';
import { instanceAddress, parseInstances } from '../../protocol/text/sentinel.ts';
import { hasNoGoodReplica, pausesWritesAlone, versionFrom } from '../../protocol/text/server-replies.ts';
import { type Access, defaultJoinTimeoutMs } from '../../runtime/context.ts';
import { nameOf, namesOf, type Server, type WatchedMaster } from '../../sentinel/group.ts';
import { askServer } from '../../survey/sentinels.ts';
import { disconnectClients } from '../disconnect-clients.ts';
import { rewriteConfig } from './settings.ts';
import { WritePause } from './write-pause.ts';

const catchUpMs = 1500;
/** Once a master is down, a Sentinel wants recent INFO of the replicas, and needs a moment to get it. */
const freshInfoMs = 3000;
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

/**
 * Returns the new master. Throws a TribError, also if writes were lost; warns if that is unknown. Writes continue if
 * nothing was promoted.
 */
export async function promote(
  { name, master }: WatchedMaster,
  { contenders, candidates, sentinel, force }: PromotionRequest,
  access: Access,
): Promise<Address> {
  const { pool, emit } = access;
  // A pause of all commands would stop the Sentinels too.
  const pauses = !force && master.view !== undefined && pausesWritesAlone(versionFrom(master.view));
  const pause = pauses ? new WritePause(pool.at(master), access) : undefined;
  await pause?.begin();
  let lastOffset: number | undefined;
  let successor: Server;
  let wasPaused: boolean;
  try {
    if (pauses) lastOffset = await untilCaughtUp(master, contenders, access);
    pause?.prolong();
    const start = (): Promise<string | undefined> => startFailover({ name, master }, pool.at(sentinel));
    let refusal: string | undefined;
    await pollFor(access.clock, { timeoutMs: force ? freshInfoMs : 0, pauseMs: 200 }, async () => {
      refusal = await start();
      return refusal !== undefined && hasNoGoodReplica(refusal) ? undefined : true;
    });
    if (refusal !== undefined)
      throw new TribError('unsafe', `${nameOf(sentinel)} refused the failover: ${refusal}`);
    successor = await untilPromoted(name, candidates, pool.at(sentinel), access);
    const isDemoted = master.view !== undefined && (await demote(master, successor, force, access));
    wasPaused = pause?.holds === true;
    if (isDemoted) await rewriteConfig(master, 'its role as the master', access);
    // Closed connections make clients ask for the new master.
    if (isDemoted) await disconnectClients(pool.at(master), access);
  } finally {
    await pause?.end();
  }
  if (master.view === undefined) return successor.address;

  const doubt = `Writes to ${nameOf(master)} during the failover may be lost`;
  if (force) emit({ type: 'note', severity: 'warning', message: `${doubt}: --force does not pause them.` });
  else if (!pauses)
    emit({ type: 'note', severity: 'warning', message: `${doubt}: pausing them takes Redis 6.2.` });
  else if (!wasPaused)
    throw new TribError(
      'failed',
      `${nameOf(successor)} was promoted. ${doubt}: their pause ended before the failover did.`,
    );
  if (lastOffset !== undefined && !contenders.includes(successor))
    await refuseGap(successor, lastOffset, access);
  return successor.address;
}

/** Does what the Sentinels would do ten seconds later. Returns false if that fails with `force`. */
async function demote(master: Server, successor: Server, force: boolean, access: Access): Promise<boolean> {
  const { host, port } = successor.address;
  const client = access.pool.at(master);
  try {
    await client.demand(['REPLICAOF', host, port], { repeatable: true });
  } catch (cause) {
    if (!(cause instanceof TribError)) throw cause;
    await disconnectClients(client, access);
    const message = `${nameOf(successor)} was promoted, but ${nameOf(master)} is still a master. Writes that it accepts until the Sentinels make it a replica are lost. ${cause.message}`;
    if (!force)
      throw new TribError('failed', message, {
        cause,
        hint: `To end that at once, run REPLICAOF ${host} ${port} on it.`,
      });
    access.emit({ type: 'note', severity: 'warning', message });
    return false;
  }
  return true;
}

/** For a replica that trib did not wait for. */
async function refuseGap(successor: Server, lastOffset: number, { pool }: Access): Promise<void> {
  const reply = await pool.at(successor).demand(['INFO', 'replication'], { repeatable: true });
  const lacking = lastOffset + 1 - (infoNumber(parseInfo(String(reply)), 'second_repl_offset') ?? 0);
  if (lacking > 0)
    throw new TribError(
      'failed',
      `The Sentinels promoted ${nameOf(successor)}, which lacked the last ${lacking} bytes of writes. These are lost.`,
    );
}

/** Returns the offset of the master's last write. */
async function untilCaughtUp(
  master: Server,
  candidates: readonly Server[],
  { pool, clock }: Access,
): Promise<number> {
  const { offset: goal, replicationId } = await askServer(pool, master);
  if (goal === undefined)
    throw new TribError('unsafe', `${nameOf(master)} does not report its replication offset.`);
  const deadlineMs = clock.monotonicMs() + catchUpMs;
  for (const replica of candidates) {
    for (;;) {
      const view = await askServer(pool, replica);
      // After a restart, a master counts its offset from 0 again.
      const behind = view.replicationId === replicationId ? goal - (view.offset ?? 0) : undefined;
      if (behind !== undefined && behind <= 0) break;
      if (clock.monotonicMs() > deadlineMs) {
        const state = behind === undefined ? 'has not synchronized with' : `is ${behind} bytes behind`;
        throw new TribError('unsafe', `${nameOf(replica)} ${state} its master.`, {
          hint: `Nothing was promoted. Try again when it has caught up, or see trib check.`,
        });
      }
      await delay(clock, pollMs);
    }
  }
  return goal;
}

/** Returns the reply of a Sentinel that refuses. */
async function startFailover(
  watched: Pick<WatchedMaster, 'name' | 'master'>,
  sentinel: NodeClient,
): Promise<string | undefined> {
  const command = ['SENTINEL', 'FAILOVER', watched.name];
  const [reply] = await sentinel.pipeline([command]).catch(async (error: unknown) => {
    if (!(error instanceof ConnectionLost)) throw error;
    // The failover may have begun, and then the master must stay paused.
    try {
      return (await hasBegun(watched, sentinel)) ? [] : await sentinel.pipeline([command]);
    } catch (cause) {
      if (!(cause instanceof TribError)) throw cause;
      throw new TribError(cause.code, cause.message, { cause, hint: mayHaveBegun(sentinel) });
    }
  });
  return reply instanceof ReplyError ? reply.message : undefined;
}

async function hasBegun(
  { name, master }: Pick<WatchedMaster, 'name' | 'master'>,
  sentinel: NodeClient,
): Promise<boolean> {
  const [listed = new Map()] = parseInstances([await sentinel.demand(['SENTINEL', 'MASTER', name])]);
  return (
    /failover_in_progress/.test(listed.get('flags') ?? '') ||
    !sameAddress(instanceAddress(listed), master.address)
  );
}

function mayHaveBegun(sentinel: NodeClient): string {
  return `If a replica is promoted after all, writes to the old master are lost until it is a replica. See the log of the Sentinel, and trib check ${nameOf(sentinel)}`;
}

/** Returns the first candidate that is a master. Throws a TribError ("timeout"). */
async function untilPromoted(
  name: string,
  candidates: readonly Server[],
  sentinel: NodeClient,
  { pool, clock }: Access,
): Promise<Server> {
  const promoted = await pollFor(clock, { timeoutMs: defaultJoinTimeoutMs, pauseMs: pollMs }, async () => {
    const views = await Promise.all(
      candidates.map((server) => askServer(pool, server, replyMs).catch(ifFailed(undefined))),
    );
    const seen = candidates[views.findIndex((view) => view?.role === 'master')];
    if (seen !== undefined || !views.includes(undefined)) return seen;
    // The Sentinel learns of the promotion up to a second later.
    const asking = sentinel.call(['SENTINEL', 'GET-MASTER-ADDR-BY-NAME', name], { timeoutMs: replyMs });
    const announced = String(await asking.catch(ifFailed('')));
    return candidates.find(({ address }) => announced === `${address.host},${address.port}`);
  });
  if (promoted !== undefined) return promoted;
  throw new TribError('timeout', `trib saw none of ${namesOf(candidates)} become a master.`, {
    hint: mayHaveBegun(sentinel),
  });
}
