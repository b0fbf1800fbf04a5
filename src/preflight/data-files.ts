/** Judges nodes that join a cluster, copy a master or turn on appendonly, and have the same data file as another node. */

import {
  compareFiles,
  type DataFiles,
  type FileKind,
  separateFiles,
  sharedFiles,
  unlessSeparate,
} from '../cluster/checks/data-files.ts';
import { nodeById, type Topology } from '../cluster/model/topology.ts';
import { describeRemedy, orWithFlag, type Remedy } from '../core/advice.ts';
import { say, type Text } from '../core/text.ts';
import type { NodeRef, Plan, Replicate } from '../plan/plan.ts';
import { replicasBeforeMoves } from '../plan/shards.ts';
import type { TakeOver } from '../plan/steps/failover.ts';
import { stepsOf } from '../plan/steps/kinds.ts';
import { distinctNodes, idsOf } from '../plan/steps/step-kind.ts';
import { mention } from '../protocol/text/addresses.ts';
import { type Asking, askResidents } from '../survey/data-files.ts';
import type { Facts } from './facts.ts';
import { type Rule, refused, refusedUnless, warning } from './rule.ts';

/** The files of the nodes concerned, and of the members on their hosts. */
export async function askDataFiles(plan: Plan, topology: Topology, asking: Asking): Promise<DataFiles[]> {
  const residents = await askResidents(asking, nodesConcerned(plan, topology), topology);
  return residents.flatMap(({ files }) => files ?? []);
}

function nodesConcerned(plan: Plan, topology: Topology): NodeRef[] {
  return distinctNodes([
    ...switchingToAof(plan),
    ...stepsOf(plan.steps, 'meet').flatMap(({ nodes }) => nodes),
    ...[...stepsOf(plan.steps, 'join'), ...copiesLeft(plan, topology)].map(({ node }) => node),
  ]);
}

/** The nodes on which the plan may turn on appendonly. */
function switchingToAof({ steps }: Plan): NodeRef[] {
  return [
    ...stepsOf(steps, 'copy-setup').flatMap(({ target, settings }) =>
      settings.includes('appendonly') ? target : [],
    ),
    ...stepsOf(steps, 'set-config')
      .filter(({ name, value }) => name === 'appendonly' && value?.toLowerCase() === 'yes')
      .flatMap(({ targets }) => targets.map(({ node }) => node)),
  ];
}

type Copy = Replicate | TakeOver;

/** Returns the steps that still have to copy a master. A node with slots has already taken over. */
function copiesLeft({ steps }: Plan, topology: Topology): Copy[] {
  const takeOvers = stepsOf(steps, 'take-over').filter(({ node }) => !nodeById(topology, node.id)?.slotCount);
  return [...stepsOf(steps, 'replicate'), ...takeOvers].filter(
    ({ node, master }) => nodeById(topology, node.id)?.masterId !== master.id,
  );
}

/** Marks the advice of --separate-volumes as a risk to keys, because the nodes may really share the file. */
function asRisky(remedy: Remedy): Remedy {
  // Drop the action, because with it the sentence would claim that the keys are always discarded.
  const { action: _, ...rest } = remedy;
  return { ...rest, text: describeRemedy(remedy), discards: 'the keys of the file' };
}

export const dataFilesRule: Rule = {
  name: 'data-files',
  reason: 'data-at-risk',
  judge(facts) {
    const { plan, topology, options, dataFiles = [] } = facts;
    const remedy = asRisky(separateFiles);
    const ids = idsOf(nodesConcerned(plan, topology));
    return [
      ...sharedFiles(dataFiles)
        .filter(({ nodes }) => nodes.some((id) => ids.includes(id)))
        .map(({ message, nodes }) => (overwriteEachOther(nodes, facts) ? refused : warning)(message, remedy)),
      ...emptiedBySetting(facts)
        .slice(0, 1)
        .map((message) =>
          refused(
            message,
            asRisky(orWithFlag(`Give each node its own dir. ${unlessSeparate}.`, '--separate-volumes')),
          ),
        ),
      ...[...rewrittenByCopies(facts), ...emptiedByCopies(facts), ...mixedUpCopies(facts)]
        .slice(0, 1)
        .map((message) => refusedUnless(options.allowDataLoss, message, remedy)),
    ];
  },
};

/**
 * True if a node that joins would share the file that it loads with another shard. Nodes on loopback addresses are exempt,
 * because they belong to a test.
 */
