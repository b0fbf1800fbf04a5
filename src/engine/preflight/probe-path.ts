/**
 * Tests whether MIGRATE gets from one host to another, which no setting shows if a firewall is between them. The source
 * offers a copy of one small key. The target does not import its slot, so it replies MOVED and stores nothing.
 */

import { ifFailed, ReplyError } from '../../client/command.ts';
import type { NodeClient } from '../../client/node-client.ts';
import type { ClientPool } from '../../client/pool.ts';
import { clientPortRemedy } from '../../cluster/paths.ts';
import { lineIn, nodeById, type Topology } from '../../cluster/topology.ts';
import { getOrAdd, groupBy } from '../../core/collections.ts';
import type { Way } from '../../plan/steps/step-kind.ts';
import { keySlot } from '../../protocol/slots/key-slot.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { isRoutable } from '../../protocol/text/ips.ts';
import { isSocketFailure } from '../../protocol/text/server-replies.ts';
import { askNodeTimeoutMs } from '../../survey/ask-settings.ts';
import { fetchNodes, ownLineOf, ownsAll } from '../../survey/cluster-nodes.ts';
import { askNetwork, memberIp } from '../../survey/peer-address.ts';
import { migrateCommand } from '../../transfer/migrate/migrate.ts';
import { targetForSource } from '../../transfer/migrate/target-for-source.ts';
import { type BrokenPath, type Facts, type Flow, hasSource, type WithSource } from './facts.ts';

/** If packets are dropped, the source serves no client for this long. It allows for one lost SYN. */
const maxTimeoutMs = 1500;
const maxKeyBytes = 64 * 1024;
const candidates = 8;

export class PathProbe {
  readonly #pool: ClientPool;
  /** Each pair is tested once, although the preflight runs twice. */
  readonly #results = new Map<string, Promise<BrokenPath | undefined>>();

  constructor(pool: ClientPool) {
    this.#pool = pool;
  }

  async find({ plan, flows, topology, options, dialect }: Facts): Promise<BrokenPath[]> {
    if (options.dryRun === true || plan.operation === 'fix') return [];
    // The source of Valkey's atomic migration connects as MIGRATE does. In that of Redis, the target connects.
    const isFallback = (way: Way): boolean => way === 'atomic' && dialect === 'redis';
    const ways =
      dialect === 'redis' && plan.options.engine === 'atomic' ? ['migrate'] : ['migrate', 'atomic'];
    const moves = flows
      .filter(hasSource)
      .filter(({ way, sample }) => ways.includes(way) && sample.length > 0);
    const ofSources = [...groupBy(moves, ({ source }) => source.id).values()].map(async (own) => {
      for (const flow of own) {
        const way = isFallback(flow.way) ? 'migrate' : flow.way;
        const test = () => probe({ ...flow, way }, topology, this.#pool).catch(ifFailed(undefined));
        const broken = await getOrAdd(this.#results, `${flow.source.id} ${flow.target.id}`, test);
        if (broken === undefined) continue;
        return [isFallback(flow.way) ? { ...broken, isNeeded: false, onlyFor: 'fallback' as const } : broken];
      }
      return [];
    });
    return (await Promise.all(ofSources)).flat();
  }
}

async function probe(
  flow: WithSource<Flow>,
  topology: Topology,
  pool: ClientPool,
): Promise<BrokenPath | undefined> {
  const holder = nodeById(topology, flow.source.id);
  const seen = holder?.view && lineIn(holder.view, flow.target.id);
  if (!isRoutable(seen?.ip) || seen?.ip === holder?.ip) return undefined;
  const [source, target] = [pool.at(flow.source), pool.at(flow.target)];
  const [key, address, nodeTimeoutMs] = await Promise.all([
    smallKey(source, flow.sample.slice(0, candidates)),
    targetForSource(source, target, seen),
    askNodeTimeoutMs(source),
  ]);
  const isSamePath = flow.way === 'migrate' || (await askNetwork(source))?.replication === address.transport;
  // An atomic migration uses the address of the bus, which Valkey hides behind that for clients.
  const isGuess = (await memberIp(target, seen?.ip ?? '')) === undefined;
  if (key === undefined || !isSamePath || (isGuess && flow.way === 'atomic')) return undefined;
  const timeoutMs = Math.min(maxTimeoutMs, Math.ceil(nodeTimeoutMs / 4));
  const way = {
    target: address,
    credentials: target.acceptedCredentials,
    timeoutMs,
    copy: true,
    replace: false,
  };
  const failure = async (): Promise<string | undefined> => {
    const lines = await fetchNodes(target);
    if (
      ownLineOf(lines)?.importing.length !== 0 ||
      !ownsAll(lines, source.id, [keySlot(key.toString('latin1'))])
    )
      return undefined;
    const [reply] = await source.pipeline([migrateCommand(way, [key])]);
    return reply instanceof ReplyError && isSocketFailure(reply.message) ? reply.message : undefined;
  };
  // A target that was merely busy has answered trib before the second attempt.
  const reason = (await failure()) && (await failure());
  if (reason === undefined) return undefined;
  return {
    effect: `${flow.source.name} cannot send keys to ${formatAddress(address)}`,
    cause: reason.trim(),
    remedy: isGuess
      ? 'Name the target by the address that other nodes use, or set its cluster-announce-ip to that: cluster-announce-client-ipv4 or -ipv6 hides it'
      : clientPortRemedy,
    isNeeded: true,
  };
}

async function smallKey(source: NodeClient, keys: readonly Buffer[]): Promise<Buffer | undefined> {
  const sizes = await source.pipeline(
    keys.map((key) => ['MEMORY', 'USAGE', key]),
    { repeatable: true },
  );
  return keys[sizes.findIndex((size) => typeof size === 'number' && size <= maxKeyBytes)];
}
