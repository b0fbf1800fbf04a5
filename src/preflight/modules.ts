/** Checks that replicas have the modules that their masters' snapshots need, and names unknown modules. Pure. */

import { type ModuleHost, namesOfHosts, namesOfIndexes } from '../cluster/checks/search-indexes.ts';
import { nodeById } from '../cluster/model/topology.ts';
import { listOf } from '../core/counted.ts';
import { say } from '../core/text.ts';
import { operationTraits } from '../plan/operation-traits.ts';
import type { PreflightResult } from '../plan/reports.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { limitsOfUnknown, moduleNamed } from '../protocol/modules/known.ts';
import {
  addedModules,
  counterpartOf,
  isKnown,
  type LoadedModule,
  lackingModules,
  namesOfModules,
} from '../protocol/modules/loaded.ts';
import { type Facts, type Follower, isWritten } from './facts.ts';
import { forEach, type Rule, refused, warning } from './rule.ts';

export const unknownModulesRule: Rule = {
  name: 'unknown-modules',
  judge({ flows }) {
    const modules = flows.filter(isWritten).flatMap(({ source }) => source?.loadedModules ?? []);
    const names = [...new Set(namesOfModules(modules.filter((module) => !isKnown(module))))].sort();
    if (names.length === 0) return undefined;
    return [warning(limitsOfUnknown(listOf('module', names)))];
  },
};

export const replicaModulesRule: Rule = {
  name: 'replica-modules',
  reason: 'incompatible',
  holds: 'The replicas have the modules that the snapshots of their masters need.',
  judge: (facts) =>
    forEach(facts.modules?.followers ?? [], (follower) =>
      follower.isNew && !continues(follower.master.id, follower.replica.id, facts)
        ? judgeNew(follower, facts)
        : judgePresent(follower),
    ),
};

/** After a failover within its shard, a replica continues without a snapshot. */
export function continues(masterId: string, replicaId: string, { plan, topology }: Facts): boolean {
  const formerId = nodeById(topology, replicaId)?.masterId;
  return stepsOf(plan.steps, 'take-over').some(
    ({ node, master }) => node.id === masterId && master.id === formerId,
  );
}

function judgePresent({ master, replica }: Follower): PreflightResult[] {
  const names = namesOfModules(lackingModules(addedModules(master.modules), replica.modules));
  if (names.length === 0) return [];
  const message = say`The replica ${namesOfHosts([replica])} lacks the ${listOf('module', names)} of its master ${namesOfHosts([master])}. It cannot copy the keys or indexes of a module that it lacks, and may exit when it gets them.`;
  return [warning(message, 'Load the same modules on both.')];
}

function judgeNew({ master, replica }: Follower, { plan }: Facts): PreflightResult[] {
  const [from, to] = [namesOfHosts([master]), namesOfHosts([replica])];
  return master.modules.flatMap((module): PreflightResult[] => {
    const [held, other] = [heldInSnapshots(module, master), counterpartOf(module, replica.modules)];
    if (held === undefined || (other !== undefined && releaseOf(other) >= releaseOf(module))) return [];
    const lacks =
      other === undefined
        ? `lacks the module ${module.name} of`
        : `has an older version of the module ${module.name} (${other.version}, not ${module.version}) than`;
    const message = say`${to} ${lacks} ${from}, whose snapshots ${held}. A replica exits if it cannot load that.`;
    // An unknown module may be harmless, so it must not prevent a repair.
    const isTolerated = !isKnown(module) && (other !== undefined || operationTraits[plan.operation].isUrgent);
    const remedy = say`Load the module of ${from} on ${to}. To change modules, copy the keys to a new cluster with trib sync.`;
    return [(isTolerated ? warning : refused)(message, remedy)];
  });
}

/** Leaves out the patch number of a known module. */
function releaseOf(module: LoadedModule): number {
  return isKnown(module) ? Math.floor(module.version / 100) : module.version;
}

/** What the snapshots of the master hold of a module beside keys; undefined for nothing. */
function heldInSnapshots({ name, version }: LoadedModule, { indexes }: ModuleHost): string | undefined {
  const known = moduleNamed(name, version);
  if (known === undefined) return 'may hold data of that module outside the keys';
  if (known.outsideKeys === undefined) return undefined;
  if (indexes !== undefined && indexes.length > 0) return `hold the ${namesOfIndexes(indexes)}`;
  if (version < (known.outsideKeys.omitsEmptySince ?? 0))
    return 'hold data of that module even without an index';
  return indexes === undefined ? 'may hold search indexes (FT._LIST was refused)' : undefined;
}
