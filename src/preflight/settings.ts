/** Refuses a setting that would evict keys or stop clients, and names the nodes that will forget a change. Pure. */

import { hasOpenDefaultUser, isProtected } from '../cluster/addresses/protection.ts';
import { homeAddressOf, namesOf, nodeById, replicasOf, type Topology } from '../cluster/model/topology.ts';
import { isNearLimit, memoryOf } from '../cluster/settings/memory.ts';
import { type Setup, settingOf } from '../cluster/settings/setup.ts';
import { isLocked, lockSettings } from '../cluster/settings/write-lock.ts';
import { byteCount } from '../core/byte-count.ts';
import { groupBy } from '../core/collections.ts';
import { counted } from '../core/counted.ts';
import { say } from '../core/text.ts';
import type { PreflightResult } from '../plan/reports.ts';
import { SLOT_COUNT } from '../protocol/slots/key-slot.ts';
import { isLoopback, mention } from '../protocol/text/addresses.ts';
import { canonicalValue, numberIn } from '../protocol/text/directives.ts';
import { infoNumber } from '../protocol/text/info.ts';
import { canRewrite, serverHasBug, whyNoRewrite } from '../protocol/text/server-bugs.ts';
import { type Rule, refused, refusedUnless, warning, withReason } from './rule.ts';

/** `effect` follows the name of the node. */
interface Risk {
  readonly of: 'eviction' | 'downtime';
  readonly effect: string;
}

/** `after`: the settings of the node after the change. */
type Check = (setup: Setup, after: (name: string) => string, topology: Topology) => Risk | false;

const downtime = (effect: string): Risk => ({ of: 'downtime', effect });

const limit: Check = ({ info }, after) => {
  const { usedBytes, limitBytes, evicts } = memoryOf(info);
  const bytes = numberIn(after('maxmemory'));
  const effect = `uses ${byteCount(usedBytes)}, more than ${byteCount(bytes)}, and would ${evicts ? 'evict keys' : 'refuse writes'} as a master`;
  return (
    bytes > 0 && bytes < Math.min(usedBytes, limitBytes) && { of: evicts ? 'eviction' : 'downtime', effect }
  );
};

const policy: Check = ({ info }, after) => {
  const memory = memoryOf(info);
  const reachOf = (name: string): number =>
    ['noeviction', 'volatile', 'allkeys'].indexOf(name.replace(/-.*/, ''));
  const [before, reach] = [reachOf(memory.policy), reachOf(after('maxmemory-policy'))];
  if (!isNearLimit(memory) || reach === before || reach < 0) return false;
  if (reach > before) return { of: 'eviction', effect: 'is full, and would evict keys that it keeps now' };
  return downtime('is full, and would refuse writes when it has no key to evict');
};

const replicas: Check = ({ node }, after, topology) => {
  const master = nodeById(topology, nodeById(topology, node.id)?.masterId ?? node.id);
  if (master === undefined || master.slotCount === 0 || after('min-replicas-max-lag') === '0') return false;
  const { length } = replicasOf(topology, master.id).filter(({ view }) => view?.masterLinkUp);
  return (
    Number(after('min-replicas-to-write')) > length &&
    downtime(`would refuse writes as a master: its shard has ${counted(length, 'connected replica')}`)
  );
};

const clients: Check = (setup, after, { nodes }) => {
  const count = (name: string): number => infoNumber(setup.info, name) ?? 0;
  // The links of the cluster bus count too.
  const used = count('connected_clients') + count('connected_slaves') + 2 * (nodes.length - 1);
  const most = Number(after('maxclients'));
  return (
    most <= used &&
    most < Number(settingOf(setup, 'maxclients')) &&
    downtime(`has ${counted(used, 'connection')}, and would refuse new ones`)
  );
};

const protection: Check = (setup, after, { nodes }) => {
  const keepsPassword = after('requirepass') === settingOf(setup, 'requirepass');
  const isOpen = keepsPassword ? hasOpenDefaultUser(setup.users) : after('requirepass') === '';
  return (
    isProtected(after, isOpen) &&
    nodes.some((node) => !isLoopback(homeAddressOf(node).host)) &&
    downtime('would be in protected mode without a password, and refuse other hosts')
  );
};

const snapshots: Check = ({ info }, after) =>
  info.get('rdb_last_bgsave_status') === 'err' &&
  after('save') !== '' &&
  after('stop-writes-on-bgsave-error') === 'yes' &&
  downtime('would refuse writes, because its last snapshot failed');

const coverage: Check = (_, after, { nodes }) =>
  after('cluster-require-full-coverage') === 'yes' &&
  nodes.reduce((sum, { slotCount }) => sum + slotCount, 0) < SLOT_COUNT &&
  downtime('would refuse clients, because some slots are unassigned');

const timeout: Check = (_, after) =>
  Number(after('cluster-node-timeout')) < 100 &&
  downtime('would flag healthy nodes as failing: the timeout is in milliseconds');

