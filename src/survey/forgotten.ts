/** Finds out, for `--if-exists`, whether a name that matches no member means that the node has left. */

import { isIP } from 'node:net';
import { ifExpected, isTemporary } from '../client/command.ts';
import type { ClientPool } from '../client/pool.ts';
import { knowsMembers } from '../cluster/model/node-state.ts';
import { hasAddress, type NodeView, type Topology } from '../cluster/model/topology.ts';
import { seedsOf } from '../cluster/remedies/remedy.ts';
import { advice } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { quotedInput } from '../core/secrets.ts';
import { withDetails } from '../core/text.ts';
import { parseAddress } from '../protocol/text/addresses.ts';
import { findNodeAt } from './ask-node.ts';

/**
 * For a name that matches no member: returns the node if the members have forgotten it, but it was not reset. Throws a
 * TribError ("unsafe") if the name may stand for a member that is down: the name of a container resolves to nothing
 * then, or to its successor.
 */
export async function findForgotten(
  pool: ClientPool,
  topology: Topology,
  word: string,
): Promise<NodeView | undefined> {
  if (topology.nodes.some(({ address }) => String(address.port) === word))
    throw new TribError('usage', `${quotedInput(word)} is only a port. Give a node ID or host:port.`);
  if (/^[0-9a-f]{1,40}$/i.test(word)) return undefined;
  const address = /^[\w.-]+$/.test(word) ? undefined : parseAddress(word);
  const view = address && (await findNodeAt(pool, address).catch(ifExpected(isTemporary, undefined)));
  if (view !== undefined && knowsMembers(topology, view)) return view;
  const isName = isIP(address?.host ?? word) === 0;
  const candidates = topology.nodes
    .filter((node) => node.view === undefined)
    .filter((node) => !hasAddress(node) || (isName && (address ?? node.address).port === node.address.port));
  if (candidates.length === 0) return undefined;
  const seed = seedsOf(topology);
  throw new TribError(
    'unsafe',
    `${quotedInput(word)} matches no node, but may be a member that does not answer.`,
    {
      unchanged: true,
      hint: withDetails(
        'If it is, name it by its ID:',
        candidates.map(({ id }) => advice`trib del-node ${seed} ${id} --if-exists`),
      ),
    },
  );
}
