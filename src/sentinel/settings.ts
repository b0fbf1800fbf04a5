/** Finds settings that differ between Sentinels, and passwords with which a server could not follow a new master. Pure. */

import { describeValues, lacksPasswordOf } from '../cluster/checks/drift.ts';
import { redisCli } from '../cluster/remedies/remedy.ts';
import { advice } from '../core/advice.ts';
import { say } from '../core/text.ts';
import { formatAddress, mention } from '../protocol/text/addresses.ts';
import { found, type GroupFinding } from './finding.ts';
import {
  type Group,
  type MasterView,
  nameOf,
  namesOf,
  sentinelsOf,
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

function differing(group: Group, watched: WatchedMaster): GroupFinding[] {
  const { name } = watched;
  const watchers = watchersOf(group, name);
  return compared.flatMap(([setting, valueIn]) => {
    const values = describeValues(
      watchers,
      ({ view }) => valueIn(view),
      (its) => namesOf(sentinelsOf(its)),
    );
    if (values === undefined) return [];
    const message = say`The Sentinels of ${name} have different values of ${setting}: ${values}.`;
    const remedy = say`${advice`trib call ${formatAddress(group.seed)} sentinel set ${name} ${setting} VALUE`} sets it everywhere.`;
    return [found('configuration-drift', 'warning', watched, message, sentinelsOf(watchers), remedy)];
  });
}

/** After a failover each server must be able to follow any other. */
function wrongPasswords(watched: WatchedMaster): GroupFinding[] {
  const servers = serversOf(watched);
  return servers.flatMap((server) => {
    const closed = servers.filter((other) => other !== server && lacksPasswordOf(server, other));
    if (closed.length === 0) return [];
    const isNow = server.role === 'replica' && closed.includes(watched.master);
    const when = isNow ? '' : ' after a failover';
    const message = say`${mention(nameOf(server))} cannot replicate from ${namesOf(closed)}${when}: its masterauth is not their password.`;
    const remedy = say`${redisCli(server, 'config', 'set', 'masterauth', 'PASSWORD')}, and the same in its configuration file.`;
    return [found('wrong-password', isNow ? 'error' : 'warning', watched, message, [server], remedy)];
  });
}
