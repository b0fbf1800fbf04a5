/**
 * Finds out what an address leads to: a node that announces it, one node by a detour such as a forwarded port, or
 * several nodes.
 */

import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { ifFailed } from '../client/command.ts';
import type { RequestOptions } from '../client/node-client.ts';
import type { Peer } from '../client/peer.ts';
import { ClientPool } from '../client/pool.ts';
import { knownAddresses } from '../cluster/model/merge.ts';
import { announcedBy, isAtOwnHostname, lineIn, type NodeView } from '../cluster/model/topology.ts';
import { orWithFlag } from '../core/advice.ts';
import { groupBy } from '../core/collections.ts';
import { TribError } from '../core/errors.ts';
import { ifSystemError } from '../core/expected-errors.ts';
import { forEitherSide } from '../core/sides.ts';
import { joinText, say } from '../core/text.ts';
import { type Address, formatAddress, isLoopback, mention, sameAddress } from '../protocol/text/addresses.ts';
import { runIdOf } from '../protocol/text/history.ts';
import { type InfoFields, parseInfo } from '../protocol/text/info.ts';

/**
 * A balancer that picks one of three nodes at random stays unnoticed once in 729 times. The proof then still holds.
 * A balancer that always picks the same node looks like a forwarded port.
 */
const trials = 6;
const trialTimeoutMs = 2000;
const maxNamed = 6;

/** An address leads to a different node with each connection. `view` is that of one of them. */
export class SharedAddress extends TribError {
  readonly view: NodeView;

  constructor(view: NodeView) {
    super('usage', say`${mention(view.address)} leads to several nodes, as a load balancer does.`, {
      hint: 'Name the node by its own address or its ID.',
    });
    this.view = view;
  }
}

/** Records in the directory how the node of a view was reached. True for the address that it announces, or a name of that. Throws a SharedAddress. */
export async function noteAddress(pool: ClientPool, view: NodeView): Promise<boolean> {
  const { id, address, runId } = view;
  const { directory } = pool;
  if (runId !== undefined) directory.noteRunId(id, runId);
  if (directory.isShared(address)) throw new SharedAddress(view);
  const announced = announcedBy(view);
  const detour = directory.detours.get(id);
  const isKnown = detour !== undefined && sameAddress(detour.address, address);
  if (announced !== undefined && (sameAddress(announced, address) || (await isNameOf(pool, view)))) {
    directory.detours.delete(id);
    return true;
  }
  const mayBeOwn =
    announced === undefined &&
    lineIn(view, id)?.port === address.port &&
    (isLoopback(address.host) || (await ipsOf(pool, address.host)).length < 2);
  if (!isKnown && !mayBeOwn && !isAtOwnHostname(view) && (await leadsElsewhereToo(pool, view))) {
    directory.noteShared(address);
    throw new SharedAddress(view);
  }
  directory.detours.set(id, { address, announced });
  return false;
}

/** True if the address of a view is the announced one under a name that has no other record. */
async function isNameOf(pool: ClientPool, view: NodeView): Promise<boolean> {
  const own = lineIn(view, view.id);
  const { host, port } = view.address;
  if (own?.port !== port || isIP(host) !== 0) return false;
  const ips = (await ipsOf(pool, host)).filter((ip) => isIP(ip) === isIP(own.ip));
  // A hostname for outside clients leads to another address than that of the bus.
  return ips.length === 0 ? host === own.hostname : ips.every((ip) => ip === own.ip);
}

async function leadsElsewhereToo(pool: ClientPool, { address, runId }: NodeView): Promise<boolean> {
  const ips = isIP(address.host) === 0 ? await ipsOf(pool, address.host) : [];
  // A resolver may return the records of a name in the same order each time.
  const hosts = ips.length > 1 ? ips : [address.host];
  const connectTimeoutMs = Math.min(pool.options.connectTimeoutMs, trialTimeoutMs);
  using own = new ClientPool({ ...pool.options, retryTimeoutMs: 0, connectTimeoutMs }, pool.clock);
  const answers = Array.from({ length: trials }, async (_, trial) => {
    const client = own.whoeverIsAt({ ...address, host: hosts[trial % hosts.length] ?? '' }).lane(trial + 1);
    const reply = await client.call(['INFO', 'server'], { timeoutMs: trialTimeoutMs }).catch(ifFailed(''));
    return runIdOf(parseInfo(String(reply))) ?? runId;
  });
  return (await Promise.all(answers)).some((other) => other !== runId);
}

/** Empty if the name does not resolve, and behind a proxy, which has its own names. */
export async function ipsOf({ options }: ClientPool, host: string): Promise<string[]> {
  if (isIP(host) !== 0) return [host];
  if (host === '' || options.proxy !== undefined) return [];
  const found = await lookup(host, { all: true }).catch(ifSystemError([]));
  return found.map(({ address }) => address);
}

/** The addresses behind those of the seeds that have several records, as a headless Service has. */
export async function recordsOf(pool: ClientPool, seeds: readonly Address[]): Promise<Address[]> {
  const ofSeed = async ({ host, port }: Address): Promise<Address[]> =>
    [...groupBy(new Set(await ipsOf(pool, host)), isIP).values()]
      .filter((ofFamily) => ofFamily.length > 1)
      .flatMap((ips) => ips.map((ip) => ({ host: ip, port })));
  return (await Promise.all(seeds.map(ofSeed))).flat();
}

/** trib reaches a cluster only at a shared address. */
export class OnlyBalancer extends TribError {
  constructor(view: NodeView) {
    const names = [...knownAddresses([view]).values()].map(formatAddress).sort();
    const more = names.length > maxNamed ? ` and ${names.length - maxNamed} more` : '';
    super(
      'connect',
      say`${mention(view.address)} leads to several nodes, as a load balancer does, and trib reaches none of them at its own address: ${joinText(names.slice(0, maxNamed).map(mention), ', ')}${more}.`,
      {
        hint: forEitherSide(({ flag }) =>
          orWithFlag(
            say`trib needs a connection to each node. Run it inside their network, add ${flag('proxy')}, or forward a port to each node and list them all.`,
            flag('proxy').words,
          ),
        ),
      },
    );
  }
}

/** The error for a list of addresses that lead to different data sets. */
export function notTogether(one: Address, other: Address): TribError {
  const names = say`${mention(one)} and ${mention(other)}`;
  return new TribError('usage', say`${names} do not belong together.`, {
    hint: 'List only nodes of one cluster, Sentinels of one group, or a master and its replicas. Run the command once for each data set.',
  });
}

export interface FoundServer extends Peer {
  readonly info: InfoFields;
}

/** Returns the server that answers at an address, with the default sections of its INFO. Throws a TribError. */
export async function findServer(
  pool: ClientPool,
  { host, port }: Address,
  options: RequestOptions = { repeatable: true },
): Promise<FoundServer> {
  const address = { host, port };
  const client = pool.whoeverIsAt(address);
  const info = await client.info(undefined, options);
  const id = runIdOf(info) ?? '';
  client.noteRunId(id);
  return { id, address, info };
}

/** The server that a plan names. Plans of earlier versions have no `id`: they mean whichever is at the address. */
export async function serverOfPlan(
  pool: ClientPool,
  address: Address,
  id: string | undefined,
): Promise<Peer> {
  return id === undefined ? findServer(pool, address) : { id, address };
}
