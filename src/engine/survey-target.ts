/** Surveys the target of a restore or a sync: a cluster, or with `standalone` a single server. */

import { findProblems } from '../cluster/findings/health.ts';
import type { Topology } from '../cluster/model/topology.ts';
import type { Context } from '../context/context.ts';
import type { TargetOptions } from '../context/options.ts';
import { asAlternative, describeRemedy, withFlag } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import { say } from '../core/text.ts';
import type { TribEvent } from '../events/events.ts';
import { NotClustered } from '../survey/outage.ts';
import { surveySettled } from './settle.ts';

/** Slots may be moving, as long as the nodes come to agree. Throws a TribError. */
export async function* surveyTarget(context: Context<TargetOptions>): AsyncGenerator<TribEvent, Topology> {
  const { seeds, standalone } = context.options;
  if (standalone && seeds.length > 1)
    throw new TribError('usage', `--standalone takes the address of one server, got ${seeds.length}.`);
  const topology = await surveySettled(context, seeds).catch(withFlagNamed);
  // The findings of a check are about clusters. The preflight judges a single server.
  yield standalone
    ? { type: 'surveyed', topology }
    : { type: 'checked', topology, findings: findProblems(topology) };
  return topology;
}

function withFlagNamed(error: unknown): never {
  if (!(error instanceof NotClustered)) throw error;
  const hint = [
    withFlag('If this single server is meant to receive the keys, add --standalone.', '--standalone'),
    ...error.remedies.map((remedy) =>
      asAlternative(say`If it is meant to be a node of a cluster: ${describeRemedy(remedy)}`),
    ),
  ];
  throw new NotClustered(error.code, error.text, { ...error.asCause, hint });
}
