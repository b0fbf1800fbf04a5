/** Checks the requests that callers of the library give, and completes them with the defaults of the commands. */
import type { Topology } from './cluster/topology.ts';
import { TribError } from './core/errors.ts';
import { membersOf } from './engine/with-context.ts';
import {
  isRecord,
  moveShape,
  pairsOf,
  type RequestShape,
  refuseWrong,
  requestShapes,
} from './library-options.ts';
import type { AddNodeRequest } from './operations/add-node/plan.ts';
import { defaultThresholdPercent, type RebalanceRequest } from './operations/rebalance/plan.ts';
import { defaultMoveOptions, type MoveOptions } from './plan/plan.ts';

interface PartialRebalance extends Partial<Omit<RebalanceRequest, 'weights' | 'options'>> {
  /** By ID or host:port; default 1. */
  readonly weights?: RebalanceRequest['weights'] | Readonly<Record<string, number>>;
  readonly options?: Partial<MoveOptions>;
}

/** Defaults: by slots, without empty masters, and a threshold of 2 percent (10 by cpu or network). */
export type GivenRebalance =
  | PartialRebalance
  | ((topology: Topology) => PartialRebalance | Promise<PartialRebalance>);
export type GivenAddNode = Partial<AddNodeRequest> | ((topology: Topology) => Partial<AddNodeRequest>);

/** Adds the default options of a move. Throws a TribError ("usage"). */
export function checkedRequest<Request>(
  given: Request,
  shapeOf: RequestShape,
): Request & { readonly options: MoveOptions } {
  if (!isRecord(given)) throw new TribError('usage', '"request" in the options must return an object.');
  refuseWrong(given, shapeOf(given), 'request');
  const options: object = given['options'] ?? {};
  refuseWrong(options, moveShape, 'options');
  return { ...membersOf(given), options: { ...defaultMoveOptions, ...membersOf(options) } };
}

export async function rebalanceRequest(given: GivenRebalance, topology: Topology): Promise<RebalanceRequest> {
  const request = checkedRequest(
    typeof given === 'function' ? await given(topology) : given,
    requestShapes.rebalance,
  );
  const by = request.by ?? 'slots';
  return {
    by,
    weights: new Map(pairsOf(request.weights ?? {})),
    thresholdPercent: request.thresholdPercent ?? defaultThresholdPercent(by),
    useEmptyMasters: request.useEmptyMasters ?? false,
    options: request.options,
  };
}

export function addNodeRequest(given: GivenAddNode, topology: Topology): AddNodeRequest {
  const request = typeof given === 'function' ? given(topology) : given;
  if (request instanceof Promise)
    throw new TribError('usage', 'The request of addNode must not be a promise.');
  const { as, masterId } = checkedRequest(request, requestShapes.addNode);
  return { as: as ?? 'master', masterId: masterId ?? undefined };
}