function overwriteEachOther(ids: readonly string[], { plan, topology, dataFiles = [] }: Facts): boolean {
  const joining = [
    ...(plan.operation === 'create' ? stepsOf(plan.steps, 'meet').flatMap(({ nodes }) => nodes) : []),
    ...stepsOf(plan.steps, 'join').flatMap(({ node }) => (nodeById(topology, node.id) ? [] : node)),
  ];
  const sharing = dataFiles.filter(({ node }) => ids.includes(node.id));
  const shardOf = ({ node: { id } }: DataFiles): string => {
    const masterId = copiesLeft(plan, topology).find(({ node }) => node.id === id)?.master.id;
    return masterId ?? nodeById(topology, id)?.masterId ?? id;
  };
  return (
    joining.some(({ id }) => ids.includes(id)) &&
    dataFiles.some(({ host }) => host !== 'localhost') &&
    new Set(sharing.map(shardOf)).size > 1 &&
    (sharing.some(({ writes }) => !writes['append only file']) ||
      sharedFiles(sharing, ['append only file']).length > 0)
  );
}

function filesOfNode({ id }: NodeRef, { dataFiles }: Facts): DataFiles | undefined {
  return dataFiles?.find(({ node }) => node.id === id);
}

function sharers(node: NodeRef, kind: FileKind, facts: Facts): DataFiles[] {
  const own = filesOfNode(node, facts);
  return (facts.dataFiles ?? []).filter(
    (other) => own?.host === other.host && compareFiles(own, other, kind) === 'same',
  );
}

function hasKeys({ id }: Pick<NodeRef, 'id'>, { plan, topology }: Facts): boolean {
  // The keys of a new cluster are those that --reset deletes.
  return plan.operation !== 'create' && Boolean(nodeById(topology, id)?.view?.keyCount);
}

/** "the RDB file of HOST:PORT, /data/dump.rdb", if a member keeps its keys in this file of the node. */
function fileInUse(node: NodeRef, kind: FileKind, facts: Facts, leaving?: NodeRef): Text[] {
  const switching = idsOf(switchingToAof(facts.plan));
  const loadsIt = ({ node: { id }, writes }: DataFiles): boolean =>
    kind === 'RDB file'
      ? writes[kind] && !writes['append only file']
      : writes[kind] || switching.includes(id);
  const owner = sharers(node, kind, facts).find(
    (other) => other.node.id !== leaving?.id && loadsIt(other) && hasKeys(other.node, facts),
  );
  return owner === undefined ? [] : [say`the ${kind} of ${mention(owner.node)}, ${owner.paths[kind]}`];
}

/** A server that turns on appendonly begins a new file. */
function emptiedBySetting(facts: Facts): Text[] {
  return switchingToAof(facts.plan)
    .filter((node) => !filesOfNode(node, facts)?.writes['append only file'])
    .flatMap((node) =>
      fileInUse(node, 'append only file', facts).map(
        (file) => say`Turning on appendonly on ${mention(node)} would overwrite ${file}.`,
      ),
    );
}

/**
 * A replica rewrites its append only file after a full synchronization, whether or not its master has keys.
 * The file of a master that the node replaces is exempt, because both have the same keys.
 */
function rewrittenByCopies(facts: Facts): Text[] {
  return copiesLeft(facts.plan, facts.topology)
    .filter(({ node }) => filesOfNode(node, facts)?.writes['append only file'])
    .flatMap((step) =>
      fileInUse(
        step.node,
        'append only file',
        facts,
        step.kind === 'take-over' ? step.master : undefined,
      ).map((file) => say`${firstCopy(step)} would overwrite ${file}.`),
    );
}

/**
 * Both ends of a full synchronization can write their RDB file. The owner writes it again at its next save,
 * so a plan that only adds a replica gets just the warning.
 */
function emptiedByCopies(facts: Facts): Text[] {
  const beforeMoves = replicasBeforeMoves(facts.plan.steps);
  return copiesLeft(facts.plan, facts.topology)
    .filter((step) => step.kind === 'replicate' && beforeMoves.includes(step) && !hasKeys(step.master, facts))
    .flatMap((step) =>
      [step.node, step.master]
        .flatMap((end) => fileInUse(end, 'RDB file', facts))
        .map((file) => say`${firstCopy(step)} can empty ${file}.`),
    );
}

function firstCopy({ node, master }: Copy): Text {
  return say`The first copy from ${mention(master)} to ${mention(node)}`;
}

/** Observed on Redis 6.2: a master sends the file that the replica beside it has just received. */
function mixedUpCopies(facts: Facts): Text[] {
  const copies = copiesLeft(facts.plan, facts.topology).filter(({ master }) => hasKeys(master, facts));
  return copies.flatMap(({ node, master }) =>
    sharers(node, 'RDB file', facts)
      .filter(({ node: { id } }) =>
        copies.some(
          (other) => other.master.id !== master.id && idsOf([other.node, other.master]).includes(id),
        ),
      )
      .map(
        (other) =>
          say`${mention(node)} and ${mention(other.node)} would copy different shards through the same file, ${other.paths['RDB file']}, so a replica can get the wrong keys.`,
      ),
  );
}
