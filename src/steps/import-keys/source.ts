/** Connects to the external server from which keys are imported, and lists its databases. */

import { ReplyError, refusal } from '../../client/command.ts';
import { ClientPool } from '../../client/pool.ts';
import type { TlsSettings } from '../../client/tls.ts';
import { TribError } from '../../core/errors.ts';
import { type Address, type Credentials, formatAddress } from '../../protocol/text/addresses.ts';
import { type DatabaseKeys, infoDatabases, parseInfo } from '../../protocol/text/info.ts';
import { isSentinelInfo } from '../../protocol/text/server-replies.ts';
import { findMasterNamed } from '../../sentinel/find.ts';
import { surveySentinel } from '../../survey/sentinels.ts';

/** Opens connections with the source's own credentials. The caller closes the pool. */
export function poolOfSource(
  pool: ClientPool,
  credentials: Credentials | undefined,
  tls: TlsSettings | false | undefined = pool.options.tls,
): ClientPool {
  return new ClientPool({ ...pool.options, credentials, tls: tls || undefined }, pool.clock);
}

/**
 * The server to import from: `source` itself, or the master that a Sentinel there names. `name` chooses one of several
 * masters. Throws a TribError.
 */
export async function masterBehind(
  pool: ClientPool,
  source: Address,
  name: string | undefined,
): Promise<{ readonly address: Address; readonly name?: string }> {
  const info = await pool.at(source).pipeline([['INFO', 'server']], { repeatable: true });
  if (isSentinelInfo(parseInfo(String(info[0])))) {
    const watched = findMasterNamed(await surveySentinel(pool, [source]), name, '--from-master');
    return { address: watched.master.address, name: watched.name };
  }
  if (name === undefined) return { address: source };
  throw new TribError('usage', `--from-master needs a Sentinel, and ${formatAddress(source)} is none.`);
}

/** Databases with keys, ascending. Throws a TribError: "usage" if the source is a cluster node, and others. */
export async function inspectSource(pool: ClientPool, source: Address): Promise<DatabaseKeys[]> {
  const command = ['INFO'];
  const [reply] = await pool.at(source).pipeline([command], { repeatable: true });
  if (reply instanceof ReplyError) {
    if (reply.code !== 'NOAUTH') throw refusal(source, command, reply);
    throw new TribError('auth', `${formatAddress(source)} refused INFO: ${reply.message}`, {
      hint: 'Set the password of the source with --from-pass, --from-askpass or TRIB_FROM_AUTH.',
    });
  }
  const info = parseInfo(String(reply));
  if (info.get('cluster_enabled') === '1') {
    throw new TribError('usage', '[ERR] The source node should not be a cluster node.', {
      hint: 'To copy a cluster to another, use trib sync.',
    });
  }
  return infoDatabases(info);
}
