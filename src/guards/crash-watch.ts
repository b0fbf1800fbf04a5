/**
 * Stops an operation whose commands may crash servers. If a master dies while it serves trib and its successor does too,
 * a third attempt could take the last copy of the shard with it.
 */

import { ifFailed, ReplyError } from '../client/command.ts';
import { isRefused } from '../client/dial.ts';
import type { NodeClient } from '../client/node-client.ts';
import { OtherServer } from '../client/proof.ts';
import type { Clock } from '../core/clock.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import { mention, sameAddress } from '../protocol/text/addresses.ts';
import { cutOf, isSameRun, replicationIdOf } from '../protocol/text/history.ts';
import { type InfoFields, parseInfo } from '../protocol/text/info.ts';
import { brandedVersion } from '../protocol/text/server-replies.ts';

/** A master that had no batch for this long when its end is noticed was not serving trib. An election takes a part of it. */
const servesForMs = 90_000;
/** A sync can run for weeks, and see unrelated failures of one shard. */
const relatedWithinMs = 600_000;
const probe = { timeoutMs: 1000 };

/** One run of a server. */
interface Process {
  readonly runId: string;
  readonly client: NodeClient;
  readonly info: InfoFields;
  readonly firstBatchMs: number;
  lastBatchMs: number;
  /** The master before it, if that has died while it served trib. */
  readonly victim: Process | undefined;
}

export class CrashWatch {
  readonly #clock: Clock;
  /** In the order of their first batch. */
  readonly #processes: Process[] = [];
  readonly #byRunId = new Map<string, Promise<Process | undefined>>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Awaited before a master gets a batch of keys. Throws a TribError if it must not, or cannot be reached. */
  async before(master: NodeClient): Promise<void> {
    const runId = await master.runId();
    if (!runId) return;
    const process = await this.#byRunId.getOrInsertComputed(runId, () => this.#meet(runId, master));
    if (process === undefined) this.#byRunId.delete(runId);
    else process.lastBatchMs = this.#clock.monotonicMs();
  }

  /** After a failure, for a shard that has no third master. Throws like `before`. */
  async afterFailure(): Promise<void> {
    for (const process of this.#processes)
      if (this.#isSecond(process) && (await stateOf(process)) === 'ended') throw twoCrashes(process);
  }

  async #meet(runId: string, master: NodeClient): Promise<Process | undefined> {
    const questions = ['server', 'replication'].map((section) => ['INFO', section]);
    const replies = await master.callAllOrFail(questions).catch(ifFailed(undefined));
    if (replies === undefined) return undefined;
    const info = parseInfo(replies.join('\n'));
    // A move closes its own clients when it ends.
    const client = master.beside('load');
    const former = this.#processes.findLast((other) => succeeds(client, info, other));
    const victim = former && this.#serves(former) && (await stateOf(former)) !== 'runs' ? former : undefined;
    if (victim !== undefined && this.#isSecond(victim)) throw twoCrashes(victim);
    const nowMs = this.#clock.monotonicMs();
    const process = { runId, client, info, firstBatchMs: nowMs, lastBatchMs: nowMs, victim };
    this.#processes.push(process);
    return process;
  }

  #serves({ lastBatchMs }: Process): boolean {
    return this.#clock.monotonicMs() - lastBatchMs < servesForMs;
  }

  #isSecond(process: Process): boolean {
    const { victim, firstBatchMs, lastBatchMs } = process;
    return victim !== undefined && lastBatchMs - firstBatchMs < relatedWithinMs && this.#serves(process);
  }
}

/** True for a promoted replica of the former master, and for that master after a restart. */
function succeeds(client: NodeClient, info: InfoFields, former: Process): boolean {
  if (cutOf(info)?.replicationId === (replicationIdOf(former.info) ?? '')) return true;
  // Outside a cluster, the ID of a server is its run ID.
  const isSingle = former.client.id === former.runId;
  return isSingle ? sameAddress(client.address, former.client.address) : client.id === former.client.id;
}

/** "silent": it may be writing its crash report, which takes long with much data. */
async function stateOf({ client, runId }: Process): Promise<'runs' | 'ended' | 'silent'> {
  try {
    const [reply] = await client.pipeline([['INFO', 'server']], probe);
    return reply instanceof ReplyError || isSameRun({ runId }, parseInfo(String(reply))) ? 'runs' : 'ended';
  } catch (error) {
    if (!(error instanceof TribError)) throw error;
    return error instanceof OtherServer || isRefused(error) ? 'ended' : 'silent';
  }
}

function twoCrashes({ client, info, victim }: Process): TribError {
  const [first, second] = [mention((victim?.client ?? client).address), mention(client.address)];
  const then =
    first.words === second.words ? 'again after its restart' : say`then its successor ${second} did too`;
  return new TribError('failed', say`The master ${first} went down while it served trib, and ${then}.`, {
    hint: `trib has stopped, because its commands may be the cause, through a bug of the server (${brandedVersion(info)}). Look for a crash report in the server's log before you run it again.`,
  });
}
