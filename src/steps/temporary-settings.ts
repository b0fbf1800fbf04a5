/** Manages directives that a plan changes temporarily, and restores them however the plan ends, if that is safe. */

import { asFailure, ifFailed, NotNow } from '../client/command.ts';
import type { Peer } from '../client/peer.ts';
import type { ClientPool } from '../client/pool.ts';
import { redisCli } from '../cluster/remedies/remedy.ts';
import type { Context, StepContext } from '../context/context.ts';
import { advice } from '../core/advice.ts';
import { filterAsync } from '../core/collections.ts';
import { TribError } from '../core/errors.ts';
import { withoutFullStop } from '../core/sentence.ts';
import { joinText, say, withDetails } from '../core/text.ts';
import { newMasterOf } from '../data-wait/workers.ts';
import { type TribEvent, warning } from '../events/events.ts';
import type { NodeRef, Step } from '../plan/plan.ts';
import { isOfOtherShard } from '../plan/shards.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { mention } from '../protocol/text/addresses.ts';
import { ownLineOf } from '../protocol/text/nodes.ts';
import { fetchNodes, fetchOwnNode } from '../survey/cluster-nodes.ts';
import { displacementOf, isAbsent, presenceOf } from '../survey/presence.ts';
import { probeRights } from '../survey/probe-rights.ts';

export const noFailover = 'cluster-replica-no-failover';
export const allowMigration = 'cluster-allow-replica-migration';

type SettingStep = Extract<Step, { readonly kind: 'replica-failover' | 'replica-migration' }>;

/** Tracks changes that later steps of the plan would restore. */
export class TemporarySettings {
  /** The changed nodes by ID, for each kind of step. */
  readonly #changed = {
    'replica-failover': new Map<string, NodeRef>(),
    'replica-migration': new Map<string, NodeRef>(),
  };

  /** `step`: with the nodes on which it runs. */
  async during<Result>(step: Step, run: () => Promise<Result>): Promise<Result> {
    if (!isSetting(step)) return run();
    if (!step.allow) for (const node of nodesOf(step)) this.#changed[step.kind].set(node.id, node);
    const result = await run();
    if (step.allow) for (const { id } of nodesOf(step)) this.#changed[step.kind].delete(id);
    return result;
  }

  /** A node forgets the setting when it restarts, and would then follow the last slot of its shard. Throws a TribError. */
  async renew(context: Context): Promise<void> {
    const restarted = [...this.#changed['replica-migration'].values()].filter(({ id }) =>
      context.pool.directory.restarted.has(id),
    );
    for (const node of restarted)
      if ((await presenceOf(node, context)) === 'there')
        await setUnlessAbsent(node, allowMigration, 'no', context);
  }

  /** Restores all settings that no step has restored. */
  async setBack(context: StepContext): Promise<void> {
    const take = (kind: SettingStep['kind']): NodeRef[] => {
      const nodes = [...this.#changed[kind].values()];
      this.#changed[kind].clear();
      return nodes;
    };
    const pinned = take('replica-migration');
    if (pinned.length > 0 && (await isHalfReplaced(context))) context.emit(stillPinned(pinned));
    else await setBack(pinned, allowMigration, 'yes', context);
    const barred = take('replica-failover');
    const lacking = await lackingData(barred, context);
    await setBack(
      barred.filter((node) => !lacking.includes(node)),
      noFailover,
      'no',
      context,
    );
    for (const { address } of lacking) {
      const message = say`${mention(address)} keeps ${noFailover} yes: if it were elected without the data of its new master, that data would be lost. Once it is in sync, resume the plan, or run: ${advice`redis-cli -h ${address.host} -p ${address.port} config set ${noFailover} no`}`;
      context.emit({ ...warning(message), leavesSetting: true });
    }
  }
}

/** True if the shard has both the old and the new node of a replacement, and would lose a replica to another master. */
async function isHalfReplaced({ plan, pool }: StepContext): Promise<boolean> {
  const [joining] = stepsOf(plan.steps, 'join');
  const oldId = stepsOf(plan.steps, 'replica-migration').find(({ replaces }) => replaces)?.emptiedId;
  if (joining === undefined || oldId === undefined) return false;
  const lines = await fetchNodes(pool.at(joining.node), { waitMs: 0 }).catch(asFailure);
  // A node that loads its copy may not list the nodes.
  if (lines instanceof TribError) return lines instanceof NotNow;
  return ownLineOf(lines)?.masterId !== undefined && lines.some(({ id }) => id === oldId);
}

