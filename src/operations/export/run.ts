/** Reads the layout of a cluster. Changes nothing. */

import { describeState } from '../../cluster/model/node-state.ts';
import { type ClusterNode, hasAddress, nodeById, type Topology } from '../../cluster/model/topology.ts';
import type { SeededOptions } from '../../context/options.ts';
import { say, type Text } from '../../core/text.ts';
import { surveySettled } from '../../engine/settle.ts';
import { withContext } from '../../engine/with-context.ts';
import { finishedWithoutMoves, type TribEvent, warning } from '../../events/events.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { layoutOf } from './plan.ts';

export type ExportOptions = SeededOptions;

/** Yields "exported". Ends with a "finished" event; `ok` unless `diff` would report a node. Throws a TribError. */
export function exportLayout(options: ExportOptions): AsyncGenerator<TribEvent, void> {
  return withContext(options, async function* (context) {
    const topology = await surveySettled(context, options.seeds);
    yield { type: 'exported', layout: layoutOf(topology) };
    const warnings = topology.nodes.flatMap((node) => warningAbout(node, topology) ?? []);
    for (const message of warnings) yield warning(message);
    yield finishedWithoutMoves('export', warnings.length === 0, context.elapsedMs());
  });
}

function warningAbout(node: ClusterNode, topology: Topology): Text | undefined {
  const name = mention(node);
  if (!hasAddress(node)) return say`${name} has no address, so it is left out.`;
  if (node.view === undefined)
    return say`${name} ${describeState(topology, node)}; it is listed as the other nodes report it.`;
  const follows = nodeById(topology, node.masterId ?? node.id);
  return follows?.role === 'master'
    ? undefined
    : say`${name} replicates no known master, so it is listed without one.`;
}
