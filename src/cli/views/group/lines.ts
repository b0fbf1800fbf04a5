/** Lines about a group of Sentinels for pipes: the result of a check, and the table of nodes. */
import type { Severity } from '../../../core/severity.ts';
import type { GroupFinding } from '../../../sentinel/finding.ts';
import {
  type Group,
  latestView,
  nameOf,
  type SentinelNode,
  type Server,
  serversOf,
  watchersOf,
} from '../../../sentinel/group.ts';
import { follows } from '../../../sentinel/servers.ts';
import type { Colour, Paint } from '../../style.ts';
import type { Table } from '../table.ts';
import { counted } from '../terminal/text.ts';

const label: Readonly<Record<Severity, { readonly word: string; readonly colour: Colour }>> = {
  error: { word: '[ERR]', colour: 'red' },
  warning: { word: '[WARNING]', colour: 'yellow' },
  note: { word: '[NOTE]', colour: 'cyan' },
};

export function groupCheckLines(group: Group, findings: readonly GroupFinding[], paint: Paint): string[] {
  return [
    paint('bold', `>>> Checking the Sentinels (using ${nameOf({ address: group.seed })})`),
    ...group.masters.map(({ name, master, replicas }) => {
      const watchers = watchersOf(group, name);
      const quorum = latestView(watchers)?.quorum ?? 0;
      return `${name}: ${nameOf(master)}, ${counted(replicas.length, 'replica')}, ${counted(watchers.length, 'Sentinel')}, quorum ${quorum}`;
    }),
    ...findings.flatMap(({ severity, message, cure }) => [
      paint(label[severity].colour, `${label[severity].word} ${message}`),
      ...(cure === undefined || severity === 'note' ? [] : [`  ${cure}`]),
    ]),
    ...(findings.some(({ severity }) => severity !== 'note')
      ? []
      : [paint('green', '[OK] The Sentinels agree, and can replace a master that fails.')]),
  ];
}

export interface GroupRow {
  readonly address: string;
  readonly role: string;
  readonly master: string;
  readonly keys: string;
  readonly priority: string;
  readonly state: string;
  readonly version: string;
}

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
  const head = ['address', 'role', 'master', 'keys', 'priority', 'state', 'version'] as const;
  return { head, rows: groupRows(group).map((row) => head.map((name) => row[name])) };
}
