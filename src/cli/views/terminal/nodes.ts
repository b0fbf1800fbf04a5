/** Lists the nodes on a terminal, with replicas below their master, and a summary of the cluster. */

import { describeMigration, migrationsIn } from '../../../cluster/migrations.ts';
import {
  type ClusterNode,
  inOrder,
  nameOfNode,
  replicasOf,
  type Topology,
} from '../../../cluster/topology.ts';
import { shortVersion } from '../../../cluster/versions.ts';
import { byteCount } from '../../../core/byte-count.ts';
import { formatAddress } from '../../../protocol/text/addresses.ts';
import { nameOfServer } from '../../../protocol/text/server-replies.ts';
import type { Session } from '../../session.ts';
import type { Colour } from '../../style.ts';
import { byMaster, stateOf } from '../node-table.ts';
import { type Column, columns } from './columns.ts';
import { summary } from './health.ts';
import { notice, shortRanges } from './text.ts';

/** `pidOf`: for an additional column with the process ID of an address. */
export function nodeLines(
  topology: Topology,
  session: Session,
  pidOf?: (address: string) => string,
): string[] {
  const nodes = byMaster(topology);
  const isReplica = ({ masterId }: ClusterNode): boolean => masterId !== undefined;
  const cells = (cellOf: (node: ClusterNode) => string): string[] => nodes.map(cellOf);
  return columns(
    [
      {
        head: 'node',
        cells: cells((node) => `${isReplica(node) ? `${session.signs.branch} ` : ''}${nameOfNode(node)}`),
      },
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
        spare: pidOf ? 2 : 4,
      },
    ],
    session,
    0,
  );
}

/** Output of `trib nodes`. */
export function nodesLines(topology: Topology, session: Session): string[] {
  const moving = (migrationsIn(topology) ?? []).flatMap((migration) =>
    notice('note', describeMigration(topology, migration), session),
  );
  return [
    ...nodeLines(topology, session),
    '',
    ...moving,
    session.paint('dim', [summary(topology), versionsIn(topology).join(' and ')].join(', ')),
  ];
}

/** Output of `trib info`. */
export function infoLines(topology: Topology, session: Session): string[] {
  const masters = inOrder(topology).filter(({ role }) => role === 'master');
  const keys = masters.map(({ view }) => view?.keyCount);
  const total = keys.reduce((sum: number, count) => sum + (count ?? 0), 0);
  const share = (count: number | undefined): string =>
    count === undefined || total === 0 ? '' : `${Math.round((count / total) * 100)}%`;
  return [
    ...columns(
      [
        { head: 'master', cells: masters.map(nameOfNode) },
        { head: 'keys', cells: keys.map((count) => String(count ?? '?')), align: 'right' },
        { head: '', cells: keys.map(share), align: 'right', colour: 'dim' },
        { head: 'slots', cells: masters.map(({ slotCount }) => String(slotCount)), align: 'right' },
        {
          head: 'replicas',
          cells: masters.map(({ id }) => String(replicasOf(topology, id).length)),
          align: 'right',
        },
        ...memoryColumns(masters),
      ],
      session,
      0,
    ),
    '',
    session.paint('dim', summary(topology)),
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
