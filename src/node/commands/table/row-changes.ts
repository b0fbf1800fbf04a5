/**
 * What releases after Redis 7.0 changed in the rows of older commands: the rows are as in Redis 7.0.
 * Source: src/commands/*.json of Redis 8.0 and Valkey 9.1.
 */
import { lacks, type Release, reportedRelease, type Since } from '../../config/releases.ts';
import { type AnyCommandRow, type CommandFlag, keys } from './row.ts';

interface RowChange {
  readonly since: Since;
  /** Full names, separated by spaces. */
  readonly commands: string;
  readonly arity?: number;
  readonly adds?: readonly CommandFlag[];
  readonly removes?: readonly CommandFlag[];
  readonly tips?: readonly string[];
  readonly keySpecs?: AnyCommandRow['keySpecs'];
}

const toAllNodes = ['request_policy:all_nodes', 'response_policy:all_succeeded'];

const changes: readonly RowChange[] = [
  {
    since: '7.2.0',
    commands: 'blmove blpop brpop brpoplpush bzpopmax bzpopmin',
    removes: ['noscript'],
  },
  { since: '7.2.0', commands: 'wait', removes: ['noscript'] },
  { since: '7.4.0,valkey-8.0.0', commands: 'wait', adds: ['blocking'] },
  { since: '7.2.0', commands: 'zrank zrevrank command|getkeys command|getkeysandflags', arity: -3 },
  { since: '7.2.0', commands: 'cluster|shards cluster|slots', adds: ['loading'] },
  {
    since: '7.2.0',
    commands: 'acl|deluser acl|save acl|setuser client|setname config|resetstat config|rewrite',
    tips: toAllNodes,
  },
  {
    since: '7.2.0',
    commands: 'latency|reset',
    tips: ['request_policy:all_nodes', 'response_policy:agg_sum'],
  },
  { since: '7.2.0', commands: 'msetnx', tips: [] },
  {
    since: '7.2.0',
    commands: 'sinterstore',
    keySpecs: [keys(['OW', 'update']), keys(['RO', 'access'], 2, -1)],
  },
  {
    since: '7.2.0',
    commands: 'randomkey',
    tips: ['nondeterministic_output', 'request_policy:all_shards', 'response_policy:special'],
  },
  {
    since: '7.2.0',
    commands: 'scan',
    tips: ['nondeterministic_output', 'request_policy:special', 'response_policy:special'],
  },
  {
    since: 'valkey-8.0.0',
    commands: 'cluster|info cluster|myid cluster|myshardid cluster|nodes',
    adds: ['loading'],
  },
  { since: 'valkey-8.0.0', commands: 'memory|malloc-stats memory|purge', adds: ['loading'] },
  { since: 'valkey-8.0.0', commands: 'multi watch', adds: ['no_multi'] },
  {
    since: 'valkey-9.0.0',
    commands:
      'client|caching client|capa client|getname client|getredir client|id client|no-evict client|no-touch client|reply client|setinfo client|setname select',
    adds: ['allow_busy'],
  },
  { since: 'valkey-9.0.0', commands: 'httl hpttl', tips: [] },
  { since: 'valkey-9.0.0', commands: 'hsetex', keySpecs: [keys(['RW', 'insert'])] },
  { since: 'valkey-9.0.0', commands: 'client|reply', adds: ['no_multi'] },
  { since: 'valkey-9.0.0', commands: 'script|exists script|flush script|show', adds: ['stale'] },
];

const byName = new Map<string, RowChange[]>();
for (const change of changes)
  for (const name of change.commands.split(' ')) byName.set(name, [...(byName.get(name) ?? []), change]);

/** Returns the row as the release has it. Without one, commands that the reported release lacks have all changes. */
export function rowIn(row: AnyCommandRow, fullName: string, release: Release | undefined): AnyCommandRow {
  const followed = release ?? (lacks(row.since, reportedRelease) ? undefined : reportedRelease);
  let result = row;
  for (const change of byName.get(fullName) ?? []) {
    const { since, arity = result.arity, adds = [], removes = [], tips, keySpecs = result.keySpecs } = change;
    if (lacks(since, followed)) continue;
    const kept = result.flags.filter((flag) => !removes.includes(flag) && !adds.includes(flag));
    result = { ...result, arity, keySpecs, flags: [...kept, ...adds], ...(tips !== undefined && { tips }) };
  }
  return result;
}
