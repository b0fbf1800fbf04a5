/** Lets a new connection prove that it leads to its peer, before it carries anything else. */

import { shortId } from '../core/short-id.ts';
import { say, type Text } from '../core/text.ts';
import { type Address, formatAddress, mention } from '../protocol/text/addresses.ts';
import { replicationIdOf, runIdOf } from '../protocol/text/history.ts';
import { type InfoFields, parseInfo } from '../protocol/text/info.ts';
import { isSentinelInfo } from '../protocol/text/server-replies.ts';
import { ConnectionLost, ReplyError, refusal, refusalWithCause } from './command.ts';
import type { Connection } from './connection.ts';
import type { Directory } from './directory.ts';
import type { Peer } from './peer.ts';

/** The peer is not at its address, so it counts as unreachable. */
export class OtherServer extends ConnectionLost {
  /** `who` has answered instead of `expected`. */
  constructor(address: Address, who: string, expected: Text) {
    super(say`Another server answers at ${mention(address)}: ${who}, not ${expected}.`, {
      node: formatAddress(address),
      hint: 'trib left it alone. Either the address leads elsewhere from this host, or the server was replaced.',
    });
  }
}

export function describeServer(info: InfoFields): string {
  return `a ${isSentinelInfo(info) ? 'Sentinel' : 'server'} with run ID ${shortId(runIdOf(info) ?? '')}`;
}

export class Proof {
  readonly peer: Peer;
  readonly #directory: Directory;

  constructor(peer: Peer, directory: Directory) {
    this.peer = peer;
    this.#directory = directory;
  }

  /** Where to look if another server answers at a detour: a balancer may keep a client on one node for a while. */
  get otherAddress(): Address | undefined {
    return this.#directory.detours.get(this.peer.id)?.announced;
  }

  /** True if the server has told its run ID on this connection, and that is the peer's. */
  accepts({ runId }: Connection): boolean {
    const { id } = this.peer;
    return runId !== undefined && (runId === id || runId === this.#directory.runIds.get(id));
  }

  /**
   * Throws an OtherServer. If the server refuses to tell who it is, as while a script runs, the cause of the error is
   * its reply.
   */
  async require(connection: Connection, timeoutMs: number): Promise<void> {
    const { id, streams } = this.peer;
    const { address } = connection;
    const questions = [['INFO', 'server'], ...(streams === undefined ? [] : [['INFO', 'replication']])];
    const replies = await connection.send(questions, timeoutMs);
    const refused = replies.find((reply) => reply instanceof ReplyError);
    if (refused !== undefined) throw refusalWithCause(address, ['INFO'], refused);
    const info = parseInfo(replies.join('\n'));
    const runId = runIdOf(info) ?? '';
    connection.runId = runId;
    if (this.accepts(connection)) return;
    if (streams !== undefined) {
      if (info.get('role') !== 'master' && streams.includes(replicationIdOf(info) ?? '')) return;
      throw new OtherServer(address, describeServer(info), 'a replica in sync with this master');
    }
    const nodeId = await askNodeId(connection, timeoutMs);
    if (nodeId !== id) {
      const who = nodeId === undefined ? describeServer(info) : `node ${shortId(nodeId)}`;
      throw new OtherServer(address, who, shortId(id));
    }
    if (runId !== '') this.#directory.noteRunId(id, runId);
  }
}

/** Undefined for a server outside a cluster. */
async function askNodeId(connection: Connection, timeoutMs: number): Promise<string | undefined> {
  let command = ['CLUSTER', 'MYID'];
  let [reply] = await connection.send([command], timeoutMs);
  if (reply instanceof ReplyError && !reply.isPassing) {
    // The ACL users of the manual may lack CLUSTER MYID, but not this. In a large cluster its reply is long.
    command = ['CLUSTER', 'NODES'];
    [reply] = await connection.send([command], timeoutMs);
  }
  if (!(reply instanceof ReplyError)) return /^(\w+)(?:$| \S+ myself)/m.exec(String(reply))?.[1];
  if (reply.isPassing) throw refusal(connection.address, command, reply);
  return undefined;
}
