/** Compares a request with the cluster before its run may end with success. */

import { ifFailed } from '../../client/command.ts';
import { nodeById, type Topology } from '../../cluster/model/topology.ts';
import { seedsOf } from '../../cluster/remedies/remedy.ts';
import type { Context } from '../../context/context.ts';
import { advice, distinctAdvice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { growing, poll } from '../../core/poll.ts';
import { say, withDetails } from '../../core/text.ts';
import type { TribEvent } from '../../events/events.ts';
import { withNewIds } from '../../plan/after-wipe.ts';
import type { EndedRun, ResolvedRequest, Unmet } from '../../plan/requests/request.ts';
import { isCompared, unmetOf } from '../../plan/requests/unmet.ts';
import { stepsOf } from '../../plan/steps/kinds.ts';
import { idsOf } from '../../plan/steps/step-kind.ts';
import { SlotSet } from '../../protocol/slots/slot-set.ts';
import { refuseEmptiedTargets } from '../account/late-restarts.ts';
import { surveyMembers } from '../survey-again.ts';

/**
 * The survey is repeated for this long before a request counts as unmet. The nodes do not answer at the same
 * instant, so a survey during a failover can show slots without an owner.
 */
const secondLookMs = 2000;

export interface Confirming
  extends Pick<EndedRun, 'plan' | 'before'>,
    Partial<Pick<EndedRun, 'movedEarlier' | 'after'>> {
  /** What the operator has asked for. If it is absent, the cluster is compared with the plan. */
  readonly request?: ResolvedRequest | undefined;
}

/**
 * `after`: the survey with which the run has ended, if it has one. Returns the cluster, if the operation has a
 * check. Throws a TribError: "failed" if something does not hold, and "connect" if no node answers.
 */
export async function* confirmRequest(
  run: Confirming,
  { pool, clock, learned }: Context,
): AsyncGenerator<TribEvent, Topology | undefined> {
  const { plan, before, request, movedEarlier = new SlotSet() } = run;
  if (!isCompared(plan.operation)) return undefined;
  const known = run.after ?? (plan.steps.length === 0 ? before : undefined);
  const unmetIn = (after: Topology): Unmet[] => {
    const views = after.nodes.flatMap(({ view }) => view ?? []);
    return unmetOf(request, { plan: withNewIds(plan, views), movedEarlier, before, after });
  };
  if (run.after !== undefined) yield* refuseEmptiedTargets(run.after, learned);
  if (known !== undefined && unmetIn(known).length === 0) return known;
  const after = await poll(() => surveyMembers(membersAfter(run), pool).catch(ifFailed(known)), {
    clock,
    timeoutMs: secondLookMs,
    pauseMs: growing(100, 500),
    until: (found) => found !== undefined && unmetIn(found).length === 0,
  });
  if (after === undefined)
    throw new TribError(
      'connect',
      'The steps are done, but no node answers, so trib cannot check the result.',
      {
        hint: say`When the nodes are back, run ${advice`trib check ${seedsOf(plan)}`}`,
      },
    );
  if (after !== known) yield* refuseEmptiedTargets(after, learned);
  const unmet = unmetIn(after);
  if (unmet.length === 0) return after;
  const details = unmet.map(({ what }) => what);
  throw new TribError('failed', withDetails('The steps are done, but the request does not hold:', details), {
    reason: 'request-unmet',
    hint: distinctAdvice(unmet.map(({ how }) => how)),
  });
}

/**
 * Returns the nodes to survey after the run. Removed nodes are left out, because each would report a cluster
 * of its own.
 */
function membersAfter({ plan, before, after = before }: Confirming) {
  const leaving = idsOf(stepsOf(plan.steps, 'forget'));
  const joining = stepsOf(plan.steps, 'join').flatMap(({ node }) => (nodeById(after, node.id) ? [] : node));
  const staying = after.nodes.filter(({ id }) => !leaving.includes(id));
  const seed = leaving.length > 0 ? plan.seed : after.seed;
  return { cluster: { ...after, seed, nodes: staying }, joining };
}
