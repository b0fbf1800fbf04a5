/** Sends CLUSTER MEET, which also makes a node tell a member its slots and epoch at once. */

import { type Command, ifFailed } from '../client/command.ts';
import type { RequestOptions } from '../client/node-client.ts';
import { type Peer, peerOfLine } from '../client/peer.ts';
import type { BusAddress } from '../cluster/addresses/endpoints.ts';
import { type Listing, listedIp } from '../cluster/addresses/listed-addresses.ts';
import { isSettled } from '../cluster/model/merge.ts';
import { lineIn } from '../cluster/model/topology.ts';
import type { Context } from '../context/context.ts';
import { allEnded } from '../core/all-ended.ts';
import { within } from '../core/clock.ts';
import { groupBy } from '../core/collections.ts';
import { BUS_PORT_OFFSET } from '../core/ports.ts';
import { fetchNodes } from '../survey/cluster-nodes.ts';
import { askNetwork, memberIp } from '../survey/peer-address.ts';

/** Each MEET opens a connection, and thousands at once keep a large cluster from answering its PINGs. */
export const maxExtraPairs = 500;
/** A node that hangs must not delay the MEETs of others. */
const answerTimeoutMs = 1000;
const maxAskedNodes = 3;
/** A move must go on with the successor of a dead target before that returns. */
const once: RequestOptions = { waitMs: 0 };

export type Pair = readonly [Peer, Peer];
export type Meeting = readonly [sender: Peer, receiver: BusAddress];
export type Means = Pick<Context, 'pool' | 'clock'>;

/**
 * Makes the first node of each pair send a packet to the second, at the address by which it knows it. This only hurries
 * gossip, so a pair is skipped if that fails or could change an address.
 */
export async function introduce(pairs: readonly Pair[], context: Means): Promise<void> {
  const { pool, clock } = context;
  const listings = new Map<string, Promise<Listing>>();
  const viewOf = (node: Peer) => listings.getOrInsertComputed(node.id, () => listingOf(node, context, once));
  const lineOn = async (node: Peer, id: string) => lineIn(await viewOf(node), id);
  // No peer uses the address that a node lists for itself behind NAT, or after it has moved.
  const isUsedByPeers = async (node: Peer, ip: string): Promise<boolean> => {
    const view = await viewOf(node);
    const peers = view.lines
      .filter(({ id }) => id !== node.id && listedIp(view, id))
      .filter(isSettled)
      .slice(0, maxAskedNodes);
    const lines = peers.map((peer) => lineOn(peerOfLine(peer), node.id).catch(ifFailed(undefined)));
    return (await Promise.all(lines)).some((line) => line?.ip === ip);
  };
  const meetingOf = async ([sender, receiver]: Pair): Promise<Meeting[]> => {
    const client = pool.at(receiver);
    const [seen, own] = await Promise.all([
      lineOn(sender, receiver.id),
      lineOn(receiver, receiver.id),
      askNetwork(client),
    ]);
    if (!seen?.ip) return [];
    if (own?.ip && own.ip !== seen.ip && (await isUsedByPeers(receiver, own.ip))) return [];
    const ip = await memberIp(client, seen.ip);
    return ip === undefined ? [] : [[sender, { ip, port: seen.port, busPort: seen.busPort }]];
  };
  const meetings = pairs
    .slice(0, maxExtraPairs)
    .map(async (pair) => (await within(clock, answerTimeoutMs, meetingOf(pair).catch(ifFailed([])))) ?? []);
  const sending = sendMeets((await Promise.all(meetings)).flat(), context, once);
  await within(clock, answerTimeoutMs, sending.catch(ifFailed(undefined)));
}

/** Throws a TribError. */
export async function sendMeets(
  meetings: readonly Meeting[],
  { pool }: Means,
  options: RequestOptions = { repeatable: true },
): Promise<void> {
  const bySender = groupBy(meetings, ([{ id }]) => id);
  await allEnded(
    Array.from(bySender.values(), (own) => pool.at(own[0][0]).callAllOrFail(own.map(meetCommand), options)),
  );
}

function meetCommand([, { ip, port, busPort }]: Meeting): Command {
  const isUsual = busPort === 0 || busPort === port + BUS_PORT_OFFSET;
  return ['CLUSTER', 'MEET', ip, port, ...(isUsual ? [] : [busPort])];
}

export async function listingOf(node: Peer, { pool }: Means, options?: RequestOptions): Promise<Listing> {
  return { id: node.id, lines: await fetchNodes(pool.at(node), options) };
}
