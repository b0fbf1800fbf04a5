/** Draws the table of nodes, with replicas below their master. */

import type { MapSigns } from '../../cli/views/slot-map.ts';
import { cutterFor } from '../../cli/views/terminal/columns.ts';
import { nameOfNode } from '../../cluster/model/topology.ts';
import { byteCount } from '../../core/byte-count.ts';
import { plainText } from '../../core/render.ts';
import { mention } from '../../protocol/text/addresses.ts';
import type { NodeState } from './sampling/node-states.ts';
import type { WatchState } from './sampling/state.ts';
import { type Line, type Naming, type Piece, padEnd, padStart, short } from './text.ts';

interface Column {
  readonly title: string;
  readonly width: number;
  /** On a narrow terminal, columns with the highest rank are hidden first. */
  readonly rank: number;
  readonly cell: (node: NodeState) => string;
}

const columns: readonly Column[] = [
  {
    ...{ title: 'slots', width: 6, rank: 1 },
    cell: ({ role, slotCount }) => (role === 'master' ? String(slotCount) : ''),
  },
  { title: 'keys', width: 7, rank: 4, cell: ({ size }) => (size === undefined ? '' : short(size.keys)) },
  { title: 'memory', width: 8, rank: 5, cell: ({ size }) => bytes(size?.memoryBytes) },
  {
    ...{ title: 'ops/s', width: 7, rank: 2 },
    cell: ({ opsPerSecond }) => (opsPerSecond === undefined ? '' : short(opsPerSecond)),
  },
  { title: 'lag', width: 8, rank: 3, cell: ({ lagBytes }) => bytes(lagBytes) },
];
const signWidth = 2;
const roleWidth = 8;
/** Includes the gap before the column. */
const stateWidth = 11;
const narrowestNode = 20;
const widestNode = 40;

export interface Layout {
  nameOf(node: NodeState): string;
  /** Of all nodes, also those off the screen. */
  readonly names: readonly string[];
  /** 0 hides the column. */
  readonly roleWidth: number;
  readonly nodeWidth: number;
  readonly columns: readonly Column[];
}

/** Announced names can be typed only if they are whole. They may take the room of the role, which the letters show too. */
export function tableLayout({ nodes, group }: WatchState, width: number, named: Naming): Layout {
  const nameOf = (node: NodeState): string => plainText(named(mention(node)));
  const usual = { ...layoutFor(width, group === undefined), roleWidth, nameOf, names: nodes.map(nameOf) };
  const isCut = (node: NodeState): boolean =>
    nameOf(node) !== nameOfNode(node) && `  ${nameOf(node)} `.length > usual.nodeWidth;
  return nodes.some(isCut) ? { ...usual, nodeWidth: usual.nodeWidth + roleWidth, roleWidth: 0 } : usual;
}

function layoutFor(width: number, hasSlots: boolean): Pick<Layout, 'nodeWidth' | 'columns'> {
  const fixed = signWidth + roleWidth + stateWidth;
  for (let most = columns.length; ; most--) {
    const shown = columns.filter(({ rank, title }) => rank <= most && (hasSlots || title !== 'slots'));
    const nodeWidth = width - shown.reduce((sum, column) => sum + column.width, fixed);
    if (nodeWidth >= narrowestNode || most === 0)
      return { nodeWidth: Math.max(narrowestNode, Math.min(widestNode, nodeWidth)), columns: shown };
  }
}

/** `shown`: the visible rows, if not all fit. */
export function nodeHead(
  layout: Layout,
  shown: { readonly first: number; readonly last: number; readonly of: number } | undefined,
): Line {
  const title = shown === undefined ? 'node' : `node ${shown.first}-${shown.last} of ${shown.of}`;
  const titles = layout.columns.map((column) => padStart(column.title, column.width)).join('');
  return [['dim', `  ${padEnd(title, layout.nodeWidth)}${padEnd('role', layout.roleWidth)}${titles}  state`]];
}

export function isFailedMaster(node: NodeState): boolean {
  return node.role === 'master' && hasFailed(node);
}

function hasFailed({ silence, isSuspected }: NodeState): boolean {
  return silence !== undefined || isSuspected;
}

/** Failed masters, those with slots first, then failed replicas and those without a link. The others keep their order. */
export function problemsFirst(nodes: readonly NodeState[]): NodeState[] {
  const rank = (node: NodeState): number => {
    if (isFailedMaster(node)) return node.slotCount > 0 ? 0 : 1;
    if (hasFailed(node)) return 2;
    return node.link === 'down' || node.link === 'syncing' ? 3 : 4;
  };
  return nodes.toSorted((a, b) => rank(a) - rank(b));
}

/** A replica is not indented below the nodes of another shard. */
export function nodeLines({ nodes, moves }: WatchState, signs: MapSigns, layout: Layout): Line[] {
  const moving = new Set(moves.flatMap(({ sourceId, targetId }) => [sourceId, targetId]));
  const cut = cutterFor(layout.names, layout.nodeWidth - 3);
  let headId = nodes[0]?.masterId;
  return nodes.map((node) => {
    const sign = node.role === 'master' ? (signs.signOf.get(node.id) ?? ' ') : ' ';
    const colour = signs.colourOf.get(sign);
    const indent = node.role === 'replica' && node.masterId === headId ? '  ' : '';
    if (indent === '') headId = node.id;
    const name = cut(layout.nameOf(node), layout.nodeWidth - indent.length - 1);
    const cells = layout.columns.map((column) => padStart(column.cell(node), column.width)).join('');
    const text = `${padEnd(indent + name, layout.nodeWidth)}${padEnd(node.role, layout.roleWidth)}${cells}  `;
    return [
      colour === undefined ? `${sign} ` : [colour, `${sign} `],
      node.silence === undefined ? text : ['dim', text],
      stateOf(node, moving.has(node.id)),
    ];
  });
}

function bytes(count: number | undefined): string {
  if (count === undefined) return '';
  return count < 1000 ? `${count} B` : byteCount(count);
}

function stateOf(node: NodeState, isMoving: boolean): Piece {
  if (node.silence !== undefined) return ['red', 'no answer'];
  if (node.isSuspected) return ['red', 'failing'];
  if (node.link === 'down') return ['yellow', 'no link'];
  if (node.link === 'syncing') return ['yellow', 'syncing'];
  return isMoving && node.role === 'master' ? ['cyan', 'moving'] : ['green', 'ok'];
}
