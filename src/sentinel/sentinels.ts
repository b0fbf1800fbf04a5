/**
 * Finds problems of the Sentinels: too few that answer, stale ones, and ones that disagree or do not know each other.
 * Pure.
 */
import { type Address, formatAddress } from '../protocol/text/addresses.ts';
import type { GroupFinding } from './finding.ts';
import {
  type Group,
  type MasterView,
  nameOf,
  namesOf,
  type SentinelNode,
  type WatchedMaster,
  type Watcher,
  watchersOf,
} from './group.ts';

/** With fewer Sentinels, the failure of one prevents every failover. */
const fewest = 3;

export function findSentinelProblems(group: Group): GroupFinding[] {
  return [
    ...sameIds(group),
    ...inTilt(group),
    ...group.masters.flatMap((watched) => [
      ...votes(group, watched),
      ...disagreements(group, watched),
      ...strangers(group, watched),
      ...stale(group, watched),
      ...tooFew(group, watched),
      ...atRisk(group, watched),
    ]),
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
export function resetRemedy({ sentinels }: Group, name: string): string {
  const [first] = sentinels.filter(({ view }) => view !== undefined);
  const { host, port } = first?.address ?? { host: 'HOST', port: 26379 };
  return `If it is gone for good, reset the Sentinels one after another, 30 s apart: \`redis-cli -h ${host} -p ${port} sentinel reset ${name}\`.`;
}

/** Failovers need the votes of a majority, and the agreement of `quorum` Sentinels that the master is down. */
function votes(group: Group, { name }: WatchedMaster): GroupFinding[] {
  const watchers = watchersOf(group, name);
  const voters = votersOf(watchers);
  const majority = majorityOf(voters);
  const seed = formatAddress(group.seed);
  const verb = watchers.length === 1 ? 'answers' : 'answer';
  const found: GroupFinding[] = [];
  if (watchers.length < majority) {
    found.push({
      kind: 'no-majority',
      severity: 'error',
      master: name,
      message: `Only ${watchers.length} of ${voters} Sentinels of ${name} ${verb}. No replica can be promoted: that takes ${majority}.`,
      nodes: watchers.map(({ sentinel }) => nameOf(sentinel)),
      cure: `Start the other Sentinels. ${resetRemedy(group, name)}`,
    });
  }
  // Without a majority, a quorum above the number of Sentinels is the only further cause.
  const reachable = watchers.length < majority ? voters : watchers.length;
  const unmet = watchers.filter(({ view }) => view.quorum > reachable);
  const quorum = Math.max(0, ...unmet.map(({ view }) => view.quorum));
  if (unmet.length > 0) {
    const reason =
      quorum > voters
        ? `only ${counted(voters)} ${voters === 1 ? 'watches' : 'watch'} it`
        : `only ${watchers.length} of ${voters} ${verb}`;
    found.push({
      kind: 'no-quorum',
      severity: 'error',
      master: name,
      message: `The quorum of ${name} is ${quorum}, but ${reason}. Its failure would have no consequence.`,
      nodes: unmet.map(({ sentinel }) => nameOf(sentinel)),
      cure:
        quorum > voters
          ? `Lower the quorum: \`trib call ${seed} sentinel set ${name} quorum ${majority}\`.`
          : 'Start the other Sentinels.',
    });
  }
  return found;
}

function counted(sentinels: number): string {
  return sentinels === 1 ? '1 Sentinel' : `${sentinels} Sentinels`;
}

function disagreements(group: Group, { name, master }: WatchedMaster): GroupFinding[] {
  const watchers = watchersOf(group, name);
  const opinionOf = ({ address, configEpoch }: MasterView): string =>
    `${formatAddress(address)} (epoch ${configEpoch})`;
  const byOpinion = new Map<string, SentinelNode[]>();
  for (const { sentinel, view } of watchers)
    byOpinion.set(opinionOf(view), [...(byOpinion.get(opinionOf(view)) ?? []), sentinel]);
  if (byOpinion.size < 2) return [];
  const opinions = [...byOpinion].map(([opinion, its]) => `${opinion} according to ${namesOf(its)}`);
  return [
    {
      kind: 'disagreement',
      severity: 'error',
      master: name,
      message: `Sentinels disagree about the master of ${name}: ${opinions.join('; ')}.`,
      nodes: watchers.map(({ sentinel }) => nameOf(sentinel)),
      cure: `If it lasts longer than a few seconds, open the port of ${nameOf(master)} to all Sentinels: they exchange the epoch through it.`,
    },
  ];
}

function strangers(group: Group, { name, master }: WatchedMaster): GroupFinding[] {
  const watchers = watchersOf(group, name);
  return watchers.flatMap(({ sentinel }) => {
    const others = watchers.filter(
      (other) => other.sentinel !== sentinel && !other.view.sentinels.some(({ id }) => id === sentinel.id),
    );
    // Sentinels with the same ID ignore each other, which has its own finding.
    const unaware = others.filter((other) => other.sentinel.id !== sentinel.id);
    if (unaware.length === 0) return [];
    return [
      {
        kind: 'unknown-sentinel',
        severity: 'error',
        master: name,
        message: `Sentinel ${nameOf(sentinel)} is not known to ${namesOf(unaware.map((other) => other.sentinel))}.`,
        nodes: [nameOf(sentinel)],
        cure: `Open the port of ${nameOf(master)} to both: Sentinels find each other through the master. If it requires a password, each of them needs it: \`redis-cli -h ${sentinel.address.host} -p ${sentinel.address.port} sentinel set ${name} auth-pass PASSWORD\`.`,
      },
    ];
  });
}

function sameIds({ sentinels }: Group): GroupFinding[] {
  const byId = new Map<string, SentinelNode[]>();
  for (const sentinel of sentinels)
    if (sentinel.id !== '') byId.set(sentinel.id, [...(byId.get(sentinel.id) ?? []), sentinel]);
  return [...byId.values()].flatMap((its) =>
    its.length < 2
      ? []
      : [
          {
            kind: 'same-id',
            severity: 'error',
            message: `Sentinels ${namesOf(its)} have the same ID, so they ignore each other.`,
            nodes: its.map(nameOf),
            cure: 'Stop all but one, delete the line "sentinel myid" from their configuration files, and start them again.',
          } satisfies GroupFinding,
        ],
  );
}

function inTilt({ sentinels }: Group): GroupFinding[] {
  return sentinels
    .filter(({ view }) => view?.tilt === true)
    .map((sentinel) => ({
      kind: 'tilt',
      severity: 'warning',
      message: `Sentinel ${nameOf(sentinel)} is in TILT mode: its clock jumped or it was blocked, so it takes no action.`,
      nodes: [nameOf(sentinel)],
      cure: 'It ends after 30 s without such a jump. If it returns, check the clock and the load of this host.',
    }));
}

/** Sentinels that others list, but that do not answer or no longer watch the master. They still count as voters. */
function stale(group: Group, { name }: WatchedMaster): GroupFinding[] {
  const watchers = watchersOf(group, name);
  const listed = new Map(watchers.flatMap(({ view }) => view.sentinels.map((one) => [one.id, one] as const)));
  return group.sentinels.flatMap((sentinel) => {
    const isListed = listed.delete(sentinel.id);
    if (!isListed || watchers.some((other) => other.sentinel === sentinel)) return [];
    const reason = sentinel.view === undefined ? 'does not answer' : `no longer watches ${name}`;
    return [
      {
        kind: 'stale-sentinel',
        severity: 'warning',
        master: name,
        message: `Sentinel ${nameOf(sentinel)} ${reason}, but still counts as a voter for ${name}.`,
        nodes: [nameOf(sentinel)],
        cure: `${sentinel.view === undefined ? 'Start it again. ' : ''}${resetRemedy(group, name)}`,
      },
    ];
  });
}

function tooFew(group: Group, { name, master }: WatchedMaster): GroupFinding[] {
  const voters = votersOf(watchersOf(group, name));
  if (voters >= fewest) return [];
  const { host, port } = master.address;
  return [
    {
      kind: 'few-sentinels',
      severity: 'warning',
      master: name,
      message: `Only ${counted(voters)} ${voters === 1 ? 'watches' : 'watch'} ${name}. If ${voters === 1 ? 'it' : 'one'} fails, no replica can be promoted.`,
      nodes: group.sentinels.map(nameOf),
      cure: `Start Sentinels on other hosts until there are ${fewest}, with this line in their configuration: \`sentinel monitor ${name} ${host} ${port} 2\`.`,
    },
  ];
}

/** Everything on this machine is a test or a development environment. */
function isLocal({ host }: Address): boolean {
  return host === 'localhost' || host === '::1' || host.startsWith('127.');
}

function atRisk(group: Group, { name }: WatchedMaster): GroupFinding[] {
  const watchers = watchersOf(group, name);
  const voters = votersOf(watchers);
  if (voters < fewest || group.sentinels.every(({ address }) => isLocal(address))) return [];
  const hosts = new Set(watchers.map(({ sentinel }) => sentinel.address.host));
  return [...hosts].flatMap((host) => {
    const there = watchers.filter(({ sentinel }) => sentinel.address.host === host);
    if (voters - there.length >= majorityOf(voters)) return [];
    return [
      {
        kind: 'majority-at-risk',
        severity: 'warning',
        master: name,
        message: `If host ${host} fails, ${there.length} of ${voters} Sentinels of ${name} fail with it. The rest is no majority, so no replica can be promoted.`,
        nodes: there.map(({ sentinel }) => nameOf(sentinel)),
        cure: 'Run each Sentinel on a host of its own.',
      },
    ];
  });
}