function stillPinned(nodes: readonly NodeRef[]): TribEvent {
  const commands = nodes.map((node) => redisCli(node, 'config', 'set', allowMigration, 'yes'));
  const heading = say`${allowMigration} is still no on ${joinText(nodes.map(mention), ', ')}, so that no replica leaves the shard before you resume the plan. If you give the plan up, run:`;
  return { ...warning(withDetails(heading, commands)), leavesSetting: true };
}

/** The nodes that follow the master of another shard by now, have no link to it, and stay in the cluster. */
export function lackingData(nodes: readonly NodeRef[], { plan, pool }: StepContext): Promise<NodeRef[]> {
  const removed = stepsOf(plan.steps, 'forget').map(({ id }) => id);
  return filterAsync(nodes, async (node) => {
    if (removed.includes(node.id)) return false;
    const info = await pool.at(node).info('replication', { waitMs: 0 }).catch(ifFailed(undefined));
    // A replica is silent while it deletes the keys of its former shard.
    if (info === undefined)
      return (
        newMasterOf(node, plan) !== undefined &&
        (await presenceOf(node, { pool }, { timeoutMs: 1000 })) !== 'gone'
      );
    if (info.get('master_link_status') !== 'down') return false;
    // Redis 6 does not list the nodes while it loads.
    const masterId = (await fetchOwnNode(pool.at(node), { waitMs: 0 }).catch(ifFailed(undefined)))?.masterId;
    return masterId === undefined || isOfOtherShard(node, masterId, plan);
  });
}

function nodesOf(step: SettingStep): readonly NodeRef[] {
  return step.kind === 'replica-failover' ? step.nodes : [step.node];
}

function isSetting(step: Step): step is SettingStep {
  return step.kind === 'replica-failover' || step.kind === 'replica-migration';
}

/** False only if the node has refused. The preflight reports one that does not reply. */
export async function maySetConfig(node: Peer, pool: ClientPool): Promise<boolean> {
  const denials = await probeRights(pool.at(node, 'rights'), ['config|set'], []);
  return denials.every(({ why }) => why === 'no reply');
}

/** Throws a TribError. */
export async function setDirective(
  node: Peer,
  name: string,
  value: string,
  { pool }: Pick<Context, 'pool'>,
): Promise<void> {
  await pool.at(node).callOrFail(['CONFIG', 'SET', name, value], { repeatable: true });
}

/** Like `setDirective`, but a node that fails during the request stops no plan. */
export async function setUnlessAbsent(
  node: NodeRef,
  name: string,
  value: string,
  context: Context,
): Promise<void> {
  try {
    await setDirective(node, name, value, context);
  } catch (error) {
    if (error instanceof TribError && (await isAbsent(node, context))) return;
    throw error;
  }
}

/**
 * Sets the directive on every reachable node. Reports the others with the required command, and returns false if one of
 * them still runs. Throws no TribError.
 */
export async function setBack(
  nodes: readonly NodeRef[],
  name: string,
  value: string,
  context: Context,
): Promise<boolean> {
  const restoring = nodes.map(async (node) => {
    const presence = await presenceOf(node, context);
    if (presence !== 'gone')
      return (await restoreDirective(node, name, value, context)) || presence === 'failed';
    const other = await displacementOf(node, context);
    if (other === undefined) return true;
    const message = say`${other.text} If that node still runs, set its ${name} to ${value} again.`;
    context.emit({ ...warning(message), leavesSetting: true });
    return true;
  });
  return !(await Promise.all(restoring)).includes(false);
}

/** Warns, and returns false, if the server refuses or does not answer. */
export async function restoreDirective(
  node: Peer,
  name: string,
  value: string,
  context: Context,
): Promise<boolean> {
  try {
    await setDirective(node, name, value, context);
    return true;
  } catch (error) {
    const { host, port } = node.address;
    const message = say`${name} of ${mention(node.address)} was not restored to ${value}: ${withoutFullStop(asFailure(error).text)}. To restore it, run: ${advice`redis-cli -h ${host} -p ${port} config set ${name} ${value}`}`;
    context.emit({ ...warning(message), leavesSetting: true });
    return false;
  }
}
