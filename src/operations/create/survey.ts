/** Surveys the nodes of a new cluster, which a script may have started only a moment ago. */

import { isRefused } from '../../client/dial.ts';
import type { Topology } from '../../cluster/model/topology.ts';
import type { Context } from '../../context/context.ts';
import { asAlternative, type Remedy, withFlag } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import type { WaitForNodesOptions } from '../../engine/wait-for-nodes.ts';
import type { Address } from '../../protocol/text/addresses.ts';
import { surveyEach } from '../../survey/survey.ts';

/** Calls `surveyEach`, and advises --wait-for-nodes if a node refuses the connection. */
export function surveyGiven(
  addresses: readonly Address[],
  context: Context<WaitForNodesOptions>,
): Promise<Topology> {
  return surveyEach(context.pool, addresses).catch((error: unknown) => {
    if (!(error instanceof TribError && isRefused(error))) throw error;
    throw new TribError(error.code, error.text, {
      ...error.asCause,
      hint: hintToWait(error, context.options),
    });
  });
}

/** Adds --wait-for-nodes to the hint of a refused connection, unless the run has waited already. */
export function hintToWait(error: TribError, { waitForNodesMs }: WaitForNodesOptions): readonly Remedy[] {
  if (!isRefused(error) || waitForNodesMs !== undefined) return error.remedies;
  return [
    ...error.remedies,
    asAlternative(
      withFlag(
        'To wait for nodes that are still starting, add --wait-for-nodes SECONDS.',
        '--wait-for-nodes',
      ),
    ),
  ];
}
