/** Asks one node and its master how far its work is, and tells a node that is blocked by that work from a dead one. */
import { asFailure, ifFailed, NotNow } from '../../client/command.ts';
import { Connection } from '../../client/connection.ts';
import { isRefused } from '../../client/dial.ts';
import type { Peer } from '../../client/peer.ts';
import type { ClientPool } from '../../client/pool.ts';
import { OtherServer } from '../../client/proof.ts';
import { TribError } from '../../core/errors.ts';
import { DataProgress } from '../../protocol/text/data-progress.ts';
import { allowanceIn, incomingWork, savingWork, type Work } from '../../protocol/text/data-work.ts';
import type { InfoFields } from '../../protocol/text/info.ts';
import type { Worker } from './workers.ts';

const answering = { timeoutMs: 2000, waitMs: 0 };

export class Probe {
  readonly progress = new DataProgress();
  /** True if the last look got an answer, or found the node blocked. */
  isAlive = false;
  readonly #pool: ClientPool;
  #looking: Promise<void> | undefined;
  /** The allowance for the old keys of a replica that was last seen awaiting a copy. */
  #flushMs = 0;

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
      this.#askInfo(node).catch(asFailure),
      master && this.#askInfo(master).catch(ifFailed(undefined)),
    ]);
    if (own instanceof TribError) {
      const allowanceMs = Math.max(blocksMs, this.#flushMs);
      this.isAlive = allowanceMs > 0 && (await this.#isBlocked(node, own));
      return this.isAlive ? { phase: 'blocked', allowanceMs } : undefined;
    }
    this.isAlive = true;
    this.#flushMs =
      own.get('master_link_status') === 'down' && own.get('loading') !== '1' ? allowanceIn(own) : 0;
    return saves ? savingWork(own) : incomingWork(own, ofMaster);
  }

  /** Uses a connection of its own, because a timeout closes it. */
  #askInfo(node: Peer): Promise<InfoFields> {
    const client = this.#pool.at(node, 'progress');
    return client
      .info(undefined, answering)
      .catch((error: unknown) =>
        error instanceof NotNow && error.state === 'loading'
          ? client.infoWhileLoading()
          : Promise.reject(error),
      );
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
