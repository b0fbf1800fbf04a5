/** Groups connections by host, user and name, and ranks the groups by the share of a node that they take. Pure. */

import { setsToSum } from '../../core/alike.ts';
import { groupBy, minBy, sumOf } from '../../core/collections.ts';
import { escapeKey } from '../../core/escape.ts';
import type { ClientGroup, ClientSum, ClientsReport } from '../../plan/load-reports.ts';
import { hostOfClient, type ListedClient } from '../../protocol/text/client-list.ts';

export interface NodeLimits {
  readonly node: string;
  readonly maxClients: number | null;
  readonly memoryBytes: number;
}

/** The connections of one group to one node. */
export interface Share {
  readonly of: NodeLimits;
  readonly host: string;
  readonly user: string;
  readonly name: string;
  connections: number;
  idle: number;
  blocked: number;
  bufferBytes: number;
  largest: ClientGroup['largest'];
  readonly commands: Map<string, number>;
}

const idleSeconds = 60;
const defaultMaxClients = 10_000;
/** A host with more names probably numbers its connections, which would hide a leak among many rows. */
const maxNames = 10;

/** `ownId`: the reply to CLIENT ID. If that is denied, trib's connection is the newest that has just asked for the list. */
export function withoutOwn(clients: readonly ListedClient[], ownId: unknown): ListedClient[] {
  const own = clients.findLast(({ id, command, idleSeconds }) =>
    typeof ownId === 'number'
      ? id === String(ownId)
      : idleSeconds === 0 && ['client', 'client|list'].includes(command),
  );
  return clients.filter((client) => client !== own);
}

export function sharesOf(clients: readonly ListedClient[], of: NodeLimits): Share[] {
  const shares = new Map<string, Share>();
  for (const client of clients) {
    const { id, user, bufferBytes, command, isBlocked } = client;
    const [host, name] = [hostOfClient(client.address), client.isServer ? '(replication)' : client.name];
    const largest = { node: of.node, id, bufferBytes };
    const share = shares.getOrInsertComputed(`${host} ${user} ${name}`, () => ({
      ...{ of, host, user, name, largest, commands: new Map() },
      ...{ connections: 0, idle: 0, blocked: 0, bufferBytes: 0 },
    }));
    share.connections++;
    share.idle += Number(client.idleSeconds >= idleSeconds && !isBlocked);
    share.blocked += Number(isBlocked);
    share.bufferBytes += bufferBytes;
    share.commands.set(command, (share.commands.get(command) ?? 0) + 1);
    if (bufferBytes > share.largest.bufferBytes) share.largest = largest;
  }
  return [...shares.values()];
}

interface Weighed {
  readonly group: ClientGroup;
  readonly weight: number;
  /** Not escaped. */
  readonly name: string;
  readonly shares: readonly [Share, ...Share[]];
}

export function groupsOf(all: readonly Share[]): Pick<ClientsReport, 'groups' | 'sums'> {
  const groups = [...groupBy(all, ({ host, user }) => `${host} ${user}`).values()].flatMap((shares) => {
    const isNumbered = new Set(shares.map(({ name }) => name)).size > maxNames;
    const nameOf = ({ name }: Share): string => (isNumbered ? withoutNumbers(name) : name);
    return Array.from(groupBy(shares, nameOf), ([name, own]) => groupOf(name, own));
  });
  const kindOf = ({ group, name }: Weighed): string => `${group.user} ${withoutNumbers(name)}`;
  const sums = setsToSum(groups, kindOf, ({ weight }) => weight).map(addUp);
  return {
    groups: groups.sort((a, b) => b.weight - a.weight).map(({ group }) => group),
    sums: sums.sort((a, b) => b.weight - a.weight).map(({ sum }) => sum),
  };
}

function withoutNumbers(name: string): string {
  return name.replace(/[\da-f-]{8,}|\d+/gi, '<n>');
}

function addUp([first, ...others]: readonly [Weighed, ...Weighed[]]): { sum: ClientSum; weight: number } {
  const name = others.every((other) => other.name === first.name) ? first.name : withoutNumbers(first.name);
  const { group, weight } = groupOf(name, [...first.shares, ...others.flatMap(({ shares }) => shares)]);
  const { host, ...fields } = group;
  const hosts = [...new Set([host, ...others.map((other) => other.group.host)])];
  return { sum: { hosts, ...fields }, weight };
}

function groupOf(name: string, shares: Weighed['shares']): Weighed {
  const total = (
    field: 'connections' | 'idle' | 'blocked' | 'bufferBytes',
    some: readonly Share[] = shares,
  ): number => sumOf(some, (share) => share[field]);
  const weights = Array.from(
    groupBy(shares, ({ of }) => of),
    ([of, own]) => ({
      node: of.node,
      weight: Math.max(
        total('connections', own) / (of.maxClients ?? defaultMaxClients),
        total('bufferBytes', own) / of.memoryBytes,
      ),
    }),
  );
  const { node = '', weight = 0 } = minBy(weights, (one) => -one.weight) ?? {};
  const commands = groupBy(
    shares.flatMap((share) => [...share.commands]),
    ([command]) => command,
  );
  const [command = ''] = minBy(commands, ([, counts]) => -sumOf(counts, ([, count]) => count)) ?? [];
  const [{ host, user }] = shares;
  const group = {
    ...{ host: escapeKey(host), user: escapeKey(user), name: escapeKey(name) },
    ...{ connections: total('connections'), idle: total('idle'), blocked: total('blocked') },
    ...{ bufferBytes: total('bufferBytes'), command: escapeKey(command), node },
    largest: (minBy(shares, ({ largest }) => -largest.bufferBytes) as Share).largest,
  };
  return { group, weight, name, shares };
}
