/** Reads from the statistics of sources and targets what can have removed keys since the preflight. */

import type { NodeClient } from '../../client/node-client.ts';
import {
  addEvictions,
  type Evictions,
  evictionsBetween,
  noEvictions,
} from '../../cluster/settings/eviction.ts';
import { memoryOf } from '../../cluster/settings/memory.ts';
import { sumOf } from '../../core/collections.ts';
import type { TargetGuard } from '../../guards/target-guard.ts';
import { type Flow, type Server, serversOf } from '../../preflight/facts.ts';
import { isIntact, readingOf } from '../../protocol/text/history.ts';
import { commandStats, type InfoFields } from '../../protocol/text/info.ts';
import {
  areContinuous,
  askInfo,
  askRemovals,
  expiriesBetween,
  importCallsBetween,
  mayHaveSetExpiry,
  type Removals,
  unknownRemovals,
} from '../../survey/removals.ts';
import type { Recount } from './recount.ts';

/** Undefined if a server has restarted, has failed over, or has reset its statistics. */
type ClientRemovals = Removals | 'hidden' | undefined;

interface Common {
  readonly removals: Removals;
  readonly evictions: Evictions;
  readonly mayHaveSetExpiry: boolean;
}

interface OfServer extends Common {
  readonly byClients: ClientRemovals;
  readonly importCalls: number;
}

interface Statistics extends Common {
  /** The removals by clients on the targets. */
  readonly onTargets: ClientRemovals;
  /** The removals on the targets, without the calls that an atomic migration may have made. */
  readonly besideImport: Removals | undefined;
  /** The calls that an atomic migration has made for certain. */
  readonly importCalls: number;
}

const ofUnknownServer: OfServer = {
  removals: unknownRemovals,
  evictions: noEvictions,
  mayHaveSetExpiry: true,
  byClients: undefined,
  importCalls: 0,
};

export async function askStatistics(
  flows: readonly Flow[],
  guards: readonly TargetGuard[],
  recount: Recount,
): Promise<Statistics> {
  const servers = serversOf(flows);
  const isSource = (server: Server | undefined): boolean =>
    server !== undefined && flows.every(({ target }) => target !== server);
  const all = await Promise.all(servers.map((server) => askServer(server, !isSource(server), recount)));
  // The successor of a target has no statistics from before the plan.
  const sampled = guards.filter(({ spotCheck }) => spotCheck.of.any.arrivals.asked > 0);
  if (sampled.some((guard) => servers.every(({ id }) => id !== guard.id))) all.push(ofUnknownServer);
  const sources = all.filter((_, index) => isSource(servers[index]));
  const targets = all.filter((_, index) => !isSource(servers[index]));
  const ofTargets = targets.map(({ byClients }) => byClients);
  const known = ofTargets.filter((one) => typeof one === 'object');
  const whole = known.length === ofTargets.length ? addRemovals(known) : 'hidden';
  return {
    removals: addRemovals(all.map(({ removals }) => removals)),
    evictions: addEvictions(...all.map(({ evictions }) => evictions)),
    mayHaveSetExpiry: all.some((one) => one.mayHaveSetExpiry),
    onTargets: ofTargets.includes(undefined) ? undefined : whole,
    besideImport:
      whole === 'hidden'
        ? undefined
        : {
            ...whole,
            counted: Math.max(0, whole.counted - sumOf(targets, ({ importCalls }) => importCalls)),
          },
    importCalls: callsOfImport(all, sources),
  };
}

/** A target counts the commands of its import like those of clients. Only idle sources show that they are the import's. */
function callsOfImport(all: readonly OfServer[], sources: readonly OfServer[]): number {
  const isIdle = ({ byClients, mayHaveSetExpiry }: OfServer): boolean =>
    typeof byClients === 'object' && byClients.counted === 0 && !mayHaveSetExpiry;
  return sources.length > 0 && sources.every(isIdle) ? sumOf(all, ({ importCalls }) => importCalls) : 0;
}

async function askServer(server: Server, isTarget: boolean, recount: Recount): Promise<OfServer> {
  const ask = async (client: NodeClient): Promise<OfServer> => {
    const answer = await askInfo(client);
    if (isTarget) await recount.noteLaterInfo(server, answer);
    const now = answer ?? new Map();
    const removals = await askRemovals(client, server.info, now);
    return {
      removals,
      evictions: evictionsBetween(memoryOf(server.info), memoryOf(now)),
      mayHaveSetExpiry: mayHaveSetExpiry(server.info, now),
      byClients: unlessInterrupted(removals, server.info, now),
      importCalls: importCallsBetween(server.info, now),
    };
  };
  return (
    (await (server.id === '' ? recount.askSource(ask) : ask(recount.pool.at(server)))) ?? ofUnknownServer
  );
}

/** Returns the removals by clients between two replies to INFO, if the server has been the same master all the time. */
function unlessInterrupted(removals: Removals, before: InfoFields, now: InfoFields): ClientRemovals {
  if (now.size === 0 || !isIntact(readingOf(before), now)) return undefined;
  if (commandStats(now).size === 0) return 'hidden';
  if (!areContinuous(before, now)) return undefined;
  return { ...removals, counted: removals.counted - expiriesBetween(before, now) };
}

function addRemovals(all: readonly Removals[]): Removals {
  return { counted: sumOf(all, ({ counted }) => counted), isBound: all.every(({ isBound }) => isBound) };
}
