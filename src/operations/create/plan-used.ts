/** Tells the states of used nodes apart, and names for each the command that leads to the wanted cluster. Pure. */

import { explainInParts } from '../../cluster/findings/diagnosis.ts';
import { findProblems } from '../../cluster/findings/health.ts';
import { isFailing, settledLineIn } from '../../cluster/model/merge.ts';
import { isAlone } from '../../cluster/model/node-state.ts';
import type { ClusterNode, Topology } from '../../cluster/model/topology.ts';
import { mastersOf, nameOfNode, namesOf, slotOwners, viewsOf } from '../../cluster/model/topology.ts';
import { keysOf } from '../../cluster/outages/copies.ts';
import { redisCli, seedsOf } from '../../cluster/remedies/remedy.ts';
import { advice, asAlternative, type Remedy } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { type AdvisedCommand, detail, joinText, say, type Text, withDetails } from '../../core/text.ts';
import { describeUse } from '../../plan/empty-node.ts';
import { keysByNode } from '../../plan/steps/wipe.ts';
import { SLOT_COUNT } from '../../protocol/slots/key-slot.ts';
import { type Address, formatAddress, mention, sameAddress } from '../../protocol/text/addresses.ts';
import type { Cast, CreateRequest } from './plan.ts';
import { knowEachOther, restOf } from './plan-rest.ts';

/** The cluster that was asked for. */
export interface Wanted {
  readonly addresses: readonly Address[];
  /** The topology file that lists them. */
  readonly file?: string | undefined;
  readonly request: CreateRequest;
  /** The roles that these nodes would get if they were empty. */
  readonly castOf: (nodes: readonly ClusterNode[]) => Cast;
}

/** In the order of the addresses, which decides their roles. A topology has nodes that have met in any order. */
export function nodesAt(addresses: readonly Address[], { nodes }: Topology): ClusterNode[] {
  return addresses.flatMap(
    (address) => nodes.find(({ view }) => view !== undefined && sameAddress(view.address, address)) ?? [],
  );
}

type Explanation = readonly [cause: Text, ...steps: (Text | Remedy)[]];

/** `topology`: the views of the given nodes. Throws a TribError ("unsafe") unless all are empty. */
export function refuseAnyUsed(topology: Topology, wanted: Wanted): void {
  const used = nodesAt(wanted.addresses, topology).find(describeUse);
  if (used === undefined) return;
  refuseOtherMembers(topology, wanted);
  throw notEmpty(used, explainUse(topology, wanted));
}

/** Throws a TribError ("unsafe") if a given node knows one that was not given. */
export function refuseOtherMembers(topology: Topology, wanted: Wanted, isReset = false): void {
  const others = topology.nodes.filter(({ view }) => view === undefined);
  const members = nodesAt(wanted.addresses, topology).filter(({ view }) =>
    others.some(({ id }) => settledLineIn(view, id)),
  );
  const [member] = members;
  if (member === undefined) return;
  const cause = say`It is a member of a cluster with nodes that you have not named: ${namesOf(others)}.`;
  const peer = others.find(({ id }) => {
    const line = settledLineIn(member.view, id);
    return line?.linkState === 'connected' && !isFailing(line);
  });
  if (peer === undefined) throw notEmpty(member, [cause, ...leaveDeadCluster(member, members, wanted)]);
  const [drain, cost] = member.slotCount > 0 ? [['--drain'], 'a shard'] : [[], 'a node'];
  const remove = advice`trib del-node ${nameOfNode(peer)} ${nameOfNode(member)} ${drain}`;
  const isGrown = !isReset && members.length === wanted.addresses.length;
  throw notEmpty(member, [
    cause,
    ...(isGrown
      ? [say`To use that cluster as it is: ${createLine(wanted, '--if-not-exists')}`]
      : [
          'Use another node.',
          asAlternative(say`Or take this one out of that cluster, which costs it ${cost}: ${remove}`),
        ]),
    asAlternative('To replace that whole cluster instead, give all its nodes to trib create --reset.'),
  ]);
}

/** Soft resets keep the IDs, by which the other given nodes know these. */
function leaveDeadCluster(
  first: ClusterNode,
  members: readonly ClusterNode[],
  wanted: Wanted,
): (Text | Remedy)[] {
  if (members.some(keysOf))
    return [
      say`It does not reach them, so the named nodes may have the only copy of their keys. See: ${advice`trib check ${nameOfNode(first)}`}`,
      {
        ...asAlternative(
          say`If the keys are not needed, run FLUSHALL on the masters and CLUSTER RESET on ${namesOf(members)}, and then: ${createLine(wanted, '--reset')}`,
        ),
        discards: 'their keys',
      },
    ];
  return [
    joinText([
      'It does not reach them. If they are gone for good, make the named nodes forget them:',
      ...members.map((node) => detail(redisCli(node, 'cluster', 'reset'))),
    ]),
    say`Then create the cluster: ${createLine(wanted, '--reset')}`,
  ];
}

