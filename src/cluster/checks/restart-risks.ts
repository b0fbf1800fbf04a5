/** Decides whether a node can be restarted now, and what that costs. Needs a survey with settings. Pure. */

import { advice, asAlternative, withFlag } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { withoutFullStop } from '../../core/sentence.ts';
import { distinctTexts, joinText, say, type Text } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { infoVolatileKeys } from '../../protocol/text/info.ts';
import { rdbVersionOf } from '../../protocol/text/releases.ts';
import { versionFrom } from '../../protocol/text/server-replies.ts';
import type { Finding, FindingKind } from '../findings/finding.ts';
import { findProblems } from '../findings/health.ts';
import { describeState, isUp } from '../model/node-state.ts';
import { missingFor, whyBehind } from '../model/readiness.ts';
import { type ClusterNode, nodeById, replicasOf, type Topology } from '../model/topology.ts';
import { seedsOf } from '../remedies/remedy.ts';
import { skipsOwnFiles } from '../settings/persistence.ts';
import { isOpen } from '../settings/setup.ts';

/** Not errors, but a restart or a failover would turn them into errors. */
const blockingKinds: readonly FindingKind[] = ['migrating-slots', 'broken-link', 'not-serving'];

export function blockingFindings(topology: Topology): Finding[] {
  // A new configuration may be the remedy for a master that refuses writes.
  return findProblems(topology).filter(({ kind, severity }) =>
    severity === 'error' ? kind !== 'refuses-writes' : blockingKinds.includes(kind),
  );
}

/** Why the cluster cannot spare a node now, without a full stop. The node `nextId` need not be in sync. */
export function whyUnsteady(topology: Topology, nextId?: string): Text | undefined {
  const absent = topology.nodes.find((node) => !isUp(node));
  if (absent !== undefined) return say`${mention(absent)} ${describeState(topology, absent)}`;
  const unsynced = topology.nodes.flatMap((node) => {
    const master = nodeById(topology, node.masterId ?? '');
    // Only its own upgrade lets a replica read the snapshot of a newer master.
    if (master === undefined || node.id === nextId || formatOf(node) < formatOf(master)) return [];
    const reason = whyBehind(node.view, master.id, undefined);
    return reason === undefined ? [] : [say`${mention(node)} is not in sync: ${reason}`];
  });
  const [blocking] = blockingFindings(topology);
  if (blocking !== undefined) return withoutFullStop(blocking.message);
  return missingFor('converged', topology)[0] ?? unsynced[0];
}

function formatOf({ view }: ClusterNode): number {
  return view === undefined ? 0 : rdbVersionOf(versionFrom(view));
}

export function isLoneMaster(topology: Topology, { id, slotCount }: ClusterNode): boolean {
  return slotCount > 0 && replicasOf(topology, id).length === 0;
}

/** A sentence if clients get errors while the node restarts. */
export function downtimeOf(topology: Topology, node: ClusterNode): Text | undefined {
  if (isLoneMaster(topology, node))
    return say`${mention(node)} has no replica, so its slots are unavailable while it restarts.`;
  const master = nodeById(topology, node.masterId ?? node.id);
  if (master === undefined || master.slotCount === 0) return undefined;
  if (master.view?.settings === undefined && master.view?.info?.has('min_slaves_good_slaves') === true)
    return say`The shard of ${mention(master)} may refuse writes while one of its nodes restarts: it has min-replicas-to-write, and denies CONFIG GET.`;
  const needed = Number(master.view?.settings?.get('min-replicas-to-write') ?? 0);
  if (needed < replicasOf(topology, master.id).length) return undefined;
  return say`The shard of ${mention(master)} refuses writes while one of its nodes restarts: min-replicas-to-write is ${needed}.`;
}

/** False also if the node denies CONFIG GET and has no append only file. */
export function isPersistent({ view }: ClusterNode): boolean {
  return view?.info?.get('aof_enabled') === '1' || (view?.settings?.get('save') ?? '') !== '';
}

/** A sentence if the only copy of some keys ends with the process. */
export function dataLossOf(topology: Topology, node: ClusterNode): Text | undefined {
  const keys = node.view?.keyCount ?? 0;
  if (keys === 0 || !isLoneMaster(topology, node)) return undefined;
  if (skipsOwnFiles(node.view?.settings))
    return say`${mention(node)} has no replica, and preload-file makes it skip its own files, so a restart discards every write since its start.`;
  if (isPersistent(node)) return undefined;
  const why =
    node.view?.settings === undefined
      ? 'has no append only file and denies CONFIG GET save, so a restart may discard'
      : 'has neither a replica nor persistence, so a restart discards';
  return say`${mention(node)} ${why} its ${counted(keys, 'key')}.`;
}

/** Keys that cannot expire during a restart. */
export function lastingKeys({ view }: ClusterNode): number {
  return (view?.keyCount ?? 0) - infoVolatileKeys(view?.info ?? new Map(), 0);
}

/** Undefined if the node does not show its users. */
export function needsPassword({ view }: ClusterNode): boolean | undefined {
  return view?.users?.has('default') ? !isOpen({ users: view.users }, 'default') : undefined;
}

export type Persistence = 'appendonly' | 'save';

/** The setting by which the node saves its data, or undefined if it shows none. */
export function persistenceOf({ view }: ClusterNode): Persistence | undefined {
  if (view?.info?.get('aof_enabled') === '1') return 'appendonly';
  return view?.settings?.get('save') ? 'save' : undefined;
}

export interface AcceptedRisks {
  readonly allowDowntime?: boolean | undefined;
  readonly allowDataLoss?: boolean | undefined;
}

/** Throws a TribError ("unsafe") if restarting these nodes costs more than the operator accepts. */
export function refuseRisks(
  topology: Topology,
  nodes: readonly ClusterNode[],
  { allowDowntime, allowDataLoss }: AcceptedRisks,
): void {
  const downtimes = allowDowntime ? [] : nodes.flatMap((node) => downtimeOf(topology, node) ?? []);
  const losses = allowDataLoss ? [] : nodes.flatMap((node) => dataLossOf(topology, node) ?? []);
  if (downtimes.length + losses.length === 0) return;
  const hints = [
    say`Add a replica: ${advice`trib add-node NEW_HOST:PORT ${seedsOf(topology)} --replica`}.`,
    ...(downtimes.length > 0
      ? [
          asAlternative(
            withFlag('To accept the downtime, run trib restart with --allow-downtime.', '--allow-downtime'),
          ),
        ]
      : []),
    ...(losses.length > 0
      ? [asAlternative(withFlag('To discard the keys, add --allow-data-loss.', '--allow-data-loss'))]
      : []),
  ];
  throw new TribError('unsafe', joinText([...distinctTexts(downtimes), ...losses]), {
    reason: losses.length > 0 ? 'data-at-risk' : 'service-at-risk',
    hint: hints,
  });
}
