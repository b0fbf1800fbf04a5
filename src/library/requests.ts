/** Checks the requests that callers of the library give, and completes them with the defaults of the commands. */

import type { Topology } from '../cluster/model/topology.ts';
import type { SeededOptions } from '../context/options.ts';
import { TribError } from '../core/errors.ts';
import { membersOf } from '../engine/with-context.ts';
import type { AddNodeRequest } from '../operations/add-node/plan.ts';
import { defaultThresholdPercent, type RebalanceRequest } from '../operations/rebalance/plan.ts';
import { sourcesOf } from '../operations/reshard/plan.ts';
import type { SlotsRequest } from '../operations/reshard/run.ts';
import { defaultMoveOptions, type MoveOptions } from '../plan/plan.ts';
import { parseRanges } from '../plan/slot-ranges.ts';
import type { Member, Members, MoveFlags } from './flag-types.ts';
import { isRecord, pairsOf, refuseWrong, type Schemas, schemas } from './options.ts';

interface PartialRebalance extends Partial<Omit<RebalanceRequest, 'weights' | 'options'>> {
  /**
   * The weight of each master, by ID or host:port. Default: 1. A master of weight 0 gives all its slots away.
   */
  readonly weights?: RebalanceRequest['weights'] | Readonly<Record<string, number>>;
  /** How keys move. Default: `defaultMoveOptions`. */
  readonly options?: Partial<MoveOptions>;
}

/** Defaults: by slots, without empty masters, and a threshold of 2 percent (10 by cpu or network). */
export type GivenRebalance =
  PartialRebalance | ((topology: Topology) => PartialRebalance | Promise<PartialRebalance>);
export type GivenAddNode = Partial<AddNodeRequest> | ((topology: Topology) => Partial<AddNodeRequest>);

interface ReshardToOptions extends SeededOptions, MoveFlags {
  /** The master that receives the slots: its ID, an ID prefix, its name, host:port or its port. */
  readonly to: Member;
  /** How keys move. Default: `defaultMoveOptions`. */
  readonly moveOptions?: Partial<MoveOptions> | undefined;
  /** A function that chooses the slots, in place of `from`, `to`, `slots` and `range`. */
  readonly request?: undefined;
}

/** The options of `reshard` for moving a number of slots. */
export interface ReshardByCountOptions extends ReshardToOptions {
  /** The masters that give slots, each by ID, ID prefix, name, host:port or port; or "all" for all others. */
  readonly from: Members;
  /** How many slots to move. The sources give in proportion, lowest slots first. */
  readonly slots: number;
  /** The exact slots to move, in place of `from` and `slots`. */
  readonly range?: undefined;
}

/** The options of `reshard` for moving given slots. */
export interface ReshardByRangeOptions extends ReshardToOptions {
  /** The exact slots to move, such as "100-200,5000", in place of `from` and `slots`. */
  readonly range: string;
}

/** Adds the default options of a move. Throws a TribError ("usage"). */
export function checkedRequest<SlotsRequest>(
  given: SlotsRequest,
  form: keyof Schemas['requests'],
): SlotsRequest & { readonly options: MoveOptions } {
  if (!isRecord(given)) throw new TribError('usage', '"request" in the options must return an object.');
  const { requests, move } = schemas();
  refuseWrong(given, requests[form](given), 'request');
  const options: object = given['options'] ?? {};
  refuseWrong(options, move, 'options');
  return { ...membersOf(given), options: { ...defaultMoveOptions, ...membersOf(options) } };
}

export async function rebalanceRequest(given: GivenRebalance, topology: Topology): Promise<RebalanceRequest> {
  const request = checkedRequest(typeof given === 'function' ? await given(topology) : given, 'rebalance');
  const by = request.by ?? 'slots';
  return {
    by,
    weights: new Map(pairsOf(request.weights ?? {})),
    thresholdPercent: request.thresholdPercent ?? defaultThresholdPercent(by),
    useEmptyMasters: request.useEmptyMasters ?? false,
    options: request.options,
  };
}

/** Throws a TribError ("usage") for an invalid range. */
export function reshardRequest(given: ReshardByCountOptions | ReshardByRangeOptions): SlotsRequest {
  const targetId = given.to as string;
  const options = { ...defaultMoveOptions, ...membersOf(given.moveOptions ?? {}) };
  if (given.range !== undefined) return { targetId, ranges: parseRanges(given.range), options };
  const words = [given.from].flat().flatMap((names) => (names as string).split(','));
  return { targetId, slots: given.slots, sourceIds: sourcesOf(words), options };
}

export function addNodeRequest(given: GivenAddNode, topology: Topology): AddNodeRequest {
  const request = typeof given === 'function' ? given(topology) : given;
  if (request instanceof Promise)
    throw new TribError('usage', 'The request of addNode must not be a promise.');
  const { as, masterId } = checkedRequest(request, 'addNode');
  return { as: as ?? 'master', masterId: masterId ?? undefined };
}
