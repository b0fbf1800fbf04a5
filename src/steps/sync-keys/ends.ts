/** Connects to the source and the target of a sync or a comparison. */
import type { ClientPool } from '../../client/pool.ts';
import { TribError } from '../../core/errors.ts';
import { type Address, formatAddress } from '../../protocol/text/addresses.ts';
import type { Access } from '../../runtime/context.ts';
import { DataSet } from '../../transfer/live/data-set.ts';
import { patiently } from '../../transfer/live/patiently.ts';
import type { Scope } from '../../transfer/live/scope.ts';
import { poolOfSource } from '../import-keys/source.ts';

export interface Ends {
  readonly source: DataSet;
  readonly target: DataSet;
  readonly scope: Scope;
}

export interface SourceAddress {
  /** Nodes of a cluster, a server, or Sentinels. */
  readonly source: readonly Address[];
  /** Name of the master, if the Sentinels watch several. */
  readonly fromMaster?: string | undefined;
}

/** The caller closes it. Throws a TribError. */
export function openSource({ source, fromMaster }: SourceAddress, access: Access): Promise<DataSet> {
  const pool = poolOfSource(access.pool, access.sourceCredentials, access.sourceTls);
  return openDataSet(source, access, pool, fromMaster).catch((cause: unknown) => {
    if (!(cause instanceof TribError) || cause.hint === undefined) throw cause;
    // The hints of a connection name the flags of the target.
    const hint = cause.hint
      .replaceAll('REDISCLI_AUTH', 'TRIB_FROM_AUTH')
      .replaceAll(/--(?=(?:pass|user|tls|cacert|cacertdir|cert|key|sni|insecure)\b)/g, '--from-');
    throw new TribError(cause.code, cause.message, { hint, cause });
  });
}

/** Waits for a failover in progress. The caller closes it. Throws a TribError. */
export async function openDataSet(
  seeds: readonly Address[],
  access: Access,
  pool: ClientPool = access.pool,
  masterName?: string,
): Promise<DataSet> {
  const data = await DataSet.open(pool, seeds, masterName);
  try {
    await patiently(access, seeds[0] as Address, () => data.look());
    return data;
  } catch (error) {
    data.close();
    throw error;
  }
}

/** Throws a TribError ("unsafe") if both ends are the same. */
export async function withEnds<T>(
  request: SourceAddress & { readonly target: readonly Address[]; readonly scope: Scope },
  access: Access,
  use: (ends: Ends) => Promise<T>,
): Promise<T> {
  const source = await openSource(request, access);
  let target: DataSet | undefined;
  try {
    target = await openDataSet(request.target, access);
    refuseSame(source, target);
    return await use({ source, target, scope: request.scope });
  } finally {
    source.close();
    target?.close();
  }
}

function refuseSame(source: DataSet, target: DataSet): void {
  const runIds = source.shards.map(({ info }) => info.get('run_id'));
  const shared = target.shards.find(({ info }) => info.has('run_id') && runIds.includes(info.get('run_id')));
  if (shared === undefined) return;
  throw new TribError(
    'unsafe',
    `The source is the target: ${formatAddress(shared.address)} belongs to both.`,
    {
      hint: 'Name another cluster or server in --from.',
    },
  );
}
