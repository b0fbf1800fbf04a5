/** Collects the facts about a plan that changes or saves settings or users, or adds nodes that need them. */

import { ifFailed } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import type { ClientPool } from '../client/pool.ts';
import { isAlone, isUp } from '../cluster/model/node-state.ts';
import {
  type ClusterNode,
  lineIn,
  namesOf,
  nodeById,
  replicasOf,
  slotHolders,
  type Topology,
  viewsOf,
} from '../cluster/model/topology.ts';
import type { Context } from '../context/context.ts';
import { say } from '../core/text.ts';
import { restartedNewNodes } from '../plan/earlier/new-nodes.ts';
import { type NodeRef, type Plan, refTo } from '../plan/plan.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { parseClients } from '../protocol/text/client-list.ts';
import { canRewrite } from '../protocol/text/server-bugs.ts';
import { noFailover } from '../steps/temporary-settings.ts';
import { askSettings } from '../survey/ask-settings.ts';
import { askRewrite, type RewriteRisk, sideEffectsOf } from '../survey/rewrite-risk.ts';
import { isHandOver, lockedOutByMove } from './applications.ts';
import type { Flow, JoiningNodeFacts, SetupFacts } from './facts.ts';
import { differencesOf, setupFor } from './joining-nodes.ts';

/** Undefined for other plans. Throws a TribError. */
export async function askSetupFacts(
  { steps: [step] }: Plan,
  { nodes }: Topology,
  { pool, options: { secretValue } }: Context,
): Promise<SetupFacts | undefined> {
  if (step?.kind !== 'set-config' && step?.kind !== 'copy-users') return undefined;
  // Loaded on demand, since it needs the crypto module.
  const { partsForSetting, partsForUsers, passwordRule, requireSetups } = await import('../survey/setups.ts');
  const parts = step.kind === 'set-config' ? partsForSetting(step.name) : partsForUsers;
  const ids = new Set(step.targets.map(({ node }) => node.id));
  // Logins also depend on the nodes that do not change.
  const all = await requireSetups(
    pool,
    nodes.filter(({ id, view }) => ids.has(id) || (parts.users && view !== undefined)),
    parts,
  );
  const password = passwordRule(step.kind === 'set-config' ? (step.value ?? secretValue) : '');
  return { step, all, targets: all.filter(({ node }) => ids.has(node.id)), password };
}

/** Throws a TribError. */
export async function askJoiningNodes(
  plan: Plan,
  topology: Topology,
  { pool, options: { copySetup } }: Context,
): Promise<JoiningNodeFacts[]> {
  const joins = stepsOf(plan.steps, 'join').filter(({ node }) => !hasJoined(node, topology));
  const restarted = restartedNewNodes(plan, topology).filter(({ node }) => hasJoined(node, topology));
  if (joins.length + restarted.length === 0) return [];
  const { askSetup, partsForJoiningNode } = await import('../survey/setups.ts');
  const asking = [...joins, ...restarted].map(async (one): Promise<JoiningNodeFacts[]> => {
    const { node } = one;
    const isMember = 'modelId' in one;
    const first = isMember ? nodeById(topology, one.modelId) : undefined;
    const member = first !== undefined && isUp(first) ? first : modelFor(node, plan, topology);
    if (member === undefined) return [];
    const parts = { ...partsForJoiningNode, categories: setupFor(node.id, plan) !== undefined };
    const [model, setup] = await Promise.all([
      askSetup(pool, refTo(member), parts),
      askSetup(pool, node, parts),
    ]);
    // The node keeps its settings if the member that it got them from has left, because another member's may
    // differ.
    if (isMember && first === undefined)
      return [{ model: { ...model, settings: setup.settings }, setup, isMember }];
    // Only a node that is no member yet is checked, because a member's changes may be temporary settings,
    // which must not be saved.
    const isUnsaved =
      !isMember && copySetup === true && canRewrite(setup.info) && (await hasUnsavedChanges(pool.at(node)));
    const master = nodeById(topology, member.masterId ?? '');
    if (master === undefined || !isUp(master)) return [{ model, setup, isUnsaved, isMember }];
    // A replica that lacks users of its master has missed changes.
    const ofMaster = await askSetup(pool, refTo(master), parts);
    const { users, roles = [] } = differencesOf({ model: ofMaster, setup: model });
    const isStale = users.length + roles.length > 0;
    return [{ model: isStale ? ofMaster : model, setup, isUnsaved, isMember }];
  });
  return (await Promise.all(asking)).flat();
}

/** False before Redis 7.0, which counts no subcommands. */
async function hasUnsavedChanges(client: NodeClient): Promise<boolean> {
  const calls = String(await client.pipeline([['INFO', 'commandstats']], { repeatable: true }));
  return (
    /_(config\|set|acl\|set(?:user|role)):calls=[1-9]/.test(calls) && !calls.includes('_config|rewrite:')
  );
}

