/** Reads the layout of a cluster. Changes nothing. */
import { describeState } from '../../cluster/node-state.ts';
import { type ClusterNode, hasAddress, nameOfNode, nodeById, type Topology } from '../../cluster/topology.ts';
import { withTools } from '../../engine/with-tools.ts';
import { finishedWithoutMoves, type TribEvent } from '../../runtime/events.ts';
import type { SeededOptions } from '../../runtime/options.ts';
import { whenSettled } from '../../survey/at-rest.ts';
import { survey } from '../../survey/survey.ts';
import { layoutOf } from './plan.ts';

export type ExportOptions = SeededOptions;

/** Yields "exported". Ends with a "finished" event; `ok` unless `diff` would report a node. Throws a TribError. */
export function exportLayout(options: ExportOptions): AsyncGenerator<TribEvent, void> {
  return withTools(options, async function* ({ pool, clock }) {
    const startMs = clock.monotonicMs();
    const topology = await whenSettled(() => survey(pool, options.seeds), clock, 0);
    yield { type: 'exported', layout: layoutOf(topology) };
    const warnings = topology.nodes.flatMap((node) => warningAbout(node, topology) ?? []);
    for (const message of warnings) yield { type: 'note', severity: 'warning', message };
    yield finishedWithoutMoves('export', warnings.length === 0, clock.monotonicMs() - startMs);
  });
}

function warningAbout(node: ClusterNode, topology: Topology): string | undefined {
  const name = nameOfNode(node);
  if (!hasAddress(node)) return `${name} has no address, so it is left out.`;
  if (node.view === undefined)
    return `${name} ${describeState(topology, node)}; it is listed as the other nodes report it.`;
  const follows = nodeById(topology, node.masterId ?? node.id);
  return follows?.role === 'master'
    ? undefined
    : `${name} replicates no known master, so it is listed without one.`;
}
