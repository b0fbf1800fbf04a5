/** Connects to the source and the target of a sync or a comparison. */

import type { Context } from '../context/context.ts';
import { hintText } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import type { Selection } from '../core/selection.ts';
import { say, sentences } from '../core/text.ts';
import { type Address, formatAddress, mention } from '../protocol/text/addresses.ts';
import { runIdOf } from '../protocol/text/history.ts';
import { OnlyBalancer } from '../survey/addresses.ts';
import { lackingDatabases } from '../survey/databases.ts';
import type { DataSet } from '../transfer/live/data-set.ts';
import { noSuchDatabase } from '../transfer/live/from-db.ts';
import { NeedsRoute } from '../transfer/live/needs-route.ts';
import { forReading, openDataSet } from '../transfer/live/open.ts';
import { retryOn } from '../transfer/live/retry-unavailable.ts';
import { Scope } from '../transfer/live/scope.ts';
import { withSourceDatabase } from '../transfer/live/to-db.ts';
import { hintForSource, poolOfSource } from '../transfer/source.ts';

export interface Ends {
  readonly source: DataSet;
  readonly target: DataSet;
  readonly scope: Scope;
}

export interface SourceAddress {
  /** The addresses of the source: nodes of a cluster, a single server, or Sentinels. */
  readonly source: readonly Address[];
  /** Name of the master, if the Sentinels watch several. */
  readonly fromMaster?: string | undefined;
}

interface EndsRequest extends SourceAddress {
  readonly target: readonly Address[];
  readonly scope: Scope;
  /** No key of the target is written. */
  readonly readsOnly?: boolean;
}

/** The caller closes it. Throws a TribError. */
export function openSource(
  { source, fromMaster }: SourceAddress,
  context: Context,
  fromDb = 0,
): Promise<DataSet> {
  const pool = forReading(poolOfSource(context.pool, context.options));
  return openDataSet(source, context, pool, fromMaster, fromDb).catch((cause: unknown) => {
    if (!(cause instanceof TribError) || cause.hint === undefined) throw cause;
    const hint = hintForSource(cause);
    const lacksProxy =
      cause.code === 'connect' &&
      context.pool.options.proxy &&
      !pool.options.proxy &&
      !(cause instanceof NeedsRoute || cause instanceof OnlyBalancer);
    const more = 'To reach the source through a proxy too, add --from-proxy.';
    throw new TribError(cause.code, cause.text, {
      hint: lacksProxy ? sentences(hintText(hint), more) : hint,
      cause,
    });
  });
}

/** Throws a TribError ("unsafe") if both ends are the same, "usage" if the source lacks the chosen database. */
export async function withEnds<T>(
  request: EndsRequest,
  context: Context,
  use: (ends: Ends) => Promise<T>,
): Promise<T> {
  const source = await openSource(request, context, request.scope.selection.fromDb);
  let target: DataSet | undefined;
  try {
    target = await openDataSet(
      request.target,
      context,
      request.readsOnly ? forReading(context.pool) : context.pool,
      undefined,
      request.scope.selection.toDb,
    );
    refuseSame(source, target);
    await refuseLackingDatabase(source, context);
    return await use({ source, target, scope: request.scope });
  } finally {
    source.close();
    target?.close();
  }
}

/**
 * The scope of a request that may name a database of the target, and none of the source. Throws a TribError.
 */
export async function scopeBetween(
  request: Omit<EndsRequest, 'scope'> & Selection,
  context: Context,
  {
    isEndless = false,
    filledIn,
  }: { isEndless?: boolean; filledIn?: (ends: Ends) => number | undefined } = {},
): Promise<Scope> {
  const scope = new Scope(request);
  if (scope.selection.toDb === undefined) return scope;
  return withEnds({ ...request, scope }, context, async (ends) => {
    const { source, target } = ends;
    const masters = target.shards.map((shard) => target.pool.at(shard));
    const [followed] = source.shards.map((shard) => source.pool.at(shard));
    return new Scope(
      await withSourceDatabase(request, {
        found: source.realDatabases,
        isFile: false,
        masters,
        followed,
        isEndless,
        filled: filledIn?.(ends),
      }),
    );
  });
}

function refuseSame(source: DataSet, target: DataSet): void {
  const runIds = source.shards.map(({ info }) => runIdOf(info));
  const shared = target.shards.find(
    ({ info }) => runIdOf(info) !== undefined && runIds.includes(runIdOf(info)),
  );
  if (shared === undefined) return;
  throw new TribError('unsafe', say`The source is the target: ${mention(shared.address)} belongs to both.`, {
    reason: 'source-is-target',
    hint: say`Name another cluster or server in --from.`,
  });
}

async function refuseLackingDatabase(source: DataSet, context: Context): Promise<void> {
  const { chosenDb: fromDb, pool } = source;
  if (fromDb === 0 || source.databases.includes(0)) return;
  const lacking = await retryOn([source], context, async () => {
    const [shard] = source.shards;
    return shard && (await lackingDatabases(pool.at(shard), [fromDb])).length > 0 ? shard : undefined;
  });
  if (lacking !== undefined) throw noSuchDatabase(formatAddress(lacking.address), fromDb);
}
