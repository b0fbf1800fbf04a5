/** Says what does not hold of a request for members or roles. Pure. */

import {
  type ClusterNode,
  nameOfId,
  nameOfNode,
  nodeById,
  replicasOf,
} from '../../cluster/model/topology.ts';
import { argumentFor, seedsOf } from '../../cluster/remedies/remedy.ts';
import { advice } from '../../core/advice.ts';
import { say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type NodeRef, nameOfRef } from '../plan.ts';
import { stepsOf } from '../steps/kinds.ts';
import { idsOf } from '../steps/step-kind.ts';
import { unmovedSlots } from './of-slots.ts';
import type { EndedRun, Requests, Unmet } from './request.ts';
import { leadsShardOf, masterOfShard, ownersIn, shardIn } from './shards.ts';

export function unmetOfDelNode({ nodeId, withReplicas }: Requests['del-node'], run: EndedRun): Unmet[] {
  const replicas = withReplicas ? idsOf(replicasOf(run.before, nodeId)) : [];
  return [...unmovedSlots(run), ...stillMembers([nodeId, ...replicas], run)];
}

export function unmetOfScale({ added, removedIds }: Requests['scale'], run: EndedRun): Unmet[] {
  const { before, after } = run;
  const leaving = removedIds.flatMap((id) => [id, ...idsOf(replicasOf(before, id))]);
  const unmet = [...absentMembers(added, run), ...unmovedSlots(run), ...stillMembers(leaving, run)];
  if (unmet.length > 0) return unmet;
  return added
    .filter(({ id }) => !nodeById(after, shardIn(after, id))?.slotCount)
    .map((node) => ({
      what: say`The shard of ${mention(node)} has no slots.`,
      how: say`To give it its share: ${advice`trib rebalance ${seedsOf(after)} --use-empty-masters`}`,
    }));
}

export function unmetOfAddNode({ node, as, masterId }: Requests['add-node'], run: EndedRun): Unmet[] {
  const { before, after } = run;
  const [known, member] = [nodeById(before, node.id), nodeById(after, node.id)];
  const absent = absentMembers([node], run);
  if (member === undefined || absent.length > 0) return absent;
  if (masterId !== undefined) return notInShard(member, masterId, run);
  // With --if-not-exists, a member keeps the role that it has.
  if (known !== undefined && hasRole(known)) return [];
  const [name, seeds] = [nameOfRef(node), seedsOf(after)];
  if (as === 'replica') {
    const again = advice`trib add-node ${name} ${seeds} --replica --if-not-exists`;
    return hasRole(member)
      ? []
      : [{ what: say`${mention(name)} is no replica.`, how: say`To give it a master: ${again}` }];
  }
  if (member.masterId === undefined) return [];
  const how = say`To make it a master, remove it and add it again: ${advice`trib del-node ${seeds} ${name}`}`;
  return [{ what: say`${mention(name)} is a replica of ${mention(nameOfId(after, member.masterId))}.`, how }];
}

export function unmetOfReplaceNode({ oldId, node }: Requests['replace-node'], run: EndedRun): Unmet[] {
  const [old, member] = [nodeById(run.before, oldId), nodeById(run.after, node.id)];
  const unmet = [...absentMembers([node], run), ...stillMembers([oldId], run)];
  if (member === undefined || old === undefined || unmet.length > 0) return unmet;
  if (old.slotCount > 0) return notPromoted(node, run);
  return old.masterId === undefined ? [] : notInShard(member, old.masterId, run);
}

export function unmetOfReplicate({ node, master }: Requests['replicate'], run: EndedRun): Unmet[] {
  const member = nodeById(run.after, node.id);
  return member === undefined ? absentMembers([node], run) : notInShard(member, master.id, run);
}

export function unmetOfFailover(request: Requests['failover'], run: EndedRun): Unmet[] {
  if ('replica' in request) return notPromoted(request.replica, run);
  const { place, nodeIds } = request;
  const how = say`To replace it: ${advice`trib failover ${seedsOf(run.after)} --away-from ${place}`}`;
  return ownersIn(run.after)
    .filter(({ id }) => nodeIds.includes(id))
    .map((master) => ({ what: say`${mention(master)} is a master in ${place}.`, how }));
}

