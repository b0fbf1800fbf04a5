/** Finds problems of a watched master and its replicas: failures, wrong roles, and replicas that cannot take over. Pure. */

import { writeObstaclesOf } from '../cluster/checks/refused-writes.ts';
import { usualSyncSeconds } from '../cluster/checks/sync-failure.ts';
import { tolerableLagBytes } from '../cluster/outages/copies.ts';
import { redisCli } from '../cluster/remedies/remedy.ts';
import { advice, describeRemedy } from '../core/advice.ts';
import { counted } from '../core/counted.ts';
import { withoutFullStop } from '../core/sentence.ts';
import { joinText, say, type Text } from '../core/text.ts';
import { type Address, formatAddress, mention, sameAddress } from '../protocol/text/addresses.ts';
import {
  bestCopy,
  contendersAmong,
  type Diverged,
  describeLack,
  divergedReplicas,
  isOfUnknownAge,
  keysOf,
} from './copies.ts';
import { found, type GroupFinding } from './finding.ts';
import {
  type Group,
  type ListedServer,
  lastSeen,
  latestView,
  nameOf,
  namesOf,
  type Server,
  sentinelsOf,
  type WatchedMaster,
  watchersOf,
} from './group.ts';
import { majorityOf, resetRemedy, votersOf } from './sentinels.ts';
import { leaderOf } from './switch.ts';

/** A replica may be without its master for this many times down-after-milliseconds (sentinelSelectSlave). */
const validDownAfters = 10;

export function findServerProblems(group: Group, watched: WatchedMaster): GroupFinding[] {
  return [
    ...betterCopies(group, watched),
    ...failoverNote(group, watched),
    ...masterProblems(group, watched),
    ...oldCopies(watched),
    ...refusedWrites(group, watched),
    ...candidateProblems(group, watched),
    ...watched.replicas.flatMap((replica) => replicaProblems(group, watched, replica)),
  ];
}

function isDown(flags: readonly string[]): boolean {
  return flags.includes('s_down') || flags.includes('o_down');
}

/** Sentinels send a PING every second. Some time passes until they report a server as down. */
const usualSilenceMs = 2500;

function isMissed({ flags, silentMs }: ListedServer): boolean {
  return isDown(flags) || silentMs > usualSilenceMs;
}

function reasonOf({ silence = '', isRefused }: Server): string {
  return isRefused ? 'connection refused' : withoutFullStop(silence);
}

function failoverNote(group: Group, watched: WatchedMaster): GroupFinding[] {
  if (leaderOf(group, watched.name) === undefined) return [];
  return [
    found('failover', 'note', watched, `A failover of ${watched.name} is in progress.`, [watched.master]),
  ];
}

function masterProblems(group: Group, watched: WatchedMaster): GroupFinding[] {
  const { name, master } = watched;
  const watchers = watchersOf(group, name);
  const ofMaster = watchers.filter(({ view }) => sameAddress(view.address, master.address));
  const suspecting = ofMaster.filter(({ view }) => isDown(view.flags));
  const own = say`Master ${name} (${mention(nameOf(master))})`;
  const wait = advice`trib wait ${formatAddress(group.seed)}`;
  if (master.view === undefined && !ofMaster.some(({ view }) => isMissed(view))) {
    const message = say`${own} cannot be reached from here (${reasonOf(master)}), although the Sentinels reach it. Clients get this address from them.`;
    const remedy = say`If clients cannot reach it either, announce another address: set replica-announce-ip on each server, then name the master by it on each Sentinel: ${advice`sentinel remove ${name}`} and ${advice`sentinel monitor ${name} HOST PORT QUORUM`}.`;
    return [found('unreachable-address', 'error', watched, message, [master], remedy)];
  }
  if (master.view === undefined) {
    const canReplace =
      watchers.length >= majorityOf(votersOf(watchers)) && candidatesIn(group, watched).length > 0;
    const remedy = canReplace
      ? say`The Sentinels replace it: ${wait}.${candidatesIn(group, watched).some(isOfUnknownAge) ? ' Copy its files before you start it again: they may choose a replica with older data, which it then copies.' : ''}`
      : 'The Sentinels cannot replace it; the other problems give the reason. Start it again only with its data: a master that returns empty empties its replicas.';
    return [
      found(
        'master-down',
        'error',
        watched,
        say`${own} does not answer (${reasonOf(master)}).`,
        [master],
        remedy,
      ),
    ];
  }
  if (master.view.role === 'replica') {
    const { master: other } = master.view;
    const message = say`${own} is a replica of ${other === undefined ? 'another server' : mention(other)}.`;
    const remedy = say`The Sentinels promote a replica if this lasts: ${wait}.`;
    return [found('wrong-role', 'error', watched, message, [master], remedy)];
  }
  if (suspecting.length === 0) return [];
  const by = namesOf(sentinelsOf(suspecting));
  const message = say`${own} answers, but is down according to ${by}.`;
  const remedy = say`Open its port to these Sentinels. If it requires a password, they need it: ${advice`trib call ${formatAddress(group.seed)} sentinel set ${name} auth-pass PASSWORD`}.`;
  return [found('reported-down', 'error', watched, message, [master], remedy)];
}