const endpoint: Check = (_, after) =>
  after('cluster-preferred-endpoint-type') === 'hostname' &&
  after('cluster-announce-hostname') === '' &&
  downtime('announces no hostname, so clients could not follow a redirect to it');

const pings: Check = (_, after) =>
  Number(after('repl-timeout')) <= Number(after('repl-ping-replica-period')) &&
  downtime('would drop idle replication links: repl-timeout must exceed repl-ping-replica-period');

const clientMemory: Check = (_, after) => {
  const bytes = numberIn(after('maxmemory-clients'));
  return (
    bytes > 0 && bytes < 1e6 && downtime('would disconnect clients: a number without a unit or % means bytes')
  );
};

const slotStats: Check = ({ info }, after) =>
  after('cluster-slot-stats-enabled') === 'yes' &&
  serverHasBug(info, 'crashes-with-slot-stats') &&
  downtime('could crash when it is promoted. Valkey 8.0.3 and 8.1.1 have fixed that');

const checks: readonly (readonly [RegExp, Check])[] = [
  [/^maxmemory$/, limit],
  [/^maxmemory-policy$/, policy],
  [/^min-replicas-/, replicas],
  [/^maxclients$/, clients],
  [/^(?:protected-mode|requirepass)$/, protection],
  [/^(?:save|stop-writes-on-bgsave-error)$/, snapshots],
  [/^cluster-require-full-coverage$/, coverage],
  [/^cluster-node-timeout$/, timeout],
  [/^cluster-preferred-endpoint-type$/, endpoint],
  [/^repl-(?:timeout|ping-replica-period)$/, pings],
  [/^maxmemory-clients$/, clientMemory],
  [/^cluster-slot-stats-enabled$/, slotStats],
  [
    /^tls-(?:cluster|replication|auth-clients|protocols|ciphers|ciphersuites)$/,
    () => downtime('may become unreachable for clients, other nodes and trib'),
  ],
];

export const settingRule: Rule = {
  name: 'setting',
  reason: 'service-at-risk',
  holds: 'The new value is not known to evict keys or stop clients.',
  judge({ setups, topology, plan }) {
    if (setups?.step.kind !== 'set-config' || setups.step.value === undefined) return undefined;
    const { name } = setups.step;
    const value = canonicalValue(name, setups.step.value.toLowerCase());
    const accepted = { eviction: plan.options.allowEviction, downtime: setups.step.downtime };
    const [, check] = checks.find(([pattern]) => pattern.test(name)) ?? [];
    return setups.targets.flatMap((setup): PreflightResult[] => {
      const before = (other: string): string => settingOf(setup, other) ?? '';
      if (lockSettings.includes(name) && isLocked(new Map(lockSettings.map((one) => [one, before(one)]))))
        return [lockedByCutover(setup)];
      const risk =
        value !== before(name).toLowerCase() &&
        check?.(setup, (other) => (other === name ? value : before(other)), topology);
      if (!risk) return [];
      const remedy = `To accept that, run trib config set with --allow-${risk.of}.`;
      const objection = refusedUnless(accepted[risk.of], say`${mention(setup.node)} ${risk.effect}.`, remedy);
      return [risk.of === 'eviction' ? withReason(objection, 'data-at-risk') : objection];
    });
  },
};

function lockedByCutover({ node }: Setup): PreflightResult {
  return refused(
    say`A cutover has locked ${mention(node)} with this setting.`,
    'Only trib sync with --release should let it accept writes again.',
  );
}

export const savedRule: Rule = {
  name: 'saved',
  holds: 'Every node saves the change in a file.',
  judge({ setups }) {
    if (setups === undefined) return undefined;
    const { step, targets } = setups;
    const unsaved = targets.filter((setup) =>
      step.kind === 'set-config'
        ? !(step.rewrite && canRewrite(setup.info))
        : step.targets.some(({ node, save }) => node.id === setup.node.id && save === 'none'),
    );
    const isLogin = step.kind === 'set-config' && /^(?:requirepass|masterauth|masteruser)$/.test(step.name);
    const effect = isLogin ? ', which can stop replication' : '';
    const whyUnsaved = ({ info }: Setup): string =>
      canRewrite(info)
        ? '. To save it, add --rewrite'
        : `: ${whyNoRewrite(info) ?? 'there is no configuration file'}`;
    return [...groupBy(unsaved, whyUnsaved)].map(([why, some]) =>
      warning(
        say`${namesOf(some.map(({ node }) => node))} will forget the change at a restart${effect}${why}.`,
      ),
    );
  },
};

export const rewriteRule: Rule = {
  name: 'rewrite',
  judge: ({ rewriteRisks }) =>
    rewriteRisks?.map(({ outcome, message, remedy }) => ({
      outcome,
      message,
      remedies: remedy ? [{ text: remedy }] : [],
    })),
};
