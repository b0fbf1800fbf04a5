/** Makes the sidecar proxy of a service mesh the cause of the findings that it explains. Pure. */

import type { Finding, FindingKind } from '../../cluster/findings/finding.ts';
import { finding } from '../../cluster/findings/finding.ts';
import type { Topology } from '../../cluster/model/topology.ts';
import { answeringNodes } from '../../cluster/model/topology.ts';
import { inspect, seedsOf } from '../../cluster/remedies/remedy.ts';
import { advice, type Remedy } from '../../core/advice.ts';
import type { Sidecar } from '../../survey/sidecar.ts';

/**
 * These findings are dropped, because they only repeat the wrong addresses or guess another cause for them.
 */
const replaced: readonly FindingKind[] = [
  'partition',
  'address-mismatch',
  'unusable-address',
  'majority-at-risk',
  'replica-beside-master',
  'uneven-masters',
];

/** Keys are at stake when such nodes connect, so the operator must deal with these first. */
const urgent: readonly FindingKind[] = ['split-brain', 'two-clusters', 'master-lost-data', 'stranded-keys'];

export function behindSidecar(
  found: readonly Finding[],
  { message, remedies }: Sidecar,
  topology: Topology,
): Finding[] {
  const root = finding('unusable-address', 'error', message, answeringNodes(topology));
  const seeds = seedsOf(topology);
  const hasUnseen =
    topology.nodes.some(({ view }) => view === undefined) ||
    found.some(({ kind }) => kind === 'uncovered-slots');
  const list: Remedy = {
    action: 'list',
    text: 'Each node needs that setting, also those that trib has not reached. To get their commands, list all nodes',
    command: advice`trib check ${seeds},HOST:PORT`,
  };
  const again = inspect(
    'Then check again with all nodes, because they may still need to be reconnected',
    hasUnseen ? list.command : advice`trib check ${seeds}`,
  );
  const steps = [...(hasUnseen ? [list] : []), ...remedies, again];
  const cure = steps;
  const isUrgent = ({ kind, causedBy = kind }: Finding): boolean => urgent.includes(causedBy);
  // The advice of a partition to save is kept, because those nodes may have the only copy of some keys.
  const saves = found
    .flatMap((one) => (one.kind === 'partition' && one.remedies) || [])
    .filter(({ action }) => action === 'save');
  const others = found
    .filter((one) => !isUrgent(one) && !replaced.includes(one.kind))
    .map(
      ({ remedies: own, ...one }): Finding =>
        one.severity === 'error' || one.causedBy !== undefined
          ? { ...one, cure, causedBy: root.kind }
          : { ...one, ...(own && { remedies: own }) },
    );
  return [...found.filter(isUrgent), { ...root, cure, remedies: [...saves, ...steps] }, ...others];
}
