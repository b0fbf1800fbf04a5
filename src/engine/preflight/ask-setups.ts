/** Collects the facts about a plan that changes settings or users. */
import type { Topology } from '../../cluster/topology.ts';
import type { Context } from '../../context/context.ts';
import type { Plan } from '../../plan/plan.ts';
import type { SetupFacts } from './facts.ts';

/** Undefined for other plans. Throws a TribError. */
export async function askSetupFacts(
  { steps: [step] }: Plan,
  { nodes }: Topology,
  { pool, secretValue }: Context,
): Promise<SetupFacts | undefined> {
  if (step?.kind !== 'set-config' && step?.kind !== 'copy-users') return undefined;
  // Loaded on demand, since it needs the crypto module.
  const { partsForSetting, partsForUsers, passwordRule, requireSetups } = await import(
    '../../survey/setups.ts'
  );
  const parts = step.kind === 'set-config' ? partsForSetting(step.name) : partsForUsers;
  const ids = new Set(step.targets.map(({ node }) => node.id));
  // Logins also depend on the nodes that do not change.
  const all = await requireSetups(
    pool,
    nodes.filter(({ id }) => parts.users || ids.has(id)),
    parts,
  );
  const password = passwordRule(step.kind === 'set-config' ? (step.value ?? secretValue) : '');
  return { step, all, targets: all.filter(({ node }) => ids.has(node.id)), password };
}