/** Unlike the nodes of a cluster, Sentinels promote such a replica. */
function oldCopies(watched: WatchedMaster): GroupFinding[] {
  const { master, replicas } = watched;
  if (master.view !== undefined) return [];
  return replicas.filter(isOfUnknownAge).map((replica) => {
    const message = say`Replica ${mention(nameOf(replica))} has not been connected to its master since it started, so its data may be of any age. Its promotion discards every write of ${mention(nameOf(master))} that is not in the file that it has loaded.`;
    const remedy = say`Start ${mention(master)} with its data before a replica is promoted, or copy its files before you start it.`;
    return found('unknown-age', 'warning', watched, message, [replica], remedy);
  });
}

function saveAdvice(replica: Server): Text {
  return say`Save the keys now, and copy the RDB file out of the replica's folder: ${redisCli(replica, 'save')}.`;
}

function forceAdvice({ seed }: Group, { name }: WatchedMaster, replica: Server): Text {
  const allow =
    replica.view?.priority === 0
      ? say`${redisCli(replica, 'config', 'set', 'replica-priority', '100')}, then `
      : '';
  return say`${allow}${advice`trib failover ${formatAddress(seed)} ${nameOf(replica)} --master ${name} --force`}`;
}

/** What `check` and `failover` say about a replica with other data than its master. */
export function divergence(
  group: Group,
  watched: WatchedMaster,
  { replica, isFuller }: Diverged,
): GroupFinding {
  const { name, master } = watched;
  const counts = say`Master ${name} (${mention(nameOf(master))}) has ${counted(keysOf(master), 'key')}, and ${isFuller ? 'does' : 'may'} not continue the data of its replica ${mention(nameOf(replica))}, which has ${keysOf(replica)}. The next synchronization overwrites those.`;
  const nodes = [master, replica];
  if (!isFuller) {
    const message = say`${counts} Whether the master has lost writes is unknown.`;
    return found('other-history', 'warning', watched, message, nodes, saveAdvice(replica));
  }
  const remedy = say`${saveAdvice(replica)} To continue with them, which discards what the master has written since: ${forceAdvice(group, watched, replica)}.`;
  return found('master-lost-data', 'error', watched, counts, nodes, remedy);
}

/** Copies that the next synchronization would overwrite with less data. */
function betterCopies(group: Group, watched: WatchedMaster): GroupFinding[] {
  const { master } = watched;
  const [diverged] = divergedReplicas(watched);
  if (diverged !== undefined) return [divergence(group, watched, diverged)];
  const contenders = contendersAmong(candidatesIn(group, watched));
  const lack =
    master.view === undefined && !contenders.some(isOfUnknownAge)
      ? describeLack(group, watched, contenders)
      : undefined;
  if (lack === undefined) return [];
  const best = bestCopy(watched, contenders);
  const keep = say`Copy the files of ${mention(master)} before you start it.`;
  const remedy =
    best === undefined || contenders.includes(best)
      ? keep
      : say`${saveAdvice(best)} Then promote it: ${forceAdvice(group, watched, best)}. ${keep}`;
  const message = say`The Sentinels would promote a replica with old data: ${lack}`;
  return [found('old-candidate', 'error', watched, message, contenders, remedy)];
}

function refusedWrites(group: Group, watched: WatchedMaster): GroupFinding[] {
  const { name, master } = watched;
  return writeObstaclesOf(master, formatAddress(group.seed)).map(
    ({ severity, predicate, remedy: own, inGroup }) => {
      const message = say`Master ${name} (${mention(nameOf(master))}) ${predicate}.`;
      const remedy = describeRemedy(inGroup ?? own);
      return found('refuses-writes', severity, watched, message, [master], remedy);
    },
  );
}

