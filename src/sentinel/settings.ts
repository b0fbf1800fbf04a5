/** Finds settings that differ between Sentinels, and passwords with which a server could not follow a new master. Pure. */
import { formatAddress } from '../protocol/text/addresses.ts';
import type { GroupFinding } from './finding.ts';
import {
  type Group,
  type MasterView,
  nameOf,
  namesOf,
  type SentinelNode,
  serversOf,
  type WatchedMaster,
  watchersOf,
} from './group.ts';

/** Settings of each Sentinel, by their names in SENTINEL SET. */
const compared: readonly (readonly [string, (view: MasterView) => number])[] = [
  ['quorum', ({ quorum }) => quorum],
  ['down-after-milliseconds', ({ downAfterMs }) => downAfterMs],
  ['failover-timeout', ({ failoverTimeoutMs }) => failoverTimeoutMs],
  ['parallel-syncs', ({ parallelSyncs }) => parallelSyncs],
];

export function findSettingProblems(group: Group, watched: WatchedMaster): GroupFinding[] {
  return [...differing(group, watched), ...wrongPasswords(watched)];
}

function differing(group: Group, { name }: WatchedMaster): GroupFinding[] {
  const watchers = watchersOf(group, name);
  return compared.flatMap(([setting, valueIn]) => {
    const byValue = new Map<number, SentinelNode[]>();
    for (const { sentinel, view } of watchers)
      byValue.set(valueIn(view), [...(byValue.get(valueIn(view)) ?? []), sentinel]);
    if (byValue.size < 2) return [];
    const values = [...byValue].map(([value, its]) => `${value} on ${namesOf(its)}`);
    return [
      {
        kind: 'configuration-drift',
        severity: 'warning',
        master: name,
        message: `The Sentinels of ${name} have different values of ${setting}: ${values.join('; ')}.`,
        nodes: watchers.map(({ sentinel }) => nameOf(sentinel)),
        cure: `\`trib call ${formatAddress(group.seed)} sentinel set ${name} ${setting} VALUE\` sets it everywhere.`,
      },
    ];
  });
}

/** After a failover each server must be able to follow any other. A separate masteruser may have another password. */
function wrongPasswords(watched: WatchedMaster): GroupFinding[] {
  const servers = serversOf(watched).filter(({ view }) => view?.settings !== undefined);
  const setting = (server: (typeof servers)[number], name: string): string =>
    server.view?.settings?.get(name) ?? '';
  const unable = servers.flatMap((server) => {
    if (setting(server, 'masteruser') !== '') return [];
    const closed = servers.filter(
      (other) =>
        other !== server &&
        setting(other, 'requirepass') !== '' &&
        setting(other, 'requirepass') !== setting(server, 'masterauth'),
    );
    return closed.length === 0 ? [] : [{ server, closed }];
  });
  return unable.map(({ server, closed }) => {
    const { host, port } = server.address;
    const isNow = server.role === 'replica' && closed.includes(watched.master);
    const when = isNow ? '' : ' after a failover';
    return {
      kind: 'wrong-password',
      severity: isNow ? 'error' : 'warning',
      master: watched.name,
      message: `${nameOf(server)} cannot replicate from ${namesOf(closed)}${when}: its masterauth is not their password.`,
      nodes: [nameOf(server)],
      cure: `\`redis-cli -h ${host} -p ${port} config set masterauth PASSWORD\`, and the same in its configuration file.`,
    };
  });
}
