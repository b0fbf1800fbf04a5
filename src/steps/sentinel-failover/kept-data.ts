/** Keeps a master that has lost its data from overwriting the replica that is to replace it, and proves the result. */

import { asFailure } from '../../client/command.ts';
import type { Context } from '../../context/context.ts';
import { advice } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { warning } from '../../events/events.ts';
import type { KeptCopy } from '../../plan/steps/sentinel-failover.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { endangeredReplicas, keysOf } from '../../sentinel/copies.ts';
import type { Server, WatchedMaster } from '../../sentinel/group.ts';
import { askServer } from '../../survey/sentinels.ts';

const lookForFiles = 'Look for the keys in the files of the servers, and in backups.';

export class KeptData {
  readonly #watched: WatchedMaster;
  readonly #copies: readonly (readonly [Server, KeptCopy])[];
  readonly #context: Context;
  readonly #detached: Server[] = [];

  /** `copies`: as the plan saw them, which may be long ago. */
  constructor(watched: WatchedMaster, copies: readonly KeptCopy[], context: Context) {
    this.#watched = watched;
    this.#copies = copies.flatMap((copy) =>
      watched.replicas.filter(({ id }) => id === copy.id).map((replica) => [replica, copy] as const),
    );
    this.#context = context;
  }

  /**
   * Makes each copy a replica of itself: that ends its synchronization, and the Sentinels still read its priority and
   * promote it. If they do not, they attach it again after their failover-timeout. Throws a TribError if it is too late.
   */
  async protect(): Promise<void> {
    const { pool, emit } = this.#context;
    for (const [replica, copy] of this.#copies) {
      if (replica.view?.replicationId !== copy.replicationId) continue;
      const { host, port } = replica.address;
      const detaching = pool.at(replica).callOrFail(['REPLICAOF', host, port], { repeatable: true });
      const failure = await detaching.then(() => undefined, asFailure);
      if (failure === undefined) this.#detached.push(replica);
      else
        emit(warning(say`trib could not stop ${mention(replica)} from copying its master: ${failure.text}`));
    }
    await this.refuseOverwritten();
  }

  /** Before the promotion. Throws a TribError. */
  async refuseOverwritten(): Promise<void> {
    for (const [replica, copy] of this.#copies) {
      const { replicationId, keyCount, loading } = await askServer(this.#context.pool, replica);
      if (replicationId === copy.replicationId && !loading) continue;
      throw new TribError(
        'failed',
        say`${mention(replica)} has copied its master in the meantime: it had ${counted(copy.keyCount, 'key')}, and has ${keyCount} now.`,
        { hint: `Nothing was promoted. ${lookForFiles}` },
      );
    }
  }

  /** Throws a TribError unless the new master continues the data that it had as a replica. */
  refuseReplaced(successor: Server): void {
    const { master, replicas } = this.#watched;
    const before = replicas.find(({ id }) => id === successor.id);
    if (before === undefined || keysOf(before) === 0) return;
    const isApart = endangeredReplicas(this.#watched).includes(before);
    const histories = [before, ...(isApart ? [] : [master])].map(({ view }) => view?.replicationId);
    const former = successor.view?.former?.replicationId;
    if (former !== undefined && histories.includes(former)) return;
    throw new TribError(
      'failed',
      say`${mention(successor)} was promoted, but its data was replaced before that: it had ${counted(keysOf(before), 'key')}, and has ${keysOf(successor)} now.`,
      { reason: 'keys-lost', hint: lookForFiles },
    );
  }

  /** After a failover that has not happened. To attach the copies again would destroy them. */
  warnOfDetached(): void {
    for (const replica of this.#detached) {
      const { host, port } = replica.address;
      const message = say`trib has detached ${mention(replica)} from its master. Unless it is promoted, the Sentinels attach it again after their failover-timeout, which overwrites its keys. Save them now, and copy the RDB file: ${advice`redis-cli -h ${host} -p ${port} save`}`;
      this.#context.emit(warning(message));
    }
  }
}
