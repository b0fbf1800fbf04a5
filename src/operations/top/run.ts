/** Measures the commands and new connections of all nodes. Changes nothing. */
import type { NodeClient } from '../../client/node-client.ts';
import { type ClusterNode, nameOfNode } from '../../cluster/model/topology.ts';
import type { SeededOptions } from '../../context/options.ts';
import { formatDuration } from '../../core/duration.ts';
import { Interrupted, TribError } from '../../core/errors.ts';
import { poll } from '../../core/poll.ts';
import { withContext } from '../../engine/with-context.ts';
import { finishedWithoutMoves, leftOut, note, type TribEvent } from '../../events/events.ts';
import type { NodeRates } from '../../plan/load-reports.ts';
import { askEachNode, patiently, surveyMembers } from '../../survey/each-node.ts';
import { caveatsOf, rankLoad, ratesBetween } from './rates.ts';

export interface TopOptions extends SeededOptions {
  /** How long to measure. Default: 3 s. */
  readonly measureMs?: number | undefined;
}

/** Yields "commands-measured", and ends with a "finished" event; `ok` if every node was measured. Throws a TribError. */
export function top(options: TopOptions): AsyncGenerator<TribEvent, void> {
  return withContext(
    options,
    async function* ({ pool, clock, signal, elapsedMs, options: { seeds, measureMs = 3000 } }) {
      if (!Number.isFinite(measureMs) || measureMs <= 0)
        throw new TribError('usage', `measureMs takes a number above 0, not ${measureMs}.`);
      const { nodes } = await surveyMembers(pool, seeds);
      yield note(`Measuring for ${formatDuration(measureMs)}.`);
      const measure = async (client: NodeClient, node: ClusterNode): Promise<NodeRates> => {
        const before = await client.info('all', patiently);
        const startMs = clock.monotonicMs();
        await poll(() => signal.aborted, { clock, timeoutMs: measureMs });
        const after = await client.info('all', patiently);
        const seconds = (clock.monotonicMs() - startMs) / 1000;
        return { node: nameOfNode(node), role: node.role, ...ratesBetween(before, after, seconds) };
      };
      const { answers, unavailable } = await askEachNode(pool, nodes, measure, nodes.length);
      if (signal.aborted) throw new Interrupted();
      const ranked = rankLoad(answers);
      yield { type: 'commands-measured', ...ranked, unavailable };
      yield* caveatsOf(ranked.commands).map((text) => note(text));
      yield* leftOut(unavailable);
      yield finishedWithoutMoves('top', unavailable.length === 0, elapsedMs());
    },
  );
}
