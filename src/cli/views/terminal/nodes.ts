/** Lists the nodes on a terminal, with replicas below their master, and a summary of the cluster. */

import { sharedPlace } from '../../../cluster/findings/like-findings.ts';
import { shortNames } from '../../../cluster/model/node-names.ts';
import { amountOf, type SortKey, sortedNodes } from '../../../cluster/model/node-order.ts';
import {
  type ClusterNode,
  hasAddress,
  inOrder,
  nameOfNode,
  replicasOf,
  type Topology,
} from '../../../cluster/model/topology.ts';
import { shortVersion } from '../../../cluster/model/versions.ts';
import { nameOfPlace } from '../../../cluster/placement/master-spread.ts';
import { describeMigration, migrationsIn } from '../../../cluster/slots/migrations.ts';
import { byteCount } from '../../../core/byte-count.ts';
import { groupBy, minBy } from '../../../core/collections.ts';
import { capital } from '../../../core/sentence.ts';
import { shortList } from '../../../core/short-list.ts';
import { distinctTexts, say, type Text } from '../../../core/text.ts';
import { formatAddress, mention } from '../../../protocol/text/addresses.ts';
import { nameOfServer } from '../../../protocol/text/server-replies.ts';
import type { Session } from '../../session.ts';
import { byMaster, stateOf } from '../node-table.ts';
import type { Colour } from '../style.ts';
import { type Column, columns } from './columns.ts';
import { summary } from './health.ts';
import { notice, paragraph, shortRanges } from './text.ts';

/** Of a table, on a terminal of 24 rows. */
const rowsOnScreen = 19;
const epochSpare = 4;
/** From this share of maxmemory on, the memory and the limit stay in the table. */
const nearlyFull = 0.8;

/** `pidOf`: for an additional column with the process ID of an address. */
export function nodeLines(
  topology: Topology,
  session: Session,
  pidOf?: (address: string) => string,
  sort?: SortKey,
): string[] {
  const nodes = byMaster(topology, sort);
  const isReplica = ({ masterId }: ClusterNode): boolean => masterId !== undefined;
  const cells = (cellOf: (node: ClusterNode) => string): string[] => nodes.map(cellOf);
  const table: Column[] = [
    {
      head: 'node',
      cells: nodes.map((node) => say`${isReplica(node) ? `${session.signs.branch} ` : ''}${mention(node)}`),
    },
    {
      head: 'address',
      cells: cells((node) =>
        shortNames(topology.nodes).has(node.id) && hasAddress(node) ? nameOfNode(node) : '',
      ),
      spare: -1,
    },
    { head: 'zone', cells: cells((node) => nameOfPlace(node, 'zone')), spare: -2 },
    { head: 'id', cells: cells(({ id }) => id.slice(0, 8)), colour: 'dim', spare: pidOf ? 4 : 0 },
    // The branch before a replica shows its role too.
    { head: 'role', cells: cells(({ role }) => role), ...(!pidOf && { spare: 5 }) },
    {
      head: 'slots',
      cells: cells((node) => (isReplica(node) ? '' : String(node.slotCount))),
      align: 'right',
    },
    { head: 'keys', cells: cells(({ view }) => String(view?.keyCount ?? '')), align: 'right' },
    ...memoryColumns(nodes),
    { head: 'state', cells: cells(stateOf), colour: stateColour },
    { head: 'pid', cells: cells(({ address }) => pidOf?.(formatAddress(address)) ?? ''), align: 'right' },
    { head: 'ranges', cells: cells(({ slots }) => shortRanges(slots, 2).replace(', ', ',')), spare: 3 },
    {
      head: 'version',
      cells: cells(({ view }) => (versionsIn(topology).length > 1 ? (shortVersion(view) ?? '') : '')),
      spare: 1,
    },
    {
      head: 'epoch',
      cells: cells(({ configEpoch }) => String(configEpoch)),
      align: 'right',
      spare: pidOf ? 2 : epochSpare,
    },
  ];
  const lines = columns(table, session, 0);
  if (pidOf !== undefined || hasColumn(lines, 'epoch')) return lines;
  // Other columns give way only if the epoch then fits. Ranges that are hidden anyway need no room.
  const spared = [...(hasColumn(lines, 'ranges') ? [] : ['ranges']), ...uniformHeads(table, nodes)];
  const tighter = columns(beforeEpoch(table, spared), session, 0);
  return hasColumn(tighter, 'epoch') ? tighter : lines;
}

function hasColumn([heads = '']: readonly string[], head: string): boolean {
  return heads.includes(head);
}

/** Has these columns hidden in their order, after the role and before the epoch. */
function beforeEpoch(table: readonly Column[], heads: readonly string[]): Column[] {
  return table.map((column) => {
    const at = heads.indexOf(column.head);
    return at < 0 ? column : { ...column, spare: epochSpare + 1 / (at + 2) };
  });
}

/** Lists the columns that repeat one value, the least useful first. A value that is bad news is left out. */
function uniformHeads(table: readonly Column[], nodes: readonly ClusterNode[]): string[] {
  const hasMemoryLeft = nodes.every((node) => shareOfLimit(node) < nearlyFull);
  const isHarmless = {
    limit: hasMemoryLeft,
    state: nodes.every((node) => stateOf(node) === 'ok'),
    memory: hasMemoryLeft,
    keys: true,
    slots: nodes.some(({ slotCount }) => slotCount > 0),
  };
  return Object.entries(isHarmless).flatMap(([head, harmless]) => {
    const cells = table.find((column) => column.head === head)?.cells.filter((cell) => cell !== '') ?? [];
    return harmless && cells.length > 1 && distinctTexts(cells).length === 1 ? head : [];
  });
}

