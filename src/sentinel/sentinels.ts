/**
 * Finds problems of the Sentinels: too few that answer, stale ones, and ones that disagree or do not know each other.
 * Pure.
 */
import { advice, adviceKey } from '../core/advice.ts';
import { groupBy } from '../core/collections.ts';
import { counted } from '../core/counted.ts';
import { joinText, say, type Text } from '../core/text.ts';
import { formatAddress, isLoopback, mention } from '../protocol/text/addresses.ts';
import { found, type GroupFinding } from './finding.ts';
import {
  type Group,
  type MasterView,
  nameOf,
  namesOf,
  sentinelsOf,
  type WatchedMaster,
  type Watcher,
  watchersOf,
} from './group.ts';

/** With fewer Sentinels, the failure of one prevents every failover. */
const fewest = 3;

const checksOfMaster = [votes, disagreements, strangers, stale, tooFew, atRisk];

export function findSentinelProblems(group: Group): GroupFinding[] {
  return [
    ...sameIds(group),
    ...inTilt(group),
    ...group.masters.flatMap((watched) =>
      checksOfMaster.flatMap((check) => check(watched, watchersOf(group, watched.name), group)),
    ),
  ];
}

/** Number of Sentinels that vote about a master: all that are listed, whether they answer or not. */
export function votersOf(watchers: readonly Watcher[]): number {
  return Math.max(0, ...watchers.map(({ view }) => view.sentinels.length + 1));
}

export function majorityOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/** How to make Sentinels and replicas that are gone for good forgotten. */
export function resetRemedy({ sentinels }: Group, name: string): Text {
  const [first] = sentinels.filter(({ view }) => view !== undefined);
  const { host, port } = first?.address ?? { host: 'HOST', port: 26379 };
  return say`If it is gone for good, reset the Sentinels one after another, 30 s apart: ${advice`redis-cli -h ${host} -p ${port} sentinel reset ${name}`}.`;
}

/** Failovers need the votes of a majority, and the agreement of `quorum` Sentinels that the master is down. */
function votes(watched: WatchedMaster, watchers: readonly Watcher[], group: Group): GroupFinding[] {
  const { name } = watched;
  const voters = votersOf(watchers);
  const majority = majorityOf(voters);
  const verb = watchers.length === 1 ? 'answers' : 'answer';
  const findings: GroupFinding[] = [];
  if (watchers.length < majority) {
    const message = `Only ${watchers.length} of ${voters} Sentinels of ${name} ${verb}. No replica can be promoted: that takes ${majority}.`;
    const remedy = say`Start the other Sentinels. ${resetRemedy(group, name)}`;
    findings.push(found('no-majority', 'error', watched, message, sentinelsOf(watchers), remedy));
  }
  // Without a majority, a quorum above the number of Sentinels is the only further cause.
  const reachable = watchers.length < majority ? voters : watchers.length;
  const unmet = watchers.filter(({ view }) => view.quorum > reachable);
  if (unmet.length === 0) return findings;
  const quorum = Math.max(...unmet.map(({ view }) => view.quorum));
  const reason =
    quorum > voters
      ? `only ${counted(voters, 'Sentinel')} ${voters === 1 ? 'watches' : 'watch'} it`
      : `only ${watchers.length} of ${voters} ${verb}`;
  const message = `The quorum of ${name} is ${quorum}, but ${reason}. Its failure would have no consequence.`;
  const remedy =
    quorum > voters
      ? say`Lower the quorum: ${advice`trib call ${formatAddress(group.seed)} sentinel set ${name} quorum ${majority}`}.`
      : 'Start the other Sentinels.';
  return [...findings, found('no-quorum', 'error', watched, message, sentinelsOf(unmet), remedy)];
}

function disagreements(watched: WatchedMaster, watchers: readonly Watcher[]): GroupFinding[] {
  const { name, master } = watched;
  const opinionOf = ({ address, configEpoch }: MasterView): Text =>
    say`${mention(address)} (epoch ${configEpoch})`;
  const byOpinion = groupBy(watchers, ({ view }) => adviceKey(opinionOf(view)));
  if (byOpinion.size < 2) return [];
  const opinions = [...byOpinion.values()].map(
    (its) => say`${opinionOf(its[0].view)} according to ${namesOf(sentinelsOf(its))}`,
  );
  const message = say`Sentinels disagree about the master of ${name}: ${joinText(opinions, '; ')}.`;
  const remedy = say`If it lasts longer than a few seconds, open the port of ${mention(master)} to all Sentinels: they exchange the epoch through it.`;
  return [found('disagreement', 'error', watched, message, sentinelsOf(watchers), remedy)];
}

