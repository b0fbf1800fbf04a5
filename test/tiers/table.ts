/** Says which test files run when. A pattern is the beginning of a path below test/. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';

const within = (folder: string, ...names: string[]): string[] => names.map((name) => `${folder}/${name}`);

/** The subjects of `npm run test:all`. A file belongs to the subject of the longest pattern that matches it. */
export const subjects: Readonly<Record<string, readonly string[]>> = {
  moves: [
    ...[
      'data-wait/',
      'engine/',
      'guards/',
      'jobs/',
      'losses/',
      'move/',
      'plan/',
      'preflight/',
      'sim/',
      'steps/',
      'throttle/',
      'transfer/',
    ],
    ...within('e2e', 'failures/', 'lives/', 'modules/', 'moves/'),
    ...within('operations', 'balance-by-load', 'both-engines', 'fix', 'rebalance', 'reshard', 'resume'),
    ...within('operations/plans', 'fix', 'rebalance', 'reshard'),
  ],
  admin: [
    ...['cluster/', 'library/', 'local/', 'operations/', 'sentinel/', 'survey/'],
    ...within('e2e', 'clusters/', 'outages/', 'refusals/'),
  ],
  data: within('operations', 'backup', 'data-on-bundled', 'field-times', 'import', 'keys/', 'restore'),
  sync: ['sync/'],
  cli: ['cli/', 'client/', 'core/', 'e2e/networks/', 'house/'],
  node: ['e2e/apps/', 'node/', 'protocol/', 'testing/', ...within('sim', 'bus/', 'chaos', 'sentinel/')],
  releases: within('e2e', 'every-command/', 'packaging/', 'server-upgrades/', 'stability/'),
  docs: ['e2e/docs/'],
};

/** `npm test` runs the unit tier and, of the bundled tier, the subject `moves` and these files, but none that is `slow`. */
export const quick: readonly string[] = [
  // Has each command that connects. The other files have the remaining commands.
  'e2e/every-command/',
  ...within('cli', 'help/', 'profiles/'),
  'operations/completion',
  'e2e/clusters/local-cluster',
  'node/main',
  // What a move relies on.
  'client/',
  'node/cluster/migrate/',
  'operations/check',
];

/** Searches, failures of machines, and what takes long and is not about the main job. */
export const slow: readonly string[] = [
  ...within(
    'sim/moves',
    'after-a-kill',
    'after-a-stall',
    'broken-batch',
    'caches',
    'client-notes',
    'endings',
    'for-scripts',
    'later-changes',
    'leftover-keys',
    'leaving',
    'lost-claims',
    'misplaced-keys',
    'missed-claims',
    'old-copies',
    'order-of-a-run',
    'ordinary/',
    'rare-cases',
    'recovery',
    'repeated',
    'restarts',
    'returning-masters',
    'roll-back',
    'save',
    'present-shards',
    'silence',
    'split-shard',
    'stalls',
    'stopped-work',
    'won-back',
  ),
  ...within(
    'sim',
    'bus/failover',
    'chaos',
    'lives/lives',
    'lives/races',
    'members/',
    'repeats/',
    'requests/',
  ),
  ...within('engine', 'evictions', 'expiring-fields', 'lock', 'healthy', 'put-off'),
  'losses/missing-keys',
  ...within('preflight', 'first-slots', 'hazards'),
  ...within('client', 'lost-connections', 'tls-port'),
  'e2e/moves/atomic-beside-migrate',
  'transfer/copies',
  'move/slot-rounds',
  'house/flags',
  'cli/terminal/fleet',
  ...within(
    'node',
    'cluster/atomic/',
    'cluster/bus/',
    'commands/',
    'keyspace/',
    'persistence/',
    'replication/',
    'scripting/',
  ),
  ...within('protocol', 'bus/', 'rdb/'),
  'plan/hot-slots',
  'operations/watch/',
  'sentinel/',
  'sync/',
];

/** `npm test` runs one case of each kind from these files, and `.ci/run` also those of slow.ts. */
export const sampled: readonly string[] = [
  ...within(
    'sim/moves',
    'beside-a-client',
    'copies',
    'hand-over',
    'large-data',
    'large-master',
    'moves',
    'precautions',
    'unsaved',
  ),
  'sim/ways/remedies',
  ...within('operations', 'both-engines', 'plans/rebalance'),
  'cluster/placement/placement',
  ...within('e2e', 'clusters/local-cluster', 'moves/workloads'),
];

/** After `npm test`, `.ci/run` runs the rest of the unit and bundled tiers and, of the server tier, these files. */
export const ci: readonly string[] = [
  ...within('e2e', 'every-command/', 'moves/main-job', 'stability/'),
  ...within('operations', 'fix.', 'rebalance', 'reshard', 'resume'),
  'move/',
  'sim/',
  'steps/',
];

/** `.ci/run` also runs these files of the server tier. Where they repeat tests on several releases, it takes the first. */
export const ciOnOneRelease: readonly string[] = [
  ...within('cli/access', 'tls', 'certificate-'),
  'e2e/networks/sidecar',
  ...within('e2e/moves', 'scale', 'atomic-', 'caches'),
  ...within('e2e/docs', 'examples', 'commands'),
  ...within('operations', 'backup', 'restore', 'import', 'sentinel/'),
  'sync/',
];

/** The name of a file says which tiers load it. */
export const tiers = {
  unit: /\.unit\.test\.ts$/,
  bundled: /(?<!\.unit|\.servers)\.test\.ts$/,
  servers: /\.(?:servers|engines)\.test\.ts$/,
};
export type Tier = keyof typeof tiers;

/** Returns the pattern of `subjects` that decides about a file. */
export function patternOf(file: string): string | undefined {
  const matching = Object.values(subjects)
    .flat()
    .filter((pattern) => file.startsWith(pattern));
  return matching.sort((one, other) => other.length - one.length)[0];
}

function runs(mode: string, tier: Tier, file: string): boolean {
  const isIn = (patterns: readonly string[]): boolean => patterns.some((pattern) => file.startsWith(pattern));
  if (mode === 'quick')
    return !isIn(slow) && (tier === 'bundled' ? isIn(quick) || runs('moves', tier, file) : tier === 'unit');
  if (mode === 'ci')
    return tier === 'servers'
      ? isIn(ci) || isIn(ciOnOneRelease)
      : isIn(sampled) || !runs('quick', tier, file);
  return subjects[mode]?.includes(patternOf(file) ?? '') ?? true;
}

/** Returns the files of a tier that `vitest --mode MODE` runs: "quick", "ci" or a subject. Other modes run all. */
export function filesOf(tier: Tier, mode = 'test'): string[] {
  return readdirSync(join(import.meta.dirname, '..'), { recursive: true, encoding: 'utf8' })
    .map((file) => file.replaceAll('\\', '/'))
    .filter((file) => tiers[tier].test(file) && runs(mode, tier, file));
}
