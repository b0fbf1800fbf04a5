/** Finds out whether a node answers, is silent, or is gone from its address. */

import { asFailure, ifFailed } from '../client/command.ts';
import { isRefused } from '../client/dial.ts';
import type { RequestOptions } from '../client/node-client.ts';
import type { ClientPool } from '../client/pool.ts';
import { OtherServer } from '../client/proof.ts';
import { advice } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import type { NodeRef } from '../plan/plan.ts';
import { mention } from '../protocol/text/addresses.ts';
import { fetchNodes } from './cluster-nodes.ts';

/**
 * "failed": it is silent, and the cluster has marked it as failed. "gone": nothing listens at its address, or another server
 * does (see `displacementOf`).
 */
export type Presence = 'there' | 'silent' | 'failed' | 'gone';

/** True if no step is to wait for the node. */
export async function isAbsent(
  node: NodeRef,
  context: { readonly pool: ClientPool },
  options?: RequestOptions,
): Promise<boolean> {
  return ['failed', 'gone'].includes(await presenceOf(node, context, options));
}

/** Checks a node without waiting for one that is gone. */
export async function presenceOf(
  node: NodeRef,
  { pool }: { readonly pool: ClientPool },
  options: RequestOptions = {},
): Promise<Presence> {
  const client = pool.at(node);
  const ask = async (): Promise<Presence> => {
    const answer = await client.pipeline([['PING']], options).catch(asFailure);
    if (Array.isArray(answer)) return 'there';
    if (isRefused(answer) || answer instanceof OtherServer) return 'gone';
    return pool.directory.livenessAt(client.address).isDown ? 'failed' : 'silent';
  };
  const first = await ask();
  // The connection may have broken long ago.
  return first === 'silent' ? ask() : first;
}

const maxAskedNodes = 3;

/** IDs of the nodes that the first few of these members report as failed. */
export async function askFailedIds(members: readonly NodeRef[], pool: ClientPool): Promise<Set<string>> {
  const ask = (member: NodeRef) => fetchNodes(pool.at(member), { timeoutMs: 1000 }).catch(ifFailed([]));
  const lines = (await Promise.all(members.slice(0, maxAskedNodes).map(ask))).flat();
  return new Set(lines.flatMap(({ id, flags }) => (flags.includes('fail') ? id : [])));
}

/** For a node that a step needs, and that does not answer. Throws a TribError if these members report it as failed. */
export async function refuseFailed(
  node: NodeRef,
  members: readonly NodeRef[],
  pool: ClientPool,
): Promise<void> {
  if ((await askFailedIds(members, pool)).has(node.id))
    throw new TribError('failed', say`${mention(node)} has failed.`, {
      hint: say`See ${advice`trib check`}.`,
    });
}

/** For a node that is gone: the error that names the server at its address, if there is one. */
export async function displacementOf(
  node: NodeRef,
  { pool }: { readonly pool: ClientPool },
): Promise<OtherServer | undefined> {
  const error = await pool.at(node).connect().catch(asFailure);
  return error instanceof OtherServer ? error : undefined;
}
