/**
 * Promotes a replica in place of a target that has restarted or failed. A master that has restarted serves again after two seconds,
 * and an election that ends later would undo its writes. So trib pauses these meanwhile, and reports a doubt where it cannot.
 */

import { asFailure, type Command, ifFailed, ReplyError } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import { TribError } from '../../core/errors.ts';
import { poll } from '../../core/poll.ts';
import { doubtOfElection } from '../../losses/judge/verdict.ts';
import type { Failover } from '../../plan/steps/failover.ts';
import { failoverCommand } from '../../plan/steps/failover.ts';
import { formatRanges, SlotSet } from '../../protocol/slots/slot-set.ts';
import { type InfoFields, infoNumber, parseInfo } from '../../protocol/text/info.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { isMaster, ownLineOf } from '../../protocol/text/nodes.ts';
import { hasTrait } from '../../protocol/text/releases.ts';
import { versionOf } from '../../protocol/text/server-replies.ts';
import { fetchNodes, fetchOwnNode } from '../../survey/cluster-nodes.ts';
import type { MoveContext } from '../context.ts';
import { recordVerdicts } from './review.ts';

const answering = { timeoutMs: 500 };
/** A replica gives up a forced election after 5 s. */
const electionMs = 5200;
/** How long the master's writes are paused: for the election, plus the timeouts of the requests around it. */
const writePauseMs = electionMs + 3 * answering.timeoutMs;

type ElectionContext = Pick<MoveContext, 'pool' | 'clock' | 'journal'>;

interface Election extends Failover {
  /** The slots of the master, in the view of the replica. */
  readonly slots: NodeLine['slots'];

  /** Is called unless the replica has refused the command. */
  onBegun(): void;
}

/**
 * Has the replica elected in place of a restarted master, whose writes it pauses meanwhile if it can. Does nothing if
 * that master has served since its start. `info`: the master's INFO. Returns the replica's CLUSTER NODES if it has won.
 * Throws a TribError.
 */
export async function electAfterRestart(
  election: Election,
  info: InfoFields,
  context: ElectionContext,
): Promise<NodeLine[] | undefined> {
  const master = context.pool.at(election.master);
  const [isServing, own] = await Promise.all([serves(master), fetchOwnNode(master, answering)]);
  if (isServing || (infoNumber(info, 'rdb_changes_since_last_save') ?? 0) > 0) return undefined;
  // Pause only if the replica will take all slots. A paused master that loses some deletes their keys, and fails an
  // assertion.
  const mayPause =
    hasTrait(versionOf(info), 'pauses-writes') &&
    formatRanges(own?.slots ?? [], ',') === formatRanges(election.slots, ',');
  const pause: Command[] = mayPause ? [['CLIENT', 'PAUSE', writePauseMs, 'WRITE']] : [];
  const replies = await master.pipeline([...pause, ['CLUSTER', 'INFO']], answering);
  const isPaused = mayPause && !(replies[0] instanceof ReplyError);
  try {
    return isDown(replies.at(-1)) ? await elect(election, context, isPaused ? 'paused' : 'open') : undefined;
  } finally {
    if (isPaused) await master.pipeline([['CLIENT', 'UNPAUSE']], answering).catch(ifFailed(undefined));
  }
}

/**
 * Sends CLUSTER FAILOVER, waits for the result, and records a doubt if the election can undo writes. `writes`: whether
 * the master accepts them once it serves. Returns the replica's CLUSTER NODES if it has won.
 */
export async function elect(
  election: Election,
  { pool, clock, journal }: ElectionContext,
  writes: 'paused' | 'open' | 'failed',
): Promise<NodeLine[] | undefined> {
  const [master, replica] = [pool.at(election.master), pool.at(election.replica)];

  const answer = await replica.pipeline([failoverCommand(election)], answering).catch(asFailure);
  const isAnswered = !(answer instanceof TribError);
  if (isAnswered && answer[0] instanceof ReplyError) return undefined;
  election.onBegun();
  let hasServed = false;
  const look = async () => {
    const [lines, role] = await Promise.all([
      fetchNodes(replica, answering).catch(ifFailed([])),
      writes === 'failed' ? 'replaced' : roleOf(master, election),
    ]);
    hasServed ||= writes === 'open' && role === 'serving';
    return { lines, hasWon: isMaster(ownLineOf(lines)), isReplaced: role === 'replaced' };
  };
  const { lines, hasWon, isReplaced } = await poll(look, {
    ...{ clock, timeoutMs: electionMs, pauseMs: 20 },
    until: (seen) => seen.hasWon && seen.isReplaced,
  });
  if (hasWon && (hasServed || !isReplaced))
    recordVerdicts(journal, [doubtOfElection('late-election', election)]);
  // A replica that is frozen, or a proxy, can still have the command. One that is cut off may have won.
  if (!hasWon && writes !== 'failed' && (!isAnswered || lines.length === 0))
    recordVerdicts(journal, [doubtOfElection('open-election', election)]);
  return hasWon ? [...lines] : undefined;
}

/**
 * Asks whether the restarted master serves the slots. One that does not answer counts as replaced: it has failed again,
 * which costs its latest writes like any failure.
 */
async function roleOf(master: NodeClient, { slots }: Election): Promise<'starting' | 'serving' | 'replaced'> {
  const asking = Promise.all([serves(master), fetchOwnNode(master, answering)]);
  const [isServing, own] = (await asking.catch(ifFailed(undefined))) ?? [];
  if (SlotSet.fromRanges(slots).within(own?.slots ?? []).size === 0) return 'replaced';
  return isServing ? 'serving' : 'starting';
}

async function serves(master: NodeClient): Promise<boolean> {
  return !isDown(await master.callOrFail(['CLUSTER', 'INFO'], answering));
}

function isDown(clusterInfo: unknown): boolean {
  return parseInfo(String(clusterInfo)).get('cluster_state') === 'fail';
}
