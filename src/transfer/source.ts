/** Connects to the external server from which keys are imported, and lists its databases. */

import { otherNameHint } from '../client/certificate-names.ts';
import type { NodeClient } from '../client/node-client.ts';
import type { Peer } from '../client/peer.ts';
import { ClientPool } from '../client/pool.ts';
import { plainPortHint } from '../client/tls.ts';
import type { OperationOptions } from '../context/options.ts';
import { advice, type Hint, orWithFlag, type Remedy } from '../core/advice.ts';
import { TribError } from '../core/errors.ts';
import type { Selection } from '../core/selection.ts';
import { say } from '../core/text.ts';
import { type Address, formatAddress, mention } from '../protocol/text/addresses.ts';
import { type DatabaseKeys, type InfoFields, infoDatabases } from '../protocol/text/info.ts';
import { brandedVersion, isSentinelInfo } from '../protocol/text/server-replies.ts';
import { findMasterNamed } from '../sentinel/find.ts';
import { findServer } from '../survey/addresses.ts';
import { findListedServer, surveySentinel } from '../survey/sentinels.ts';

/** Opens connections with the source's own credentials and proxy. The caller closes the pool. */
export function poolOfSource(
  { options, clock, directory }: ClientPool,
  { sourceCredentials, sourceTls = options.tls }: Pick<OperationOptions, 'sourceCredentials' | 'sourceTls'>,
): ClientPool {
  const own = { credentials: sourceCredentials, tls: sourceTls || undefined, proxy: options.sourceProxy };
  return new ClientPool(
    { ...options, ...own, standalone: false, isOfSource: true, names: options.names?.ofSource },
    clock,
    directory.ofSource,
  );
}

/**
 * The server to import from: that at `address`, or the master that a Sentinel there names. `name` chooses one of
 * several masters. Throws a TribError.
 */
export async function masterBehind(
  pool: ClientPool,
  address: Address,
  name: string | undefined,
): Promise<{ readonly server: Peer; readonly name?: string }> {
  const server = await findServer(pool, address).catch((error: unknown) =>
    withPasswordHint(withTlsHint(error, pool)),
  );
  if (isSentinelInfo(server.info)) {
    const group = await surveySentinel(pool, [address]);
    const watched = findMasterNamed(group, name, '--from-master');
    return {
      server: await findListedServer(pool, group, watched.master).catch(withPasswordHint),
      name: watched.name,
    };
  }
  if (name === undefined) return { server };
  throw new TribError('usage', say`--from-master needs a Sentinel, and ${mention(address)} is none.`);
}

/** Databases with keys, ascending. Throws a TribError: "usage" if the source is a cluster node, and others. */
export async function inspectSource(pool: ClientPool, source: Peer): Promise<DatabaseKeys[]> {
  const info = await askSourceInfo(pool, source);
  if (info.get('cluster_enabled') === '1') {
    throw new TribError('usage', '[ERR] The source node should not be a cluster node.', {
      reason: 'source-is-cluster',
      hint: 'To copy a cluster to another, use trib sync.',
    });
  }
  return infoDatabases(info);
}

/** A read-only replica refuses MIGRATE, even with COPY. Throws a TribError ("usage"). */
export async function refuseReplica(pool: ClientPool, source: Peer): Promise<void> {
  const info = await askSourceInfo(pool, source);
  if (info.get('role') !== 'slave' || info.get('slave_read_only') === '0') return;
  const master = mention({
    host: info.get('master_host') ?? '',
    port: Number(info.get('master_port')),
  });
  throw new TribError(
    'usage',
    say`The source ${mention(source.address)} is a read-only replica, which cannot send keys with MIGRATE.`,
    { hint: say`Import from its master with --from ${master}, or copy the keys with trib sync --once.` },
  );
}

export function askSourceInfo(pool: ClientPool, source: Peer): Promise<InfoFields> {
  return pool.at(source).info().catch(withPasswordHint);
}

/** Returns the hint of a failed connection with the flags of the source in place of those of the cluster. */
export function hintForSource({ remedies }: TribError): Remedy[] {
  return remedies.map((remedy) => remedy.ofSource ?? remedy);
}

/**
 * Replaces advice about --tls and --sni. An import has no TLS flags for its source, so that advice would change
 * the connections to the cluster too.
 */
function withTlsHint(error: unknown, { options }: ClientPool): unknown {
  if (!(error instanceof TribError) || options.tls === undefined) return error;
  const shared = 'An import connects to its source with the TLS settings of the cluster.';
  const withHint = (hint: Hint) => new TribError(error.code, error.text, { ...error.asCause, hint });
  if (error.remedies.includes(plainPortHint))
    return withHint(`${shared} If the source has no TLS, use trib sync --once.`);
  if (!error.remedies.includes(otherNameHint) || options.tls.serverName === undefined) return error;
  const ways =
    'If the address is right, use trib sync --once with --from-sni. To accept any name, add --no-verify-name.';
  return withHint(orWithFlag(`It got no password. ${shared} Check the address. ${ways}`, '--no-verify-name'));
}

function withPasswordHint(error: unknown): never {
  if (!(error instanceof TribError)) throw error;
  if (error.reason === 'wrong-password')
    throw new TribError('auth', error.text, {
      hint: hintForSource(error),
      cause: error,
    });
  if (error.reason !== 'password-missing') throw error;
  throw new TribError('auth', error.text, {
    cause: error,
    hint: say`Set the password of the source with --from-pass, --from-askpass or TRIB_FROM_AUTH. If it belongs to an ACL user, add --from-user.`,
  });
}

/** The error of an import whose target cannot read the payloads of the source. */
export async function newerSource(
  source: NodeClient,
  target: NodeClient,
  { fromDb, toDb }: Pick<Selection, 'fromDb' | 'toDb'>,
): Promise<TribError> {
  const describe = async (client: NodeClient) =>
    say`${brandedVersion(await client.info('server'))} (${mention(client.address)})`;
  const [from, to] = await Promise.all([describe(source), describe(target)]);
  const cluster = toDb ? `redis://${formatAddress(target.address)}/${toDb}` : 'HOST:PORT';
  const chosen = fromDb === undefined ? [] : ['--from-db', String(fromDb)];
  return new TribError('unsafe', say`${from} writes keys in a format that ${to} cannot read.`, {
    reason: 'incompatible',
    hint: say`Run SAVE on the source, copy its RDB file to a folder, then run: ${advice`trib restore FOLDER ${cluster} ${chosen}`}`,
  });
}
