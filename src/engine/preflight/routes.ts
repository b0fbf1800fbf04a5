/** Lists the nodes to which the steps of a plan give keys, and where these come from. Pure. */
import { nodeById, slotHolders, type Topology, viewsOf } from '../../cluster/topology.ts';
import type { Plan, Step } from '../../plan/plan.ts';
import { kindOf } from '../../plan/steps/kinds.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { nameOfServer } from '../../protocol/text/server-replies.ts';
import type { Way } from './facts.ts';

/** `id` is "" for the source of an import. */
export interface End {
  readonly id: string;
  readonly address: Address;
}

export interface PlannedRoute {
  readonly step: Step;
  readonly way: Way;
  readonly source: End | undefined;
  readonly target: End;
}

/** Leaves out the steps that are done. `moving`: the engine of the moves. */
export function routesOf(plan: Plan, topology: Topology, moving: 'atomic' | 'migrate'): PlannedRoute[] {
  // The nodes of a new cluster are empty: only their formats can differ.
  if (plan.operation === 'create' && new Set(viewsOf(topology).map(nameOfServer)).size < 2) return [];
  const masterOf = ({ id }: End): string | undefined => nodeById(topology, id)?.masterId;
  return plan.steps.flatMap((step): PlannedRoute[] => {
    const route = (way: Way, source: End | undefined, target: End): PlannedRoute[] => [
      { step, way, source, target },
    ];
    if (kindOf(step).needs(step, topology).length === 0) return [];
    switch (step.kind) {
      case 'move-slots':
        return route(moving, step.source, step.target);
      case 'gather-keys':
      case 'roll-back':
        return route('migrate', step.source, step.target);
      case 'import-keys':
        return slotHolders(topology).flatMap((node) =>
          route('import', { id: '', address: step.source }, node),
        );
      case 'sync-keys':
        return step.sourceMasters.flatMap((address) =>
          slotHolders(topology).flatMap((node) => route('sync', { id: '', address }, node)),
        );
      case 'restore-files':
        return slotHolders(topology).flatMap((node) => route('restore', undefined, node));
      case 'take-over':
        return route('take-over', step.master, step.node);
      case 'replicate':
        return masterOf(step.node) === step.master.id ? [] : route('replicate', step.master, step.node);
      case 'failover':
        return masterOf(step.replica) === undefined ? [] : route('promote', step.master, step.replica);
      default:
        return [];
    }
  });
}
