/** Sends one command to every node and reports each reply. */

import { isUtf8 } from 'node:buffer';
import { asFailure, type Command, ifFailed, NotNow, type Reply, ReplyError } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import type { Peer } from '../../client/peer.ts';
import type { ClientPool } from '../../client/pool.ts';
import { hasAddress, type Topology } from '../../cluster/model/topology.ts';
import type { SeededOptions } from '../../context/options.ts';
import { within } from '../../core/clock.ts';
import { TribError } from '../../core/errors.ts';
import { escapeBytes, escapedLength } from '../../core/escape.ts';
import { enforce, limits, OverLimit } from '../../core/limits.ts';
import { quotedInput } from '../../core/secrets.ts';
import { isDeclined } from '../../engine/approval.ts';
import { membersOf, withContext, withoutWaiting } from '../../engine/with-context.ts';
import { finishedWithoutMoves, type TribEvent } from '../../events/events.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { findMasterNamed } from '../../sentinel/find.ts';
import { serversOf } from '../../sentinel/group.ts';
import {
  findListedSentinel,
  findListedServer,
  refuseOtherGroups,
  surveySentinel,
} from '../../survey/sentinels.ts';
import { surveySeed, unlessSentinel } from '../../survey/survey.ts';
import { ignoresDatabase, isReport, onlyReads } from './kinds.ts';
import { shutDown } from './shutdown.ts';

const groups = ['all', 'masters', 'replicas', 'sentinels'] as const;

export interface CallOptions extends SeededOptions {
  /** The command and its arguments, such as `['CONFIG', 'GET', 'maxmemory']`. */
  readonly command: Command;
  /**
   * Which nodes get the command. Default: "all". With Sentinels, that means the masters and replicas, or the
   * Sentinels if the command is SENTINEL.
   */
  readonly only?: (typeof groups)[number] | undefined;
  /** With Sentinels: the name of the master whose nodes are called. Undefined: all. */
  readonly master?: string | undefined;
  /** The database in which the command runs. Default: 0. */
  readonly database?: number | undefined;
  /** Reply timeout of a node. */
  readonly timeoutMs?: number | undefined;
}

/** Replies are reported in the order of the nodes; later ones in order of arrival. */
const orderedMs = 200;

type Replied = TribEvent & { readonly type: 'replied' };

/**
 * Ends with a "finished" event; `ok` if no node failed or replied with an error. Uses the seed's list of nodes
 * without surveying them first, so that a node that hangs does not delay the others.
 */
export function call(options: CallOptions): AsyncGenerator<TribEvent, void> {
  const exact = { ...membersOf(options), client: { ...options.client, exactIntegers: true } };
  return withContext(withoutWaiting(exact), async function* ({ pool, clock, emit, signal, elapsedMs }) {
    if (!groups.includes(options.only ?? 'all'))
      throw new TribError(
        'usage',
        `only takes one of ${groups.join(', ')}, not ${quotedInput(options.only ?? '')}.`,
      );
    const cluster = await unlessSentinel(surveySeed(pool, options.seeds));
    const wanted = await nodesToCall(pool, cluster, options);
    if (options.dryRun && !(await isHarmless(pool, wanted, options.command)))
      return yield { ...finishedWithoutMoves('call', true, elapsedMs()), outcome: 'planned', changed: false };
    const asks = options.approve !== undefined && !(await isHarmless(pool, wanted, options.command));
    if (
      asks &&
      (await isDeclined('call', cluster ?? { seed: options.seeds[0] as Address, nodes: [] }, options))
    )
      return yield {
        ...finishedWithoutMoves('call', false, elapsedMs()),
        outcome: 'declined',
        changed: false,
      };
    if (signal.aborted)
      return yield {
        ...finishedWithoutMoves('call', false, elapsedMs()),
        outcome: 'interrupted',
        changed: false,
      };
    const replies = new Map<number, Replied>();
    const answering: Callee[] = [];
    let shown = 0;
    let inOrder = true;
    const show = (): void => {
      for (const [index, reply] of [...replies].sort(([a], [b]) => a - b)) {
        if (inOrder && index !== shown) return;
        replies.delete(index);
        shown++;
        emit(reply);
      }
    };
    const asking = wanted.map(async (node, index) => {
      const reply = await ask(pool, node, options, () => answering.push(node));
      replies.set(index, reply);
      show();
      return reply.ok;
    });
    const all = Promise.all(asking);
    await within(clock, orderedMs, all);
    inOrder = false;
    show();
    const ok = (await all).every(Boolean);
    const mayChange = !options.dryRun && wanted.length > 0 && !isReport(options.command);
    // A read of a key gets MOVED from all masters but its owner. That must not count as a refused change.
    const changed = mayChange && (ok || !(await isHarmless(pool, answering, options.command)));
    yield { ...finishedWithoutMoves('call', ok, elapsedMs()), changed };
  });
}