/** Replicas that the Sentinels could promote now. */
export function candidatesIn(group: Group, watched: WatchedMaster): Server[] {
  return watched.replicas.filter((replica) => whyNotPromoted(group, watched, replica) === undefined);
}

/** "A: it does not answer; B: its replica-priority is 0", for replicas that are no candidates. */
export function describeUnfit(group: Group, watched: WatchedMaster, replicas: readonly Server[]): Text {
  return joinText(
    replicas.map((one) => say`${mention(one)}: ${whyNotPromoted(group, watched, one) ?? ''}`),
    '; ',
  );
}

/** Why the Sentinels would not promote a replica; undefined if they would. */
function whyNotPromoted(group: Group, watched: WatchedMaster, replica: Server): string | undefined {
  const view = latestView(watchersOf(group, watched.name));
  const listed = view?.replicas.find(({ address }) => sameAddress(address, replica.address));
  if (replica.view === undefined) return 'it does not answer';
  if (listed === undefined) return 'the Sentinels do not list it';
  if (isDown(listed.flags)) return 'it is down according to the Sentinels';
  if (replica.view.priority === 0) return 'its replica-priority is 0';
  // trib detaches a replica in this way to keep its data.
  const isDetached = isSamePlace(replica.view.master, replica.address);
  if (!follows(replica, watched) && !isDetached) return 'it does not follow the master';
  const limitSeconds = (validDownAfters * (view?.downAfterMs ?? 0)) / 1000;
  const { linkDownSeconds = 0 } = replica.view;
  if (watched.master.view !== undefined && linkDownSeconds > limitSeconds)
    return `it has been without its master for ${linkDownSeconds} s`;
  return undefined;
}

function candidateProblems(group: Group, watched: WatchedMaster): GroupFinding[] {
  const { name, master, replicas } = watched;
  const { host, port } = master.address;
  if (replicas.length === 0) {
    const remedy = say`Make an empty server its replica: ${advice`redis-cli -h HOST -p PORT replicaof ${host} ${port}`}.`;
    const message = say`Master ${name} (${mention(nameOf(master))}) has no replica that could take over.`;
    return [found('master-without-replica', 'warning', watched, message, [master], remedy)];
  }
  if (candidatesIn(group, watched).length > 0) return [];
  const severity = master.view === undefined ? 'error' : 'warning';
  const message = say`No replica of ${name} can be promoted. ${describeUnfit(group, watched, replicas)}.`;
  const isByPriority = replicas.every(({ view }) => view?.priority === 0);
  const chosen = replicas.find((replica) => !isOfUnknownAge(replica));
  const remedy =
    isByPriority && chosen !== undefined
      ? say`Allow one: ${redisCli(chosen, 'config', 'set', 'replica-priority', '100')}.`
      : undefined;
  return [found('no-candidate', severity, watched, message, replicas, remedy)];
}

function replicaProblems(group: Group, watched: WatchedMaster, replica: Server): GroupFinding[] {
  const { name, master } = watched;
  const { view } = replica;
  const own = say`Replica ${mention(nameOf(replica))}`;
  if (view === undefined) {
    const isSuspected = watchersOf(group, name).some((watcher) =>
      watcher.view.replicas.some((one) => sameAddress(one.address, replica.address) && isMissed(one)),
    );
    // A failover makes the Sentinels forget the last INFO of each server.
    const hasMissedFailover =
      watched.configEpoch > 0 && lastSeen(group.sentinels, replica.address) === undefined;
    if (isSuspected) {
      const message = say`${own} of ${name} does not answer (${reasonOf(replica)}).`;
      const remedy = say`${hasMissedFailover ? 'It has not answered since the failover. If its files may have writes that the new master lacks, copy them: it overwrites them when it starts. ' : ''}Start it again. ${resetRemedy(group, name)}`;
      return [found('stale-replica', 'warning', watched, message, [replica], remedy)];
    }
    const message = say`${own} of ${name} cannot be reached from here (${reasonOf(replica)}), although the Sentinels reach it.`;
    const remedy = say`If clients cannot reach it either, announce another address: ${redisCli(replica, 'config', 'set', 'replica-announce-ip', 'ADDRESS')}.`;
    return [found('unreachable-address', 'warning', watched, message, [replica], remedy)];
  }
  if (!follows(replica, watched)) {
    const instead =
      view.role === 'master'
        ? 'is a master'
        : say`follows ${view.master === undefined ? 'another master' : mention(view.master)}`;
    // While the master is down, this may be its successor.
    const otherwise =
      master.view === undefined
        ? ''
        : say` If not, and its own keys are not needed: ${redisCli(replica, 'replicaof', master.address.host, String(master.address.port))}.`;
    const remedy = say`The Sentinels correct this after some seconds.${otherwise}`;
    const message = say`${mention(nameOf(replica))} should be a replica of ${name} (${mention(nameOf(master))}), but ${instead}.`;
    return [found('other-master', 'warning', watched, message, [replica], remedy)];
  }
  return [...linkProblems(group, watched, replica), ...priorityNote(watched, replica)];
}