export function hasJoined({ id }: NodeRef, topology: Topology): boolean {
  return viewsOf(topology).some((view) => view.id !== id && lineIn(view, id) !== undefined);
}

/** The node that it replaces, or else one with its role: replicas often save differently from their masters. */
function modelFor({ id }: NodeRef, plan: Plan, topology: Topology): ClusterNode | undefined {
  const { operation, steps } = plan;
  const unfit = restartedNewNodes(plan, topology).map(({ node }) => node.id);
  const replaced =
    operation === 'replace-node'
      ? stepsOf(steps, 'forget')[0]
      : stepsOf(steps, 'take-over').find(({ node }) => node.id === id)?.master;
  const master = stepsOf(steps, 'replicate').find(({ node }) => node.id === id)?.master;
  const shard = master === undefined ? [] : [...replicasOf(topology, master.id), master];
  const leaving = stepsOf(steps, 'forget').map((step) => step.id);
  const emptied = stepsOf(steps, 'move-slots').flatMap(({ source, target }) =>
    target.id === id && leaving.includes(source.id) ? source : [],
  );
  return [replaced ?? [], ...emptied, ...shard, ...slotHolders(topology)]
    .flat()
    .flatMap((node) => nodeById(topology, node.id) ?? [])
    .find((node) => isUp(node) && !unfit.includes(node.id) && (node.slotCount > 0 || !isAlone(node)));
}

export async function askUsersInUse(
  plan: Plan,
  joiningNodes: readonly JoiningNodeFacts[],
  flows: readonly Flow[],
  topology: Topology,
  { pool }: Context,
): Promise<string[]> {
  const mayLack =
    isHandOver(plan) ||
    joiningNodes.some((one) => differencesOf(one).users.length > 0) ||
    flows.some((flow) => lockedOutByMove(flow, plan, topology).length > 0);
  const masters = mayLack ? slotHolders(topology).filter(isUp) : [];
  return (await Promise.all(masters.map((one) => usersOn(pool.at(one))))).flat();
}

/** The last commands of trib itself, of connections that MIGRATE keeps, and of clients before their login. */
const notOfApplications =
  /^(?:cluster|config|acl|info|function|pubsub|discard|restore-asking|client\|(?:list|setname)|client$|NULL)/;

/** Empty if CLIENT LIST is denied. */
async function usersOn(client: NodeClient): Promise<string[]> {
  const own = client.acceptedCredentials?.username ?? 'default';
  const [list] = await client.pipeline([['CLIENT', 'LIST', 'TYPE', 'normal']], { repeatable: true });
  const isCertain = (user: string) => user !== own && user !== 'default';
  return parseClients(String(list)).flatMap(({ user, command }) =>
    isCertain(user) || !notOfApplications.test(command) ? user : [],
  );
}

export async function askRewriteRisks(
  { steps }: Plan,
  topology: Topology,
  { pool }: Context,
): Promise<RewriteRisk[]> {
  const nodes = steps.flatMap((step): NodeRef[] => {
    if (step.kind === 'set-node-timeout') return [step.node];
    if (step.kind === 'set-config') return step.rewrite ? step.targets.map(({ node }) => node) : [];
    if (step.kind !== 'copy-users') return [];
    return step.targets.flatMap(({ node, save }) => (save === 'config' || save === 'both' ? node : []));
  });
  const answering = nodes.filter(({ id }) => nodeById(topology, id)?.view !== undefined);
  const ask = (some: readonly NodeRef[]) => Promise.all(some.map((node) => askRewrite(pool.at(node))));
  const rewrites = await ask(answering);
  // The step that copies a setup leaves a file alone that might not load afterwards.
  const ofSetups = await ask(stepsOf(steps, 'copy-setup').map(({ target }) => target));
  const risks = [...rewrites.map((rewrite) => rewrite?.risk), ...sideEffectsOf([...rewrites, ...ofSetups])];
  const isAsked = stepsOf(steps, 'set-config').some(({ name }) => name === noFailover);
  return [...risks, await askHeldReplicas(isAsked ? [] : answering, pool)].filter(
    (risk) => risk !== undefined,
  );
}

/** A running plan sets cluster-replica-no-failover temporarily, but an operator may also have set it permanently. */
async function askHeldReplicas(
  nodes: readonly NodeRef[],
  pool: ClientPool,
): Promise<RewriteRisk | undefined> {
  const settings = await Promise.all(
    nodes.map((node) => askSettings(pool.at(node), [noFailover]).catch(ifFailed(undefined))),
  );
  const held = nodes.filter((_, index) => settings[index]?.get(noFailover) === 'yes');
  if (held.length === 0) return undefined;
  return {
    outcome: 'note',
    message: say`CONFIG REWRITE also saves ${noFailover} yes on ${namesOf(held)}.`,
    remedy: 'If another trib command has set it, let that finish, and then run this one again.',
  };
}