function strangers(watched: WatchedMaster, watchers: readonly Watcher[]): GroupFinding[] {
  const { name, master } = watched;
  return watchers.flatMap(({ sentinel }) => {
    const others = watchers.filter(
      (other) => other.sentinel !== sentinel && !other.view.sentinels.some(({ id }) => id === sentinel.id),
    );
    // Sentinels with the same ID ignore each other, which has its own finding.
    const unaware = others.filter((other) => other.sentinel.id !== sentinel.id);
    if (unaware.length === 0) return [];
    const message = say`Sentinel ${mention(nameOf(sentinel))} is not known to ${namesOf(sentinelsOf(unaware))}.`;
    const remedy = say`Open the port of ${mention(master)} to both: Sentinels find each other through the master. If it requires a password, each of them needs it: ${advice`redis-cli -h ${sentinel.address.host} -p ${sentinel.address.port} sentinel set ${name} auth-pass PASSWORD`}.`;
    return [found('unknown-sentinel', 'error', watched, message, [sentinel], remedy)];
  });
}

function sameIds({ sentinels }: Group): GroupFinding[] {
  const byId = groupBy(sentinels, ({ id }) => id);
  return [...byId]
    .filter(([id, its]) => id !== '' && its.length > 1)
    .map(([, its]) => {
      const message = say`Sentinels ${namesOf(its)} have the same ID, so they ignore each other.`;
      const remedy =
        'Stop all but one, delete the line "sentinel myid" from their configuration files, and start them again.';
      return found('same-id', 'error', undefined, message, its, remedy);
    });
}

function inTilt({ sentinels }: Group): GroupFinding[] {
  return sentinels
    .filter(({ view }) => view?.tilt === true)
    .map((sentinel) => {
      const message = say`Sentinel ${mention(nameOf(sentinel))} is in TILT mode: its clock jumped or it was blocked, so it takes no action.`;
      const remedy =
        'It ends after 30 s without such a jump. If it returns, check the clock and the load of this host.';
      return found('tilt', 'warning', undefined, message, [sentinel], remedy);
    });
}

/** Sentinels that others list, but that do not answer or no longer watch the master. They still count as voters. */
function stale(watched: WatchedMaster, watchers: readonly Watcher[], group: Group): GroupFinding[] {
  const { name } = watched;
  const listed = new Map(watchers.flatMap(({ view }) => view.sentinels.map((one) => [one.id, one] as const)));
  return group.sentinels.flatMap((sentinel) => {
    const isListed = listed.delete(sentinel.id);
    if (!isListed || watchers.some((other) => other.sentinel === sentinel)) return [];
    const reason = sentinel.view === undefined ? 'does not answer' : `no longer watches ${name}`;
    const message = say`Sentinel ${mention(nameOf(sentinel))} ${reason}, but still counts as a voter for ${name}.`;
    const remedy = say`${sentinel.view === undefined ? 'Start it again. ' : ''}${resetRemedy(group, name)}`;
    return [found('stale-sentinel', 'warning', watched, message, [sentinel], remedy)];
  });
}

function tooFew(watched: WatchedMaster, watchers: readonly Watcher[], group: Group): GroupFinding[] {
  const { name, master } = watched;
  const voters = votersOf(watchers);
  if (voters >= fewest) return [];
  const { host, port } = master.address;
  const message = `Only ${counted(voters, 'Sentinel')} ${voters === 1 ? 'watches' : 'watch'} ${name}. If ${voters === 1 ? 'it' : 'one'} fails, no replica can be promoted.`;
  const remedy = say`Start Sentinels on other hosts until there are ${fewest}, with this line in their configuration: ${advice`sentinel monitor ${name} ${host} ${port} 2`}.`;
  return [found('few-sentinels', 'warning', watched, message, group.sentinels, remedy)];
}

function atRisk(watched: WatchedMaster, watchers: readonly Watcher[], group: Group): GroupFinding[] {
  const { name } = watched;
  const voters = votersOf(watchers);
  if (voters < fewest || group.sentinels.every(({ address }) => isLoopback(address.host))) return [];
  return [...groupBy(watchers, ({ sentinel }) => sentinel.address.host)].flatMap(([host, there]) => {
    if (voters - there.length >= majorityOf(voters)) return [];
    const message = `If host ${host} fails, ${there.length} of ${voters} Sentinels of ${name} fail with it. The rest is no majority, so no replica can be promoted.`;
    const remedy = 'Run each Sentinel on a host of its own.';
    return [found('majority-at-risk', 'warning', watched, message, sentinelsOf(there), remedy)];
  });
}
