/**
 * Finds settings that matter and differ between nodes: after a failover, those of another node apply. Passwords are
 * compared, never known. Pure.
 */

import { advice, type Remedy } from '../../core/advice.ts';
import { groupBy } from '../../core/collections.ts';
import { listOf } from '../../core/counted.ts';
import { joinText, say, type Text } from '../../core/text.ts';
import { type Finding, finding, listNodes } from '../findings/finding.ts';
import { answeringNodes, type ClusterNode, type NodeView, type Topology } from '../model/topology.ts';
import { shortVersion } from '../model/versions.ts';
import { inspect, seedsOf } from '../remedies/remedy.ts';
import { compareUsers, shareDefaultPassword } from '../settings/acl-users.ts';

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
export function isOfTemporarySetting({ setting }: Pick<Finding, 'severity' | 'setting'>): boolean {
  return setting === 'cluster-allow-replica-migration' || setting === 'cluster-replica-no-failover';
}

/** "1 on A, B; 2 on C". Undefined if the nodes that have a value all have the same. */
export function describeValues<Node>(
  nodes: readonly Node[],
  valueIn: (node: Node) => string | number | undefined,
  names: (nodes: readonly Node[]) => Text,
): Text | undefined {
  const groups = [...grouped(nodes, valueIn)];
  return groups.length < 2
    ? undefined
    : joinText(
        groups.map(([value, its]) => say`${String(value)} on ${names(its)}`),
        '; ',
      );
}

interface Configured {
  readonly view: Pick<NodeView, 'settings' | 'users'> | undefined;
}

/** True if the master would refuse the masterauth of the replica. A separate masteruser may have another password. */
export function lacksPasswordOf(replica: Configured, master: Configured): boolean {
  const [own, password] = [replica.view?.settings, master.view?.settings?.get('requirepass')];
  if (own === undefined || !password || own.get('masteruser')) return false;
  // ACL SETUSER changes the passwords of the default user, and leaves requirepass as it was.
  const accepted = master.view?.users?.get('default') ?? [password];
  return !accepted.includes(own.get('masterauth') || 'nopass');
}

function differing(name: string, nodes: readonly ClusterNode[], seeds: string): Finding[] {
  const values = describeValues(nodes, ({ view }) => view?.settings?.get(name), listNodes);
  if (values === undefined) return [];
  // Unequal limits may be intended, and a lower one would evict keys.
  const text =
    name === 'maxmemory'
      ? 'If that is not intended, set a limit above what every node uses'
      : 'Set it everywhere';
  const remedy = inspect(text, advice`trib config set ${seeds} ${name} VALUE`);
  return [
    { ...drift(say`Setting ${name} is not the same everywhere: ${values}.`, nodes, remedy), setting: name },
  ];
}

function differingPasswords(nodes: readonly ClusterNode[], seeds: string): Finding[] {
  const set = (name: string): Remedy =>
    inspect('Set it everywhere; trib asks for the password', advice`trib config set ${seeds} ${name}`);
  const found: Finding[] = [];
  const passwords = grouped(nodes, ({ view }) => view?.settings?.get('requirepass'));
  const areDifferent = passwords.size > 1 && !shareDefaultPassword(nodes.map(({ view }) => view?.users));
  if (areDifferent) {
    const [first = []] = passwords.values();
    const others = nodes.filter((node) => !first.includes(node));
    const message = say`Setting requirepass of ${listNodes(others)} is not that of ${listNodes(first)}.`;
    found.push(drift(message, nodes, set('requirepass')));
  }
  const cannotFollow = nodes.filter((node) => lacksPasswordOf(node, node));
  if (cannotFollow.length > 0) {
    const message = say`Setting masterauth of ${listNodes(cannotFollow)} is not the password of the nodes: they cannot replicate from a new master after a failover.`;
    // masterauth follows requirepass, and no single one suits different passwords.
    found.push(drift(message, cannotFollow, set(areDifferent ? 'requirepass' : 'masterauth')));
  }
  return found;
}

/** Compares each user with its definition on the first node that has it enabled. */
function differingUsers(all: readonly ClusterNode[], seeds: string): Finding[] {
  const kinds = [
    ...grouped(
      all,
      ({ view }) => view?.users && `${view.version} ${shortVersion(view)} ${[...view.users].join('\n')}`,
    ).values(),
  ];
  const remedies = [
    inspect('ACL SETUSER is not replicated. Compare the users', advice`trib acl diff ${seeds}`),
    inspect('Copy them from the node where they are right', advice`trib acl sync ${seeds} --from NODE`),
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
      const isSameServer = view?.version === model?.version && shortVersion(view) === shortVersion(model);
      const { missing, different } = compareUsers(wanted, view?.users ?? wanted, isSameServer);
      // A different requirepass has a finding of its own.
      const changed = different.filter(
        (name) =>
          name !== 'default' || view?.settings?.get('requirepass') === model?.settings?.get('requirepass'),
      );
      return [
        ...(missing.length === 0
          ? []
          : [say`${listOf('ACL user', missing)}: missing on ${listNodes(nodes)}.`]),
        ...(changed.length === 0
          ? []
          : [
              say`${listOf('ACL user', changed)}: different on ${listNodes(nodes)} than on ${listNodes(models)}.`,
            ]),
      ].map((message) => drift(message, nodes, ...remedies));
    });
  });
}

function mixedVersions(nodes: readonly ClusterNode[]): Finding[] {
  const versions = describeValues(nodes, ({ view }) => shortVersion(view), listNodes);
  if (versions === undefined) return [];
  return [finding('configuration-drift', 'note', say`Nodes run different versions: ${versions}.`, nodes)];
}

/** Groups nodes by value, leaving out nodes without one. */
function grouped<Node>(nodes: readonly Node[], valueIn: (node: Node) => unknown): Map<unknown, Node[]> {
  const groups = groupBy(nodes, valueIn);
  groups.delete(undefined);
  return groups;
}

function drift(message: Text, nodes: readonly ClusterNode[], ...remedies: Remedy[]): Finding {
  return { ...finding('configuration-drift', 'warning', message, nodes), remedies };
}
