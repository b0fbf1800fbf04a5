/**
 * Tests whether MIGRATE gets from one host to another, which no setting shows if a firewall is between them. The source
 * offers a copy of one small key. The target does not import its slot, so it replies MOVED and stores nothing.
 * The copy can arrive minutes late, so it must be of a slot that the plan never gives to that target.
 */

import { type Command, ifFailed, type Reply, ReplyError } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import type { Peer } from '../../client/peer.ts';
import type { ClientPool } from '../../client/pool.ts';
import type { DataAddress } from '../../cluster/addresses/endpoints.ts';
import { clientPortRemedy, type PathFault } from '../../cluster/addresses/paths.ts';
import {
  type ClusterNode,
  lineIn,
  type NodeView,
  slotHolders,
  type Topology,
} from '../../cluster/model/topology.ts';
import { type Clock, within } from '../../core/clock.ts';
import { keySlot } from '../../protocol/slots/key-slot.ts';
import type { SlotSet } from '../../protocol/slots/slot-set.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { isRoutable } from '../../protocol/text/ips.ts';
import type { NodeLine } from '../../protocol/text/nodes.ts';
import { ownLineOf, ownsAll } from '../../protocol/text/nodes.ts';
import { isSocketFailure, serverHas } from '../../protocol/text/server-replies.ts';
import { askNodeTimeoutMs } from '../../survey/ask-settings.ts';
import { fetchNodes } from '../../survey/cluster-nodes.ts';
import { askNetwork, memberIp } from '../../survey/peer-address.ts';
import { migrateCommand, replyTimeoutMs } from './migrate.ts';
import { targetForOutsider, targetForSource } from './target-for-source.ts';

/** If packets are dropped, the source serves no client for this long. It allows for one lost SYN. */
const maxTimeoutMs = 1500;
const maxKeyBytes = 64 * 1024;
const candidates = 8;
/** A source that has executed the probe has sent its reply by this time. */
const replyWithinMs = 100;

/**
 * `use`: what the connection is needed for. `arriving`: the slots of `from` that the target may get. Undefined if the port is open, or
 * cannot be tested. Throws a TribError.
 */
export async function probeClientPort(
  pool: ClientPool,
  from: NodeView,
  to: Peer,
  use: 'migrate' | 'replication',
  arriving: SlotSet,
): Promise<(PathFault & { readonly address: DataAddress }) | undefined> {
  const seen = lineIn(from, to.id);
  if (!isRoutable(seen?.ip) || seen?.ip === lineIn(from, from.id)?.ip) return undefined;
  const [source, target] = [pool.at(from), pool.at(to)];
  const stays = (key: Buffer): boolean => !arriving.has(keySlot(key.latin1Slice()));
  const [key, address, nodeTimeoutMs] = await Promise.all([
    someKeys(source).then((keys) => smallKey(source, keys.filter(stays).slice(0, candidates))),
    targetForSource(source, target, seen),
    askNodeTimeoutMs(source),
  ]);
  const isSamePath = use === 'migrate' || (await askNetwork(source))?.replication === address.transport;
  // Replication uses the address of the bus, which Valkey hides behind that for clients.
  const isGuess = (await memberIp(target, seen?.ip ?? '')) === undefined;
  if (key === undefined || !isSamePath || (isGuess && use === 'replication')) return undefined;
  const timeoutMs = Math.min(maxTimeoutMs, Math.ceil(nodeTimeoutMs / 4));
  const reason = await offer(source, target, { key, address, timeoutMs }, pool.clock);
  if (reason === undefined) return undefined;
  return {
    address,
    cause: reason,
    remedy: isGuess
      ? 'Name the target by the address that other nodes use, or set its cluster-announce-ip to that: cluster-announce-client-ipv4 or -ipv6 hides it'
      : clientPortRemedy,
  };
}

/** The master that tests the port of a future master. Not the one that hands over, since all its slots go there. */
export function proberFor(master: Peer, to: Peer, topology: Topology): ClusterNode | undefined {
  const others = slotHolders(topology).filter(
    ({ id, address, view }) => id !== master.id && address.host !== to.address.host && view?.keyCount,
  );
  return others.find(({ address }) => address.host === master.address.host) ?? others[0];
}

/** The same for the source of an import. `listed`: the address that clients get. Returns the error of the source. */
export async function probeFromOutside(
  source: NodeClient,
  target: NodeClient,
  listed: Address,
  clock: Clock,
): Promise<string | undefined> {
  const [keys, lines] = await Promise.all([someKeys(source), fetchNodes(target)]);
  const key = await smallKey(source, keys.filter((one) => isRefusedBy(lines, one)).slice(0, candidates));
  const address = await targetForOutsider(source, target, listed);
  return key && offer(source, target, { key, address, timeoutMs: maxTimeoutMs }, clock);
}

/** True if the node with this CLUSTER NODES would not store the key. */
function isRefusedBy(lines: readonly NodeLine[], key: Buffer): boolean {
  const own = ownLineOf(lines);
  return own?.importing.length === 0 && !ownsAll(lines, own.id, [keySlot(key.latin1Slice())]);
}

/** Returns the error of the source if it gets no connection. */
async function offer(
  source: NodeClient,
  target: NodeClient,
  { key, address, timeoutMs }: { key: Buffer; address: DataAddress; timeoutMs: number },
  clock: Clock,
): Promise<string | undefined> {
  const failure = async (): Promise<string | undefined> => {
    if (!isRefusedBy(await fetchNodes(target), key)) return undefined;
    const way = {
      target: address,
      credentials: target.acceptedCredentials,
      timeoutMs,
      copy: true,
      replace: false,
    };
    const reply = await unlessHeld(source, migrateCommand(way, [key]), timeoutMs, clock);
    return reply instanceof ReplyError && isSocketFailure(reply.message) ? reply.message.trim() : undefined;
  };
  // A target that was merely busy has answered trib before the second attempt.
  return (await failure()) && failure();
}

/**
 * MIGRATE blocks a server other than the bundled one. So one that answers a later command first holds it back, as during a
 * pause of writes. Closing the connection then withdraws it.
 */
async function unlessHeld(
  source: NodeClient,
  migrate: Command,
  timeoutMs: number,
  clock: Clock,
): Promise<Reply | undefined> {
  using connection = await source.lane(1).connect().catch(ifFailed(undefined));
  if (connection === undefined) return undefined;
  const asking = connection.send([migrate], replyTimeoutMs(timeoutMs)).catch(ifFailed([]));
  const early = await within(clock, replyWithinMs, asking);
  if (early !== undefined) return early[0];
  const runningMs = serverHas(await source.info('server'), 'serves-during-migrate') ? timeoutMs : 0;
  return (await within(clock, runningMs + replyWithinMs, asking))?.[0];
}

async function smallKey(source: NodeClient, keys: readonly Buffer[]): Promise<Buffer | undefined> {
  const sizes = await source.pipeline(
    keys.map((key) => ['MEMORY', 'USAGE', key]),
    { repeatable: true },
  );
  return keys[sizes.findIndex((size) => typeof size === 'number' && size <= maxKeyBytes)];
}

async function someKeys(source: NodeClient): Promise<Buffer[]> {
  const [reply] = await source.pipeline([['SCAN', 0, 'COUNT', 100]], { repeatable: true });
  return Array.isArray(reply) && Array.isArray(reply[1]) ? reply[1].filter(Buffer.isBuffer) : [];
}
