/** Updates a plan to the addresses at which trib reaches its nodes now, such as other forwarded ports. Pure. */
import type { Topology } from '../cluster/topology.ts';
import { type Address, sameAddress } from '../protocol/text/addresses.ts';
import type { NodeRef, Plan } from './plan.ts';

export function relocate(plan: Plan, { nodes, outsiders = [] }: Topology): Plan {
  const present = new Map(
    [...outsiders, ...nodes].flatMap(({ id, address, view }) => (view === undefined ? [] : [[id, address]])),
  );
  let seed: Address | undefined;
  const moved = mapNodes(plan, (node) => {
    const address = present.get(node.id) ?? node.address;
    if (sameAddress(node.address, plan.seed)) seed = address;
    return { ...node, address };
  });
  const isSeedThere = [...present.values()].some((address) => sameAddress(address, plan.seed));
  return { ...moved, seed: seed ?? (isSeedThere ? plan.seed : (nodes[0]?.address ?? plan.seed)) };
}

/** Steps name nodes in many fields, but always as a NodeRef. */
export function mapNodes(plan: Plan, change: (node: NodeRef) => NodeRef): Plan {
  const visit = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(visit);
    if (typeof value !== 'object' || value === null) return value;
    if (isRef(value)) return change(value);
    return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, visit(each)]));
  };
  return visit(plan) as Plan;
}

function isRef(value: object): value is NodeRef {
  return 'id' in value && 'address' in value && 'busPort' in value;
}
