/**
 * Finds settings that matter and differ between nodes: after a failover, those of another node apply. Passwords are
 * compared, never known. Pure.
 */

import { commandLine } from '../core/advice.ts';
import { groupBy } from '../core/collections.ts';
import { listOf } from '../core/counted.ts';
import { compareUsers, shareDefaultPassword } from './acl-users.ts';
import { type Finding, finding } from './finding.ts';
import { type Remedy, seedsOf } from './remedy.ts';
import { answeringNodes, type ClusterNode, namesOf, type Topology } from './topology.ts';
import { shortVersion } from './versions.ts';

export const comparedSettings = [
  'cluster-node-timeout',
  'cluster-require-full-coverage',
  'cluster-allow-reads-when-down',
  'cluster-allow-replica-migration',
  'cluster-migration-barrier',
  'cluster-replica-validity-factor',
  'maxmemory',
  'maxmemory-policy',
  'appendonly',
] as const;

export const secretSettings = ['requirepass', 'masterauth', 'masteruser'] as const;

export function findDrift(topology: Topology): Finding[] {
  const asked = topology.nodes.filter(({ view }) => view?.settings !== undefined);
  return [
    ...comparedSettings.flatMap((name) => differing(name, asked, seedsOf(topology))),
    ...differingPasswords(asked, seedsOf(topology)),
    ...differingUsers(topology.nodes, seedsOf(topology)),
    ...mixedVersions(answeringNodes(topology)),
  ];
}

/** True for findings about the settings that a plan changes while it runs, and restores itself. */
export function isOfTemporarySetting({ message }: Pick<Finding, 'message'>): boolean {
  return /cluster-allow-replica-migration|cluster-replica-no-failover/.test(message);
}

function differing(name: string, nodes: readonly ClusterNode[], seeds: string): Finding[] {
  const groups = grouped(nodes, ({ view }) => view?.settings?.get(name));
  if (groups.size < 2) return [];
  const values = [...groups].map(([value, its]) => `${value} on ${namesOf(its)}`);
  const remedy: Remedy = {
    action: 'inspect',
    // Unequal limits may be intended, and a lower one would evict keys.
    text:
      name === 'maxmemory'
        ? 'If that is not intended, set a limit above what every node uses'
        : 'Set it everywhere',
    command: commandLine`trib config set ${seeds} ${name} VALUE`,
  };
  return [
    {
      ...drift(`Setting ${name} is not the same everywhere: ${values.join('; ')}.`, nodes),
      remedies: [remedy],
    },
  ];
}

function differingPasswords(nodes: readonly ClusterNode[], seeds: string): Finding[] {
  const setting = (name: string): Remedy[] => [
    {
      action: 'inspect',
      text: 'Set it everywhere; trib asks for the password',
      command: commandLine`trib config set ${seeds} ${name}`,
    },
  ];
  const found: Finding[] = [];
  const passwords = grouped(nodes, ({ view }) => view?.settings?.get('requirepass'));
  if (passwords.size > 1 && !shareDefaultPassword(nodes.map(({ view }) => view?.users))) {
    const [first = []] = passwords.values();
    const others = nodes.filter((node) => !first.includes(node));
    const names = namesOf(others);
    found.push({
      ...drift(`Setting requirepass of ${names} is not that of ${namesOf(first)}.`, nodes),
      remedies: setting('requirepass'),
    });
  }
  // Replicas that authenticate as a separate user (masteruser) may use another password.
  const cannotFollow = nodes.filter(({ view }) => {
    const settings = view?.settings;
    const password = settings?.get('requirepass') ?? '';
    return (
      password !== '' &&
      (settings?.get('masteruser') ?? '') === '' &&
      settings?.get('masterauth') !== password
    );
  });
  if (cannotFollow.length > 0) {
    found.push({
      ...drift(
        `Setting masterauth of ${namesOf(cannotFollow)} is not the password of the nodes: they cannot replicate from a new master after a failover.`,
        cannotFollow,
      ),
      // masterauth follows requirepass, and no single one suits different passwords.
      remedies: setting(passwords.size > 1 ? 'requirepass' : 'masterauth'),
    });
  }
  return found;
}

/** Compares each user with its definition on the first node that has it enabled. */
function differingUsers(all: readonly ClusterNode[], seeds: string): Finding[] {
  const kinds = [
    ...grouped(
      all,
      ({ view }) => view?.users && `${view.version} ${view.isBundled} ${[...view.users].join('\n')}`,
    ).values(),
  ];
  const remedies: Remedy[] = [
    {
      action: 'inspect',
      text: 'ACL SETUSER is not replicated. Compare the users',
      command: commandLine`trib acl diff ${seeds}`,
    },
    {
      action: 'inspect',
      text: 'Copy them from the node where they are right',
      command: commandLine`trib acl sync ${seeds} --from NODE`,
    },
  ];
  const compared = new Set<string>();
  return kinds.flatMap((models) => {
    const model = models[0]?.view;
    const wanted = new Map(
      [...(model?.users ?? [])].filter(([name, rules]) => rules.includes('on') && !compared.has(name)),
    );
    for (const name of wanted.keys()) compared.add(name);
    return kinds.flatMap((nodes) => {
      const view = nodes[0]?.view;
      const isSameServer = view?.version === model?.version && view?.isBundled === model?.isBundled;
      const { missing, different } = compareUsers(wanted, view?.users ?? wanted, isSameServer);
      // A different requirepass has a finding of its own.
      const changed = different.filter(
        (name) =>
          name !== 'default' || view?.settings?.get('requirepass') === model?.settings?.get('requirepass'),
      );
      return [
        ...(missing.length === 0 ? [] : [`${listOf('ACL user', missing)}: missing on ${namesOf(nodes)}.`]),
        ...(changed.length === 0
          ? []
          : [`${listOf('ACL user', changed)}: different on ${namesOf(nodes)} than on ${namesOf(models)}.`]),
      ].map((message) => ({ ...drift(message, nodes), remedies }));
    });
  });
}

function mixedVersions(nodes: readonly ClusterNode[]): Finding[] {
  const groups = grouped(nodes, ({ view }) => shortVersion(view));
  if (groups.size < 2) return [];
  const versions = [...groups].map(([version, its]) => `${version} on ${namesOf(its)}`);
  return [{ ...drift(`Nodes run different versions: ${versions.join('; ')}.`, nodes), severity: 'note' }];
}

/** Groups nodes by value, leaving out nodes without one. */
function grouped(
  nodes: readonly ClusterNode[],
  value: (node: ClusterNode) => string | undefined,
): Map<string | undefined, ClusterNode[]> {
  const groups = groupBy(nodes, value);
  groups.delete(undefined);
  return groups;
}

function drift(message: string, nodes: readonly ClusterNode[]): Finding {
  return finding('configuration-drift', 'warning', message, nodes);
}
