/** Updates a plan to the addresses at which trib reaches its nodes now, such as other forwarded ports. Pure. */
import type { Topology } from '../cluster/topology.ts';
import { type Address, sameAddress } from '../protocol/text/addresses.ts';
import type { NodeRef, Plan } from './plan.ts';

export function relocate(plan: Plan, { nodes, outsiders = [] }: Topology): Plan {
  const present = new Map(
    [...outsiders, ...nodes].flatMap(({ id, address, view }) => (view === undefined ? [] : [[id, address]])),
  );
  let seed: Address | undefined;
  // Steps name nodes in many fields, but always as a NodeRef.
  const visit = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(visit);
    if (typeof value !== 'object' || value === null) return value;
    if (!isRef(value))
      return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, visit(each)]));
    const address = present.get(value.id) ?? value.address;
    if (sameAddress(value.address, plan.seed)) seed = address;
    return { ...value, address };
  };
  const moved = visit(plan) as Plan;
  const isSeedThere = [...present.values()].some((address) => sameAddress(address, plan.seed));
  return { ...moved, seed: seed ?? (isSeedThere ? plan.seed : (nodes[0]?.address ?? plan.seed)) };
}

function isRef(value: object): value is NodeRef {
  return 'id' in value && 'address' in value && 'busPort' in value;
}
