/** Asks one node and its master how far its work is, and tells a node that is blocked by that work from a dead one. */

import { asFailure, ifFailed } from '../client/command.ts';
import { Connection } from '../client/connection.ts';
import { isRefused } from '../client/dial.ts';
import { infoWithoutWaiting } from '../client/info-without-waiting.ts';
import type { RequestOptions } from '../client/node-client.ts';
import type { Peer } from '../client/peer.ts';
import type { ClientPool } from '../client/pool.ts';
import { OtherServer } from '../client/proof.ts';
import { within } from '../core/clock.ts';
import { TribError } from '../core/errors.ts';
import { DataProgress } from '../protocol/text/data-progress.ts';
import { allowanceIn, incomingWork, savingWork, type Work } from '../protocol/text/data-work.ts';
import type { InfoFields } from '../protocol/text/info.ts';
import type { Worker } from './workers.ts';

const answering = { timeoutMs: 2000 };
/** A server that loads answers only between keys, every 2 MB. The cluster may mark it as failed meanwhile. */
const answeringLate = { timeoutMs: 30_000, blocks: true };

export class Probe {
  readonly progress = new DataProgress();
  /** True if the last look got an answer, or found the node blocked. */
  isAlive = false;
  readonly #pool: ClientPool;
  #looking: Promise<void> | undefined;
  /** The request to the node, until a look has taken its answer. */
  #asking: Promise<InfoFields | TribError> | undefined;
  /** For how long the work that was last seen can keep the node from answering. */
  #silenceMs = 0;

  constructor(pool: ClientPool) {
    this.#pool = pool;
  }

  /** Looks at once, or joins the look that is under way. */
  look(worker: Worker): Promise<void> {
    this.#looking ??= this.#askWork(worker).then((work) => {
      this.progress.see(work, this.#pool.clock.monotonicMs());
      this.#looking = undefined;
    });
    return this.#looking;
  }

  async #askWork({ node, master, saves, blocksMs = 0 }: Worker): Promise<Work | undefined> {
    const [own, ofMaster] = await Promise.all([
      this.#askOwnInfo(node),
      master && this.#askInfo(master, answering).catch(ifFailed(undefined)),
    ]);
    if (own instanceof TribError) {
      const allowanceMs = Math.max(blocksMs, this.#silenceMs);
      this.isAlive = allowanceMs > 0 && (await this.#isBlocked(node, own));
      return this.isAlive ? { phase: 'blocked', allowanceMs } : undefined;
    }
    this.isAlive = true;
    const work = saves ? savingWork(own) : incomingWork(own, ofMaster);
    const mayFlush = own.get('master_link_status') === 'down' && own.get('loading') !== '1';
    const mayLoad = work?.phase === 'transfer' || work?.phase === 'load-copy';
    this.#silenceMs = Math.max(mayFlush ? allowanceIn(own) : 0, mayLoad ? answeringLate.timeoutMs : 0);
    return work;
  }

  /** Waits only briefly, but leaves the request open, so that a later look gets its answer. */
  async #askOwnInfo(node: Peer): Promise<InfoFields | TribError> {
    this.#asking ??= this.#askInfo(node, this.#silenceMs > 0 ? answeringLate : answering).catch(asFailure);
    const answer = await within(this.#pool.clock, answering.timeoutMs, this.#asking);
    if (answer !== undefined) this.#asking = undefined;
    return answer ?? new TribError('timeout', 'The node has not answered yet.');
  }

  /** Uses a connection of its own, because a timeout closes it. */
  #askInfo(node: Peer, options: RequestOptions): Promise<InfoFields> {
    return infoWithoutWaiting(this.#pool.at(node, 'progress'), undefined, options);
  }

  /**
   * The kernel accepts connections for a blocked server, but not for a dead process or machine. That is tested once for each
   * silence, because waiting clients soon fill its backlog.
   */
  async #isBlocked(node: Peer, failure: TribError): Promise<boolean> {
    if (
      isRefused(failure) ||
      failure instanceof OtherServer ||
      !['timeout', 'connect'].includes(failure.code)
    )
      return false;
    if (this.progress.phase === 'blocked') return true;
    const { clock, options } = this.#pool;
    const plain = { ...options, tls: undefined, connectTimeoutMs: answering.timeoutMs };
    const connection = await Connection.open(this.#pool.addressOf(node), clock, plain).catch(
      ifFailed(undefined),
    );
    connection?.close();
    return connection !== undefined;
  }
}
