/**
 * Parses the replies of INFO and CLUSTER INFO: `name:value` lines under `# Section` headers.
 * Source: https://redis.io/commands/info, Redis server.c genRedisInfoString.
 */

/** Values by field name. Names are unique across sections. */
export type InfoFields = ReadonlyMap<string, string>;

export function parseInfo(text: string): InfoFields {
  const fields = new Map<string, string>();
  for (const line of text.split(/\r?\n/)) {
    const colon = line.indexOf(':');
    if (colon > 0 && !line.startsWith('#')) fields.set(line.slice(0, colon), line.slice(colon + 1));
  }
  return fields;
}

/** Returns an integer field, or undefined if it is missing or not an integer. */
export function infoNumber(fields: InfoFields, name: string): number | undefined {
  const value = fields.get(name);
  return value !== undefined && /^-?\d+$/.test(value) ? Number(value) : undefined;
}

export function hasAppendOnlyFile(fields: InfoFields): boolean {
  return fields.get('aof_enabled') === '1';
}

export interface DatabaseKeys {
  readonly database: number;
  readonly keys: number;
}

/** Returns the databases that have keys, in ascending order, from the `db<N>:keys=<count>,...` lines. */
export function infoDatabases(fields: InfoFields): DatabaseKeys[] {
  const databases: DatabaseKeys[] = [];
  for (const name of fields.keys()) {
    if (!/^db\d+$/.test(name)) continue;
    const keys = Number(/\bkeys=(\d+)/.exec(fields.get(name) ?? '')?.[1] ?? 0);
    if (keys > 0) databases.push({ database: Number(name.slice(2)), keys });
  }
  return databases.sort((a, b) => a.database - b.database);
}

/** The section Keyspace for counts from DBSIZE, which does not tell how many keys can expire. */
export function keyspaceSection(databases: readonly DatabaseKeys[]): string {
  const lines = databases.flatMap(({ database, keys }) =>
    keys === 0 ? [] : `db${database}:keys=${keys},expires=unknown\r\n`,
  );
  return `# Keyspace\r\n${lines.join('')}`;
}

/** The addresses of the replicas that a master lists. One without a port is no server. */
export function infoReplicas(fields: InfoFields): { host: string; port: number }[] {
  return [...fields].flatMap(([field, value]) => {
    const [, host, port] = (/^slave\d+$/.test(field) && /^ip=([^,]+),port=([1-9]\d*)/.exec(value)) || [];
    return host === undefined ? [] : { host, port: Number(port) };
  });
}

/** Returns the number of keys in all databases. */
export function infoKeyCount(fields: InfoFields): number {
  return infoDatabases(fields).reduce((sum, { keys }) => sum + keys, 0);
}

/**
 * Returns the number of keys that can expire, themselves or by their last field. `ifUnknown`: all by default.
 */
export function infoVolatileKeys(fields: InfoFields, ifUnknown?: number): number {
  const lines = infoDatabases(fields).map(({ database }) => fields.get(`db${database}`));
  if (lines.some((line) => line?.includes('expires=unknown'))) return ifUnknown ?? infoKeyCount(fields);
  const counts = lines.join().matchAll(/\b(?:expires|subexpiry|keys_with_volatile_items)=(\d+)/g);
  return [...counts].reduce((sum, [, count]) => sum + Number(count), 0);
}

/** The keys of which it is known that they have no expiry of their own. */
export function infoLastingKeys(fields: InfoFields): number {
  return infoDatabases(fields).reduce((sum, { database, keys }) => {
    const [, expiring = keys] = /\bexpires=(\d+)/.exec(fields.get(`db${database}`) ?? '') ?? [];
    return sum + keys - Number(expiring);
  }, 0);
}

/** Returns the number of hashes in a database that have a field with a time to live. */
export function infoExpiringHashes(fields: InfoFields, database: number): number {
  return Number(
    /\b(?:subexpiry|keys_with_volatile_items)=(\d+)/.exec(fields.get(`db${database}`) ?? '')?.[1] ?? 0,
  );
}

export function hasExpiringFields(fields: InfoFields): boolean {
  return infoDatabases(fields).some(({ database }) => infoExpiringHashes(fields, database) > 0);
}

/** Returns the number of keys that have expired since the start, also while they were loaded. */
export function infoExpiredKeys(fields: InfoFields): number {
  return (infoNumber(fields, 'expired_keys') ?? 0) + (infoNumber(fields, 'rdb_last_load_keys_expired') ?? 0);
}

/** The loaded modules, from the text of INFO: the field "module" is repeated for each. */
export function infoLoadedModules(text: string): { name: string; version: number }[] {
  const lines = text.matchAll(/^module:name=([^,\s]+)(?:,ver=(\d+))?/gm);
  return Array.from(lines, ([, name = '', version = 0]) => ({ name, version: Number(version) }));
}

/** The statistics of one command since the start of the server, or CONFIG RESETSTAT. */
export interface CommandStats {
  /** Includes the failed ones, but not the rejected ones, which were never executed. */
  readonly calls: number;
  readonly failed: number;
  readonly rejected: number;
  readonly usec: number;
}

/** From INFO commandstats, by the name there: "set", "config|set". */
export function commandStats(fields: InfoFields): Map<string, CommandStats> {
  const stats = new Map<string, CommandStats>();
  for (const [field, text] of fields) {
    if (!field.startsWith('cmdstat_')) continue;
    const count = (pattern: RegExp): number => Number(pattern.exec(text)?.[1] ?? 0);
    stats.set(field.slice('cmdstat_'.length), {
      calls: count(/^calls=(\d+)/),
      failed: count(/,failed_calls=(\d+)/),
      rejected: count(/,rejected_calls=(\d+)/),
      usec: count(/,usec=(\d+)/),
    });
  }
  return stats;
}

/** The calls that have not failed, by the name in the statistics. */
export function infoCalls(fields: InfoFields): Map<string, number> {
  return new Map(Array.from(commandStats(fields), ([name, { calls, failed }]) => [name, calls - failed]));
}

/** The lines of a master for its connected replicas, such as "ip=10.0.0.2,port=6379,state=online,offset=14,lag=0". */
export function replicaLinks(master: InfoFields): string[] {
  const length = infoNumber(master, 'connected_slaves') ?? 0;
  return Array.from({ length }, (_, index) => master.get(`slave${index}`) ?? '');
}