/** The nodes that have not joined or left as the steps of the plan say. */
export function unchangedMembers(run: EndedRun): Unmet[] {
  const { steps } = run.plan;
  const joining = stepsOf(steps, 'join').map(({ node }) => node);
  const leaving = idsOf(stepsOf(steps, 'forget')).filter((id) => !idsOf(joining).includes(id));
  return [...absentMembers(joining, run), ...stillMembers(leaving, run)];
}

/** The nodes that lack the roles which the steps of the plan give them. */
export function unchangedRoles(run: EndedRun): Unmet[] {
  const { steps } = run.plan;
  return [
    ...stepsOf(steps, 'replicate').flatMap((step) => unmetOfReplicate(step, run)),
    ...stepsOf(steps, 'failover').flatMap(({ replica }) => notPromoted(replica, run)),
  ];
}

function hasRole({ masterId, slotCount }: ClusterNode): boolean {
  return masterId !== undefined || slotCount > 0;
}

export function absentMembers(nodes: readonly NodeRef[], { before, after }: EndedRun): Unmet[] {
  const seeds = seedsOf(after);
  return nodes.flatMap((node) => {
    const [name, member] = [nameOfRef(node), nodeById(after, node.id)];
    if (member === undefined) {
      const how = say`To add it: ${advice`trib add-node ${name} ${seeds} --if-not-exists`}`;
      return { what: say`${mention(name)} is not a member of the cluster.`, how };
    }
    // A refusal counts as an answer, because it comes from a node that is loading its copy or is busy.
    if (member.view !== undefined || member.refusal !== undefined) return [];
    const how = say`Start it again. To see what that needs: ${advice`trib check ${seeds}`}`;
    const isOld = nodeById(before, node.id) !== undefined;
    return {
      what: say`${mention(name)} ${isOld ? 'does not answer' : 'has joined the cluster, but no longer answers'}.`,
      how,
    };
  });
}

function stillMembers(ids: readonly string[], { after }: EndedRun): Unmet[] {
  return [...new Set(ids)]
    .flatMap((id) => nodeById(after, id) ?? [])
    .map((node) => {
      const drain = node.slotCount > 0 ? ['--drain'] : [];
      return {
        what: say`${mention(node)} is still a member of the cluster.`,
        how: say`To remove it: ${advice`trib del-node ${seedsOf(after)} ${argumentFor(node)} ${drain}`}`,
      };
    });
}

function notPromoted(node: NodeRef, { after }: EndedRun): Unmet[] {
  if (nodeById(after, node.id)?.slotCount) return [];
  const name = nameOfRef(node);
  const how = say`To promote it: ${advice`trib failover ${seedsOf(after)} ${name}`}`;
  return [{ what: say`${mention(name)} is not the master of its shard.`, how }];
}

function notInShard(member: ClusterNode, masterId: string, run: EndedRun): Unmet[] {
  const { after } = run;
  const own = nodeById(after, shardIn(after, member.id)) ?? member;
  // The node also counts as being in the shard if it has been elected its master since it joined.
  if (shardIn(after, masterId) === own.id || (hasRole(member) && leadsShardOf(own, masterId, run))) return [];
  const [name, seeds] = [nameOfNode(member), seedsOf(after)];
  const wanted = nameOfId(after, masterOfShard(masterId, run)?.id ?? masterId);
  const what = say`${mention(name)} is not a replica of ${mention(wanted)}${own === member ? '' : say`, but of ${mention(own)}`}.`;
  const formerId = nodeById(run.before, member.id)?.masterId;
  const hasMigrated = own !== member && own.id !== formerId && replicasOf(after, own.id).length === 1;
  const how = hasMigrated
    ? say`The cluster moves spare replicas to masters that have none. To give ${mention(wanted)} one more, add another node: ${advice`trib add-node NEW_HOST:PORT ${seeds} --replica --master-id ${wanted}`}`
    : say`To make it one: ${advice`trib replicate ${seeds} ${name} ${wanted}`}`;
  return [{ what, how }];
}