function linkProblems(group: Group, watched: WatchedMaster, replica: Server): GroupFinding[] {
  const { master } = watched;
  const { view } = replica;
  if (view === undefined || master.view === undefined) return [];
  const own = say`Replica ${mention(nameOf(replica))}`;
  const wait = say`Wait for it: ${advice`trib wait ${formatAddress(group.seed)} --for replicas`}.`;
  const { linkDownSeconds = 0 } = view;
  if (view.syncing) {
    const message = say`${own} is loading the data of its master ${mention(nameOf(master))}.`;
    const severity = linkDownSeconds > usualSyncSeconds ? 'warning' : 'note';
    return [found('replica-without-link', severity, watched, message, [replica], wait)];
  }
  if (view.linkUp === false) {
    const since = linkDownSeconds > 0 ? ` for ${linkDownSeconds} s` : '';
    const message = say`${own} has not been connected to its master ${mention(nameOf(master))}${since}.`;
    // Where trib can read the passwords, a wrong one is a finding of its own.
    const guess = view.settings === undefined ? '; often masterauth is missing or wrong' : '';
    const remedy = `See the log of the replica${guess}.`;
    return [found('replica-without-link', 'warning', watched, message, [replica], remedy)];
  }
  const lagBytes = (master.view.offset ?? 0) - (view.offset ?? 0);
  if (view.isStalled === true && lagBytes <= tolerableLagBytes) {
    const isPreferred = contendersAmong(candidatesIn(group, watched)).every((one) => one === replica);
    const risk = isPreferred ? ' If the master fails, the Sentinels may promote it without them.' : '';
    const message = say`${own} is connected to its master ${mention(nameOf(master))}, but has not applied the last ${lagBytes} bytes of writes.${risk}`;
    const remedy = say`See its log and its load. If it was paused by mistake: ${redisCli(replica, 'client', 'unpause')}.`;
    return [found('replica-behind', 'warning', watched, message, [replica], remedy)];
  }
  if (lagBytes <= tolerableLagBytes) return [];
  const message = say`${own} is ${(lagBytes / 1e6).toFixed(1)} MB behind its master ${mention(nameOf(master))}.`;
  return [found('replica-behind', 'warning', watched, message, [replica], wait)];
}

/** Replicas for backups or reports have priority 0 on purpose. */
function priorityNote(watched: WatchedMaster, replica: Server): GroupFinding[] {
  const isOnly = watched.replicas.every(({ view }) => view?.priority === 0);
  if (replica.view?.priority !== 0 || isOnly) return [];
  const message = say`Replica ${mention(nameOf(replica))} is never promoted: its replica-priority is 0.`;
  const remedy = say`If that is not intended: ${redisCli(replica, 'config', 'set', 'replica-priority', '100')}.`;
  return [found('never-promoted', 'note', watched, message, [replica], remedy)];
}

/** True for replicas of the master and for replicas of its replicas. */
export function follows({ view }: Server, { master }: WatchedMaster): boolean {
  if (view === undefined || view.role === 'master') return false;
  if (isSamePlace(view.master, master.address)) return true;
  return view.linkUp === true && view.replicationId === master.view?.replicationId;
}

/** A host name and an IP address cannot be compared, so the port decides. */
function isSamePlace(a: Address | undefined, b: Address): boolean {
  if (a === undefined || a.port !== b.port) return false;
  const isIp = (host: string): boolean => /^[\d.]+$|:/.test(host);
  return a.host === b.host || isIp(a.host) !== isIp(b.host);
}
