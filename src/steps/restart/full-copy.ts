/** Gives a replica a full copy if its start from a snapshot may have sent writes to the wrong database (valkey#5424). */

import { asFailure, ifFailed } from '../../client/command.ts';
import { type ClusterNode, nameOfNode, nodeById } from '../../cluster/model/topology.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { note } from '../../events/events.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { infoDatabases, infoNumber } from '../../protocol/text/info.ts';
import { serverHasBug } from '../../protocol/text/server-bugs.ts';
import type { Observer } from './observer.ts';

/** How often the master of the node has sent a full copy. Undefined if that is unknown, or the node is no replica. */
export async function fullCopiesFor(
  { masterId }: ClusterNode,
  observer: Observer,
): Promise<number | undefined> {
  const master = nodeById(observer.topology, masterId ?? '');
  const info = master && (await observer.pool.at(master).info('stats').catch(ifFailed(undefined)));
  return info && infoNumber(info, 'sync_full');
}

/**
 * Returns when the replica has had a full copy since its start, if it needs one. `copiesBefore`: the result of
 * `fullCopiesFor` before its restart. Throws a TribError.
 */
export async function copyInFull(
  replica: ClusterNode,
  observer: Observer,
  copiesBefore?: number,
): Promise<void> {
  const { restarts, pool } = observer.context;
  const { id, view, masterId = '' } = replica;
  const master = nodeById(observer.topology, masterId);
  if (view?.info === undefined || master === undefined || restarts.copied.has(view.runId ?? id)) return;
  if (!serverHasBug(view.info, 'loses-replicated-database') || !(await usesOtherDatabases(master, observer)))
    return;
  if (copiesBefore === undefined || copiesBefore === (await fullCopiesFor(replica, observer))) {
    const name = nameOfNode(replica);
    observer.ignoreInterrupts();
    observer.context.emit(
      note(
        say`${mention(name)} gets a full copy, because this release can mix up databases after a restart.`,
      ),
    );
    // Both are in one request, so that the node does not stay without a master if trib dies.
    const commands = [
      ['CLUSTER', 'REPLICATE', 'NO', 'ONE'],
      ['CLUSTER', 'REPLICATE', masterId],
    ];
    const failure = await pool
      .at(replica)
      .callAllOrFail(commands)
      .then(() => undefined, asFailure);
    if (failure !== undefined)
      throw new TribError(
        'unsafe',
        say`${mention(name)} may have writes in the wrong database, and needs a full copy. ${failure.text}`,
        {
          reason: 'data-at-risk',
          node: name,
          hint: 'It was not promoted, and no further node was restarted. Allow CLUSTER REPLICATE.',
        },
      );
    await observer.until(
      (topology) => {
        const now = nodeById(topology, id);
        return now?.masterId === masterId
          ? observer.whyBehind(now)
          : say`${mention(name)} does not follow its master yet`;
      },
      say`${mention(name)} has not finished its full copy`,
    );
  }
  restarts.copied.add(view.runId ?? id);
}

/** A queue may be empty at the moment, so the connections count too. */
async function usesOtherDatabases(master: ClusterNode, { context }: Observer): Promise<boolean> {
  const client = context.pool.at(master);
  if (infoDatabases(await client.info('keyspace')).some(({ database }) => database !== 0)) return true;
  const [clients] = await client.pipeline([['CLIENT', 'LIST', 'TYPE', 'normal']], { repeatable: true });
  return / db=[1-9]/.test(String(clients));
}
