/**
 * Lists what trib knows about each module. The keys of any other module are moved as they are, with a warning.
 * docs/modules.md names the versions that were tested.
 */

/**
 * How two values of a type are compared. "bytes": equal values of one encoding version have equal bytes. The others
 * name a format that trib reads.
 */
export type Comparison = 'bytes' | 'json' | 'top-k' | 'time series' | 'vector set';

export interface KnownModule {
  /** What servers call it in INFO and MODULE LIST. */
  readonly names: readonly string[];
  /** The types of its keys, as TYPE and RDB files name them. */
  readonly types: Readonly<Record<string, Comparison>>;
  /** What it keeps outside keys, and the types under which a snapshot has that as auxiliary data. */
  readonly outsideKeys?: { readonly what: 'search indexes'; readonly types: readonly string[] };
  /** What DUMP, and so MIGRATE, leaves out. Snapshots and atomic migration keep it. */
  readonly dumpOmits?: 'compaction rules';
  /** Commands that also write the destinations of their keys' rules, without naming them. */
  readonly writesDestinations?: readonly string[];
}

export const SERIES_TYPE = 'TSDB-TYPE';

export const knownModules: readonly KnownModule[] = [
  {
    // RediSearch and valkey-search.
    names: ['search', 'searchlight'],
    types: {},
    outsideKeys: { what: 'search indexes', types: ['ft_index0', 'scdtype00'] },
  },
  {
    names: ['timeseries'],
    types: { [SERIES_TYPE]: 'time series' },
    dumpOmits: 'compaction rules',
    writesDestinations: ['ts.add', 'ts.madd', 'ts.incrby', 'ts.decrby', 'ts.del'],
  },
  // RedisJSON and valkey-json.
  { names: ['ReJSON', 'json'], types: { 'ReJSON-RL': 'json' } },
  {
    // RedisBloom. valkey-bloom has the same name, but another type.
    names: ['bf'],
    types: {
      'MBbloom--': 'bytes',
      MBbloomCF: 'bytes',
      'CMSk-TYPE': 'bytes',
      'TDIS-TYPE': 'bytes',
      'TopK-TYPE': 'top-k',
    },
  },
  { names: ['vectorset'], types: { vectorset: 'vector set' } },
  // Valkey 9.1 lists its Lua interpreter as a module.
  { names: ['lua'], types: {} },
];

export function moduleNamed(name: string): KnownModule | undefined {
  return knownModules.find(({ names }) => names.includes(name));
}

export function moduleOfType(type: string): KnownModule | undefined {
  return knownModules.find(({ types }) => Object.hasOwn(types, type));
}
