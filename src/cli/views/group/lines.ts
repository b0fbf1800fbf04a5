/** Lines about a group of Sentinels for pipes: the result of a check, and the table of nodes. */
import { hintText } from '../../../core/advice.ts';
import { counted } from '../../../core/counted.ts';
import { say, type Text } from '../../../core/text.ts';
import type { GroupFinding } from '../../../sentinel/finding.ts';
import {
  type Group,
  latestView,
  nameOf,
  type SentinelNode,
  type Server,
  serversOf,
  type WatchedMaster,
  watchersOf,
} from '../../../sentinel/group.ts';
import { follows } from '../../../sentinel/servers.ts';
import { labelled } from '../marks.ts';
import type { Table } from '../table.ts';

export function groupCheckLines(group: Group, findings: readonly GroupFinding[]): Text[] {
  return [
    `>>> Checking the Sentinels (using ${nameOf({ address: group.seed })})`,
    ...group.masters.map((watched) => {
      const quorum = latestView(watchersOf(group, watched.name))?.quorum ?? 0;
      return `${masterSummary(group, watched)}, quorum ${quorum}`;
    }),
    ...findings.flatMap(({ severity, message, cure }) => [
      labelled(severity, message),
      ...(cure === undefined || severity === 'note' ? [] : [say`  ${hintText(cure, ' ')}`]),
    ]),
    ...(findings.some(({ severity }) => severity !== 'note')
      ? []
      : ['[OK] The Sentinels agree, and can replace a master that fails.']),
  ];
}

/** "mymaster: 127.0.0.1:6379, 2 replicas, 3 Sentinels" */
export function masterSummary(group: Group, { name, master, replicas }: WatchedMaster): string {
  return `${name}: ${nameOf(master)}, ${counted(replicas.length, 'replica')}, ${counted(watchersOf(group, name).length, 'Sentinel')}`;
}

const head = ['address', 'role', 'master', 'keys', 'priority', 'state', 'version'] as const;

type GroupRow = Record<(typeof head)[number], string>;

/** Each master with its replicas, then the Sentinels. */
export function groupRows(group: Group): GroupRow[] {
  return [
    ...group.masters.flatMap((watched) =>
      serversOf(watched).map((server) => ({
        address: nameOf(server),
        role: server.role,
        master: watched.name,
        keys: String(server.view?.keyCount ?? ''),
        priority: server.role === 'replica' ? String(server.view?.priority ?? '') : '',
        state: serverState(server, server.role === 'master' || follows(server, watched)),
        version: server.view?.version ?? '',
      })),
    ),
    ...group.sentinels.map((sentinel) => ({
      address: nameOf(sentinel),
      role: 'sentinel',
      master: '',
      keys: '',
      priority: '',
      state: sentinelState(sentinel),
      version: sentinel.view?.version ?? '',
    })),
  ];
}

/** One word or a few. */
function serverState({ view, role }: Server, isInPlace: boolean): string {
  if (view === undefined) return 'unreachable';
  if (!isInPlace || (role === 'master' && view.role !== 'master')) return 'wrong role';
  if (view.loading) return 'loading';
  if (view.syncing) return 'syncing';
  return view.linkUp === false ? 'no link to master' : 'ok';
}

function sentinelState({ view }: SentinelNode): string {
  if (view === undefined) return 'unreachable';
  return view.tilt ? 'tilt' : 'ok';
}

export function groupTable(group: Group): Table {
  return { head, rows: groupRows(group).map((row) => head.map((name) => row[name])) };
}