interface Callee {
  readonly address: Address;
  /** Throws a TribError. */
  readonly find: () => Peer | Promise<Peer>;
}

async function nodesToCall(
  pool: ClientPool,
  topology: Topology | undefined,
  { seeds, only = 'all', command, master, timeoutMs }: CallOptions,
): Promise<Callee[]> {
  const isWanted = ({ role }: { readonly role: string }): boolean => only === 'all' || only === `${role}s`;
  if (topology !== undefined) {
    if (only === 'sentinels' || master !== undefined)
      throw new TribError('usage', '--sentinels and --master need a Sentinel as HOST:PORT.');
    return topology.nodes.filter(isWanted).map((node) => ({ address: node.address, find: () => node }));
  }
  const group = await surveySentinel(pool, seeds);
  await refuseOtherGroups(pool, group, seeds);
  const masters = master === undefined ? group.masters : [findMasterNamed(group, master)];
  if (only === 'sentinels' || (only === 'all' && /^sentinel$/i.test(String(command[0]))))
    return group.sentinels.map((one) => ({
      address: one.address,
      find: () => findListedSentinel(pool, one),
    }));
  return masters
    .flatMap(serversOf)
    .filter(isWanted)
    .map((one) => ({
      address: one.address,
      find: () => findListedServer(pool, group, one, { timeoutMs }),
    }));
}

/** A dry run sends only a command that reads. */
async function isHarmless(pool: ClientPool, callees: readonly Callee[], command: Command): Promise<boolean> {
  const reads = async ({ find }: Callee): Promise<boolean> => onlyReads(pool.at(await find()), command);
  for (const callee of callees.filter(hasAddress)) {
    const answer = await reads(callee).catch(ifFailed(undefined));
    if (answer !== undefined) return answer;
  }
  return false;
}

async function ask(
  pool: ClientPool,
  callee: Callee,
  { command, database = 0, timeoutMs }: CallOptions,
  onAnswer: () => void,
): Promise<Replied> {
  const { address } = callee;
  if (!hasAddress(callee)) return failed(address, 'Its address is unknown.');
  const send = async (client: NodeClient): Promise<Reply> =>
    (await client.pipeline([command], { timeoutMs, verbatim: true }))[0] ?? null;
  const sendProven = async (): Promise<Reply> => {
    const client = pool.at(await callee.find()).in(ignoresDatabase(command) ? 0 : database);
    const isShutdown = /^shutdown$/i.test(String(command[0]));
    return isShutdown ? shutDown(client, () => send(client), pool.clock, timeoutMs) : send(client);
  };
  try {
    let reply = await sendProven().catch((error: unknown) => {
      if (error instanceof NotNow && error.cause instanceof ReplyError) return error.cause;
      throw error;
    });
    // A server cannot tell who it is while a script runs, and this command ends only a script that has written nothing.
    if (
      reply instanceof ReplyError &&
      reply.state === 'busy' &&
      /^(script|function),kill$/i.test(command.join())
    )
      reply = await send(pool.whoeverIsAt(address));
    onAnswer();
    return { type: 'replied', node: address, ok: !(reply instanceof ReplyError), reply: plain(reply) };
  } catch (error) {
    if (error instanceof OverLimit)
      return failed(address, `The command has run, but ${error.message}. Read it with redis-cli --raw.`);
    return failed(address, asFailure(error).message);
  }
}

function failed(node: Address, reason: string): Replied {
  return { type: 'replied', node, ok: false, reply: `Failed! ${reason}` };
}

/** Converts a reply to plain data: bytes become text, escaped if they are not valid UTF-8. Throws an OverLimit. */
function plain(reply: Reply): unknown {
  if (Buffer.isBuffer(reply)) {
    const isText = isUtf8(reply);
    enforce(limits.printedValue, isText ? reply.length : escapedLength(reply));
    return isText ? reply.toString() : escapeBytes(reply);
  }
  if (reply instanceof Error) return reply.message;
  return Array.isArray(reply) ? reply.map(plain) : reply;
}