function shareOfLimit({ view }: ClusterNode): number {
  return view?.memory?.maxBytes ? view.memory.usedBytes / view.memory.maxBytes : 0;
}

/** Output of `trib nodes`. */
export function nodesLines(topology: Topology, session: Session, sort?: SortKey): string[] {
  const moving = (migrationsIn(topology) ?? []).flatMap((migration) =>
    notice('note', describeMigration(topology, migration), session),
  );
  return [
    ...nodeLines(topology, session, undefined, sort),
    '',
    ...highlights(topology, topology.nodes, sort, session),
    ...moving,
    ...paragraph([summary(topology), versionsIn(topology).join(' and ')].join(', '), session, {
      colour: 'dim',
    }),
  ];
}

/** Output of `trib info`. */
export function infoLines(topology: Topology, session: Session, sort?: SortKey): string[] {
  const masters = sortedNodes(topology, sort).filter(({ role }) => role === 'master');
  const keys = masters.map(({ view }) => view?.keyCount);
  const total = keys.reduce((sum: number, count) => sum + (count ?? 0), 0);
  const share = (count: number | undefined): string =>
    count === undefined || total === 0 ? '' : `${Math.round((count / total) * 100)}%`;
  return [
    ...columns(
      [
        { head: 'master', cells: masters.map(mention) },
        { head: 'keys', cells: keys.map((count) => String(count ?? '?')), align: 'right' },
        { head: '', cells: keys.map(share), align: 'right', colour: 'dim' },
        { head: 'slots', cells: masters.map(({ slotCount }) => String(slotCount)), align: 'right' },
        {
          head: 'replicas',
          cells: masters.map(({ id }) => replicaCell(replicasOf(topology, id))),
          align: 'right',
        },
        ...memoryColumns(masters),
      ],
      session,
      0,
    ),
    '',
    ...highlights(topology, masters, sort, session),
    session.paint('dim', summary(topology)),
  ];
}

function replicaCell(replicas: readonly ClusterNode[]): string {
  const { length } = replicas.filter(({ view }) => view !== undefined);
  return length === replicas.length ? String(length) : `${length} of ${replicas.length}`;
}

/** Repeats what the reader looks for below a table whose top has scrolled away. `rows`: its nodes. */
function highlights(
  topology: Topology,
  rows: readonly ClusterNode[],
  sort: SortKey | undefined,
  session: Session,
): string[] {
  if (rows.length <= rowsOnScreen) return [];
  const troubled = [...groupBy(inOrder(topology), stateOf)].filter(([state]) => state !== 'ok');
  return [
    ...fullest(topology, sort === undefined || sort === 'name' ? 'memory' : sort).flatMap((text) =>
      notice('note', text, session),
    ),
    ...troubled.flatMap(([state, nodes]) =>
      notice(
        'warning',
        say`${capital(state)}${sharedPlace(topology, nodes)}: ${shortList(nodes.map(mention))}`,
        session,
      ),
    ),
  ];
}

function fullest(topology: Topology, key: Exclude<SortKey, 'name'>): Text[] {
  const masters = sortedNodes(topology, key).filter(
    (node) => node.role === 'master' && amountOf(node, key) !== undefined,
  );
  const describe = (node: ClusterNode): Text => {
    const amount = amountOf(node, key) ?? 0;
    const ofLimit = shareOfLimit(node) === 0 ? '' : `, ${Math.round(100 * shareOfLimit(node))}% of its limit`;
    return say`${mention(node)} has ${key === 'memory' ? byteCount(amount) + ofLimit : amount}.`;
  };
  const [largest, tightest] = [masters[0], minBy(masters, (node) => -shareOfLimit(node))];
  return [
    ...(largest ? [say`Most ${key}: ${describe(largest)}`] : []),
    ...(tightest && tightest !== largest && key === 'memory'
      ? [say`Nearest to maxmemory: ${describe(tightest)}`]
      : []),
  ];
}

function memoryColumns(nodes: readonly ClusterNode[]): Column[] {
  const memories = nodes.map(({ role, view }) => (role === 'master' ? view?.memory : undefined));
  const limit = (bytes: number): string => (bytes === 0 ? 'none' : byteCount(bytes));
  return [
    { head: 'memory', cells: memories.map((one) => (one ? byteCount(one.usedBytes) : '')), align: 'right' },
    { head: 'limit', cells: memories.map((one) => (one ? limit(one.maxBytes) : '')), align: 'right' },
  ];
}

/** Versions of the reachable nodes, such as "Redis 7.0.15". */
function versionsIn({ nodes }: Topology): string[] {
  const found = nodes.flatMap(({ view }) =>
    view === undefined ? [] : view.isBundled ? 'bundled nodes' : nameOfServer(view),
  );
  return [...new Set(found)].sort();
}

export function stateColour(state: string): Colour | undefined {
  if (state === 'ok') return 'green';
  return state === 'unreachable' || state === 'failing' ? 'red' : 'yellow';
}
