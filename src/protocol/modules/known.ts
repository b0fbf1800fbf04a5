/**
 * Lists what trib knows about each module. The keys of any other module are moved as they are, with a warning.
 * docs/compatibility.md names the versions that were tested.
 */

/**
 * How two values of a type are compared. "bytes": equal values of one encoding version have equal bytes. The others
 * name a format that trib reads.
 */
export type Comparison = 'bytes' | 'json' | 'top-k' | 'time series' | 'vector set';

export interface KnownModule {
  /** What servers call it in INFO and MODULE LIST. */
  readonly names: readonly string[];
  /** Tells it from a later entry of the same name: it has only versions below this one. */
  readonly versionsBelow?: number;
  /** It is part of the servers that list it. */
  readonly isBuiltIn?: true;
  /** The types of its keys, as TYPE and RDB files name them. */
  readonly types: Readonly<Record<string, Comparison>>;
  /** Set if it keeps search indexes outside keys: the types under which a snapshot has them as auxiliary data. */
  readonly outsideKeys?: {
    readonly types: readonly string[];
    /** Earlier versions write auxiliary data even if they have none. */
    readonly omitsEmptySince?: number;
  };
  /** Earlier versions keep moved documents in the indexes of the source of an atomic migration. */
  readonly followsAtomicSince?: number;
  /** Versions that were seen to query a master once for each of its slot ranges. */
  readonly repeatsRangesIn?: readonly number[];
  /** A form of FT.CREATE that succeeds although some masters have the index. */
  readonly createsMissingIndex?: string;
  /** What DUMP leaves out, and with it MIGRATE and the atomic migration of Redis. Snapshots keep it. */
  readonly dumpOmits?: 'compaction rules';
  /** Commands that also write the destinations of their keys' rules, without naming them. */
  readonly writesDestinations?: readonly string[];
}

export const SERIES_TYPE = 'TSDB-TYPE';
export const INDEX_TYPE = 'ft_index0';
export const DICTIONARY_TYPE = 'scdtype00';

export const knownModules: readonly KnownModule[] = [
  {
    // valkey-search, according to its source.
    names: ['search'],
    versionsBelow: 20000,
    types: {},
    outsideKeys: { types: ['Vk-Search'] },
  },
  {
    // RediSearch.
    names: ['search', 'searchlight'],
    types: {},
    outsideKeys: { types: [INDEX_TYPE, DICTIONARY_TYPE], omitsEmptySince: 80000 },
    followsAtomicSince: 80400,
    repeatsRangesIn: [80002],
    createsMissingIndex: 'FT._CREATEIFNX',
  },
  {
    names: ['timeseries'],
    types: { [SERIES_TYPE]: 'time series' },
    dumpOmits: 'compaction rules',
    writesDestinations: ['ts.add', 'ts.madd', 'ts.incrby', 'ts.decrby', 'ts.del'],
  },
  // RedisJSON and valkey-json.
  { names: ['ReJSON', 'json'], types: { 'ReJSON-RL': 'json' } },
  // valkey-bloom. Its type is not listed, because no comparison of it was tested.
  { names: ['bf'], versionsBelow: 20000, types: {} },
  {
    // RedisBloom.
    names: ['bf'],
    types: {
      'MBbloom--': 'bytes',
      MBbloomCF: 'bytes',
      'CMSk-TYPE': 'bytes',
      'TDIS-TYPE': 'bytes',
      'TopK-TYPE': 'top-k',
    },
  },
  { names: ['vectorset'], isBuiltIn: true, types: { vectorset: 'vector set' } },
  // Valkey 9.1 lists its Lua interpreter as a module.
  { names: ['lua'], isBuiltIn: true, types: {} },
];

/** `what`: "module tally". */
export function limitsOfUnknown(what: string): string {
  return `trib does not know the ${what}. It carries keys as they are, but cannot promise the rest: data outside keys, what DUMP leaves out, and keys that a command writes without naming them.`;
}

export function moduleNamed(name: string, version = Number.MAX_SAFE_INTEGER): KnownModule | undefined {
  return knownModules.find(
    ({ names, versionsBelow = Number.POSITIVE_INFINITY }) => names.includes(name) && version < versionsBelow,
  );
}

export function moduleOfType(type: string): KnownModule | undefined {
  return knownModules.find(({ types }) => Object.hasOwn(types, type));
}