function explainUse(topology: Topology, wanted: Wanted): Explanation {
  const nodes = nodesAt(wanted.addresses, topology);
  const cast = wanted.castOf(nodes);
  if (restOf(topology, cast) !== undefined)
    return [
      'A cluster of these nodes is half made.',
      say`To finish it: ${createLine(wanted, '--if-not-exists')}`,
    ];
  const loaded = nodes.filter(keysOf);
  const startOver =
    loaded.length === 0
      ? say`No node has keys. To start over: ${createLine(wanted, '--reset')}`
      : say`If the keys are not needed, delete them and start over: ${createLine(wanted, '--reset', '--allow-data-loss')}`;
  const orStartOver = asAlternative(startOver);
  if (isFormed(topology)) {
    const masters = mastersOf(topology).length;
    const cause = `These nodes already form a cluster, with ${counted(masters, 'master')} and ${counted(nodes.length - masters, 'replica')}.`;
    const repairs = repairsOf(topology, wanted.addresses);
    const use = say`${repairs.length > 0 ? 'Then, to' : 'To'} use it as it is: ${createLine(wanted, '--if-not-exists')}`;
    if (masters === cast.masters.length) return [cause, ...repairs, use, orStartOver];
    const look = say`To see it: ${advice`trib check ${seedsOf(topology)}`}`;
    return loaded.length === 0 ? [cause, startOver] : [cause, look, orStartOver];
  }
  // A node that loads keys without a nodes.conf claims their slots. A repair of it alone would give it all slots.
  if (loaded.length > 1 && nodes.every(isAlone))
    return [
      `${loaded.length} nodes have keys but know no other node, as after loading the files of an earlier cluster.`,
      say`To rebuild it with these keys: ${advice`trib fix ${loaded.map(nameOfNode)}`}`,
      orStartOver,
    ];
  const [single] = loaded.filter(isAlone);
  if (single !== undefined && nodes.length > 1 && !nodes.some((node) => node !== single && describeUse(node)))
    return [...growAround(single, nodes, wanted), orStartOver];
  const member = loaded.find((node) => !isAlone(node) || node.slotCount === SLOT_COUNT);
  if (member !== undefined) return [...keepCluster(member, topology, wanted), orStartOver];
  if (loaded.length > 0)
    return [say`An earlier use has left ${keysByNode(viewsOf(topology)) ?? 'keys'}.`, startOver];
  return ['An earlier use has left slots or roles that do not fit this cluster.', startOver];
}

/**
 * Advises the commands that build the cluster around `single`, so that its keys are kept. That node knows no
 * other node, like a former single server, and the other nodes are empty.
 */
function growAround(
  single: ClusterNode,
  nodes: readonly ClusterNode[],
  { file, request }: Wanted,
): Explanation {
  const seed = nameOfNode(single);
  const empty = nodes.filter((node) => node !== single).map(nameOfNode);
  // Give `single` its share of replicas, plus the nodes that are too few to form another shard.
  const ownCount = request.replicas + (nodes.length % (request.replicas + 1));
  const [shards, own] = [empty.slice(0, empty.length - ownCount), empty.slice(empty.length - ownCount)];
  const growth =
    file === undefined
      ? [
          ...own.map((name) => advice`trib add-node ${name} ${seed} --replica`),
          ...(shards.length > 0
            ? [advice`trib scale ${seed} --add ${shards.join()} --replicas ${request.replicas}`]
            : []),
        ]
      : [advice`trib apply ${file}`];
  const lines = [...(single.slotCount < SLOT_COUNT ? [advice`trib fix ${seed}`] : []), ...growth];
  return [
    say`${mention(seed)} has ${counted(keysOf(single), 'key')} and knows no other node, like a former single server.`,
    withDetails('To keep these keys, build the cluster around it:', lines),
  ];
}

/** `member` has keys, and its cluster may be serving them. */
function keepCluster(member: ClusterNode, topology: Topology, { addresses, file }: Wanted): Explanation {
  const nodes = nodesAt(addresses, topology);
  const seed = nameOfNode(member);
  const outside = nodes.filter((node) => node !== member && !settledLineIn(member.view, node.id));
  const cause = say`${mention(seed)} belongs to a cluster that has keys${outside.length === 0 ? '' : say`, and lacks ${namesOf(outside)}`}.`;
  const repairs = outside.length === 0 ? repairsOf(topology, addresses) : [];
  if (repairs.length > 0) return [cause, ...repairs];
  if (outside.length === 0 || outside.some(describeUse)) {
    // `check` sees a node that the members have forgotten only if it gets that node's address.
    const forgotten = outside.filter(({ view }) => settledLineIn(view, member.id));
    return [cause, say`To see it: ${advice`trib check ${[member, ...forgotten].map(nameOfNode).join()}`}`];
  }
  if (file !== undefined) return [cause, say`To make it match the file: ${advice`trib apply ${file}`}`];
  const additions = outside.map((node) => advice`trib add-node ${nameOfNode(node)} ${seed}`);
  return [cause, withDetails(say`To keep it and add the rest, as masters or with --replica:`, additions)];
}

/**
 * Returns the advice of `trib check`. Its commands list all given nodes, because the nodes may know each
 * other only at old addresses.
 */
function repairsOf(given: Topology, addresses: readonly Address[]): Remedy[] {
  const topology = { ...given, listed: addresses };
  return explainInParts(topology, findProblems(topology));
}

function isFormed(topology: Topology): boolean {
  return knowEachOther(topology.nodes) && !slotOwners(topology).includes(undefined);
}

function createLine({ addresses, file, request }: Wanted, ...flags: string[]): AdvisedCommand {
  const { replicas, allowFewMasters, waitServing, serveAtOnce } = request;
  const words = [
    ...(file === undefined ? addresses.map(formatAddress) : [file]),
    ...(file === undefined && replicas > 0 ? ['--replicas', String(replicas)] : []),
    ...(allowFewMasters ? ['--allow-few-masters'] : []),
    ...(waitServing ? ['--wait'] : []),
    ...(waitServing || serveAtOnce ? [] : ['--no-wait']),
  ];
  return advice`trib create ${words} ${flags}`;
}

function notEmpty(node: ClusterNode, [cause, ...steps]: Explanation): TribError {
  return new TribError('unsafe', say`${describeUse(node) ?? ''}\n${cause}`, {
    reason: 'not-empty',
    node: nameOfNode(node),
    hint: steps,
  });
}
