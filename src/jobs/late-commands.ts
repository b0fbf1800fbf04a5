/**
 * Keeps a command that changes slots from arriving after its run has ended. A kernel or a proxy can deliver it minutes after trib
 * has stopped waiting, or has died. A master could then take slots whose keys are elsewhere, which deletes them. So the connections
 * of such commands carry the ID of their run, and the next run closes them before it reads the cluster.
 */

import { type Commands, ifFailed, type Reply, ReplyError } from '../client/command.ts';
import type { Connection } from '../client/connection.ts';
import type { NodeClient, RequestOptions } from '../client/node-client.ts';
import { type ListedClient, parseClients } from '../protocol/text/client-list.ts';
import { lockOf } from './named-connections.ts';

const prefix = 'trib-changes-slots:';
const slotCommands = /^(?:SETSLOT|ADDSLOTS|DELSLOTS|MIGRATESLOTS|MIGRATION IMPORT)/;

function changesSlots(commands: Commands): boolean {
  return (
    !('bytes' in commands) &&
    commands.some(([name, first, second]) => name === 'CLUSTER' && slotCommands.test(`${first} ${second}`))
  );
}

export class SlotConnections {
  readonly #name: string;
  readonly #named = new WeakSet<Connection>();
  readonly #naming = new WeakMap<Connection, Promise<void>>();

  constructor(jobId: string) {
    this.#name = prefix + jobId;
  }

  /** What a request must await, so that the name arrives first and requests keep their order. A node may deny the name. */
  before(
    connection: Connection,
    commands: Commands,
    send: (commands: Commands) => Promise<Reply[]>,
  ): Promise<void> | undefined {
    if (this.#named.has(connection)) return undefined;
    if (this.#naming.has(connection) || !changesSlots(commands)) return this.#naming.get(connection);
    const naming = send([['CLIENT', 'SETNAME', this.#name]])
      .then(([reply]) => {
        if (!(reply instanceof ReplyError && reply.isPassing)) this.#named.add(connection);
      })
      .finally(() => this.#naming.delete(connection));
    this.#naming.set(connection, naming);
    return naming;
  }
}

interface Closing {
  readonly jobId: string;
  readonly ignoresLocks: boolean;
  /** This run has withdrawn commands, which a proxy may still deliver. */
  readonly includesOwn: boolean;
}

/** Spares the runs that have a lock on this node, unless `ignoresLocks`. Does nothing if the node does not answer. */
export function closeEarlierRuns(
  node: NodeClient,
  { jobId, ignoresLocks, includesOwn }: Closing,
  options: RequestOptions,
): Promise<void> {
  const select = (clients: readonly ListedClient[]): ListedClient[] => {
    const locks = ignoresLocks ? [] : clients.flatMap((client) => lockOf(client) ?? []);
    const running = [jobId, ...locks.filter(({ hasExpired }) => !hasExpired).map((lock) => lock.jobId)];
    const spared = running.filter((id) => !includesOwn || id !== jobId);
    return clients.filter(
      ({ name }) => name.startsWith(prefix) && !spared.includes(name.slice(prefix.length)),
    );
  };
  return close(node, select, options).catch(ifFailed(undefined));
}

/** For a run that gives up a move. Those connections that it still uses are opened again. Throws a TribError. */
export function closeAbandoned(node: NodeClient, jobId: string): Promise<void> {
  const isAbandoned = ({ name, idleSeconds }: ListedClient) => name === prefix + jobId && idleSeconds > 0;
  return close(node, (clients) => clients.filter(isAbandoned), { repeatable: true });
}

async function close(
  node: NodeClient,
  select: (clients: readonly ListedClient[]) => ListedClient[],
  options: RequestOptions,
): Promise<void> {
  const [list] = await node.pipeline([['CLIENT', 'LIST', 'TYPE', 'normal']], options);
  const kills = select(list instanceof ReplyError ? [] : parseClients(String(list))).map(({ id }) => [
    'CLIENT',
    'KILL',
    'ID',
    id,
  ]);
  if (kills.length > 0) await node.pipeline(kills, options);
}
