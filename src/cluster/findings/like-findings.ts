/**
 * Merges findings with the same remedies into one, for a terminal. Only lists of names get shorter: each command, and each
 * warning about data, is kept or has its own wording for several nodes. Pure.
 */

import { adviceKey, describeRemedy, distinctAdvice, type Remedy } from '../../core/advice.ts';
import { groupBy } from '../../core/collections.ts';
import { counted } from '../../core/counted.ts';
import { shortList } from '../../core/short-list.ts';
import { joinText, say } from '../../core/text.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { type ClusterNode, nameOfNode, nodeById, type Topology } from '../model/topology.ts';
import { namesOfPlaces } from '../placement/master-spread.ts';
import type { Finding, FindingKind } from './finding.ts';

export interface MergedFinding extends Finding {
  /** For several findings: their number, and their nodes in words, such as "10 masters in zone b". */
  readonly merged?: { readonly count: number; readonly subject: string };
}

type Several<T> = readonly [T, ...T[]];

/** Each is about one node, and says nothing about its data. So one message can stand for the others. */
const shownByExample: readonly FindingKind[] = [
  'address-mismatch',
  'broken-link',
  'client-buffers',
  'failing',
  'many-clients',
  'no-automatic-failover',
  'refuses-writes',
  'replica-behind',
  'replica-beside-master',
  'replica-without-link',
  'unknown-master',
  'unknown-node',
  'unreachable',
];

/** Leaves out symptoms. A single pair fits a screen, and keeps its details. */
export function mergeLikeFindings(topology: Topology, findings: readonly Finding[]): MergedFinding[] {
  const causes = findings.filter(({ causedBy }) => causedBy === undefined);
  const groups = [...groupBy(causes, (one) => likenessOf(one) ?? one).values()];
  if (causes.length - groups.length < 2) return causes;
  // A last resort stays behind all that has to be tried before it.
  const position = (group: Several<Finding>): number =>
    causes.indexOf(group.findLast(({ remedies }) => remedies?.some(({ discards }) => discards)) ?? group[0]);
  return groups
    .sort((a, b) => position(a) - position(b))
    .flatMap((group) => (nodesOf(topology, group).length < 2 ? group : merge(topology, group)));
}

/** Undefined for a finding that has to be shown by itself. */
function likenessOf(finding: Finding): string | undefined {
  const { kind, severity, remedies = [], several: words } = finding;
  if (words === undefined && !shownByExample.includes(kind)) return undefined;
  // The last of several lost shards also has the alternatives for them all.
  const own = remedies.filter(({ alternative }) => !alternative || kind !== 'master-unavailable');
  return JSON.stringify([kind, severity, words, own.map(wordingOf)]);
}

function wordingOf(remedy: Remedy): string {
  return adviceKey(remedy.discards === undefined ? (remedy.several ?? remedy).text : describeRemedy(remedy));
}

function nodesOf(topology: Topology, group: readonly Finding[]): ClusterNode[] {
  return [
    ...new Set(
      group.flatMap(
        ({ nodes }) =>
          nodeById(topology, nodes[0] ?? '') ?? topology.outsiders?.find(({ id }) => id === nodes[0]) ?? [],
      ),
    ),
  ];
}

function merge(topology: Topology, group: Several<Finding>): MergedFinding {
  const [{ kind, severity, message, several: words }] = group;
  const nodes = nodesOf(topology, group);
  const [names, place] = [nodes.map(nameOfNode), sharedPlace(topology, nodes)];
  const subject = `${nodes.length} ${words?.noun ?? 'nodes'}${place}`;
  const sentences =
    words === undefined
      ? [
          message,
          say`Similar for ${counted(nodes.length - 1, 'more node')}${place}: ${shortList(names.slice(1).map(mention))}.`,
        ]
      : [say`${subject} ${words.predicate}: ${shortList(names.map(mention))}.`, words.detail ?? []];
  const all = group.flatMap(({ remedies = [] }) => remedies);
  const remedies = [...groupBy(all, wordingOf).values()].map(mergeRemedies);
  return {
    kind,
    severity,
    message: joinText(sentences.flat(), ' '),
    nodes: nodes.map(({ id }) => id),
    slots: group.flatMap(({ slots }) => slots),
    remedies,
    ...(remedies.length > 0 && { cure: remedies }),
    merged: { count: group.length, subject },
  };
}

function mergeRemedies(like: Several<Remedy>): Remedy {
  if (like[0].discards !== undefined) return like[0];
  const general = (remedy: Remedy): Remedy => ({ ...remedy, ...remedy.several });
  const commands = distinctAdvice(like.flatMap((remedy) => general(remedy).command ?? []));
  if (commands.length < 2) return general(like[0]);
  const { command: _, ...first } = general(like[0]);
  return { ...first, text: say`${first.text}: ${joinText(commands, ' ')}` };
}

/** " on host 10.0.0.2", " in zones a and b"; empty if no place sets the nodes apart from others. */
export function sharedPlace(topology: Topology, nodes: readonly ClusterNode[]): string {
  const shared = (['host', 'zone'] as const).flatMap((kind) => {
    const places = namesOfPlaces(nodes, kind);
    const isShared = places.length <= Math.min(2, nodes.length / 2) && !places.includes('');
    const hasOthers = namesOfPlaces([...nodes, ...topology.nodes], kind).length > places.length;
    return isShared && hasOthers ? { kind, places } : [];
  });
  const [best] = shared.sort((a, b) => a.places.length - b.places.length);
  if (best === undefined) return '';
  const { kind, places } = best;
  return ` ${kind === 'host' ? 'on' : 'in'} ${kind}${places.length > 1 ? 's' : ''} ${places.join(' and ')}`;
}
